"""`object grant` and `object link` between two clusters (docs/object-protocol.md)."""
import os
import socket
import time

import lab
from lab import FAILED, NOT_FOUND, OK, wait_until
from link_support import PLAIN, Proxy, address_of, grant, listing, start_ledger
from scenario import WatchedCluster, covers
from sets import release
from transfers import counters

DENIED, GONE, LIMIT, LOST = -32001, -32002, -32003, -32004
IDLE_S = 12  # longer than any timer of the relay


class Pair(lab.TestCase):
    """`near` has the link /far to the object /plain of `far`."""

    @classmethod
    def setUpClass(cls):
        cls.near, cls.far = WatchedCluster(1), WatchedCluster(1)
        for cluster in cls.near, cls.far:
            cls.addClassCleanup(cluster.remove)
            cluster.start()
            cluster.execute(PLAIN)

    def setUp(self):
        self.token, self.grant = self.link("/far", "/plain")
        self.reset()

    def reset(self):
        self.far.execute("gate.set(); gate.clear(); log.clear()")
        self.near.execute("results.clear()")

    def link(self, name, path, *options):
        token, number = grant(self.far, path, *options)
        self.addCleanup(self.far.try_command, "object", "revoke", number)
        self.near.command("object", "link", name, "-", stdin=token + "\n")
        self.addCleanup(self.near.try_command, "object", "unlink", name)
        return token, number

    def call(self, *words):
        return self.near.evaluate(f"call(*{words!r})")

    def hold(self):
        """Begin a call that runs until the gate opens."""
        self.reset()
        self.near.execute("begin('held', '/far', 'hold')")
        wait_until(lambda: self.far.evaluate("log"), "the call has arrived")

    def assert_held_call_ends_with(self, expected):
        results = wait_until(lambda: self.near.evaluate("results"), "the call ends")
        self.assertEqual(results, {"held": expected})

    def assert_works(self):
        self.assertEqual(self.call("/far", "echo", 1), [1])

    def state(self, cluster):
        return {link["path"]: link["state"] for link in listing(cluster)["links"]}["/far"]


