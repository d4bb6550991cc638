"""`object upgrade`, `object export` and `object import`, and what a restored object keeps."""

import hashlib
import os
import pathlib
import shlex
import subprocess
import tarfile

import compat
import earlier_releases
import test_python_loss
from lab import DEGRADED, EIDOLON, FAILED, OK, TestCase, eidolon, wait_until
from processes import Process, wait_for
from scenario import covers
from sets import release

MANIFEST = "/usr/lib/eidolon/python/manifest"
SHOP = """
import os, socket, sqlite3, struct
class Account:
    def __init__(self): self.balance = 5
    def deposit(self, amount):
        self.balance += amount
        return self.balance
root.shop = Directory()
root.shop.tills = Directory()
root.shop.first = root.shop.tills.same = mine = Account()
mine.me, mine.tills, mine.link = mine, root.shop.tills, socket.socket()
root.shop.motd, root.shop.tills.raw = "hello", b"bytes"
root["/etc"].setting = {"account": mine, "db": sqlite3.connect(":memory:")}
os.symlink("motd", "/shop/link")
os.chmod("/shop/motd", 0o640)
"""
IS_SHOP = """
assert shop.first is shop.first.me is shop.tills.same and shop.first.tills is shop.tills
assert (shop.first.deposit(0), shop.first.link) == (5, None)
assert (shop.motd, shop.link, shop.tills.raw) == ("hello", "hello", b"bytes")
assert list(shop) == ["first", "link", "motd", "tills"], list(shop)
"""
SHARE = """
os.chown("/shop/first", 33, 34)
acl = struct.pack("<I" + "HHi" * 5, 2, 1, 6, -1, 2, 6, 1000, 4, 0, -1, 16, 6, -1, 32, 0, -1)
os.setxattr("/shop/first", "system.posix_acl_access", acl)
import eidolon
token = eidolon.token(eidolon.grant(mine))
"""
IS_SHARED = """
assert os.stat("/shop/first")[4:6] == (33, 34) and os.stat("/shop/first").st_mode & 0o777 == 0o660
assert os.getxattr("/shop/first", "system.posix_acl_access") == acl
assert eidolon.connect(token).deposit(1) == mine.deposit(-1) + 1 == 6
"""
COUNT = """
import time
root.count = 0
while True:
    root.count += 1
    print("count", root.count)
    time.sleep(0.2)
"""
LOOP = """
import control
root.valve = {"open": False}
@control.task(200)
def regulate(task):
    root.valve["open"] = True
"""
BAD = "class Bad:\n  def __reduce__(self): return int, ('x',)\nroot.bad = Bad()"


def shell(cluster, script):
    return cluster.command("shell", "--", "sh", "-c", script)


def begin(test, *words):
    return test.enterContext(Process([EIDOLON, *words], stdin=subprocess.DEVNULL))


def assert_current(test, cluster, python="3.13"):
    with tarfile.open(os.path.join(os.path.dirname(EIDOLON), f"python{python}.tar")) as archive:
        sums = "".join(f"{hashlib.md5(archive.extractfile(one).read()).hexdigest()}  /{one.name}\n"
                       for one in archive if one.isfile() and "lib/eidolon/" in one.name)
    cluster.command("shell", "--", "md5sum", "-c", stdin=sums)
    test.assertExit(cluster.try_command("status"), OK)
    test.assertIn("nothing was changed", cluster.command("object", "upgrade", "--python", python))


class Case(TestCase):
    def start(self, **options):
        cluster = self.cluster(nodes=1, system="small", **options)
        cluster.execute(SHOP)
        return cluster


