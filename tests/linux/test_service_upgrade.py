"""`upgrade` replaces `systemctl` under running services (objects/world/services/program.h)."""

import os
import struct
import subprocess

import earlier_releases
import world
from sets import release
from test_live_update import SAME, Renewing
from test_services import System, unit
from port_client import Run

PROGRAM = "/usr/lib/eidolon/systemctl"
RELEASE_0_2 = "81bb865"


def present_program():
    with open(os.path.join(world.BUILD, "linux", "systemctl"), "rb") as file:
        return file.read()


def released_program():
    """The `systemctl` of release 0.2: an ELF file within the package's kernel."""
    files = subprocess.check_output(["dpkg-deb", "--fsys-tarfile",
                                     earlier_releases.built(RELEASE_0_2)])
    start = files.rindex(b"\x7fELF\x02\x01\x01", 0, files.index(b"Services of an Eidolon world"))
    sections, entry_bytes, count = struct.unpack_from("<40xQ10xHH", files, start)
    return files[start:start + sections + entry_bytes * count]


class Upgrade(Renewing, System):
    def put_program(self, content):
        source = f"rm {PROGRAM} && cat >{PROGRAM} && chmod 755 {PROGRAM}"
        self.assertEqual(Run(self.world, "/bin/sh", "-c", source, input=content).end()[2], 0)

    def upgrade(self):
        self.assertEqual(self.renew(SAME), "p 1\nx 1\n")
        self.sh(f"cmp /present {PROGRAM}")

    def begin_with(self, program):
        server = "ExecStart=sleep 1000", "DynamicUser=yes", "Restart=always"
        self.begin(*unit("crashes", *server, "StateDirectory=c", "ExecStartPre=touch /var/lib/c/a"),
                   *unit("restarted", *server), *unit("stopped", *server),
                   *unit("static", "ExecStart=sleep 1000", "User=nobody", "StateDirectory=s"))
        self.sh(f"cp {PROGRAM} /present")
        self.put_program(program)
        self.sh("systemctl start crashes restarted stopped static")

    def user(self, name):
        """When its program has begun."""
        self.wait_for(f"cat /proc/$(systemctl show -P MainPID {name})/comm", "sleep")
        return int(self.sh(f"grep Uid /proc/{self.show(name, 'MainPID')}/status").split()[1])

    def assert_services_continue_and_pass_to_the_new_program(self):
        ask = "for s in crashes restarted stopped static; do systemctl show -P MainPID $s; done"
        before = self.sh(ask)
        self.upgrade()
        self.assertEqual(self.sh(ask), before)
        self.assertIn("before the upgrade", self.sh("systemctl status crashes"))
        for name in ("crashes", "static"):
            self.sh(f"kill -KILL {self.show(name, 'MainPID')}")
            self.wait_for(f"systemctl show -P SubState,NRestarts {name}", "running\n1")
        self.sh("systemctl restart restarted && systemctl stop stopped")
        self.assertEqual(self.show("stopped", "ActiveState"), "inactive")
        for name in ("crashes", "restarted"):
            self.assertIn(self.user(name), range(61184, 65520))
            self.assertNotIn("before the upgrade", self.sh(f"systemctl status {name}"))
        self.assertEqual((self.user("static"), self.sh("stat -c %u /var/lib/s")), (65534, "65534"))
        keepers = self.sh("for p in $(pidof service-keeper); do stat -Lc %i /proc/$p/exe; done")
        self.assertEqual(keepers.split(), [self.sh(f"stat -c %i {PROGRAM}")] * 3)
        self.assertNotRegex(self.sh("systemctl stop crashes restarted static; ps"), "sleep|keeper")
        self.sh(f"test ! -e {PROGRAM}.saved")

    def test_keepers_of_this_release_yield_to_a_later_one(self):
        self.begin_with(present_program() + b"differs")
        self.assert_services_continue_and_pass_to_the_new_program()

    @release
    @earlier_releases.needs(RELEASE_0_2)
    def test_keepers_of_release_0_2_start_nothing_as_root_again(self):
        self.begin_with(released_program())
        self.assertEqual([self.user("crashes"), self.user("static")], [0, 65534])
        self.upgrade()
        self.assertIn("crashes.service runs as root", self.sh("systemctl status crashes"))
        self.assertEqual(self.run_sh("systemctl status")[1].count("runs as root"), 3)
        self.assert_services_continue_and_pass_to_the_new_program()

    def test_a_users_own_file_is_kept_and_an_obstacle_is_reported(self):
        self.begin()
        self.sh(f"cp {PROGRAM} /present")
        self.put_program(b"#!/bin/sh\necho mine\n")
        self.upgrade()
        self.assertEqual(self.sh(f"{PROGRAM}.saved"), "mine")
        self.sh(f"rm {PROGRAM}; mkdir {PROGRAM}")
        self.assertIn(PROGRAM, self.renew(SAME))
        self.sh(f"rmdir {PROGRAM}")
        self.upgrade()

    def test_without_room_the_older_program_stays_whole(self):
        self.begin()
        self.sh(f"cp {PROGRAM} /present; mount -t tmpfs -o size=300k none /usr/lib/eidolon;"
                f"touch {PROGRAM}")
        self.put_program(present_program() + b"differs")
        self.assertIn("no room", self.renew(SAME))
        self.assertEqual(self.sh("ls /usr/lib/eidolon; systemctl is-system-running"),
                         "systemctl\nrunning")
