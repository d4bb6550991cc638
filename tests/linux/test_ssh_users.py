"""Users of a Linux world's system come by ssh (objects/world/login/)."""

import os
import subprocess

import ssh_clients
import world
from session_client import begin_session, end_session
from ssh_world import SshTest
from system_files import PYTHON
from port_client import Run

REFUSED = 255

# What OpenSSH's client never sends: a signal, and a command with a zero in it.
ODD_CLIENT = r"""
import paramiko, sys
transport = paramiko.Transport(("127.0.0.1", int(sys.argv[1])))
transport.connect(username="ann", pkey=paramiko.Ed25519Key(filename=sys.argv[2]))
channel = transport.open_session()
channel.exec_command("trap 'exit 9' USR1; echo begun; read line")
channel.recv(6)
request = paramiko.Message()
request.add_byte(paramiko.common.cMSG_CHANNEL_REQUEST)
request.add(channel.remote_chanid, "signal", False, "USR1")
transport._send_user_message(request)
print(channel.recv_exit_status())
channel = transport.open_session()
channel.exec_command("id\0uroot")
print(channel.recv_exit_status())
"""


class Commands(SshTest):
    more_programs = ("/usr/bin/who",)

    def test_who_lists_a_login_with_a_terminal_and_its_address(self):
        self.as_root("mkdir -p /run; : >/run/utmp")
        self.assertRegex(self.ssh("-tt", "ann@w", "who /run/utmp").stdout,
                         rb"^ann +pts/\d+ .*\(10\.0\.2\.2\)\r\n$")
        self.assertEqual(self.ssh("ann@w", "who /run/utmp").stdout, b"")

    def test_a_command_is_its_users_with_input_errors_and_status(self):
        data = os.urandom(300000)
        result = self.ssh("ann@w", "id -un; id -G; pwd; cat; echo wrong >&2; exit 3", said=data)
        self.assertEqual((result.stderr, result.returncode), (b"wrong\n", 3))
        self.assertEqual(result.stdout, b"ann\n1000 50\n/home/ann\n" + data)

    def test_of_the_clients_environment_comes_what_is_harmless(self):
        sent = "SetEnv=LC_TIME=C LANG=de LD_PRELOAD=/x ENV=/x"
        lines = self.ssh("-o", sent, "ann@w", "env").stdout.decode().splitlines()
        variables = dict(line.split("=", 1) for line in lines)
        self.assertEqual((variables["LC_TIME"], variables["LANG"]), ("C", "de"))
        self.assertFalse({"LD_PRELOAD", "ENV", "SSH_TTY", "TERM"} & set(variables))
        there, there_port, _, port = variables["SSH_CONNECTION"].split()
        self.assertEqual((variables["SSH_CLIENT"], port), (f"{there} {there_port} 22", "22"))

    def test_etc_environment_reaches_logins_as_by_pam_env(self):
        self.addCleanup(self.as_root, "rm /etc/environment")
        self.as_root("cat >/etc/environment <<'E'\n"
                     "# V0=no \\\nV1=\"http://a b\"\n  export V2='$x'\nV3=a\\\nb#c\nV4=\nV5 =no\n"
                     "V6=\"\nLANG=fr\nLC_TIME=fr\nE")
        for user in "ann", "root":
            lines = self.ssh("-o", "SetEnv=LANG=de", f"{user}@w", "env").stdout.decode().split("\n")
            self.assertEqual({line for line in lines if line.startswith(("V", "LANG=", "LC_T"))}, {
                "V1=http://a b", "V2=$x", "V3=ab", "V4=", "V6=", "LANG=de", "LC_TIME=fr"})
        self.assertEqual(self.as_root("echo $V1"), "\n")

    def test_an_unusable_etc_environment_is_named_and_locks_nobody_out(self):
        self.addCleanup(self.as_root, "rm /etc/environment")
        self.as_root(r"printf 'A=1\n\0' >/etc/environment")
        result = self.ssh("ann@w", "echo in $A")
        self.assertEqual(result.stdout, b"in\n")
        self.assertIn(b"/etc/environment is ignored: it contains a NUL", result.stderr)

    def test_the_end_comes_when_nobody_can_write_any_more(self):
        result = self.ssh("ann@w", "(while kill -0 $$; do :; done 2>&-; echo late) & exit 4")
        self.assertEqual((result.stdout, result.returncode), (b"late\n", 4))

    def test_a_login_shell_has_a_terminal_like_the_clients(self):
        self.as_root("echo 'echo welcome $USER' > /home/ann/.profile")
        command = ["sh", "-c", 'stty erase ^H; TERM=vt220 exec "$@"', "sh", "ssh", *self.options()]
        terminal = ssh_clients.Terminal([*command, "ann@w"], columns=100, rows=30)
        self.addCleanup(terminal.close)
        terminal.expect(r"welcome ann\r\n\$ ")
        terminal.send("stty -a; echo $0 $TERM; stat -c %U $SSH_TTY\r")
        terminal.expect(r"rows 30; columns 100.* erase = \^H.*-sh vt220\r\nann\r\n")
        terminal.send("sh -c 'trap \"stty size\" WINCH; echo wait$$; while :; do sleep 1; done'\r")
        terminal.expect(r"wait\d")
        terminal.resize(120, 40)
        terminal.expect("40 120")
        terminal.send("\x03")
        terminal.expect(r"\$ ")
        self.world.renew()
        terminal.send("exit 7\r")
        self.assertEqual(terminal.wait_end(), 7)

    def test_a_client_that_goes_hangs_up_a_terminal_and_nothing_else(self):
        source = "trap 'echo hung up > end; exit' HUP; echo begun; cat; echo went on > end"
        for how, end in (("-tt", "hung up\n"), ("-T", "went on\n")):
            self.as_root("rm -f /root/end")
            with subprocess.Popen(["ssh", *self.options(), how, "root@w", source],
                                  stdin=subprocess.PIPE, stdout=subprocess.PIPE) as client:
                client.stdout.readline()
                client.kill()
            world.wait_until(lambda: self.as_root("cat /root/end || :"), "the program ends")
            self.assertEqual(self.as_root("cat /root/end"), end)

    def test_signals_go_by_their_names_and_a_command_has_no_zero(self):
        told = self.ssh("-v", "ann@w", "kill -TERM $$")
        self.assertEqual(told.returncode, REFUSED)
        self.assertIn(b"rtype exit-signal", told.stderr)
        said = subprocess.run([PYTHON, "-c", ODD_CLIENT, str(self.world.forwards[22]),
                               os.path.join(self.folder, "owner")], stdout=subprocess.PIPE,
                              timeout=world.DEADLINE_S, check=True)
        self.assertEqual(said.stdout, b"9\n255\n")

    def test_who_has_no_login_shell_is_no_user(self):
        for name in ("web", "nobody"):
            for command in ([], ["id"]):
                result = self.ssh(f"{name}@w", *command)
                self.assertEqual((result.stdout, result.returncode), (b"", REFUSED))
                self.assertIn(b"eidolon shell DIR", result.stderr)

    def test_a_name_is_a_sessions_while_there_is_one(self):
        begin_session(self.world, "bob", "/bin/sh", "-c", "echo the session; cat")
        terminal = self.terminal("bob@w")
        terminal.expect("the session")
        terminal.send("typed\r")
        terminal.expect("typed\r\ntyped\r\n")
        self.assertEqual(self.ssh("bob@w", "id -un").stdout, b"root\n")
        end_session(self.world, "bob")
        self.assertEqual(terminal.wait_end(), 0)
        self.assertEqual(self.ssh("bob@w", "id -un").stdout, b"bob\n")


