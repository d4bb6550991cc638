"""What confines QEMU and the agent on a host, as /proc shows it."""

import os
import pathlib
import shutil
import socket
import subprocess
from unittest import mock

import compat
import earlier_releases
import host_site
import lab
import systemd_site
from host_site import write_script
from lab import OK, wait_until
from sets import on_qemu, release, slow

NOBODY = 65534
HELPER = "/usr/lib/qemu/qemu-bridge-helper"
CAP_DAC_OVERRIDE, CAP_KILL, CAP_SETGID, CAP_SETUID, CAP_NET_ADMIN = 1, 5, 6, 7, 12
AGENT_CAPABILITIES = {CAP_KILL, CAP_SETGID, CAP_SETUID, CAP_NET_ADMIN}


def proc_status(path):
    lines = pathlib.Path(f"/proc/{path}/status").read_text().splitlines()
    return {name: value.split() for name, _, value in (line.partition(":") for line in lines)}


def threads(pid):
    """QEMU's workers come and go."""
    for thread in os.listdir(f"/proc/{pid}/task"):
        try:
            yield proc_status(f"{pid}/task/{thread}")
        except (FileNotFoundError, ProcessLookupError):
            pass


def capabilities(status, name):
    return {bit for bit in range(64) if int(status[name][0], 16) >> bit & 1}


def processes_with(host, words):
    def has_words(pid):
        try:
            return words in pathlib.Path(f"/proc/{pid}/cmdline").read_text()
        except OSError:
            return False

    return list(filter(has_words, host.processes()))


class Checks:
    def qemus(self):
        return processes_with(self.host, "\0-netdev\0")

    def user_of_confined(self, pid):
        found = list(threads(pid))
        self.assertGreater(len(found), 1)
        user = found[0]["Uid"][0]
        self.assertNotEqual(user, "0")
        for thread in found:
            self.assertEqual(thread["Uid"] + thread["Gid"], [user] * 8)
            self.assertLessEqual(set(thread["Groups"]), {user})
            for name in "CapInh", "CapPrm", "CapEff", "CapAmb":
                self.assertEqual(capabilities(thread, name), set())
            self.assertEqual(thread["NoNewPrivs"] + thread["Seccomp"], ["1", "2"])
        return int(user)

    def user(self):
        (qemu,) = self.qemus()
        return self.user_of_confined(qemu)

    def gaps(self, name="plant"):
        return [each["text"] for each in self.status(name)["conditions"]
                if each["kind"] == "unconfined"]


