"""Two sources of faults and an operator act at once on two servers, a witness and the far copy.

Each client checks every answer on one connection. After each round the far end must have what the
lag had promised, and the cluster must become `ok` by itself. EIDOLON_FAULTS is their number.
"""

import bisect
import collections
import contextlib
import os
import pathlib
import random
import shutil
import signal
import subprocess
import time
import unittest
from concurrent import futures

import conversations
import faults
import programs
from lab import DEGRADED, EIDOLON, OK, eidolon, wait_until
from processes import Process
from scenario import CATCH_UP_S, WatchedCluster
from sets import release
from test_mixed_faults import SERVERS, modbus, stream

ROUND_S = 30
WITNESS, HTTP_PORT = 3, 8080
ORDERS = f"""
import eidolon

class Orders:
    count = 0

    def add(self):
        self.count += 1
        with open("/root/orders", "ab") as file:
            file.write(b".")
        return self.count

root.orders = Orders()
eidolon.listen({HTTP_PORT})
print(eidolon.token(eidolon.grant(root.orders, ["add"])))
"""
# Not `keys rotate`, which ends the desktop's connections.
OPERATIONS = (("history", "keep", "point"), ("history", "drop", "point"), ("scrub",), ("upgrade",),
              ("node", "set", 1, "--lead", "prefer"), ("node", "set", 1, "--lead", "any"),
              ("get", "/root/orders", "-", "--at", "last"))


class Mishaps:
    """Each method lasts as long as its fault, and says whether it took place."""

    def __init__(self, cluster, dice):
        self.cluster, self.dice, self.counts = cluster, dice, collections.Counter()
        self.weights = {self.kill: 22, self.stall: 25, self.isolate: 13, self.cut: 13,
                        self.move: 22, self.lose_power: 2, self.stop: 3}

    def does(self, *words):
        return self.cluster.try_command(*words, timeout_s=300).returncode == OK

    def last(self):
        time.sleep(self.dice.uniform(0.02, 0.4))

    def kill(self, *nodes, verb="kill"):
        hit = [node["id"] for node in nodes if self.does("node", verb, node["id"])]
        self.last()
        for node in hit:
            self.does("node", "start", node)
        return bool(hit)

    def stop(self, node):
        return self.kill(node, verb="stop")

    def lose_power(self, _):
        return self.kill(*self.cluster.status()["nodes"])

    def stall(self, node):
        with contextlib.suppress(ProcessLookupError):
            if node["pid"]:
                os.kill(node["pid"], signal.SIGSTOP)
                self.last()
                os.kill(node["pid"], signal.SIGCONT)
                return True
        return False

    def part(self, *words):
        is_hit = self.does("fault", *words)
        self.last()
        self.does("fault", "heal")
        return is_hit

    def isolate(self, node):
        return self.part("isolate", node["id"])

    def cut(self, node):
        other = self.dice.choice(self.cluster.others(node["id"]))
        return self.part("cut", node["id"], other, *self.dice.choice([[], ["--one-way"]]))

    def move(self, node):
        return node["id"] != WITNESS and self.does("move", 3 - node["id"])

    def strike(self):
        status = self.cluster.status()
        leader = status["worlds"][0]["host"] if status["worlds"] else None
        assert leader != WITNESS, "WITNESS: it runs the world"
        node = leader if leader and self.dice.random() < 0.65 else self.dice.randint(1, 3)
        [kind] = self.dice.choices(list(self.weights), self.weights.values())
        self.counts[kind.__name__] += kind(status["nodes"][node - 1])
        time.sleep(self.dice.uniform(0.05, 0.6))

    def operate(self):
        self.counts["operation"] += self.does(*self.dice.choice(OPERATIONS))
        time.sleep(1)

    def repeat(self, action):
        end = time.monotonic() + ROUND_S
        while time.monotonic() < end:
            getattr(self, action)()
        return self.counts


