"""A machine of release 0.14.1, whose kernel is its agent, takes this release by `upgrade`."""

import compat
import earlier_releases
import kernel_slots
import lab
from kernel_variants import KERNEL
from sets import release


@release
@earlier_releases.needs(compat.RELEASE_0_14_1)
class OlderRelease(kernel_slots.TestCase):
    def test_a_stopped_node_is_upgraded_and_its_program_continues(self):
        old = self.install_release(compat.RELEASE_0_14_1)
        program = compat.Program(old, "input('ready\\n'); print('continued')")
        self.assertEqual(program.read_line(old), "ready")

        self.plant.stop()
        self.assertExit(self.plant.try_command("start"), lab.FAILED, "a node of", "upgrade")
        self.assertExit(self.plant.try_command("upgrade", timeout_s=900), lab.OK, "will stop")
        self.assertRuns(KERNEL)
        self.assertKeeps(KERNEL)
        program.press_enter(self.plant)
        self.assertEqual(program.read_line(self.plant), "continued")
