"""`deploy --code` against the installer: refusals, interruptions, and what the node starts with."""

import contextlib
import hashlib
import os
import select
import shutil
import socket
import socketserver
import threading

import hosts
import lab
import metal
from lab import FAILED, OK, USAGE, eidolon
from sets import release

HOST, PORT = metal.ADDRESSES[0], 7010


def read(path, count=-1):
    with open(path, "rb") as file:
        return file.read(count)


def is_bootable(machine):
    return read(machine.disk_path, 512)[510:] == b"\x55\xaa"


def identify(path):
    """Changes with any write."""
    return os.stat(path).st_mtime_ns, hashlib.sha1(read(path, 1 << 20)).digest()


@contextlib.contextmanager
def relay(address, is_cut):
    """Forwards the loopback's port to the installer, until `is_cut(bytes so far)`."""
    def serve():
        count = 0
        with contextlib.suppress(OSError):
            while True:
                with listener.accept()[0] as near, socket.create_connection((address, PORT)) as far:
                    while True:
                        source = select.select([near, far], [], [])[0][0]
                        data = source.recv(65536)
                        count += len(data)
                        if not data or is_cut(count):
                            break
                        (far if source is near else near).sendall(data)

    with socket.create_server(("127.0.0.1", PORT)) as listener:
        thread = threading.Thread(target=serve)
        thread.start()
        try:
            yield "127.0.0.1"
        finally:
            listener.shutdown(socket.SHUT_RDWR)
            thread.join()


