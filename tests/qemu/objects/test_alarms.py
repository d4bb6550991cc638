"""Alarms and an application's tasks, through a power failure."""

import time

import lab
from lab import wait_until
from sets import slow

BELL = """
import asyncio, eidolon, time
eidolon.application()
class Bell:
    def __init__(self): self.rung, self._event = [], asyncio.Event()
    def ring(self): self.rung.append("alarm"); self._event.set()
    async def listen(self): await self._event.wait(); self.rung.append("task")
root.bell = Bell()
eidolon.call_at(0, root.bell.listen)
"""


@slow
class PowerFailure(lab.TestCase):
    def test_an_alarm_fires_once_when_its_time_has_passed_while_the_node_was_off(self):
        cluster = self.cluster(nodes=1, system="small")
        cluster.execute(BELL)
        when = float(cluster.execute("eidolon.call_at(time.time() + 8, root.bell.ring).when"))
        cluster.stop()
        wait_until(lambda: time.time() > when, "the alarm's time has passed")
        cluster.start()
        wait_until(lambda: "task" in cluster.execute("root.bell.rung"), "the alarm has fired")
        self.assertEqual(cluster.execute("root.bell.rung, eidolon.alarms()").strip(),
                         "(['alarm', 'task'], [])")
