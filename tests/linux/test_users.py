"""Programs of the system's users, and their login shells (objects/world/run/users.h)."""

import unittest

from linux_world import LinuxWorld
from system_files import programs
from port_client import Run

USERS = {
    "/etc/passwd": b"root:x:0:0::/:/bin/sh\nodd:x::0::/:/bin/sh\nann:x:1000:100:A:/srv:/bin/sh",
    "/etc/group": b"staff:x:50:bob,ann\nothers:x:51:anna\n",
    "/srv/.profile": b"echo profile of $USER\n",
}


class Users(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.world = LinuxWorld({**programs("/bin/sh", "/usr/bin/id"), **USERS})
        cls.addClassCleanup(cls.world.stop)

    def test_a_command_has_its_users_groups_home_and_shell(self):
        run = Run(self.world, more=["uann", "cid -u; id -G; pwd; echo $0 $HOME $LOGNAME $SHELL"])
        self.assertEqual(run.end(), ("1000\n100 50\n/srv\nsh /srv ann /bin/sh\n", "", 0))

    def test_a_login_shell_takes_the_place_of_the_arguments(self):
        run = Run(self.world, "id", more=["uann", "l"], input=b"echo $0\n")
        self.assertEqual(run.end(), ("profile of ann\n-sh\n", "", 0))

    def test_a_user_without_a_number_is_none(self):
        for name in ("odd", "nobody", ""):
            output, errors, status = Run(self.world, "id", more=[f"u{name}"]).end()
            self.assertEqual((output, status), ("", 126))
            self.assertIn("no such user", errors)
