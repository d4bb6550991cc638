"""Examples that the page offers: programs that run, with numbers to change."""

from __future__ import annotations

from __future__ import annotations

from .things import Things

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

FOLDER = "lighthouse"
PROGRAM = "lighthouse.py"
SOURCE = '''"""A lighthouse. It turns while this program runs, whatever becomes of the machines.

Open `turns a minute` in its folder and change it: the plot follows.
"""
import math
import time

house = root.lighthouse

while True:
    speed = house["turns a minute"]
    house.angle = round((house.angle + speed * 360 / 60 * 0.25) % 360, 1)
    house.light = round(max(0, math.cos(math.radians(house.angle))) ** 4 * 100)
    time.sleep(0.25)
'''

TANK_PROGRAM = "tank.py"
# The two programs of docs/control.md as one: a test compares them.
TANK = '''"""A tank: a pump fills it through a valve, consumers empty it.

Change what you like and run it again: the new functions take their places between two scans.
"""
from control import PID, alarm, modbus_server, task, trend

if "tank" not in globals():  # this stays as it is when the program is run again
    tank = modbus_server(502)
    tank.registers[0] = 500  # the set point, in mm
    tank.coils[0] = True  # the operator's switch
    level_control = PID(kp=0, low=0, high=1000)
    level_trend = trend("level", seconds=1)
    too_low, too_high = alarm("tank nearly empty"), alarm("tank nearly full")

level_control.kp, level_control.ti = 5, 5  # not in the `if`: a change counts when it is run again


def hold(t):
    """In place of a scan that raised: what consumers take on average."""
    tank.outputs[0] = 300


@task(100, safe=hold)
def scan(t):
    level = tank.inputs[0]
    pump = tank.coils[0] and level < 950
    if pump:
        tank.outputs[0] = level_control(level, tank.registers[0], t.dt)  # the valve: 0 to 1000
    else:
        tank.outputs[0] = 0
    tank.signals[0] = pump
    tank.signals[1] = too_low(level < 100)
    tank.signals[2] = too_high(level > 900)
    level_trend(level)


@task(1000)
def display(t):
    state = "ALARM" if tank.signals[1] or tank.signals[2] else "ok"
    root.tank = "%d of %d mm, %s" % (tank.inputs[0], tank.registers[0], state)


if "water" not in globals():
    water = 0


@task(100)
def plant(t):
    """In place of a tank, as long as there is none at hand."""
    global water
    water = max(0, water + (tank.outputs[0] / 10 - 30) * t.dt)
    tank.inputs[0] = water
'''


def make(things: Things, name: Any = None) -> list:
    """Makes the example of that name (None: the lighthouse), or leaves it as it is. Returns the
    path of its program."""
    if name == "tank":
        if TANK_PROGRAM not in things.root:
            things.change("creation of the example", [([TANK_PROGRAM], TANK)])
        return [TANK_PROGRAM]
    if FOLDER not in things.root:
        folder = things.folder()
        folder["turns a minute"], folder["angle"], folder["light"] = 6, 0.0, 0
        folder[PROGRAM] = SOURCE
        things.change("creation of the example", [([FOLDER], folder)])
    return [FOLDER, PROGRAM]