class Keys(SshTest):
    more_programs = ("/bin/bash",)

    def setUp(self):
        self.as_root("rm -rf /ssh /home/ann/.ssh")

    def allow(self, *options, folder="/home/ann/.ssh"):
        """The key `other`, in a line for each of the options."""
        key = ssh_clients.public_text(self.other)
        lines = "".join(f"{text} {key} me@there\n" for text in options or [""])
        self.as_root(f"mkdir {folder}; cat > {folder}/authorized_keys <<'E'\n# {key}\n{lines}E")

    def enter(self, name, *words, before=(), **more):
        return self.ssh(*before, f"{name}@w", *(words or ["id -un"]), key=self.other, **more)

    def assert_refused(self, name, reason):
        result = self.enter(name)
        self.assertEqual((result.stdout, result.returncode), (b"", REFUSED))
        self.assertIn(b"Permission denied", result.stderr)
        self.assertIn(reason, result.stderr.decode())

    def test_a_key_that_stands_nowhere_opens_nothing(self):
        self.assert_refused("root", "there are no passwords")

    def write_shadow(self, content):
        self.addCleanup(self.as_root, "rm -rf /etc/shadow")
        self.assertEqual(Run(self.world, "/bin/sh", "-c", "cat >/etc/shadow", input=content).end(),
                         ("", "", 0))

    def test_an_expired_account_is_closed_to_every_key_and_every_use(self):
        self.allow()
        self.write_shadow(b"ann:!:20000:0:99999:7::1:\n")
        self.assert_refused("ann", "the account has expired")
        for result in (self.ssh("ann@w", "id"), self.ssh("-W", "127.0.0.1:22", "ann@w"),
                       self.client("sftp", "-b", "-", "ann@w", key=self.other)):
            self.assertEqual((result.stdout, result.returncode), (b"", REFUSED))
        self.assertEqual(self.ssh("bob@w", "id -un").stdout, b"bob\n")
        with open(self.world.log_path) as log:
            self.assertIn("ssh: login of ann refused: the account has expired", log.read())

    def test_shadow_decides_and_one_that_cannot_be_read_opens_nothing(self):
        self.allow()
        for content, reason in (
                (b"anna:!:1:::::1:\nann:!:0:0:1:7:1:9999999:\n", None),
                (b"ann:*:1:0:1:7:::\r\n", None), (b"ann:*:1:-1:-1:-1:1:-1:", None),
                (b"\xef\xbb\xbfann:*::::::0\r\n", "has expired"),
                (b"ann:*:1:0:1:7:1::\n", "is inactive"),
                (b"ann:*::::::2001-01-01:\n", "malformed"),
                (b"ann:" + b"x" * 5000 + b"::::::1:\n", "line that is too long"),
                ("ann:*::::::1:\n".encode("utf-16"), "is not text"),
                ((b"#" * 999 + b"\n") * 2200 + b"ann:*::::::1:\n", "too long to be read")):
            with self.subTest(content=content[:40]):
                self.write_shadow(content)
                if reason is None:
                    self.assertEqual(self.enter("ann").stdout, b"ann\n")
                else:
                    self.assert_refused("ann", reason)
        self.as_root("rm /etc/shadow; mkdir /etc/shadow")
        self.assert_refused("ann", "not a readable file")

    def test_nologin_admits_only_root(self):
        self.allow(folder="/ssh")
        self.addCleanup(self.as_root, "rm /etc/nologin")
        self.as_root(": >/etc/nologin")
        self.assert_refused("ann", "/etc/nologin")
        self.assertEqual(self.enter("root").stdout, b"root\n")

    def test_a_key_of_the_world_opens_everything(self):
        self.allow(folder="/ssh")
        for name in ("root", "ann"):
            self.assertEqual(self.enter(name).stdout.decode(), f"{name}\n")

    def test_a_key_of_the_world_has_no_options(self):
        self.allow("no-pty", folder="/ssh")
        self.assert_refused("root", "line 2 of /ssh/authorized_keys does not count: it has options")

    def test_a_users_key_opens_that_user_alone(self):
        self.allow()
        self.assertEqual(self.enter("ann").stdout, b"ann\n")
        for name in ("root", "bob", "main"):
            self.assert_refused(name, "None of your keys")
        begin_session(self.world, "ann", "cat")
        self.assert_refused("ann", "a session has the same name")
        end_session(self.world, "ann")

    def test_a_user_does_not_reach_the_port_where_all_are_root(self):
        self.allow()
        for port, said in ((7000, b""), (22, b"SSH-2.0")):
            result = self.ssh("-W", f"localhost:{port}", "ann@w", key=self.other, said=b"x\n")
            self.assertEqual(result.stdout[:7], said, result.stderr)
        source = "exec 3<>/dev/tcp/127.0.0.1/7000"
        self.assertIn(b"Permission denied", self.enter("ann", f"bash -c '{source}'").stderr)
        self.assertEqual(Run(self.world, "bash", "-c", source).end(), ("", "", 0))

    def test_a_file_that_others_can_change_does_not_count(self):
        for change in ("chmod g+w /home/ann/.ssh", "chown bob /home/ann/.ssh/authorized_keys"):
            self.setUp()
            self.allow()
            self.as_root(change)
            self.assert_refused("ann", "chmod go-w")

    def test_what_is_no_file_of_keys_has_none(self):
        self.as_root("mkdir /home/ann/.ssh")
        running = Run(self.world, "/bin/sh", "-c", "echo $$; cat", input=None)
        running.until(b"\n")
        self.addCleanup(running.client.close)
        of_it = [f"/proc/{int(running.output)}/{name}" for name in ("fd/0", "cwd", "exe", "mem")]
        for odd in ("/proc/self/fd/0", "/proc/thread-self", "/dev/zero", "authorized_keys", *of_it):
            self.as_root(f"ln -sfn {odd} /home/ann/.ssh/authorized_keys")
            self.assert_refused("ann", "None of your keys")

    def test_a_key_with_an_option_that_is_not_enforced_opens_nothing(self):
        self.allow('from="10.1.1.1"')
        self.assert_refused("ann", "line 2 of ~/.ssh/authorized_keys does not count")

    def test_a_line_that_does_not_count_hides_no_later_one(self):
        self.allow('from="10.1.1.1"', "")
        self.assertEqual(self.enter("ann").stdout, b"ann\n")

    def test_a_key_for_one_command_runs_nothing_else(self):
        self.allow(r'restrict,command="echo \"only, $SSH_ORIGINAL_COMMAND.\" $SSH_TTY"')
        self.assertEqual(self.enter("ann").stdout, b"only, id -un.\n")
        self.assertEqual(self.ssh("ann@w", key=self.other, said=b"id\n").stdout, b"only, .\n")
        self.assertEqual(self.enter("ann", "sftp", before=["-s"]).stdout, b"only, .\n")
        self.assertIn(b"PTY allocation request failed", self.enter("ann", before=["-tt"]).stderr)
        self.assertIn(b"prohibited", self.ssh("-W", "localhost:22", "ann@w", key=self.other).stderr)