@slow
@on_qemu
class Qemu(Checks, host_site.Site):
    def setUp(self):
        super().setUp()
        self.host = self.add_host("a")
        self.create("plant", [self.host])
        (self.bundle,) = (self.place / "plant").glob("*.node")

    def run_agent(self, prefix="", wire="--bridge br0", command=lab.EIDOLON, qemu="", state="ok"):
        """`prefix` is the start of a shell's line."""
        self.log = self.place / "log"
        with open(self.log, "w") as log:
            line = f"{prefix} {command} node run {self.bundle} {wire} --folder {self.place}/h/node"
            self.agent = self.enterContext(subprocess.Popen(
                [self.files(self.host) / "shell", line], stdin=subprocess.DEVNULL, stdout=log,
                stderr=log, env={**self.environment, "EIDOLON_QEMU": str(qemu)}))
        self.addCleanup(self.host.die)
        self.wait_state("plant", state)

    def end_agent(self):
        self.host.die()
        self.agent.wait()

    def run_as_nobody(self, wire, prefix=""):
        """The build may be in a private directory, and a container's tun device only root's."""
        self.place.chmod(0o755)
        home = self.place / "h"
        home.mkdir()
        for file in lab.EIDOLON, lab.QEMU:
            shutil.copy(file, home)
        self.bundle = shutil.copy(self.bundle, home)
        for path in home, self.bundle:
            os.chown(path, NOBODY, NOBODY)
        self.run_agent("mount -n -t tmpfs none /dev/net && mknod -m 666 /dev/net/tun c 10 200 && "
                       f"{prefix} setpriv --reuid={NOBODY} --regid={NOBODY} --clear-groups",
                       wire, home / "eidolon")

    def wrapper(self, script):
        write_script(self.place / "qemu", script)
        return self.place / "qemu"

    def test_two_clusters_have_two_users_that_differ_by_their_ports(self):
        self.create("other", [self.host])
        for name in "plant", "other":
            self.done("deploy", name)
            self.wait_state(name)
            self.assertEqual(self.gaps(name), [])
        users = [self.user_of_confined(pid) for pid in self.qemus()]
        self.assertEqual(len({user % 65536 for user in users}), 2)
        self.assertNotIn("warning: ", self.on_host(self.host, "journalctl").stdout)

    def test_user_stays_the_same_unless_an_account_or_a_group_has_its_id(self):
        self.run_agent()
        first = self.user()
        self.done("node", "kill", "plant", 1)
        self.done("node", "start", "plant", 1)
        self.wait_state("plant")
        self.assertEqual(self.user(), first)
        for name, line in ("passwd", f"ada:x:{first}:100::/:"), ("group", f"staff2:x:{first}:"):
            self.end_agent()
            (self.place / name).write_text(line + "\n")
            self.run_agent(f"mount -n --bind {self.place}/{name} /etc/{name} &&")
            self.assertNotEqual(self.user(), first)

    def test_node_reboots_and_logs_although_qemu_can_open_none_of_its_files(self):
        monitor = self.place / "monitor"
        self.run_agent(qemu=self.wrapper(
            f'exec {lab.QEMU} -monitor unix:{monitor},server=on,wait=off "$@"'))
        self.shell("plant", "echo kept >/file")
        qemus, user = self.qemus(), self.user()
        log = self.place / "h/node/node1/node.log"
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(monitor))
            connection.sendall(b"system_reset\n")
            wait_until(lambda: log.read_text().count(" boot: node ") == 2, "the node boots again")
        self.wait_state("plant")
        self.assertEqual(self.shell("plant", "cat /file"), "kept\n")
        self.assertEqual((self.qemus(), self.user()), (qemus, user))
        self.assertNotIn("warning: ", self.log.read_text())

    def test_qemu_of_the_distribution_is_confined_too(self):
        self.run_agent(qemu="qemu-system-x86_64", state="degraded")  # by `wrong-results`
        self.user()
        self.assertEqual(self.gaps(), [])

    def test_wrapper_that_refuses_the_options_runs_and_is_reported(self):
        self.run_agent(qemu=self.wrapper(
            f'case "$*" in *-sandbox*|*-run-with*|*-runas*) exit 1; esac; exec {lab.QEMU} "$@"'))
        self.assertEqual(self.gaps(), ["QEMU of node 1 runs as root without seccomp"])
        self.assertIn("this QEMU refuses -sandbox", self.log.read_text())
        self.assertIn("this QEMU refuses -run-with", self.log.read_text())

    def test_agent_that_could_not_signal_another_user_leaves_qemu_root_and_says_so(self):
        self.run_agent("setpriv --bounding-set=-kill")
        self.assertEqual(self.gaps(), ["QEMU of node 1 runs as root"])
        self.assertIn("the agent needs CAP_SETUID, CAP_SETGID and CAP_KILL", self.log.read_text())

    def test_node_without_root_has_seccomp_on_a_tap(self):
        self.host.ip("tuntap", "add", "dev", "tap0", "mode", "tap", "user", NOBODY)
        self.host.ip("link", "set", "tap0", "master", "br0", "up")
        self.run_as_nobody("--tap tap0")
        self.assertEqual((self.user(), self.gaps()), (NOBODY, []))

    def test_node_without_root_runs_with_the_bridge_helper_and_is_reported(self):
        self.run_as_nobody(
            "--bridge br0",
            f"mount -n -t tmpfs none /run && cp {HELPER} /run/helper && chmod u+s /run/helper && "
            f"mount -n --bind /run/helper {HELPER} && mkdir -p /run/etc/qemu && "
            "echo allow br0 >/run/etc/qemu/bridge.conf && "
            "mount -n -t overlay -o lowerdir=/run/etc:/etc none /etc &&")
        self.assertEqual(self.gaps(), ["QEMU of node 1 runs without seccomp"])
        self.assertIn("use --tap", self.log.read_text())


class Services(Checks, systemd_site.SystemdSite):
    def setUp(self):
        super().setUp()
        self.host = self.add_host("a")

    def agent(self):
        return next(iter(processes_with(self.host, "\0node\0run\0")), None)

    def assert_agent_is_restricted(self, *more):
        status = proc_status(self.agent())
        for name in "CapBnd", "CapPrm":
            self.assertEqual(capabilities(status, name), AGENT_CAPABILITIES | set(more))
        self.assertEqual(status["NoNewPrivs"] + status["Seccomp"], ["1", "2"])


