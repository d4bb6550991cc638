"""Key rotation, administrators, and the recovery from a lost key (docs/security.md)."""

import fcntl
import json
import pathlib
import shutil
import subprocess
import tempfile

import compat
import earlier_releases
import host_site
import lab
from lab import DEGRADED, FAILED, NO_QUORUM, NOT_FOUND, OK, USAGE
from scenario import covers
from sets import release, slow

KEY_TOOL = f"{lab.ROOT}/build/tests/key_tool"
RELEASE_0_13 = earlier_releases.commits()["0.13.0"]
SMALL = {"system": "small", "heartbeat": 100, "election_timeout": 1500}
WRITE = "head -c 1000000 /dev/urandom >/{0}; md5sum /{0} >/{0}.md5"


def generate_key(path, kind="ed25519"):
    subprocess.run(["ssh-keygen", "-q", "-t", kind, "-N", "", "-f", path], check=True)
    return path


def kill_at(process, text):
    """Kill a command once it has printed a line with `text`."""
    lines = []
    for line in process.stdout:
        lines.append(line)
        if text in line:
            process.kill()
            process.wait()
            return
    raise AssertionError(f"it ended without `{text}`:\n{''.join(lines)}")


class Logins:
    """For a TestCase with `place` and `ssh_stanza()`. `prefix` runs a command on the client."""

    prefix = ()

    def ssh(self, key, command, *options):
        lines = [line for line in self.ssh_stanza().splitlines() if "IdentityFile" not in line]
        config = pathlib.Path(tempfile.mkdtemp(dir=self.place), "config")
        config.write_text("\n".join(lines))
        process = self.enterContext(subprocess.Popen(
            [*self.prefix, "ssh", "-F", config, "-oBatchMode=yes", *options, "-i", key,
             "root@eidolon", command],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True))
        self.addCleanup(process.kill)
        return process

    def log_in(self, key):
        login = self.ssh(key, "cat")
        self.assertOpen(login)
        return login

    def assertOpen(self, login):
        print("open", file=login.stdin, flush=True)
        if login.stdout.readline() != "open\n":
            self.fail(login.stderr.read())

    def assertEnds(self, login, reason):
        self.assertEqual(login.wait(lab.DEADLINE_S), 255)
        self.assertIn(reason, login.stderr.read())

    def assertDenied(self, key):
        self.assertEnds(self.ssh(key, "true"), "Permission denied")