@release
class Install(metal.TestCase):
    def setUp(self):
        super().setUp()
        self.serve_dhcp()

    def boot(self, machine, options=""):
        self.address, self.code = self.boot_installer(machine, options)

    def deploy(self, cluster, *options, address=None, code=None, host=HOST):
        return cluster.try_command("deploy", host, "--address", address or self.address,
                                   "--code", code or self.code, *options, timeout_s=600)

    def test_a_used_disk_is_untouched_until_it_is_named_for_erasure(self):
        cluster, machine = self.create(), self.machine(disk="sata")
        unaware = lab.Cluster(shutil.copytree(cluster.directory, f"{self.place}/copy"))
        with open(machine.disk_path, "r+b") as disk:
            for _ in range(256):
                disk.write(b"precious" * (1 << 17))
        small = [f"{self.place}/SMALL{number}" for number in (1, 2)]
        for path in small:
            with open(path, "wb") as disk:
                disk.truncate(64 << 20)
        before = [identify(path) for path in (machine.disk_path, *small)]
        self.boot(machine, " ".join(
            f"-drive if=none,id={path[-6:]},format=raw,file={path} "
            f"-device nvme,drive={path[-6:]},serial={path[-6:]}" for path in small))

        self.assertExit(self.deploy(cluster, code="1234"), USAGE, "16 letters and digits")
        self.assertExit(self.deploy(cluster, code="0" * 16), FAILED, "does not accept the code")
        self.assertExit(self.deploy(cluster, address=metal.WORKSTATION), FAILED, "no installer")
        self.assertExit(self.deploy(cluster), FAILED, "several blank", "SMALL2", "other data")
        self.assertExit(self.deploy(cluster, "--disk", "SMALL1"), FAILED, "has 64 MiB")
        self.assertExit(self.deploy(cluster, "--disk", machine.serial, "--force"), FAILED,
                        "not blank", "--erase")
        self.assertExit(self.deploy(cluster, "--erase", "DISK"), FAILED, "no disk `DISK`")
        self.assertEqual([identify(path) for path in (machine.disk_path, *small)], before)

        typed = self.code.lower().replace("-", "").replace("0", "O")
        self.assertExit(self.deploy(cluster, "--erase", machine.serial, code=typed), OK,
                        "keys are now on that disk")
        cluster.start()
        self.assertEqual(cluster.execute("6 * 7"), "42\n")
        self.assertEqual([identify(path) for path in small], before[1:])
        self.assertExit(self.deploy(cluster, "--force"), FAILED, "installed already")

        machine.pull_plug()
        machine.power_on(self.generic_iso())
        machine.wait_log("press Tab")
        machine.monitor("sendkey tab")
        self.address, self.code = machine.wait_log(metal.INSTALLER).groups()
        self.assertExit(self.deploy(cluster, "--erase", machine.serial), FAILED, "only copy")
        self.assertExit(self.deploy(unaware, "--erase", machine.serial, "--force"), FAILED,
                        "cannot start afresh")

    def test_an_unfit_machine_is_refused(self):
        cluster = self.create()
        for hardware, reason in (({"memory_mib": 128}, "MiB of RAM"),
                                 ({"cpu": "Westmere,+rdrand"}, "lacks fsgsbase,smep,smap")):
            machine = self.machine(**hardware)
            self.boot(machine)
            self.assertExit(self.deploy(cluster), FAILED, reason)
            self.assertEqual(os.stat(machine.disk_path).st_blocks, 0)
            machine.pull_plug()
        forgetful = self.machine()
        forgetful.drive = "driver=null-co,size=2G,read-zeroes=on"
        self.boot(forgetful)
        self.assertExit(self.deploy(cluster), FAILED, "did not keep what was written")
        self.assertTrue(os.path.exists(f"{cluster.directory}/node1/first-disk"))

    def test_no_first_disk_is_given_while_a_world_answers_without_its_nodes(self):
        cluster, machine = self.create(), self.machine()
        self.boot(machine)
        hosts.ip("address", "add", f"{metal.WORLD}/24", "dev", "eth0")
        world = self.enterContext(socketserver.TCPServer(
            (metal.WORLD, 22), lambda client, *_: client.sendall(b"SSH-2.0-mock\r\n")))
        threading.Thread(target=world.serve_forever).start()
        self.addCleanup(world.shutdown)
        self.assertExit(self.deploy(cluster, "--force"), FAILED, "old ISOs")

    def restore(self):
        source = self.cluster(nodes=1, system="small")
        source.execute("root.kept = 42")
        backup, secret = f"{self.place}/backup", ("--passphrase-file", f"{self.place}/secret")
        with open(secret[1], "w") as file:
            file.write("correct horse battery staple")
        source.command("backup", backup, *secret)
        source.stop()
        cluster = lab.Cluster(f"{self.place}/restored")
        self.assertExit(eidolon("restore", backup, cluster.directory, *secret, "--hosts", HOST,
                                *metal.NETWORK_OPTIONS), OK)
        return cluster

    def test_interruptions_neither_lose_a_restored_world_nor_give_it_twice(self):
        cluster, machine, other = self.restore(), self.machine(), self.machine(disk="virtio")
        first_disk = f"{cluster.directory}/node1/first-disk"

        def interrupt(is_cut):
            with relay(self.address, is_cut) as address:
                self.assertExit(self.deploy(cluster, address=address), FAILED, "run this again")

        self.boot(other)
        at_other = {"address": self.address, "code": self.code}
        interrupt(lambda count: count > 2 << 20)
        self.boot(machine)
        interrupt(lambda count: count > 2 << 20)
        self.assertTrue(os.path.exists(first_disk))
        interrupt(lambda _: not os.path.exists(first_disk))
        self.assertExit(self.deploy(cluster, **at_other), FAILED, "on another disk")
        self.assertFalse(is_bootable(machine) or is_bootable(other))

        machine.pull_plug()
        self.boot(machine)
        interrupt(lambda _: is_bootable(machine))
        self.assertExit(self.deploy(cluster), OK, "continuing")
        cluster.start()
        self.assertEqual(cluster.execute("root.kept"), "42\n")

    def test_a_replaced_disk_joins_as_a_new_member_with_what_the_cluster_has_now(self):
        cluster = self.create("--election-timeout", 1500, addresses=metal.ADDRESSES[:3])
        for node in 1, 2, 3:
            self.install(cluster, node, self.machine(nic="virtio-net-pci"))
        cluster.start()
        monitor = lab.Cluster(f"{self.place}/monitor")
        cluster.command("monitor-key", monitor.directory)
        before, machine = cluster.node(1), self.machines[0]
        machine.pull_plug()
        machine.replace_disk()
        machine.cpu += ",+adx"
        shutil.move(shutil.copy("/bin/true", self.place), f"{cluster.directory}/node1/kernel.elf")

        self.boot(machine)
        self.assertExit(self.deploy(cluster), OK, "new member", "node 1 has a new key",
                        "only this one has: adx")
        cluster.wait_ok()
        after = monitor.node(1)
        self.assertNotEqual(after["incarnation"], before["incarnation"])
        self.assertEqual(after["kernel"]["hash"], before["kernel"]["hash"])
