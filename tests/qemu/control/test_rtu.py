"""Units on a serial line, through a failover."""

from scenario import Scenario
from serial_line import SerialLine
from sets import release

UNITS = 3, 7
PROGRAM = f"""
import control
units = [control.device("10.77.0.2", port=%d, framing="rtu", unit=unit, read=(0, 1),
                        reply_ms=20000, bad_ms=60000) for unit in {UNITS}]
seen = set()
@control.task(100)
def scan(t):
    seen.update((at, unit.inputs[0]) for at, unit in enumerate(units) if unit.quality != "bad")
"""


@release
class Rtu(Scenario):
    def test_units_keep_their_one_connection_when_the_leader_is_killed(self):
        line = SerialLine()
        self.addCleanup(line.stop)
        self.cluster.execute(PROGRAM % line.port)
        line.wait_requests(UNITS, 10)
        self.cluster.kill(self.cluster.wait_host())
        line.wait_requests(UNITS, 10)
        self.assertEqual(self.cluster.evaluate("sorted(seen)"), [[0, 3], [1, 7]])
        self.assertEqual((line.connections, line.collisions), (1, 0))
