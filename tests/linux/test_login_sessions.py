"""An ordinary user's ssh login is in a PAM session of the system's runuser.

tests/qemu/system/test_systemd.py has pam_systemd."""

import glob
import subprocess

import test_ssh_users
import world

NOT_RUN = 126
MODULES = [glob.glob(f"/lib/*/security/pam_{name}.so")[0]
           for name in ("env", "limits", "rootok", "umask")]
STACK = "auth sufficient pam_rootok.so\nsession required pam_limits.so\n"


class Sessions(test_ssh_users.Commands):
    """All that holds for a login without a session holds with one."""

    more_programs = (*test_ssh_users.Commands.more_programs, "/sbin/runuser", *MODULES)

    def setUp(self):
        self.configure("")

    def configure(self, limits, stack=""):
        self.as_root("mkdir -p /etc/pam.d /etc/security /run /var; ln -sfn /run /var/run\n"
                     ": >/run/utmp\n"
                     f"echo '{STACK}{stack}' >/etc/pam.d/runuser-l\n"
                     f"echo '{limits}' >/etc/security/limits.conf")

    def wait_closed(self):
        world.wait_until(lambda: "runuser" not in self.as_root("cat /proc/*/comm || :"),
                         "the session is closed")

    def test_limits_apply_to_the_user_but_not_to_root(self):
        self.configure("ann hard nproc 50\nann - priority 7\nann - nonewprivs 1\nroot - nproc 50",
                       "session required pam_umask.so umask=027")
        source = "ulimit -Hp; umask; set -- $(cat /proc/$$/stat); echo ${19}; cat /proc/$$/status"
        for how in "-T", "-tt":
            self.assertRegex(self.ssh(how, "ann@w", source).stdout.replace(b"\r", b""),
                             rb"(?s)^50\n0027\n7\n.*Uid:(\t1000){4}\n.*CapPrm:\t0+\n.*Privs:\t1")
        self.assertRegex(self.ssh("root@w", source).stdout, rb"^\d{3,}\n0022\n0\n")

    def test_limits_apply_to_sftp(self):
        self.configure("ann - fsize 1")
        self.client("sftp", "-b", "-", "ann@w", said=b"put /bin/sh large\n")
        self.assertEqual(self.as_root("stat -c '%U %s' /home/ann/large"), "ann 1024\n")

    def test_the_environment_gains_only_what_pam_sets(self):
        def variables():
            lines = self.ssh("ann@w", "env").stdout.splitlines()
            return {line for line in lines if not line.startswith(b"SSH_C")}

        self.configure("", "session required pam_env.so conffile=/variables readenv=0")
        self.as_root("echo 'PLACE DEFAULT=here' >/variables")
        with_session = variables()
        self.as_root("rm /etc/pam.d/runuser-l")
        self.assertEqual(with_session, variables() | {b"PLACE=here"})

    def test_the_shell_leads_its_session_and_has_no_other_child_or_descriptor(self):
        said = self.ssh("ann@w", "cd /proc/$$; read -r pid _ _ parent _ session _ <stat; "
                        "read -r children <task/$$/children; "
                        "echo $parent $((pid - session)) [$children] fd/*").stdout
        self.assertEqual(said, b"0 0 [] fd/0 fd/1 fd/2 fd/3\n")  # the last reads the directory

    def test_a_hang_up_reaches_the_shell_and_closes_the_session(self):
        self.as_root("rm -f /home/ann/end")
        source = "trap 'echo hung up >end; exit' HUP; echo begun; cat"
        with subprocess.Popen(["ssh", *self.options(), "-tt", "ann@w", source],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
            client.stdout.readline()
            self.assertIn("runuser", self.as_root("cat /proc/*/comm || :"))
            client.kill()
        self.wait_closed()
        self.assertEqual(self.as_root("cat /home/ann/end"), "hung up\n")

    def test_maxlogins_admits_so_many_and_refuses_the_next_with_a_reason(self):
        self.configure("ann - maxlogins 1")
        self.terminal("-tt", "ann@w", "echo begun; cat").expect("begun")
        result = self.ssh("-tt", "ann@w", "echo let in")
        self.assertEqual(result.returncode, NOT_RUN)
        self.assertRegex(result.stdout, rb"(?s)too many logins.*cannot open a session for ann")
        self.assertEqual(self.as_root("who /run/utmp").count("ann"), 1)
        self.assertEqual(self.ssh("bob@w", "id -un").stdout, b"bob\n")
