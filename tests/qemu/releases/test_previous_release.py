"""A running cluster of the previous release takes this one and goes back, under open connections.

test_previous_release_hosts.py and test_metal_previous_release.py do that on other machines."""

import filecmp
import subprocess

import compat
import earlier_releases
import lab
from kernel_variants import KERNEL
from processes import Process, read_line
from sets import release, slow
from stored_contents import NOTES, Contents

PREVIOUS = earlier_releases.previous()
UPGRADE_S = 600
COUNTER = 'while read line; do echo "$((n += 1)) $line"; done'


class ThereAndBack(Contents):
    def open_connections(self, old):
        """Returns a function that asks each connection for its line with the given number."""
        shell = self.enterContext(Process(
            [old.program, "shell", old.directory, "--", "sh", "-c", COUNTER],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0))
        client = self.connect(self.address)

        def ask(number):
            shell.stdin.write(b"line\n")
            self.assertEqual(read_line(shell), b"%d line\n" % number)
            client.send("line\n")
            self.assertEqual(client.wait_for("\n"), b"%d line\n" % number)
        return ask

    def upgrade(self, cluster):
        """The versions may be equal, before this release has its number. The kernels are not."""
        def is_new(node):
            return filecmp.cmp(f"{cluster.directory}/node{node}/kernel.elf", KERNEL, shallow=False)

        self.assertEqual([is_new(node) for node in (1, 2, 3)], [False] * 3)
        cluster.command("upgrade", timeout_s=UPGRADE_S)
        compat.assert_code_is_current(self, cluster)
        self.assertEqual([is_new(node) for node in (1, 2, 3)], [True] * 3)
        cluster.wait_ok()

    def go_back(self, cluster):
        """To the release's kernel; the Linux layer stays. Its command then works as before."""
        cluster.command("upgrade", "--to", f"{cluster.directory}/kernel.before",
                        timeout_s=UPGRADE_S)
        cluster.old.wait_ok()
        self.assertEqual([node["release"] for node in cluster.status()["nodes"]],
                         [str(PREVIOUS)] * 3)

    def go_there_and_back(self, cluster):
        """Ends with this release, and with one more note."""
        ask = self.open_connections(cluster.old)
        ask(1)
        self.upgrade(cluster)
        ask(2)
        self.assert_holds(cluster, NOTES)
        self.note(cluster, "upgraded")
        cluster.kill(leader := cluster.wait_host())
        ask(3)
        cluster.start_node(leader)
        cluster.wait_ok()
        self.go_back(cluster)
        ask(4)
        self.assert_holds(cluster.old, [*NOTES, "upgraded"], step=16)
        self.upgrade(cluster)
        ask(5)


@slow
@earlier_releases.needs(PREVIOUS.commit)
class PreviousRelease(ThereAndBack, lab.TestCase):
    RELEASE = PREVIOUS

    def test_data_connections_restore_points_and_saved_files_survive(self):
        cluster = self.create()
        self.save(cluster.old)
        self.go_there_and_back(cluster)
        self.assert_project_is_kept(cluster)
        self.assert_restore_points_work(cluster, [*NOTES, "upgraded"])
        cluster.command("destroy")
        self.assert_saved_files_open()


@release
@earlier_releases.needs(compat.RELEASE_0_8_5)
class Unfinalized(ThereAndBack, lab.TestCase):
    """Release 0.17.0 has upgraded it from 0.8.5, and still writes the formats of that."""

    RELEASE = earlier_releases.of_commit(compat.RELEASE_0_8_5)

    def test_data_connections_and_restore_points_survive(self):
        cluster = self.create()
        cluster.old.program = compat.released_command(self.folder(), PREVIOUS.commit)
        cluster.old.command("upgrade", timeout_s=UPGRADE_S)
        cluster.old.stop()  # or `upgrade` would replace the background process of 0.8.5
        cluster.old.start()
        cluster.old.wait_ok()
        self.assertIn("finalized 0", cluster.old.command("node", "manage", 1, "status"))
        self.go_there_and_back(cluster)
        self.assert_restore_points_work(cluster, [*NOTES, "upgraded"])
