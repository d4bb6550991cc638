"""A machine of release 0.14.1, whose kernel is its agent, takes this release by `upgrade`."""

import compat
import earlier_releases
import kernel_slots
import lab
import metal
from kernel_variants import KERNEL
from sets import release


@release
@earlier_releases.needs(compat.RELEASE_0_14_1)
class OlderRelease(kernel_slots.TestCase):
    def test_a_stopped_node_is_upgraded_and_its_program_continues(self):
        self.plant = lab.Cluster(f"{self.place}/plant")
        old = lab.Cluster(self.plant.directory)
        old.program = compat.released_command(f"{self.place}/old", compat.RELEASE_0_14_1)
        old.command("create", "--system", "small", "--hosts", metal.ADDRESSES[0],
                    *metal.NETWORK_OPTIONS[:-1], "none")
        self.assertExit(lab.eidolon("image", "--generic", "--iso", f"{self.place}/generic.iso",
                                    program=old.program), lab.OK)
        self.serve_dhcp()
        self.install(old, 1, self.machine())
        old.start()
        program = compat.Program(old, "input('ready\\n'); print('continued')")
        self.assertEqual(program.read_line(old), "ready")

        self.plant.stop()
        self.assertExit(self.plant.try_command("start"), lab.FAILED, "a node of", "upgrade")
        self.assertExit(self.plant.try_command("upgrade", timeout_s=900), lab.OK, "will stop")
        self.assertRuns(KERNEL)
        self.assertKeeps(KERNEL)
        program.press_enter(self.plant)
        self.assertEqual(program.read_line(self.plant), "continued")
