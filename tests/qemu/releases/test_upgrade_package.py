"""A running cluster of 81bb865 on hosts is upgraded as the manual says: dpkg installs the new
package on each host, then `eidolon upgrade` runs on the workstation.

Each host has a dpkg root of its own, and private mounts for what `node install` writes.
fake_systemd stands in for systemd."""

import contextlib
import os
import shutil
import subprocess

import compat
import fakes
import lab
import test_hosts
from lab import FAILED, OK, ROOT, wait_until
from sets import release
from test_upgrade_fixes import RANDOM, REPLACE, SERVICE, SERVICE_SAW, STILL_BROKEN

PRIVATE = ("/etc/systemd/system", "/run")
CONTROL = """Package: eidolon
Version: {}
Architecture: amd64
Maintainer: nobody <nobody@localhost>
Description: the files that a host needs
"""


@release
@compat.needs_compat
class UpgradeByPackage(test_hosts.Hosts):
    def make(self):
        self.old = self.installed = compat.released_command(os.path.join(self.place, "old"))
        made = self.command(self.old, "create", "--system", "small", *self.place_of_world())
        self.assertExit(made, OK)

    def start(self, host):
        root = self.files(host)
        for name in "etc/systemd/system", "var/lib/dpkg", "run/systemd/system", "fake":
            os.makedirs(os.path.join(root, name))
        for name in "systemctl", "journalctl":
            os.symlink(fakes.FAKE_SYSTEMD, os.path.join(root, "fake", name))
        self.install(host, compat.package())
        self.on_host(host, f"{root}/usr/bin/eidolon", "node", "install", self.bundle(host),
                     "--bridge", "br0", "--folder", f"{root}/node")

    def on_host(self, host, *words):
        root = self.files(host)
        mounts = "".join(f'mount --bind "$0"{path} {path} && ' for path in PRIVATE)
        environment = {**os.environ, "FAKE_SYSTEMD": f"{root}/fake",
                       "PATH": f"{root}/fake:{os.environ['PATH']}"}
        result = host.run("unshare", "-m", "sh", "-c", mounts + 'exec "$@"', root, *words,
                          env=environment)
        self.assertExit(result, OK)
        return result

    def install(self, host, package):
        return self.on_host(host, "dpkg", f"--root={self.files(host)}", "--log=/dev/null",
                            "--force-depends", "--force-script-chrootless", "--install", package)

    def new_package(self):
        """Not by `make deb`, which compresses, and cannot run twice at once."""
        root = os.path.join(self.place, "package")
        for directory, files in {
            "DEBIAN": [os.path.join(ROOT, "packaging", "postinst")],
            "usr/bin": [lab.EIDOLON],
            "usr/lib/eidolon": [lab.QEMU],
        }.items():
            os.makedirs(os.path.join(root, directory))
            for file in files:
                shutil.copy(file, os.path.join(root, directory))
        os.chmod(os.path.join(root, "DEBIAN"), 0o755)
        with open(os.path.join(root, "DEBIAN", "control"), "w") as file:
            file.write(CONTROL.format(lab.eidolon("--version").stdout.split()[1]))
        subprocess.run(["dpkg-deb", "-Znone", "--build", root], check=True, capture_output=True)
        return root + ".deb"

    def command(self, program, verb, *words):
        return self.client.run(program, verb, self.directory, *words, timeout=600,
                               stdin=subprocess.DEVNULL)

    def shell(self, source):
        return self.command(self.installed, "shell", "--", "sh", "-c", source).stdout

    def programs(self, host):
        """The executable of each process on `host`, by process id."""
        found = {}
        for pid in host.processes():
            with contextlib.suppress(FileNotFoundError):  # it has ended meanwhile
                found[pid] = os.readlink(f"/proc/{pid}/exe")
        return found

    def connect_to_service(self):
        wait_until(lambda: ":8000 " in self.shell("netstat -ltn"), "the service listens")
        connection = self.client.inside(lambda: lab.Connection(f"{self.world}:8000"))
        self.addCleanup(connection.close)
        return connection

    def assert_echoes(self, connection):
        connection.send("line\n")
        connection.wait_for("line\n")

    def assert_package_replaces_only_the_agent(self, host, package):
        command = f"{self.files(host)}/usr/bin/eidolon"
        before = self.programs(host)
        (qemu,) = [pid for pid in before if "qemu" in before[pid]]
        self.assertNotIn("not replaced", self.install(host, package).stderr)
        self.assertEqual(before.keys() & self.programs(host).keys(), {qemu})
        # The new agent restricts its unit, and lets systemctl replace it once more.
        wait_until(lambda: command in self.programs(host).values(), "the new agent runs")

    def test_package_and_upgrade_fix_a_running_cluster_and_a_direct_connection_stays(self):
        self.assertExit(self.command(self.old, "start"), OK)
        self.wait_state("ok")
        self.shell(SERVICE)
        connection = self.connect_to_service()
        self.assert_echoes(connection)
        self.assertEqual(self.shell(RANDOM), "00" * 16)
        self.assertEqual(self.shell(SERVICE_SAW).split()[0], "0")
        self.assertIn(STILL_BROKEN, self.command(lab.EIDOLON, "status").stdout)

        self.assertExit(self.command(lab.EIDOLON, "upgrade"), FAILED, "install this release's")

        package = self.new_package()
        for host in self.hosts:
            self.assert_package_replaces_only_the_agent(host, package)
        self.wait_state("ok")
        self.assert_echoes(connection)

        self.installed = lab.EIDOLON
        upgraded = self.command(lab.EIDOLON, "upgrade")
        self.assertExit(upgraded, OK)
        self.assertIn(REPLACE, upgraded.stdout)
        self.assert_echoes(connection)
        for host in self.hosts:
            self.assertIn(f"{self.files(host)}/usr/lib/eidolon/qemu-system-x86_64",
                          self.programs(host).values())
        values = {self.shell(RANDOM) for _ in range(2)} - {"00" * 16}
        self.assertEqual([len(value) for value in values], [32, 32])
        self.assertIn("echo.service runs as root", self.shell("systemctl status 2>&1"))
        self.shell("systemctl restart echo")
        user = wait_until(lambda: self.shell(SERVICE_SAW).split(), "the service runs")[0]
        self.assertNotEqual(user, "0")

        again = self.command(lab.EIDOLON, "upgrade")
        self.assertExit(again, OK)
        self.assertNotIn("urandom", again.stdout + again.stderr)