@slow
class Local(Logins, lab.TestCase):
    def begin(self, nodes):
        self.plant = self.cluster(nodes, **SMALL)
        self.files = pathlib.Path(self.plant.directory)
        self.place = self.files.parent
        return self.plant

    def ssh_stanza(self):
        return self.plant.command("ssh", "--config")

    def shell(self, script):
        return self.plant.command("shell", "--", "sh", "-c", script)

    def members(self):
        return [node["id"] for node in self.plant.status()["nodes"]]

    def keep(self, name):
        return shutil.copy(self.files / name, self.place)

    def bodies(self, node, stolen):
        """(place, start of the ciphertext, whether the stolen keys open it) of each."""
        files = self.files / f"node{node}"
        found = subprocess.check_output([KEY_TOOL, files / "disk.img", files / "boot.conf", stolen])
        return [(place, bytes.fromhex(start), opens == "1")
                for place, start, opens in map(str.split, found.decode().splitlines())]

    def block_starts(self, node):
        with open(self.files / f"node{node}/disk.img", "rb") as disk:
            return {block[:16] for block in iter(lambda: disk.read(4096), b"")}

    def assertOpensNothingNewer(self, stolen, older):
        self.plant.command("history", "keep", f"point{len(self.plant.moments())}")
        self.plant.wait_equal_digests()
        self.plant.kill_all()
        for node in self.members():
            newer = {(place, opens) for place, start, opens in self.bodies(node, stolen)
                     if start not in older}
            self.assertEqual(newer, {("log", False), ("store", False)}, f"node {node}")

    def test_keys_of_a_removed_node_open_nothing_after_a_rotation(self):
        plant = self.begin(3)
        stolen = self.keep("node3/boot.conf")
        old_host = f"-oUserKnownHostsFile={self.keep('ssh/known_hosts')}"
        owner = self.files / "ssh/owner"
        login = self.log_in(owner)
        plant.kill(3)
        plant.wait_host(other_than=3)
        plant.command("node", "replace", 3)
        self.shell(WRITE.format("old"))
        plant.command("history", "keep", "old")

        self.assertIn("own secrets may have leaked", plant.command("keys", "rotate"))
        self.assertOpen(login)
        self.assertEnds(self.ssh(owner, "true", old_host), "Host key verification failed")
        self.log_in(owner)
        plant.kill_all()
        older = set()
        for node in self.members():
            bodies = self.bodies(node, stolen)
            self.assertEqual({place for place, _, opens in bodies if opens}, {"log", "store"})
            self.assertIn(("log", False), {(place, opens) for place, _, opens in bodies})
            older |= self.block_starts(node) | {start for _, start, _ in bodies}

        plant.start()
        self.shell(WRITE.format("new"))
        blank = min(set(self.members()) - {plant.host()})
        plant.kill(blank)
        plant.lose_disk(blank)
        plant.start_node(blank)
        plant.wait_ok()
        plant.command("move", blank)
        self.shell("md5sum -c /old.md5 /new.md5")
        self.assertOpensNothingNewer(stolen, older)

        plant.start()
        plant.command("rewind", "old", "--yes")
        self.shell(f"set -e; md5sum -c /old.md5; test ! -e /new; {WRITE.format('newer')}")
        self.log_in(owner)
        self.assertOpensNothingNewer(stolen, older)

    @covers("admin add", "admin list", "admin remove", "admin recover")
    def test_revoked_keys_stay_out_and_the_world_is_no_clone(self):
        plant = self.begin(1)
        ann, guest = generate_key(self.place / "ann"), generate_key(self.place / "guest")
        plant.command("put", f"{guest}.pub", "--to", "/ssh/authorized_keys")
        machine_id = self.shell("cat /etc/machine-id")
        self.assertDenied(ann)
        for _ in range(2):
            plant.command("admin", "add", "ann", f"{ann}.pub")
        admins = json.loads(plant.command("admin", "list", "-o", "json"))["admins"]
        fingerprint = subprocess.check_output(["ssh-keygen", "-lf", ann], text=True).split()[1]
        self.assertEqual(admins[1:], [{"name": "ann", "fingerprint": fingerprint, "own": False}])
        other_kind = generate_key(self.place / "other", "ecdsa")
        for words, code, text in (
                (("add", "ann", f"{guest}.pub"), FAILED, "another key"),
                (("add", "bob", f"{ann}.pub"), FAILED, "has that key already"),
                (("add", "bob", guest), FAILED, ".pub"),
                (("add", "bob", f"{other_kind}.pub"), FAILED, "ssh-ed25519"),
                (("add", "a/b", f"{guest}.pub"), USAGE, "valid name"),
                (("remove", "bob"), NOT_FOUND, "not an administrator"),
                (("remove", "owner"), FAILED, "another administrator's")):
            self.assertExit(plant.try_command("admin", *words), code, text)
        plant.command("history", "keep", "with-ann")

        first_owner = self.keep("ssh/owner")
        of_ann, of_owner, of_guest = map(self.log_in, (ann, first_owner, guest))
        plant.command("admin", "remove", "ann")
        self.assertEnds(of_ann, "revoked")
        self.assertOpen(of_owner)
        self.assertIn("nothing was changed", plant.command("admin", "recover"))
        (self.files / "ssh/owner").unlink()
        plant.command("admin", "recover")
        self.assertEnds(of_owner, "revoked")
        self.assertOpen(of_guest)

        plant.command("rewind", "with-ann", "--yes")
        self.assertDenied(ann)
        self.assertDenied(first_owner)
        self.log_in(self.files / "ssh/owner")
        self.assertEqual(self.shell("cat /etc/machine-id"), machine_id)

    @covers("keys rotate")
    def test_rekeying_of_nodes_shuts_out_a_copy_of_a_members_key(self):
        plant = self.begin(1)
        stolen = self.keep("node1/boot.conf")
        for options, opened in ((), {True}), (("--nodes",), {True, False}):
            plant.start()
            plant.command("keys", "rotate", *options)
            self.shell(WRITE.format("file"))
            plant.kill_all()
            self.assertEqual({opens for *_, opens in self.bodies(1, stolen)}, opened)
            shutil.copy(self.files / "node1/boot.conf", stolen)

    def test_rekeying_that_is_killed_while_the_sole_node_is_halted_resumes(self):
        plant = self.begin(1)
        login = self.log_in(self.files / "ssh/owner")
        command = self.enterContext(subprocess.Popen(
            [lab.EIDOLON, "keys", "rotate", self.files, "--nodes"], stderr=subprocess.PIPE))
        self.addCleanup(command.kill)
        self.assertIn(b"each node gets a new key", command.stderr.readline())
        with open(self.files / "lock") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)  # it can commit the new key, but not store it
            lab.wait_until(
                lambda: "removed 1" in plant.try_command("node", "manage", 1, "status").stdout,
                "the node has halted")
            command.kill()
            command.wait()  # until then it holds the directory's lock for changes
        plant.command("keys", "rotate", "--nodes")
        plant.wait_ok()
        self.assertOpen(login)


