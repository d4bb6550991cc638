"""A world of release 0.8.5 outlives all its hosts, under one Redis connection."""

import os
import pathlib
import signal
import socket
import threading
from concurrent.futures import ThreadPoolExecutor

import compat
import earlier_releases
import lab
import redis_world
from host_site import Site
from sets import release


@release
@earlier_releases.needs(compat.RELEASE_0_8_5)
class Outlives(Site):
    def eidolon(self, *words):
        return self.client.run(self.package, *words, env=self.environment, cwd=self.place, input="",
                               timeout=600)

    def install_old_package(self):
        self.package = pathlib.Path(compat.released_command(self.place, compat.RELEASE_0_8_5))
        (self.place / "bin" / "eidolon").unlink()
        (self.place / "bin" / "eidolon").symlink_to(self.package)

    def install_new_package(self, machines):
        self.package.unlink()
        self.package.symlink_to(lab.EIDOLON)
        for host in machines:
            self.assertExit(self.on_host(host, f"sh {lab.ROOT}/packaging/postinst configure 0.8.5"),
                            lab.OK)

    def begin_counting(self):
        """Each INCR must count exactly once."""
        address = self.worlds["plant"], redis_world.PORT
        connection = self.enterContext(
            self.client.inside(lambda: socket.create_connection(address, lab.START_S)))
        replies = self.enterContext(connection.makefile("rb"))
        ended = threading.Event()
        self.count = 0

        def count():
            while not ended.wait(0.05):
                connection.sendall(b"INCR n\r\n")
                self.assertEqual(replies.readline(), b":%d\r\n" % (self.count + 1))
                self.count += 1

        self.counting = self.enterContext(ThreadPoolExecutor(1)).submit(count)
        self.addCleanup(ended.set)

    def assert_counts(self):
        before = self.count
        lab.wait_until(lambda: self.counting.done() or self.count > before + 1, "Redis answers")
        if self.counting.done():
            self.counting.result()

    def replace(self, old, new, text, kill):
        """Calls `kill` with the command, which is paused after it has printed `text`."""
        words = "node", "replace", "plant", old.address, new.address
        process = self.spawn(*words)
        output = ""
        while text not in output:
            line = process.stdout.readline()
            self.assertTrue(line, output)
            output += line
        process.send_signal(signal.SIGSTOP)
        kill(process)
        process.send_signal(signal.SIGCONT)
        output += process.communicate(timeout=600)[0]
        if process.returncode == -signal.SIGKILL:
            self.done(*words)
        else:
            self.assertEqual(process.returncode, lab.OK, output)
        old.die()
        self.wait_state("plant")
        self.assert_counts()

    def kill_leader(self, _):
        leader = lab.wait_until(lambda: [node for node in self.status("plant")["nodes"]
                                         if node.get("role") == "leader"], "a node leads")[0]
        self.assertGreater(leader["pid"], 1)
        os.kill(leader["pid"], signal.SIGKILL)

    def kill_leader_and_command(self, process):
        process.kill()
        self.kill_leader(process)

    def test_each_host_is_replaced_with_a_kill_during_each_change(self):
        a, b, c, d, e, f = map(self.add_host, "abcdef")
        self.install_old_package()
        self.create("plant", (a, b, c))
        self.done("deploy", "plant")
        self.wait_state("plant")
        self.assertEqual({node["release"] for node in self.status("plant")["nodes"]}, {"0.8.5"})
        redis_world.launch(lambda verb, *words: self.done(verb, "plant", *words))
        self.begin_counting()
        self.assert_counts()

        self.install_new_package((a, b, c))
        self.wait_state("plant")
        self.done("upgrade", "plant")
        self.assert_counts()

        self.replace(a, d, "joins", self.kill_leader)
        self.replace(b, e, "is leaving", self.kill_leader_and_command)
        self.done("move", "plant", 3)
        self.replace(c, f, "joins", lambda _: self.power_off(c))
        self.assertEqual({node["host"] for node in self.status("plant")["nodes"]},
                         {d.address, e.address, f.address})
        self.done("keys", "rotate", "plant")
        self.assert_counts()
        self.assertIn("redis-server", self.shell("plant", "ps"))
