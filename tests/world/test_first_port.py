"""lwIP draws its first ephemeral port at random. Every draw must work."""

import os
import subprocess

import world

CONNECT = """
import ctypes, socket
server = socket.create_server(("127.0.0.1", 9000))
ctypes.c_uint16.from_address({address}).value = 65535
print(socket.create_connection(("127.0.0.1", 9000)).getsockname()[1])
"""


class FirstPort(world.WorldTest):
    def test_the_highest_port_is_followed_by_the_lowest_of_the_range(self):
        """world_run does not isolate programs, so one can set the variable."""
        symbols = subprocess.run(["nm", os.path.join(world.BUILD, "linux.elf.debug")], check=True,
                                 stdout=subprocess.PIPE, text=True).stdout.splitlines()
        address, = (int(line.split()[0], 16) for line in symbols if line.endswith(" tcp_port"))
        self.assertEqual(self.run_source(CONNECT.format(address=address)), "49152\n")
