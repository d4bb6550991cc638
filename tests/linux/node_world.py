"""A world of Linux programs on a QEMU node, with the interface of LinuxWorld.

It is the world of a one-node cluster. It starts without any file, as under world_run, so a program
finds the same system in both places and only the kernel below it differs."""

import os
import tempfile

import lab
import world
from linux_world import LinuxWorld
from system_files import archive


class NodeWorld:
    bring, start, run = LinuxWorld.bring, LinuxWorld.start, LinuxWorld.run

    def __init__(self, files, memory_mib=512):
        self.folder = tempfile.TemporaryDirectory(prefix="eidolon-")
        self.cluster = lab.Cluster(os.path.join(self.folder.name, "c"), lab.UNBORN)
        try:
            self.boot(memory_mib)
            if files is not None:
                self.bring(archive(files))
        except BaseException:
            self.stop()
            raise

    def boot(self, memory_mib):
        """`create` wants a system, but only `start` would load it: `node start` does not."""
        unused = os.path.join(self.folder.name, "system.tar")
        with open(unused, "wb") as file:
            file.write(archive({"/bin/unused": b""}))
        self.cluster.command("create", "--nodes", 1, "--system", unused,
                             "--world-memory", memory_mib, "--cores", world.HAND_OFF or 1)
        self.cluster.start_node(1)
        lab.wait_until(self.alive, "the world runs", lab.START_S, pause_s=0.2)
        self.port = int(self.cluster.forward(7000).rsplit(":", 1)[1])
        if world.HAND_OFF:
            assert LinuxWorld.lend_always(self)

    def connect(self, first):
        return world.Client(self.port, first)

    def alive(self):
        """The world runs, and its node has not restarted."""
        status = self.cluster.status()
        return status["worlds"][0]["state"] == "running" and status["nodes"][0]["boot"] == 1

    def stop(self):
        self.cluster.try_command("destroy")
        self.folder.cleanup()
