"""Clusters whose world runs Linux programs: a system from a tar, and what `eidolon` runs of it."""

import binascii
import json
import os
import signal
import subprocess

import compat
import ssh_clients
import system_files
from lab import (EIDOLON, FAILED, NOT_FOUND, OK, ROOT, UNBORN, Cluster, TestCase,
                 altered_hardware, eidolon)
from sets import on_qemu, release

NOT_REACHED = 255

COUNTER = """import socketserver
class Client(socketserver.StreamRequestHandler):
    def handle(self):
        for count, line in enumerate(self.rfile, 1):
            self.wfile.write(b"%d %s" % (count, line))
server = socketserver.ThreadingTCPServer(("", 8000), Client)
print("listens", flush=True)
server.serve_forever()
"""

# Into memory of the world's own: its state, a page that is not there, its constants, its code.
STRAYS = ("ctypes.memset(0x10400000, 255, 1 << 20)", "ctypes.memset(0x1ffff000, 255, 1)",
          "ctypes.string_at(0x10200000, 1)", "ctypes.CFUNCTYPE(None)(0x10340000)()")


@release
class System(TestCase):
    def linux_cluster(self, nodes=3, **options):
        system = os.path.join(self.folder(), "system.tar")
        files = system_files.programs("/bin/sh", "/usr/bin/cat")
        files.update(system_files.python("socketserver", "ctypes"))
        with open(system, "wb") as file:
            file.write(system_files.archive(files))
        return self.cluster(nodes=nodes, system=system, world_memory=256, memory=512, disk=1024,
                            **options)

    def shell(self, cluster, source, **more):
        return eidolon("shell", cluster.directory, "--", "/bin/sh", "-c", source, **more)

    def start_counter(self, cluster):
        """The command that runs it, and a connection that has been answered once."""
        server = os.path.join(self.folder(), "counter.py")
        with open(server, "w") as file:
            file.write(COUNTER)
        command = subprocess.Popen([EIDOLON, "run", cluster.directory, server],
                                   stdout=subprocess.PIPE)
        self.addCleanup(command.communicate)
        self.addCleanup(command.kill)
        self.assertEqual(command.stdout.readline(), b"listens\n")
        connection = self.connect(cluster.forward(8000))
        connection.send(b"a\n")
        connection.wait_for(b"1 a\n")
        return command, connection

    def test_programs_run_as_if_they_were_here(self):
        cluster = self.linux_cluster(nodes=1)
        said = self.shell(cluster, "cat; echo wrong >&2; exit 3", stdin="in\n")
        self.assertEqual((said.stdout, said.stderr, said.returncode), ("in\n", "wrong\n", 3))
        self.assertEqual(self.shell(cluster, "kill -9 $$").returncode, 128 + 9)
        said = cluster.try_command("shell", "--", "python3", "-c", "print(6 * 7)")
        self.assertEqual(said.stdout, "42\n")
        self.assertEqual(cluster.command("exec", "1 + 1"), "2\n")
        self.assertIn("shell: ", cluster.command("status"))
        self.assertEqual(cluster.world()["system"], "there")

        place = self.folder()
        with open(os.path.join(place, "told.py"), "w") as file:
            file.write("import sys, beside\nprint(beside.NAME, sys.argv[1])\n")
        with open(os.path.join(place, "beside.py"), "w") as file:
            file.write("NAME = 'both came'\n")
        said = cluster.try_command("run", os.path.join(place, "told.py"), "along")
        self.assertEqual((said.stdout, said.returncode), ("both came along\n", OK), said.stderr)

        self.assert_files_come_and_go(cluster)
        self.assertExit(cluster.try_command("ssh", "root"), NOT_FOUND, "eidolon shell")

    def assert_files_come_and_go(self, cluster):
        place = self.folder()
        with open(os.path.join(place, "hello"), "w") as file:
            file.write("#!/bin/sh\necho hello\n")
        os.chmod(file.name, 0o755)
        cluster.command("put", file.name, "--to", "/usr/local/bin/")
        self.assertEqual(cluster.command("shell", "--", "hello"), "hello\n")
        cluster.command("get", "/usr/local", os.path.join(place, "back"))
        self.assertEqual(subprocess.check_output([f"{place}/back/bin/hello"]), b"hello\n")
        self.assertExit(cluster.try_command("get", "/none", "-"), FAILED, "/none was not copied")

    def terminal(self, *command):
        terminal = ssh_clients.Terminal(command)
        self.addCleanup(terminal.close)
        return terminal

    def log_in(self, cluster):
        """Terminals at a login by ssh and at a session. Each shell has a number in `n`."""
        config = os.path.join(self.folder(), "config")
        with open(config, "w") as file:
            file.write(cluster.command("ssh", "--config"))
        terminals = [self.terminal("ssh", "-F", config, "eidolon"),
                     self.terminal(EIDOLON, "shell", cluster.directory, "--session", "work")]
        for terminal in terminals:
            terminal.expect("# ")
            terminal.send("n=40; echo is$n\r")
            terminal.expect("is40")
        return terminals

    def assert_logins_went_on(self, cluster, login, session):
        login.send("exit $((n + 1))\r")
        self.assertEqual(login.wait_end(), 41)
        session.send("echo is$((n + 1))\r")
        session.expect("is41")
        session.send("\x1d")
        self.assertEqual(session.wait_end(), OK)
        listed = json.loads(cluster.command("session", "list", "-o", "json"))["sessions"]
        (told,) = [one for one in listed if one["name"] == "work"]
        self.assertEqual((told["name"], told["runs"], told["exception"]), ("work", None, None))
        by_ssh = self.terminal(EIDOLON, "ssh", cluster.directory, "work")
        again = self.terminal(EIDOLON, "shell", cluster.directory, "--session", "work")
        for terminal in (by_ssh, again):
            terminal.expect("is40.*is41")
        by_ssh.send("exit $((n + 2))\r")
        self.assertEqual((again.wait_end(), by_ssh.wait_end()), (42, OK))

    def assert_strays_end_alone(self, cluster):
        for stray in STRAYS:
            said = cluster.try_command("shell", "--", "python3", "-c", f"import ctypes; {stray}")
            self.assertExit(said, 128 + signal.SIGSEGV)

    @on_qemu
    def test_a_program_that_goes_astray_ends_alone_also_after_a_failover(self):
        cluster = self.linux_cluster()
        command, connection = self.start_counter(cluster)
        for count in (2, 3):
            self.assert_strays_end_alone(cluster)
            host = cluster.wait_host()
            cluster.kill(host)
            connection.send(b"b\n")
            connection.wait_for(b"%d b\n" % count)
            self.assert_strays_end_alone(cluster)
            cluster.start_node(host)
            cluster.wait_ok()
        self.assertIsNone(command.poll())

    @on_qemu
    def test_a_restored_world_isolates_its_programs(self):
        first, place = self.linux_cluster(nodes=1), self.folder()
        secret, saved = os.path.join(place, "secret"), os.path.join(place, "saved")
        with open(secret, "w") as file:
            file.write("correct horse battery\n")
        first.command("backup", saved, "--passphrase-file", secret)
        restored = Cluster(os.path.join(place, "c"))
        said = eidolon("restore", saved, restored.directory, "--clone", "--passphrase-file", secret)
        self.assertExit(said, OK)
        self.addCleanup(self.remove_cluster, restored)
        restored.start()
        self.assert_strays_end_alone(restored)

    @on_qemu
    def test_a_node_without_protection_keys_takes_a_world_that_has_them(self):
        cluster = self.linux_cluster(
            environment=altered_hardware(("\n-cpu\n(.*)", "\n-cpu\n\\1,+pku")))
        command, connection = self.start_counter(cluster)
        host = cluster.wait_host()
        lesser, count = host % 3 + 1, 1
        cluster.command("node", "stop", lesser)
        cluster.environment = {}
        cluster.start_node(lesser)
        cluster.wait_ok()
        for node in (lesser, host):
            cluster.command("move", node)
            for _ in range(20):
                count += 1
                connection.send(b"b\n")
                connection.wait_for(b"%d b\n" % count)
        self.assert_strays_end_alone(cluster)
        self.assertIsNone(command.poll())

    def test_files_are_there_from_the_first_start_on_and_as_they_were(self):
        """Their pages go onto the disks past the world, which has made room for them."""
        page, folder = 4096, self.folder()
        contents = {f"/data/{bytes}": os.urandom(bytes) for bytes in (
            0, 1, page - 1, page, 2 * page - 1, 2 * page, 2 * page + 5, 3 * page + 31,
            3 * page + 32, 5 * page, 1 << 20)}
        contents["/data/zeros"] = bytes(page * 4 + 100)
        contents["/data/holes"] = bytes(page * 2) + b"x" * page + bytes(page * 2)
        contents["/data/" + "long/" * 30 + "name"] = os.urandom(page * 3)
        files = {"/data/./holes": b"replaced" * 10 * page, **system_files.python("binascii"),
                 **contents}
        system = os.path.join(folder, "system.tar")
        with open(system, "wb") as file:
            file.write(system_files.archive(files))
        cluster = self.cluster(system=system)
        program = os.path.join(folder, "sums.py")
        with open(program, "w") as file:
            file.write("import binascii, sys\nfor path in sys.argv[1:]:\n"
                       "    print(binascii.crc32(open(path, 'rb').read()))\n")
        said = cluster.command("run", program, *contents)
        self.assertEqual([int(line) for line in said.split()],
                         [binascii.crc32(content) for content in contents.values()])
        with open(os.path.join(cluster.directory, "system.tar"), "rb") as kept:
            self.assertTrue(kept.read().startswith(system_files.archive(files).rstrip(b"\0")))
        self.assertFalse([name for name in os.listdir(cluster.directory) if "birth" in name])

    @on_qemu
    def test_programs_logins_and_sessions_go_on_over_an_upgrade_and_a_kill(self):
        cluster = self.linux_cluster()
        command, connection = self.start_counter(cluster)
        terminals = self.log_in(cluster)
        newer = os.path.join(ROOT, "build", "tests", "linux_moved_kernel.elf")
        said = cluster.command("upgrade", "--to", newer)
        self.assertIn("the world runs this release's code, too; its programs kept running", said)
        connection.send(b"b\n")
        connection.wait_for(b"2 b\n")
        cluster.kill(cluster.wait_host())
        self.assert_logins_went_on(cluster, *terminals)
        self.assertIsNone(command.poll())

    def test_what_is_no_system_makes_no_cluster(self):
        folder = self.folder()
        place, file = os.path.join(folder, "c"), os.path.join(folder, "file")
        no_root = system_files.archive({"/a": b"b"})
        whole = system_files.archive({"/bin/sh": "/bin/sh"})
        for content, reason in ((b"no tar" * 200, "no tar archive"), (b"", "no tar archive"),
                                (no_root, "no directory of a root file system"),
                                (whole[:5000], "ends too early")):
            with open(file, "wb") as made:
                made.write(content)
            self.assertExit(eidolon("create", place, "--system", file), FAILED, reason)
            self.assertFalse(os.path.exists(place))

    def test_a_world_too_small_for_its_system_gets_what_is_needed(self):
        folder = self.folder()
        place, file = os.path.join(folder, "c"), os.path.join(folder, "file")
        with open(file, "wb") as made:
            made.write(system_files.archive({"/bin/sh": "/bin/sh"}))
        result = eidolon("create", place, "--system", file, "--world-memory", 100,
                         environment=UNBORN)
        self.assertExit(result, OK, "100 is too little", "it gets 240", "the world has 240 MiB")

    @compat.needs_compat
    def test_a_world_of_an_earlier_release_names_the_way_to_a_shell(self):
        cluster = self.enterContext(compat.StoredCluster("one", 1, compat.RELEASE_0_2))
        self.assertExit(cluster.try_command("shell", "--", "true"), NOT_REACHED, "world renew")