@release
@earlier_releases.needs(RELEASE_0_13)
class OlderCode(Logins, lab.TestCase):
    def ssh_stanza(self):
        return self.plant.command("ssh", "--config")

    def test_older_code_is_refused_and_admits_no_revoked_owner(self):
        plant = self.plant = compat.released_cluster(self, "--system", "small", "--nodes", 1,
                                                     release=RELEASE_0_13)
        plant.wait_ok()
        self.place = pathlib.Path(plant.directory).parent
        owner = f"{plant.directory}/ssh/owner"
        add = "admin", "add", "ann", generate_key(f"{self.place}/ann") + ".pub"
        plant.old.command("history", "keep", "old")
        plant.command("upgrade")
        login = self.log_in(owner)
        plant.command(*add)
        self.assertOpen(login)
        lost = shutil.move(owner, self.place)
        plant.command("admin", "recover")
        self.assertEnds(login, "revoked")

        self.assertExit(plant.try_command("rewind", "old", "--yes"), OK, "updating it")
        self.assertDenied(lost)
        self.log_in(owner)
        self.log_in(f"{self.place}/ann")


@release
class Hosts(Logins, host_site.Site):
    def setUp(self):
        super().setUp()
        self.prefix = self.client.command()
        self.machines = [self.add_host(name) for name in "abc"]
        self.create("c", self.machines)
        self.done("deploy", "c")
        self.wait_state("c")
        self.serve_echo("c")
        self.echo = self.connect_echo("c")
        self.current = "c"

    def ssh_stanza(self):
        return self.done("ssh", self.current, "--config")

    def assertIsIncomplete(self):
        status = self.status(self.current)
        self.assertNotEqual(status["state"], "ok")
        self.assertIn("keys-exposed", [each["kind"] for each in status["conditions"]])

    def agents_that_admit(self, key):
        """Asks from a current directory, so that only the key can be the reason."""
        copy = pathlib.Path(tempfile.mkdtemp(dir=self.place), "copy")
        shutil.copytree(self.place / self.current, copy,
                        ignore=shutil.ignore_patterns("*.sock", "control", "network", "*.node"))
        shutil.copy(key, copy / "ssh/owner")
        return [node for node in (1, 2, 3)
                if self.eidolon("node", "manage", copy, node, "status").returncode == OK]

    def assertHasReplaced(self, key):
        self.wait_state(self.current)
        self.assertEchoes(self.echo)
        self.assertDenied(key)
        self.assertEqual(self.agents_that_admit(key), [])
        self.assertEqual(self.agents_that_admit(self.place / self.current / "ssh/owner"), [1, 2, 3])
        self.assertEqual(self.shell(self.current, "echo works"), "works\n")

    @covers("admin join")
    def test_second_administrator_joins_works_and_is_revoked(self):
        for name in "ann", "bob":
            generate_key(self.place / f"{name}.key")
            self.done("admin", "add", "c", name, f"{name}.key.pub")
            self.done("admin", "join", name, f"{name}.invitation", f"{name}.key")
        invitation = (self.place / "ann.invitation").read_bytes()
        secrets = (self.place / "c/node1/boot.conf").read_bytes()[56:120]  # its key and its seed
        self.assertFalse(secrets[:32] in invitation or secrets[32:] in invitation)
        (self.place / "altered").write_bytes(invitation.replace(b"disk_mib", b"disk_mic"))
        for words, text in ((("new", "ann.invitation", "bob.key"), "is not for"),
                            (("new", "altered", "ann.key"), "damaged"),
                            (("bob", "ann.invitation", "ann.key"), "exists already")):
            self.assertExit(self.eidolon("admin", "join", *words), FAILED, text)
        self.done("admin", "join", "ann", "ann.invitation", "ann.key")
        self.assertEqual(self.shell("ann", "echo works"), "works\n")
        self.done("keys", "rotate", "ann")
        self.wait_state("c")
        login = self.log_in(self.place / "ann.key")

        kill_at(self.spawn("admin", "remove", "c", "ann"), "restarts")
        self.assertEnds(login, "revoked")
        self.current = "bob"
        self.assertIsIncomplete()
        self.assertExit(self.eidolon("admin", "list", "bob"), DEGRADED, "not complete")
        self.assertNotEqual(self.eidolon("keys", "rotate", "ann").returncode, OK)
        self.done("keys", "rotate", "bob")
        self.current = "c"  # which knows none of the nodes' new keys
        self.assertHasReplaced(self.place / "ann.key")

    def test_root_on_a_majority_recovers_a_lost_directory(self):
        lost = self.place / "c/ssh/owner"
        first, second, third = self.machines
        self.power_off(first)
        (self.files(second) / "on").unlink()  # only its ssh
        self.assertExit(self.eidolon("admin", "recover", "new", third.address), NO_QUORUM, "1 of 3")
        self.assertExit(self.eidolon("admin", "recover", "new", third.address, "--cluster", "x"),
                        NOT_FOUND, "no member")
        self.assertFalse((self.place / "new").exists())
        (self.files(second) / "on").touch()

        self.current = "new"
        kill_at(self.spawn("admin", "recover", "new", third.address), "each node gets a new key")
        self.assertIsIncomplete()
        advice = self.eidolon("status", "new").stdout
        self.assertIn("repair, replace or remove node 1,", advice)
        self.assertNotIn("keys rotate", advice)
        self.assertDenied(lost)
        (self.place / "new/ssh/owner").unlink()
        self.power_on(first)
        self.done("admin", "recover", "new", third.address)
        self.assertHasReplaced(lost)