@release
class Calls(Pair):
    @covers("object grant", "object link", "object links", "object revoke", "object unlink")
    def test_object_is_granted_linked_listed_revoked_and_unlinked(self):
        values = [0.1, "é\0\n", {"$bytes": "AAE="}, None, -2**63]
        self.assertEqual(self.call("/far", "echo", *values), values)
        self.assertEqual(self.near.evaluate("os.stat('/far').st_mode"), 0o140600)
        self.assertRegex(self.far.command("object", "links"), f"{self.grant} +ready +/plain")
        self.assertIn(self.grant, self.near.command("object", "links", "-o", "json"))
        self.hold()
        self.assertEqual(self.state(self.near), "calling")
        self.far.command("object", "revoke", self.grant)
        self.assert_held_call_ends_with(LOST)
        self.assertEqual((self.call("/far", "echo"), self.state(self.near)), (GONE, "revoked"))
        self.near.command("object", "unlink", "/far")
        self.assertFalse(self.near.evaluate("os.path.exists('/far')"))
        self.assertExit(self.near.try_command("object", "unlink", "/far"), NOT_FOUND)
        self.assertExit(self.far.try_command("object", "revoke", self.grant), NOT_FOUND)

    def test_bad_grants_and_links_leave_nothing(self):
        before = listing(self.near), listing(self.far)
        for *words, text in (("/missing", "No such file"), ("/etc/passwd", "not an object"),
                             ("/plain", "--methods", "rpc.retire", "cannot be called")):
            self.assertExit(self.far.try_command("object", "grant", *words), FAILED, text)
        key, secret = (self.token[:at] + "0" * 16 + self.token[at + 16:] for at in (20, 80))
        for *words, text in (("/new", key, "not the token's cluster"), ("/new", secret, "is wrong"),
                             ("/plain", self.token, "exists"), ("/a/b", self.token, "No such")):
            self.assertExit(self.near.try_command("object", "link", *words), FAILED, text)
        self.assertEqual((listing(self.near), listing(self.far)), before)

    def test_batches_notifications_and_invalid_requests(self):
        note, ask = '{"jsonrpc":"2.0","method":"a"}', '{"jsonrpc":"2.0","method":"b","id":"x"}'
        text = f"[{ask},1,{note}]\n[{note}]\n{note}\n{{\n[]\n"
        batch, *errors = self.near.evaluate(f"exchange('/far', {text!r})")
        self.assertEqual(batch[0], {"jsonrpc": "2.0", "id": "x", "result": []})
        self.assertEqual([reply["error"]["code"] for reply in batch[1:] + errors],
                         [-32600, -32700, -32600])
        self.assertEqual(self.far.evaluate("log"), ["b", "a", "a", "a"])

    def test_sizes_are_bounded(self):
        self.assertTrue(self.near.evaluate("call('/far', 'echo', 'x' * 10**6) == ['x' * 10**6]"))
        self.assertEqual(self.near.evaluate("call('/far', 'echo', 'x' * 2**21)"), LIMIT)
        self.assertEqual(self.near.evaluate("call('/far', 'echo', [{}] * 200000)"), -32700)
        self.assertEqual(self.call("/far", "text", 2**20), -32603)
        self.assert_works()

    def test_only_a_replaced_server_gets_a_call_again(self):
        self.assertEqual([self.call("/far", "die"), self.call("/far", "replaced")], [LOST, []])
        self.assertEqual(self.far.evaluate("log"), ["die", "replaced", "replaced"])

    def test_concurrent_calls_and_cycles_do_not_wait_for_each_other(self):
        self.far.command("object", "link", "/far", grant(self.near, "/plain")[0])
        self.assertEqual(self.call("/far", "bounce", "/far", 9), 9)
        self.far.execute("slow = socket.create_server('/slow', family=socket.AF_UNIX, backlog=8)")
        self.link("/slow", "/slow")
        self.near.execute("""
clients = [socket.socket(socket.AF_UNIX) for _ in range(128)]
for client in clients:
    client.connect('/slow')
    client.sendall(request('a').encode())""")
        self.far.execute("""
waiting = []
while len(waiting) < 128:
    if (connection := slow.accept()[0]).recv(200):
        waiting.append(connection)""")
        self.assertEqual(self.call("/slow", "a"), LIMIT)
        self.far.execute(r"""while waiting: waiting.pop().sendall(b'{"id":1,"result":7}\n')""")
        results = "[json.loads(clients.pop().recv(200))['result'] for _ in range(128)]"
        self.assertEqual(self.near.evaluate(results), [7] * 128)

    def test_references_cross_the_link_and_end_with_the_grant(self):
        child, local = self.call("/far", "child"), self.far.evaluate("TOKEN")
        self.assertNotIn(local[-32:], child["$ref"])
        self.assertEqual(self.call(child, "echo", child), [child])
        self.assertIs(self.call("/far", "is_child", child), True)
        self.assertEqual(self.call("/far", "is_child", {"$ref": local}), -32602)
        self.assertEqual(self.call({"$ref": child["$ref"][:-32] + local[-32:]}, "echo"), GONE)
        self.assertEqual([self.call(child, "rpc.release"), self.call(child, "echo")], [None, GONE])
        self.assertEqual(self.far.evaluate("log"),
                         ["child", "rpc.open", "echo", "is_child", "rpc.open", "rpc.release"])
        child = self.call("/far", "child")
        self.far.command("object", "revoke", self.grant)
        self.assertEqual(self.call(child, "echo"), GONE)

    def test_caller_gets_no_more_than_the_grant(self):
        for method in "rpc.handover", "rpc.retire", "rpc.revoke", "rpc.grant":
            self.assertEqual(self.call("/far", method), DENIED)
        for method in "_private", "echo\0":
            self.assertEqual(self.call("/far", method), -32601)
        self.assertEqual(self.near.evaluate("call('/far', 'rpc.open', TOKEN)"), GONE)
        self.assertEqual(self.far.evaluate("log"), [])
        self.link("/few", "/plain", "--methods", "echo,child,shown,user")
        for target in "/few", self.call("/few", "child"):
            self.assertGreaterEqual(self.call(target, "user"), 0x70000000)
            for words in ("text", 1), ("rpc.get", "hidden"), ("rpc.set", "shown", 1):
                self.assertEqual(self.call(target, *words), DENIED)
            self.assertEqual(self.call(target, "rpc.get", "shown"), ["shown"])
            self.assertEqual(self.call(target, "rpc.describe"),
                             {"class": "C", "methods": ["echo"], "values": {"shown": 1}})

    def test_swapped_path_is_not_followed(self):
        self.far.execute("serve('/tmp/u/s'); serve('/tmp/v/s')")
        self.link("/swapped", "/tmp/u/s")
        for swap, undo in (("mv u/s u/t; ln -s ../v/s u/s", "mv u/t u/s"),
                           ("mv u/s u/t; ln v/s u/s", "mv u/t u/s"),
                           ("mv u w; ln -s v u", "rm u; mv w u"), ("chown 7 u/s", "chown 0 u/s")):
            for script, expected in (swap, GONE), (undo, []):
                self.far.command("shell", "--", "sh", "-ec", "cd /tmp; " + script)
                self.assertEqual(self.call("/swapped", "echo"), expected, script)

    def test_connections_without_a_token_keep_nobody_out(self):
        for number in range(150):
            stranger = socket.create_connection(address_of(self.token))
            self.addCleanup(stranger.close)
            stranger.sendall(b"x" * (number % 3 * 50))
        self.assert_works()

    def test_python_objects_call_each_other(self):
        source = ("class Node:\n"
                  "    def child(self): return Node()\n"
                  "    def fail(self): raise KeyError('k')\n"
                  "    def bounce(self, left): return left and 1 + root.other.bounce(left - 1)\n"
                  "root.node = Node()\n")
        for one, other in (self.near, self.far), (self.far, self.near):
            one.execute(source)
            other.command("object", "link", "/other", grant(one, "/node")[0])
        self.assertEqual(self.near.evaluate("root.other.child().bounce(5)"), 5)
        self.assertExit(self.near.try_command("call", "/other", "fail"), FAILED, "KeyError")