@release
class Archives(Case):
    @covers("object export", "object import")
    def test_a_graph_reaches_another_cluster_and_overwrites_nothing(self):
        source, target = self.start(), self.cluster(nodes=1, system="small")
        file, history = pathlib.Path(source.directory).with_name("shop"), len(source.moments())
        self.assertExit(source.try_command("get", "/shop/first", file), FAILED, "object export")
        self.assertExit(source.try_command("object", "export", "/shop", file), OK, ".link: ")
        self.assertEqual((file.stat().st_mode & 0o777, len(source.moments())), (0o600, history))
        self.assertExit(source.try_command("object", "export", "/", file), FAILED, "exists")
        target.command("object", "import", file, "/store")
        target.execute("shop = root.store" + IS_SHOP)
        self.assertEqual(shell(target, "stat -c %a /store/motd; rm /store/motd"), "640\n")
        self.assertExit(target.try_command("object", "import", file, "/store"), FAILED, "exists")
        target.execute("assert 'motd' not in shop")

        good = file.read_bytes()

        def altered(old, new):
            body = good[:-32].replace(old, new)
            return body + hashlib.sha256(body).digest()

        for content, words in ((b"", "not a file of"), (b"x" * 99, "not a file of"),
                               (good[:-1], "truncated"), (good[:20], "truncated"),
                               (good.replace(b"hello", b"jello"), "damaged"),
                               (altered(b"objects 1", b"objects 2"), "later release"),
                               (altered(b"compiled", b"missing_"), "missing")):
            file.write_bytes(content)
            self.assertExit(target.try_command("object", "import", file, "/new"), FAILED, words)
        self.assertEqual(shell(target, "test ! -e /new && ls /usr/lib/eidolon/loose"), "")

    def test_all_objects_or_one_go_through_a_pipe(self):
        source, target = self.start(), self.cluster(nodes=1, system="small")

        def pipe(path, to):
            script = '"$0" object export "$1" "$2" - | "$0" object import "$3" - "$4"'
            return eidolon("-o", "pipefail", "-c", script, EIDOLON, source.directory, path,
                           target.directory, to, program="bash")

        source.execute(BAD)
        source.execute("Account.__getstate__ = lambda a: setattr(root, 'ran', 1) or vars(a)")
        self.assertExit(pipe("/", "/"), FAILED, "root.bad cannot be copied")
        target.execute("shop = root.shop" + IS_SHOP
                       + "assert root['/etc'].setting == {'account': shop.first, 'db': None}")
        self.assertExit(pipe("/shop/first", "/tmp/one"), OK)
        target.execute("one = root['/tmp'].one; assert one.tills.same is one is not shop.first")
        self.assertExit(pipe("/absent", "/two"), FAILED, "/absent does not exist")
        source.execute("assert 'ran' not in root and mine.link.fileno() > 0")


@release
class Upgrade(Case):
    @covers("object upgrade")
    def test_an_interrupted_upgrade_is_finished_and_loses_no_write(self):
        cluster = self.start(python="3.11")
        cluster.execute(SHARE)
        shell(cluster, f"rm {MANIFEST} /usr/lib/eidolon/python/lib/libssl.so.3")
        counter = begin(self, "exec", cluster.directory, COUNT)
        wait_for(counter, lambda: "count" in counter.output(), "it counts")
        listed = cluster.command("object", "upgrade", "--dry-run")
        for words in ("files will be installed", "session main: a program will end",
                      "setting['db']", ".link: "):
            self.assertIn(words, listed)
        for step in "installing", "reading the objects":
            command = begin(self, "object", "upgrade", cluster.directory, "--yes")
            wait_for(command, lambda: step in command.output(), step, deadline_s=180)
            command.kill()
            command.wait()
            status = cluster.try_command("status")
            self.assertExit(status, DEGRADED)
            self.assertIn("object upgrade", status.stdout)
            refused = cluster.try_command("exec", "root.count = 0")
            self.assertIn("being upgraded", refused.stdout + refused.stderr)
        self.assertExit(cluster.try_command("world", "acknowledge"), FAILED, "object upgrade")
        cluster.stop()
        saved = f"{self.folder()}/before.save"
        self.assertExit(cluster.try_command("backup", saved, "--passphrase-file", __file__),
                        DEGRADED, "`object upgrade` is unfinished", "saving restore point")
        cluster.start()
        undo = cluster.command("object", "upgrade").split()[-1]
        last = int(counter.output().rpartition("count ")[2].split()[0])
        cluster.execute(f"shop = root.shop{IS_SHOP}{IS_SHARED}assert mine is shop.first\n"
                        f"assert root.count - {last} in (0, 1)")
        assert_current(self, cluster)
        cluster.command("rewind", undo, "--yes")
        cluster.execute("assert mine.link.fileno() > 0")

    def test_an_object_that_cannot_move_is_announced_and_stays_a_loss(self):
        cluster = self.start()
        cluster.execute(BAD)
        shell(cluster, f"rm {MANIFEST}")
        asked = cluster.try_command("object", "upgrade")
        self.assertExit(asked, FAILED, "pass --yes")
        self.assertIn("root.bad cannot be copied", asked.stdout)
        agreed = cluster.try_command("object", "upgrade", stdin="y\n")
        self.assertExit(agreed, FAILED, "acknowledge")
        cluster.execute("shop = root.shop" + IS_SHOP)
        self.assertExit(cluster.try_command("status"), DEGRADED)


