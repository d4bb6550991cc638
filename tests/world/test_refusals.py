"""world_run refuses the calls that the kernel refuses (refusals/world.c).

tests/qemu/system/test_refusals_on_node.py shows that the kernel gives the same results."""

import os
import subprocess
import unittest

from world import BUILD, DEADLINE_S


class Refusals(unittest.TestCase):
    def test_world_run_invalid_calls_fail_as_on_a_node(self):
        command = [os.path.join(BUILD, "world_run"), os.path.join(BUILD, "tests", "refusals.elf")]
        # Its input stays open: world_run quits at the end of it.
        with subprocess.Popen(command, stdin=subprocess.PIPE, stderr=subprocess.PIPE,
                              text=True) as run:
            run.wait(DEADLINE_S)
            self.assertIn("the world stopped: all results are right", run.stderr.read())
