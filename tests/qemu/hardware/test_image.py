"""Media of `eidolon image`: nodes boot from them by UEFI and by BIOS, and end in order."""

import os
import socket
import stat

from devices import Monitor
from lab import FAILED, START_S, USAGE, TestCase, altered_hardware, wait_until
from sets import release

UEFI = "/usr/share/ovmf/OVMF.fd"
MENU = "FIRST START"
# As newer physical machines have it: no interval timer, no virtio.
PHYSICAL = (
    ("\nq35\n", "\nq35,pit=off\n"),
    ("virtio-blk-pci,drive=disk,disable-legacy=on", "nvme,serial=disk,drive=disk"),
    (
        r"virtio-net-pci,netdev=network,disable-legacy=on,romfile=,host_mtu=\d+",
        "e1000e,netdev=network,romfile=",
    ),
)


@release
class Image(TestCase):
    def image(self, cluster, node):
        path = f"{cluster.directory}.{node}.iso"
        if not os.path.exists(path):
            cluster.environment = {}
            cluster.command("image", node, "--iso", path)
        return path

    def boot(self, cluster, node, alterations=(), firmware=""):
        """Start the node from its medium; returns where QEMU's monitor listens."""
        image = self.image(cluster, node)
        monitor = f"{cluster.directory}.{node}.monitor"
        options = f"\n-cdrom\n{image}{firmware}\n-qmp\nunix:{monitor},server=on,wait=off\n"
        cluster.environment = altered_hardware(
            (r"\n-kernel\n[^\n]*\n-initrd\n[^\n]*\n", options), *alterations
        )
        cluster.start_node(node)
        return monitor

    def press(self, path, command, **arguments):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(path)
            Monitor(connection).ask(command, **arguments)

    def test_image_nodes_by_uefi_and_by_bios_are_a_cluster_and_end_in_order(self):
        cluster = self.cluster()
        self.assertEqual(cluster.execute("root.told = 6 * 7; print(root.told)").strip(), "42")
        monitors = {}
        for node, more in (1, {"alterations": PHYSICAL, "firmware": f"\n-bios\n{UEFI}"}), (2, {}):
            cluster.wait_ok(START_S)
            cluster.command("node", "stop", node)
            monitors[node] = self.boot(cluster, node, **more)
        cluster.environment = {}
        cluster.wait_ok(START_S)
        if cluster.host() == 3:
            cluster.command("move", 1)
        host = cluster.wait_host(other_than=3)
        self.press(monitors[host], "system_powerdown")
        wait_until(lambda: cluster.node(host)["pid"] is None, "the machine switches itself off")
        cluster.wait_host(other_than=host)
        self.assertEqual(cluster.execute("print(root.told)").strip(), "42")
        self.assertIn("this node has ended in order", cluster.log(host))

    def test_image_first_start_that_is_chosen_makes_a_blank_disk_the_first(self):
        cluster = self.cluster(nodes=1, start=False)
        self.image(cluster, 1)
        cluster.lose_disk(1)
        monitor = self.boot(cluster, 1)
        wait_until(lambda: MENU in cluster.log(1), "the boot loader asks")
        self.press(monitor, "send-key", keys=[{"type": "qcode", "data": "tab"}])
        cluster.start()
        self.assertEqual(cluster.execute("print(6 * 7)").strip(), "42")
        self.assertIn("first start", cluster.log(1))

    def test_image_node_with_the_born_world_joins_those_that_began_without(self):
        cluster = self.cluster(start=False)
        for node in (1, 2):
            self.image(cluster, node)
            cluster.lose_disk(node)
            monitor = self.boot(cluster, node)
            wait_until(lambda node=node: MENU in cluster.log(node), "the boot loader asks")
            self.press(monitor, "send-key", keys=[{"type": "qcode", "data": "tab"}])
        cluster.environment = {}
        cluster.start()
        cluster.execute("root.told = 6 * 7")
        cluster.wait_ok(START_S)
        cluster.wait_equal_digests()
        cluster.kill(1)
        self.assertEqual(cluster.execute("print(root.told)").strip(), "42")


class ImageCommand(TestCase):
    BESIDE_OTHERS = True

    def test_image_is_for_its_owner_alone_and_leaves_nothing_else(self):
        cluster = self.cluster(nodes=1, start=False)
        folder = self.folder()
        path = os.path.join(folder, "node 1=a.iso")
        cluster.command("image", 1, "--iso", path)
        self.assertEqual(stat.S_IMODE(os.stat(path).st_mode), 0o600)
        self.assertEqual(os.listdir(folder), ["node 1=a.iso"])

    def test_image_that_cannot_be_made_says_why_and_leaves_nothing(self):
        cluster = self.cluster(nodes=1, start=False)
        folder = self.folder()
        path = os.path.join(folder, "a.iso")
        self.assertExit(cluster.try_command("image", 1), USAGE, "--iso")
        self.assertExit(cluster.try_command("image", 1, "--iso", folder), USAGE, "regular file")
        nowhere = os.path.join(folder, "none", "a.iso")
        self.assertExit(cluster.try_command("image", 1, "--iso", nowhere), FAILED, "No such file")
        cluster.environment = {"PATH": folder}
        self.assertExit(cluster.try_command("image", 1, "--iso", path), FAILED, "apt install")
        self.assertEqual(os.listdir(folder), [])