@release
class Restored(Case):
    def test_permissions_and_references_outlast_a_crash_and_a_cold_reboot(self):
        cluster = self.start()
        cluster.execute(SHARE)
        self.assertExit(cluster.try_command("exec", test_python_loss.KILL), FAILED)
        point = cluster.status()["worlds"][0]["objects_restore_point"]
        cluster.command("object", "restore", point)
        cluster.execute(IS_SHARED)
        cluster.command("world", "reboot", "--cold", "--force", timeout_s=600)
        cluster.execute(IS_SHARED + "eidolon.revoke(mine)")
        self.assertExit(cluster.try_command("object", "restore", point), OK, "revoked")
        called = cluster.try_command("exec", "eidolon.connect(token).deposit(1)")
        self.assertIn("revoked", called.stdout + called.stderr)


@release
class EarlierWorlds(TestCase):
    def start(self, release, source):
        cluster = compat.released_cluster(self, "--nodes", 1, "--system", "small", release=release)
        cluster.old.execute(source, timeout_s=600)
        return cluster

    @earlier_releases.needs("f4ef73b")
    def test_a_small_world_of_0_8_5_gets_this_python_while_linux_programs_continue(self):
        cluster = self.start("f4ef73b", SHOP + "os.chmod('/shop/first', 0o660)")
        cluster.old.execute(LOOP, session="loop")
        self.assertIn("object upgrade", cluster.command("upgrade", timeout_s=600))
        own = "/usr/lib/python3/dist-packages/eidolon.py"
        shell(cluster, f"mkdir -p {os.path.dirname(own)}; echo mine > {own}")
        program = begin(self, "shell", cluster.directory, "--", "sh", "-c",
                        "mkfifo /tmp/pipe; echo ready; cat /tmp/pipe")
        wait_for(program, lambda: "ready" in program.output(), "it runs")
        listed = cluster.command("object", "upgrade", "--yes", "--python", "3.11", timeout_s=600)
        self.assertIn("session loop will end", listed)
        cluster.execute("shop = root.shop" + IS_SHOP + "assert type(mine) is Account\n"
                        "assert [name for name in root if 'valve' in name] == ['valve']\n"
                        "assert root.valve == {'open': True}\n"
                        "assert __import__('eidolon').connect('/shop/first').deposit(2) == 7")
        modes = shell(cluster, "stat -c %a /valve /shop/first /usr/lib/eidolon/references")
        self.assertEqual((modes, shell(cluster, f"cat {own}")), ("600\n660\n1777\n", "mine\n"))
        shell(cluster, "echo continued > /tmp/pipe")
        wait_until(lambda: "continued" in program.output(), "the program continues")
        assert_current(self, cluster, "3.11")
        self.assertNotIn("object upgrade", cluster.command("upgrade"))

    @earlier_releases.needs("99abcde")
    def test_a_full_world_of_0_11_is_told_which_resize_it_needs(self):
        cluster = self.start("99abcde", "root.many = Directory()\n"
                             "for n in range(3000): root.many[str(n)] = bytearray(6000)")
        cluster.command("upgrade", timeout_s=600)
        refused = cluster.try_command("object", "upgrade", "--yes")
        self.assertExit(refused, FAILED, "nothing was changed")
        self.assertExit(eidolon(*shlex.split(refused.stderr.rpartition("first: ")[2])[1:]), OK)
        self.assertIn("moved 3000 objects", cluster.command("object", "upgrade", "--yes"))
        assert_current(self, cluster)
