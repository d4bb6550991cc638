"""A graphical session is a login session. Needs this machine's Debian mirror."""

import os
import subprocess

from lab import FAILED, TestCase, wait_until
from scenario import Scenario
from screens import PROGRAM_S, Desktop
from sets import release

STATE = "systemctl show -P ActiveState eidolon-screen@ann"
OTHERS = "ps -u ann -o comm= | grep -vxE 'systemd|.sd-pam.' || :"  # than the user's manager


@release
class Login(Scenario, TestCase):
    CLUSTER = Desktop
    OPTIONS = {"nodes": 1}

    def start(self, script):
        """ann's session, which runs this script and then waits for a line in ~/end."""
        self.addCleanup(self.cluster.sh, "systemctl stop eidolon-screen@ann")
        self.cluster.sh(f"""id ann || useradd -m -s /bin/bash ann; cd ~ann; rm -f end ran
            mkfifo -m 666 end
            printf '#!/bin/sh\\n%s\\ntouch ran; read line <end' '{script}' >.xsession
            chmod +x .xsession""")
        self.cluster.command("screen", "--user", "ann")
        self.wait_output("ls ~ann | grep -x ran || :", "ran\n")

    def wait_output(self, script, output):
        wait_until(lambda: self.cluster.sh(script) == output, f"{script}: {output}", PROGRAM_S, 1)

    def wait_log(self, user, text):
        command = "log", "--service", f"eidolon-screen@{user}"
        wait_until(lambda: text in self.cluster.command(*command), text, PROGRAM_S, 1)

    def ssh(self, command):
        config = os.path.join(self.folder(), "ssh")
        with open(config, "w") as file:
            file.write(self.cluster.command("ssh", "--config"))
        return subprocess.check_output(["ssh", "-F", config, "ann@eidolon", command], text=True,
                                       stdin=subprocess.DEVNULL, timeout=PROGRAM_S)

    def test_the_end_of_an_ssh_login_deletes_nothing_of_it(self):
        self.start("touch /dev/shm/kept; ipcmk -M 4321")
        session = self.ssh("echo $XDG_SESSION_ID").strip()
        self.wait_output(f"loginctl show-session -P Id {session} || :", "")
        self.assertEqual(self.cluster.sh("loginctl show-user -P State ann"), "active\n")
        self.assertRegex(self.cluster.sh("ls /dev/shm; ipcs -m"), r"(?s)kept.* ann .* 4321 ")

    def test_it_has_the_users_limits_slice_manager_and_variables_and_its_log(self):
        self.cluster.sh("""echo 'ann hard nproc 321' >/etc/security/limits.d/ann.conf
            echo 'A="of logins"' >>/etc/environment; echo 'B=of all' >>/etc/eidolon/environment
            systemctl daemon-reload""")
        self.start("echo has $(ulimit -Hp) $(cut -d/ -f2 /proc/self/cgroup) $A $B "
                   "$(systemctl --user is-system-running --wait)")
        self.wait_log("ann", "has 321 user.slice of logins of all running\n")

    def test_a_stop_and_a_logout_end_its_programs_but_not_those_of_a_login(self):
        for end in "systemctl stop eidolon-screen@ann", "echo >~ann/end":
            self.start("setsid -f sleep 1d")
            self.ssh("setsid -f tail -f /dev/null >/dev/null 2>&1")
            self.cluster.sh(end)
            self.wait_output(STATE, "inactive\n")
            self.wait_output(OTHERS, "tail\n")
            self.cluster.sh("pkill -xu ann tail")

    def test_a_restricted_shell_gets_none_and_the_log_says_so(self):
        self.addCleanup(self.cluster.sh, "systemctl reset-failed")
        self.cluster.sh("useradd -m -s /bin/rbash guest")
        self.assertExit(self.cluster.try_command("screen", "--user", "guest"), FAILED,
                        "session failed")
        self.wait_log("guest", "restricted")
