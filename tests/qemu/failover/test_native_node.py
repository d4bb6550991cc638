"""A native node (tests/native/README.md) does what tests expect of QEMU, or says that it cannot.

Where native nodes cannot run, QEMU shows that these expectations are right."""

import os
import pathlib
import signal
import subprocess
import tempfile
from unittest import mock

import lab
import native
import programs
import sets
from clients import CounterClient
from lab import wait_until
from scenario import Scenario
from test_lab import alive

KERNEL = lab.UNBORN["EIDOLON_KERNEL"]
FILL_HOT_PAGES = """
import eidolon, mmap
filled = b"".join(bytes([value]) * 4096 for value in range(256))
pages = mmap.mmap(-1, len(filled), mmap.MAP_PRIVATE)
for content in [bytes(len(filled))] * 8 + [filled]:
    pages[:] = content
    _ = eidolon.commit()
"""


class BesideQemu(Scenario):
    PROGRAM = programs.CALM_COUNTER

    def setUp(self):
        super().setUp()
        self.client = CounterClient(self.cluster.address(programs.COUNTER_PORT))
        self.addCleanup(self.client.close)
        self.client.wait_more(10)

    def test_a_world_moves_to_qemu_and_back_under_an_open_connection(self):
        first = self.cluster.wait_host()
        other = self.cluster.others(first)[0]
        self.cluster.stop_node(other)
        with mock.patch.dict(os.environ, EIDOLON_QEMU=""):
            self.cluster.start_node(other)
        self.addCleanup(self.cluster.stop_node, other)
        self.cluster.wait_ok()
        programs_run = {node: os.readlink(f"/proc/{pid}/exe")
                        for node, pid in self.cluster.pids().items()}
        self.assertEqual(os.path.realpath(lab.QEMU), programs_run[other])
        self.assertEqual(os.environ.get("EIDOLON_QEMU") or os.path.realpath(lab.QEMU),
                         programs_run[first])
        for node in other, first:
            self.cluster.move(node)
            self.client.wait(lambda: self.client.node == node, f"a line of node {node}")
            self.client.wait_more(10)

    def test_a_leader_that_is_stopped_by_a_signal_loses_the_world_and_returns(self):
        leader = self.cluster.wait_host()
        pid = self.cluster.pids()[leader]
        os.kill(pid, signal.SIGSTOP)
        try:
            self.client.wait_other_host(leader)
        finally:
            os.kill(pid, signal.SIGCONT)
        self.cluster.wait_ok()
        self.client.wait_more(10)

    def test_a_killed_node_leaves_no_process(self):
        leader = self.cluster.wait_host()
        pid = self.cluster.pids()[leader]
        children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True).stdout.split()
        self.assertEqual(native.why_unused() is None, len(children) > 0)
        self.cluster.kill(leader)
        wait_until(lambda: not any(map(alive, map(int, children))), "its carriers end")
        self.client.wait_other_host(leader)


class Restart(lab.TestCase):
    def test_a_node_that_restarts_keeps_its_last_words_and_its_process(self):
        log = pathlib.Path(self.folder(), "log")
        node = subprocess.Popen(
            [os.environ.get("EIDOLON_QEMU") or lab.QEMU, "-nodefaults", "-M", "q35",
             "-display", "none", "-m", "256", "-kernel", KERNEL,
             "-chardev", f"file,id=log,path={log},append=on", "-serial", "chardev:log"])
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)
        words = "last words of the previous boot: boot: the boot configuration"
        wait_until(lambda: log.exists() and words in log.read_text(), "the second boot")
        self.assertIsNone(node.poll())


class DirtyBits(lab.TestCase):
    def test_hot_pages_of_zeros_are_seen_to_change_to_any_other_byte(self):
        cluster = self.cluster(1)
        cluster.execute(FILL_HOT_PAGES)
        cluster.kill(1)
        cluster.start()
        self.assertEqual(cluster.execute("print(pages[:] == filled)"), "True\n")


class DiskInRam(lab.TestCase):
    def test_a_world_on_a_disk_in_ram_outlives_its_node(self):
        with mock.patch.object(tempfile, "tempdir", "/dev/shm"):
            cluster = self.cluster(1)
        cluster.command("shell", "--", "sh", "-c", "echo kept >/tmp/word")
        cluster.kill(1)
        cluster.start()
        self.assertEqual(cluster.command("shell", "--", "cat", "/tmp/word"), "kept\n")


class Refusals(lab.TestCase):
    BESIDE_OTHERS = True

    def test_a_machine_that_only_qemu_has_is_refused(self):
        other = pathlib.Path(self.folder(), "kernel.elf")
        other.write_bytes(pathlib.Path(KERNEL).read_bytes()[:-1] + b"x")
        lack = subprocess.run([native.NODE, "--version"], capture_output=True, text=True).stderr
        for words, reason in ((["-smp", "2"], "only QEMU has -smp 2"),
                              (["-cpu", "max"], "only QEMU has -cpu max"),
                              (["-device", "nvme"], "only QEMU has -device nvme"),
                              (["-kernel", other], "only QEMU runs another kernel")):
            with self.subTest(words[0]):
                done = subprocess.run([native.NODE, "-m", "256", "-kernel", KERNEL, *words],
                                      capture_output=True, text=True, timeout=lab.DEADLINE_S)
                self.assertExit(done, 1, lack or reason)


class Choice(lab.TestCase):
    BESIDE_OTHERS = True

    def chosen(self, script, tests, **environment):
        """EIDOLON_QEMU for these tests, and the reason, if the native node is this shell script."""
        node = pathlib.Path(self.folder(), "node")
        node.write_text(f"#!/bin/sh\n{script}\n")
        node.chmod(0o755)
        self.addCleanup(native.why_unused.cache_clear)
        native.why_unused.cache_clear()
        environment = {"EIDOLON_QEMU": "", "EIDOLON_TEST_NODES": "", **environment}
        with mock.patch.object(native, "NODE", str(node)), mock.patch.dict(os.environ, environment):
            with native.nodes_for(tests):
                return os.path.basename(os.environ["EIDOLON_QEMU"]), native.why_unused()

    def test_a_test_without_a_mark_gets_native_nodes(self):
        self.assertEqual(("node", None), self.chosen("", [self]))

    def test_one_mark_takes_its_whole_group_to_qemu(self):
        marked = sets.on_qemu(Choice(self._testMethodName))
        self.assertEqual(("", None), self.chosen("", [self, marked]))

    def test_the_variable_takes_every_test_to_qemu(self):
        self.assertEqual(("", "EIDOLON_TEST_NODES is set"),
                         self.chosen("", [self], EIDOLON_TEST_NODES="qemu"))

    def test_a_machine_that_lacks_a_feature_gets_qemu_and_the_reason(self):
        self.assertEqual(("", "this machine lacks x"),
                         self.chosen("echo this machine lacks x >&2; exit 1", [self]))

    def test_a_native_node_that_is_broken_ends_the_run(self):
        with self.assertRaisesRegex(SystemExit, "ended with status 3"):
            self.chosen("exit 3", [self])