@release
class OverlappingFaults(unittest.TestCase):
    LONG = True

    def orders(self, cluster):
        headers = {"Authorization": f"Bearer {cluster.execute(ORDERS).strip()}"}
        connection = conversations.one_http_connection(self, cluster.address(HTTP_PORT))

        def ask(number):
            connection.request("POST", "/orders/add", headers=headers)
            self.assertEqual(connection.getresponse().read().strip(), b"%d" % number)
            self.answered_at.append(time.monotonic())
        return ask

    def check_far_copy(self, cluster):
        """HONEST: a fire now would lose no more than the lag says."""
        asked_at = time.monotonic()
        lag_ms = cluster.status()["far_copy_behind_ms"]
        if lag_ms is None:
            return
        promised = bisect.bisect(self.answered_at, asked_at - lag_ms / 1000)
        left = self.place / "left"
        subprocess.run(["cp", "-al", self.place / "far", left], check=True)
        result = eidolon("get", left, "/root/orders", "-", *self.secret)
        self.assertIn(result.returncode, (OK, DEGRADED), result.stderr)  # uploads are under way
        self.assertGreaterEqual(len(result.stdout), promised, f"lag {lag_ms} ms\n{result.stderr}")
        shutil.rmtree(left)

    def settle(self, cluster, clients):
        cluster.heal()
        for node in cluster.status()["nodes"]:
            if not node["pid"]:
                cluster.start_node(node["id"])
        if "eidolon upgrade " in cluster.try_command("status").stdout:  # it was interrupted
            cluster.command("upgrade", timeout_s=300)
        wait_until(lambda: cluster.try_command("node", "ready").returncode == OK,
                   "the cluster tolerates a fault", CATCH_UP_S)
        cluster.wait_ok(CATCH_UP_S)
        faults.wait_answers(clients, 2)

    def strike(self, cluster, count, dice):
        cluster.start()
        cluster.command("node", "set", WITNESS, "--lead", "never")
        cluster.wait_host(other_than=WITNESS)
        cluster.execute(programs.ECHO)
        cluster.execute(SERVERS, "plant")
        asks = {kind.__name__: kind(self, cluster)
                for kind in (stream, modbus, conversations.ssh, conversations.desktop)}
        asks["orders"] = self.orders(cluster)
        clients = [faults.Client(name, ask, 0.1) for name, ask in asks.items()]
        faults.wait_answers(clients, 1)
        (self.place / "words").write_text("only for this test\n")
        self.enterContext(Process([EIDOLON, "backup", cluster.directory, self.place / "vault",
                                   "--follow", "--to", self.place / "far", "--every", "1s",
                                   "--backup-every", "2m", *self.secret]))
        wait_until(lambda: cluster.status()["far_copy_behind_ms"] is not None, "it has a far copy")
        counts = collections.Counter()
        while counts.total() - counts["operation"] < count:
            with futures.ThreadPoolExecutor(3) as pool:
                lanes = [pool.submit(Mishaps(cluster, random.Random(dice.random())).repeat, action)
                         for action in ("strike", "strike", "operate")]
                time.sleep(dice.uniform(0, ROUND_S))
                self.check_far_copy(cluster)
                counts += sum((lane.result() for lane in lanes), collections.Counter())
            self.settle(cluster, clients)
            if dice.random() < 0.5:
                for _ in faults.lose_disk(cluster, dice.randint(1, 3)):
                    counts["lose_disk"] += 1
                self.settle(cluster, clients)
            print(dict(counts), {client.name: client.count for client in clients}, flush=True)
        self.check_far_copy(cluster)
        cluster.command("scrub")

    def test_no_client_and_no_far_copy_loses_anything(self):
        with WatchedCluster(system="small", world_memory=192) as cluster:
            self.place, self.answered_at = pathlib.Path(cluster.parent), []
            self.secret = "--passphrase-file", self.place / "words"
            try:
                self.strike(cluster, int(os.environ.get("EIDOLON_FAULTS", 1000)),
                            random.Random(random.random()))
            finally:
                self.assertTrue(self.doCleanups())  # the clients end before their cluster
