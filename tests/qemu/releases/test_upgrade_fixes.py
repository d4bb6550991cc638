"""A running cluster of 81bb865 gets the security fixes by `upgrade`."""

import os
import subprocess

import compat
from lab import OK, ROOT, START_S, TestCase, wait_until
from sets import release

PROGRAMS = os.path.join(ROOT, "build", "tests", "linux")
BASES = os.path.join(ROOT, "build", "tests", "linux-alone", "bases")
ISOLATION = os.path.join(PROGRAMS, "isolation")
RANDOM = "head -c 16 /dev/urandom | od -An -v -tx1 | tr -d ' \\n'"
REPLACE = "Replace all keys, passwords and other secrets"
STILL_BROKEN = "/dev/urandom returns no random bytes"
SERVICE = """mkdir -p /etc/systemd/system
cat >/etc/echo.env <<'END' && cat >/etc/systemd/system/echo.service <<'END'
A={"port":80}
END
[Service]
DynamicUser=yes
EnvironmentFile=/etc/echo.env
ExecStart=/bin/sh -c 'echo "$$(id -u) $$A" >/tmp/echo.$$$$; exec nc -ll -p 8000 -e cat'
END
systemctl start echo
"""
SERVICE_SAW = "cat /tmp/echo.$(systemctl show -P MainPID echo)"


@release
@compat.needs_compat
class UpgradeFixes(TestCase):
    def shell(self, source):
        return self.running.try_command("shell", "--", "sh", "-c", source).stdout

    def service_saw(self):
        """Its user id and its variable."""
        return wait_until(lambda: self.shell(SERVICE_SAW).split(), "the service runs")

    def assert_service_is_fixed_by_restart(self):
        self.assertIn("echo.service runs as root", self.shell("systemctl status 2>&1"))
        self.shell("systemctl restart echo")
        user, variable = self.service_saw()
        self.assertIn(int(user), range(61184, 65520))
        self.assertEqual(variable, '{"port":80}')

    def user_traces_root(self):
        said = self.shell("/tmp/isolation").partition("effective root:\n")[2]
        return said.partition("ptrace(PTRACE_SEIZE, target, 0, 0): ")[2].splitlines()[0]

    def assert_defects_are_there(self):
        self.assertEqual(self.shell(RANDOM), "00" * 16)
        self.assertEqual(self.user_traces_root(), "0")
        self.assertEqual(self.service_saw(), ["0", "{port:80}"])
        self.assertIn("after a child", self.shell("/tmp/bases"))

    def assert_defects_are_fixed(self):
        values = {self.shell(RANDOM) for _ in range(2)} - {"00" * 16}
        self.assertEqual([len(value) for value in values], [32, 32])
        self.assertEqual(self.user_traces_root(), "EPERM")
        self.assertEqual(self.shell("/tmp/bases"), "ok\n")
        self.assertNotIn(STILL_BROKEN, self.running.try_command("status").stdout)

    def test_upgrade_fixes_a_running_cluster_and_warns_once(self):
        cluster = compat.released_cluster(self, "--system", "small")
        self.running = cluster.old
        cluster.old.command("put", ISOLATION, BASES, "--to", "/tmp/")
        self.shell(SERVICE)
        self.assert_defects_are_there()
        self.assertIn(STILL_BROKEN, cluster.try_command("status").stdout)

        self.assertIn(REPLACE, cluster.command("upgrade", timeout_s=600))
        self.running = cluster
        self.assert_defects_are_fixed()
        self.assert_service_is_fixed_by_restart()
        self.assertNotIn(REPLACE, cluster.command("upgrade"))

        # The restore point that `upgrade` kept has the old code.
        (kept,) = [one["number"] for one in cluster.moments() if one["kind"] == "upgrade"]
        self.assertIn(REPLACE, cluster.command("rewind", kept, "--yes"))
        self.assertNotEqual(self.shell(RANDOM), "00" * 16)

    def test_start_fixes_a_stored_world_and_warns_once(self):
        cluster = self.running = compat.released_cluster(self, "--nodes", 1)
        subprocess.run([cluster.old_command, "stop", cluster.directory], check=True)
        self.assertIn(REPLACE, cluster.command("start", "--timeout", START_S))
        self.assertNotEqual(self.shell(RANDOM), "00" * 16)
        self.assertNotIn(REPLACE, cluster.command("start"))

    def test_new_world_gets_no_warning(self):
        cluster = self.cluster(nodes=1)
        for verb in "start", "status", "upgrade":
            result = cluster.try_command(verb)
            self.assertEqual(result.returncode, OK, result.stderr)
            self.assertNotIn("urandom", result.stdout + result.stderr)
