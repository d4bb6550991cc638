"""A world of Linux programs under world_run. Used by the tests of this folder."""

import os

import world
from system_files import archive

PROGRAMS = os.path.join(world.BUILD, "tests", "linux")


class LinuxWorld(world.World):
    def __init__(self, files, ports=(), memory_mib=512, keys=None, carriers=0, image="linux.elf",
                 python=world.PYTHON):
        super().__init__(ports=ports, memory_mib=memory_mib, keys=keys, image=image,
                         carriers=carriers, python=python)
        if files is not None:  # else it has no system yet
            self.bring(archive(files))

    def renew(self, code=os.path.join(world.BUILD, "tests", "linux_moved.elf")):
        """Give it other code: if none is named the same, with each function elsewhere."""
        self.command(f"code {code}")
        client = self.connect(first=b"renew\n")
        answer = client.read_to_end()
        client.close()
        assert answer == b"p 1\nx 0\n", answer

    def start(self, command):
        """A client whose connection is the program's input and output."""
        return self.connect(first=f"run {command}\n".encode())

    def run(self, command):
        client = self.start(command)
        client.socket.shutdown(1)
        said = client.read_to_end()
        client.close()
        return said.decode()
