"""A cluster of an earlier release that has no world gets one of today's kind."""

import compat
from lab import TestCase, wait_until
from sets import release
from test_hosts_command import OnHosts

# uctypes gives its Python any address of the world; code stands there, and is not writable.
CORRUPT = "import uctypes\nuctypes.bytearray_at(0x10200000, 1)[0] = 7"
KIND = "import os, sys; print(sys.implementation.name, os.path.exists('/bin/sh'))"


@release
@compat.needs_compat
class OnOneMachine(TestCase):
    def test_one_that_was_never_started_gets_it_by_start(self):
        cluster = self.cluster(start=False, environment=compat.older_kernel(self))
        cluster.environment = {}
        cluster.start()
        cluster.wait_ok()
        self.assertEqual(cluster.command("ssh", "--", KIND), "cpython True\n")

    def test_one_whose_world_was_stopped_gets_it_by_reset(self):
        cluster = compat.older_world(self)
        cluster.try_command("exec", CORRUPT)
        wait_until(lambda: cluster.status()["worlds"][0]["state"] == "stopped", "it is stopped")
        self.assertIn("wrote at 0x10200000", cluster.try_command("status").stdout)
        cluster.command("world", "reset")
        self.assertEqual(cluster.execute(KIND), "cpython True\n")


@release
@compat.needs_compat
class ResetOnHosts(OnHosts):
    def environment_of_create(self):
        return compat.older_kernel(self)

    def test_one_whose_world_was_stopped_gets_it_by_reset(self):
        self.wait_state("ok")
        self.done("upgrade", self.directory, timeout=600)
        self.eidolon("exec", self.directory, CORRUPT)
        wait_until(lambda: self.status()["worlds"][0]["state"] == "stopped", "it is stopped")
        self.done("world", "reset", self.directory, timeout=600)
        self.wait_state("ok")
        self.assertEqual(self.text_of(KIND), "cpython True")
