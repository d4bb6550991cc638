"""control: a program that steers a plant. docs/control.md is its manual.

A task (tasks.py) runs a scan on a grid of time. Around each scan, the process images (image.py)
take what clients wrote, and give out what the scan did. A server (server.py) shows an image by
Modbus TCP (protocol.py). A device (device.py) is one that the program itself asks (client.py,
rtu.py). A broker (mqtt.py) is told what scans say, and tells what they read. A cluster goes on with
all of it when a machine dies: nothing here saves or restores anything. After a long pause, what it
knows of the plant is out of date (outage.py).
"""

from . import panel  # the desktop's
from .alarms import acknowledge, alarm, alarms
from .device import device
from .image import signed
from .mqtt import mqtt
from .pid import PID
from .programs import program as _program  # the world calls it
from .server import modbus_server
from .tasks import status, task
from .trends import trend

# The command of the previous release replaces a module without it.
_REVISION = 1