@slow
@on_qemu
class Service(Services):
    def setUp(self):
        super().setUp()
        for file in lab.EIDOLON, lab.QEMU:  # another user may own the build
            (self.place / "bin" / os.path.basename(file)).unlink(missing_ok=True)
            shutil.copy(file, self.place / "bin")
        self.create("plant", [self.host])

    def test_agent_does_all_its_work_with_few_privileges(self):
        self.done("deploy", "plant")
        self.wait_state("plant")
        self.assert_agent_is_restricted()
        qemus, agent = self.qemus(), self.agent()
        postinst = os.path.join(lab.ROOT, "packaging", "postinst")
        self.assertExit(self.on_host(self.host, f"sh {postinst} configure 1"), OK)
        wait_until(lambda: self.agent() not in (None, agent), "another agent runs")
        self.wait_state("plant")
        self.done("deploy", "plant")
        self.assertEqual((self.qemus(), self.gaps()), (qemus, []))

        self.shell("plant", "echo kept >/file")
        self.done("node", "kill", "plant", 1)
        self.done("node", "start", "plant", 1)
        self.wait_state("plant")
        self.done("resize", "plant", "--size", "1G")
        self.done("keys", "rotate", "plant", "--nodes")
        (self.place / "passphrase").write_text("a passphrase for tests\n")
        self.done("backup", "plant", "saved", "--passphrase-file", "passphrase")
        self.assertEqual(self.shell("plant", "cat /file"), "kept\n")
        self.user()
        self.assertNotRegex(self.journal(self.host), "warning: |not permitted|Read-only|denied")

        self.done("destroy", "plant")
        self.assertEqual(self.qemus(), [])
        self.assertNotIn(": eid", self.host.ip("link"))

    def test_agent_writes_only_its_own_directory_and_sees_neither_systemd_nor_other_nodes(self):
        other = self.files(self.host) / "var/eidolon/other"
        other.mkdir(parents=True)
        home = self.files(self.host) / "var/ada"
        home.mkdir(0o700)
        os.chown(home, NOBODY, NOBODY)
        directory = '/var/lib/ada/1 $a:%n"\\'
        self.assertExit(self.on_host(self.host, f"eidolon node install {self.place}/plant/*.node "
                                                f"--bridge br0 --folder '{directory}'"), OK)
        self.wait_state("plant")
        self.assert_agent_is_restricted(CAP_DAC_OVERRIDE)
        root = f"/proc/{self.agent()}/root"
        for path in "/var/lib/eidolon/other", "/run/systemd/private":
            self.assertExit(self.on_host(self.host, f"test -e {path}"), OK)
            self.assertFalse(os.path.exists(root + path), path)
        paths = directory, "/var/lib/ada", "/etc/systemd/system"
        writable = [path for path in paths if os.access(root + path, os.W_OK)]
        self.assertEqual(writable, [directory])

    def test_node_runs_in_directories_that_the_unit_protects_and_with_hidepid(self):
        self.assertExit(self.on_host(self.host, "mount -n -t tmpfs none /home && "
                                                "mount -n -o remount,hidepid=2,gid=5 /proc"), OK)
        self.create("other", [self.host], "--agent-port", 7011)
        for name, place in ("plant", "/home"), ("other", "/dev/shm"):
            self.assertExit(self.on_host(
                self.host, f"eidolon node install {self.place}/{name}/*.node --bridge br0 "
                           f"--folder {place}/node"), OK)
            self.wait_state(name)
        self.assertEqual(len(set(map(self.user_of_confined, self.qemus()))), 2)


@release
@earlier_releases.needs(compat.RELEASE_0_14_1)
class EarlierRelease(Services):
    def setUp(self):
        super().setUp()
        self.old = pathlib.Path(compat.released_command(self.place / "old", compat.RELEASE_0_14_1))
        (self.place / "bin/eidolon").unlink()
        (self.place / "bin/eidolon").symlink_to(self.old)
        for words in (("create", "plant", "--system", "small", *host_site.PATIENT,
                       *self.place_options("plant", [self.host])), ("deploy", "plant")):
            self.assertExit(self.client.run(self.old, *words, env=self.environment, input="",
                                            cwd=self.place, timeout=400), OK)
        self.wait_state("plant")
        with mock.patch.object(lab, "EIDOLON", self.old):
            self.serve_echo("plant")
        self.connection = self.connect_echo("plant")
        (self.unit,) = (self.files(self.host) / "units").glob("*.service")
        for new, old in ((lab.EIDOLON, self.old),
                         (lab.QEMU, self.old.parent / "../lib/eidolon/qemu-system-x86_64")):
            old.unlink()
            shutil.copy(new, old)

    def replace_agent(self):
        qemus = self.qemus()
        postinst = os.path.join(lab.ROOT, "packaging", "postinst")
        self.assertExit(self.on_host(self.host, f"sh {postinst} configure 0.14.1"), OK)
        wait_until(lambda: "this agent looks after it" in self.journal(self.host), "it is replaced")
        self.assert_agent_is_restricted()
        self.assertEqual(wait_until(self.gaps, "status warns"),
                         ["QEMU of node 1 runs as root without seccomp"])
        self.assertEqual(self.qemus(), qemus)

    def assert_confines(self, verb):
        self.done(verb, "plant")
        self.wait_state("plant")
        self.assert_agent_is_restricted()
        self.user()
        self.assertEchoes(self.connection)
        qemus = self.qemus()
        self.done(verb, "plant")
        self.assertEqual((self.qemus(), self.gaps()), (qemus, []))

    def test_package_restricts_the_agent_and_upgrade_confines_qemu(self):
        self.unit.write_text(self.unit.read_text().replace("Restart=", "Nice=1\nRestart="))
        self.replace_agent()
        self.assertIn("Nice=1\n", self.unit.read_text())
        self.assert_confines("upgrade")