@release
class Faults(Pair):
    def clone(self, cluster):
        cluster.command("history", "keep", "clone")
        clone = lab.Cluster(os.path.join(cluster.parent, "clone"))
        self.addCleanup(self.remove_cluster, clone)
        cluster.command("restore", clone.directory, "--at", "clone", "--online")
        clone.start()
        return clone

    def test_call_runs_once_through_stop_and_start(self):
        self.hold()
        self.far.stop()
        wait_until(lambda: self.state(self.near) == "connecting", "the link reports it")
        self.near.stop()
        self.far.start()
        self.far.execute("gate.set()")
        self.near.start()
        self.assert_held_call_ends_with(True)
        self.assertEqual(self.far.evaluate("log"), ["hold"])

    def test_silent_connection_is_replaced_and_shows_no_plaintext(self):
        proxy = Proxy(self.token)
        self.addCleanup(proxy.close)
        self.near.command("object", "link", "/far", "--address", proxy.address)
        self.hold()
        proxy.silenced = proxy.connections
        self.far.execute("gate.set()")
        self.assert_held_call_ends_with(True)
        self.assertEqual(self.far.evaluate("log"), ["hold"])
        self.assertGreater(proxy.connections, proxy.silenced)
        for secret in b"method", b"result", bytes.fromhex(self.token.split("@")[0][-32:]):
            self.assertNotIn(secret, proxy.recorded)

    def test_rewind_of_the_granting_side_does_not_repeat_a_call(self):
        self.assert_works()
        self.far.command("history", "keep", "before")
        self.hold()
        self.far.command("rewind", "before", "--yes")
        self.assert_held_call_ends_with(LOST)
        self.assert_works()
        self.assertEqual(self.far.evaluate("log"), ["echo", "echo"])
        self.far.command("rewind", "before", "--yes")
        self.assert_works()

    def test_rewind_of_the_linking_side_does_not_repeat_a_call(self):
        self.near.execute("""
text = f"[{request('hold')[:-1]},{request('a')[:-1]}]\\n" + request('b')
spawn(lambda: results.update(held=str(exchange('/far', text)).count('-32004')))""")
        wait_until(lambda: self.far.evaluate("log"), "the first call has arrived")
        self.near.command("history", "keep", "during")
        self.far.execute("gate.set()")
        self.assert_held_call_ends_with(0)
        self.near.command("rewind", "during", "--yes")
        self.assert_held_call_ends_with(3)
        self.assert_works()
        self.assertEqual(self.far.evaluate("log"), ["hold", "a", "b", "echo"])

    def test_revoked_grant_stays_revoked_after_a_rewind(self):
        self.far.command("history", "keep", "granted")
        self.far.command("object", "revoke", self.grant)
        self.assertExit(self.far.try_command("rewind", "granted", "--yes"), OK, "revoked again: 1")
        self.assertEqual(self.call("/far", "echo"), GONE)

    def test_token_is_invalid_in_a_clone(self):
        clone = self.clone(self.far)
        self.assertEqual(listing(clone)["grants"], [])
        address = grant(clone, "/plain")[0].split("@")[1]
        self.assertExit(self.near.try_command("object", "link", "/far", "--address", address),
                        FAILED, "not the token's cluster")
        self.assert_works()

    def test_clone_of_the_linking_side_disturbs_nothing(self):
        self.hold()
        clone = self.clone(self.near)
        self.assertEqual(self.state(clone), "cloned")
        self.assertEqual(clone.execute("call('/far', 'echo')"), f"{GONE}\n")
        clone.command("object", "link", "/far", self.token)
        self.assertEqual(clone.execute("call('/far', 'echo'), results['held']"), f"([], {LOST})\n")
        self.far.execute("gate.set()")
        self.assert_held_call_ends_with(True)
        self.assertEqual(self.far.evaluate("log"), ["hold", "echo"])

    def test_restored_backup_keeps_its_grants(self):
        directory = self.far.parent
        backup, phrase = directory + "/backup", ("--passphrase-file", __file__)
        restored = lab.Cluster(directory + "/restored")
        self.assert_works()
        self.far.command("backup", backup, *phrase)
        self.hold()
        self.far.stop()
        self.addCleanup(self.far.start)
        self.addCleanup(self.remove_cluster, restored)
        self.assertExit(lab.eidolon("restore", backup, restored.directory, *phrase), OK)
        restored.start()
        self.near.command("object", "link", "/far", "--address", restored.forward(707))
        self.assert_held_call_ends_with(LOST)
        self.assert_works()
        self.assertEqual(restored.execute("log"), "['echo', 'echo']\n")

    def test_links_and_references_survive_crashes_and_reboots(self):
        child = self.call("/far", "child")
        self.near.execute("os.chown('/far', 0, 7); os.chmod('/far', 0o660)")
        for cluster, result in (self.far, LOST), (self.near, None):
            for fault in ("shell", "--", "sh", "-c", "kill -9 $(pidof relay)"), ("world", "reboot"):
                self.hold()
                cluster.command(*fault)
                self.assert_held_call_ends_with(result)
                wait_until(lambda: self.near.try_command("exec", "call('/far', 'a')").stdout
                           == "[]\n", "the relay has restarted")
                self.assertEqual(self.call(child, "echo"), [])
                self.assertEqual(self.far.evaluate("log.count('hold')"), 1)
        self.assertEqual(self.near.command("shell", "--", "stat", "-c%a %g", "/far"), "660 7\n")

    def test_idle_link_causes_no_epoch(self):
        def epochs():
            return [counters(one, 1)["world_freezes"] for one in (self.near, self.far)]

        def is_idle():
            before = epochs()
            time.sleep(IDLE_S)
            return epochs() == before
        self.assert_works()
        wait_until(is_idle, "both worlds are idle")
        self.assert_works()


@release
class ColdReboot(Pair):
    def test_grants_and_links_return(self):
        start_ledger(self.far)
        self.link("/ledger", "/ledger")
        for cluster in self.near, self.far:
            cluster.command("world", "reboot", "--cold", "--force")
        words = "call", "/ledger", "record", "a", "b", 1
        self.assertIn("the granted object is gone", self.near.try_command(*words).stderr)
        self.far.command("world", "acknowledge")  # the ledger could not save
        start_ledger(self.far)
        self.assertEqual(self.near.command(*words), "1\n")
