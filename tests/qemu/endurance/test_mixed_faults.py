"""A stream, ssh, Modbus and object calls keep their connections through randomly mixed faults.

Each client checks every answer, so a reset, a gap or a repetition fails. Waits are only printed.
"""

import collections
import json
import os
import random
import signal
import socket
import struct
import time
import unittest

import conversations
import faults
import programs
from lab import EIDOLON, OK, wait_until
from scenario import CATCH_UP_S, WatchedCluster
from sets import on_qemu, release, slow

MODBUS_PORT = 502
SERVERS = f"""
from control import modbus_server
plant = modbus_server({MODBUS_PORT})

class Tally:
    count = 0

    def add(self):
        self.count += 1
        return self.count

root.tally = Tally()
"""
RELAY = """
import socket, sys
tally = socket.socket(socket.AF_UNIX)
tally.connect("/tally")
replies = tally.makefile("rb")
for line in sys.stdin.buffer:
    tally.sendall(line)
    sys.stdout.buffer.write(replies.readline())
    sys.stdout.flush()
"""


def echoed(test, cluster, port, make_request):
    connection = test.enterContext(socket.create_connection(cluster.address(port)))
    replies = test.enterContext(connection.makefile("rb"))
    test.addCleanup(connection.shutdown, socket.SHUT_RDWR)  # ends a read in another thread

    def ask(number):
        request = make_request(number)
        connection.sendall(request)
        test.assertEqual(replies.read(len(request)), request)
    return ask


def stream(test, cluster):
    return echoed(test, cluster, programs.ECHO_PORT,
                  lambda _: os.urandom(random.randint(1, 1200)))


def modbus(test, cluster):
    """The reply to Write Single Register repeats the request."""
    return echoed(test, cluster, MODBUS_PORT,
                  lambda n: struct.pack(">HHHBBHH", n % 65536, 0, 6, 1, 6, 3, n % 65536))


def calls(test, cluster):
    relay = conversations.start(test, EIDOLON, "shell", cluster.directory, "--", "python3", "-c",
                                RELAY)

    def ask(number):
        relay.stdin.write(b'{"jsonrpc": "2.0", "id": 1, "method": "add"}\n')
        test.assertEqual(json.loads(conversations.read_line(relay)).get("result"), number)
    return ask


PAUSES_S = {stream: 0.03, conversations.ssh: 0.1, modbus: 0.1, calls: 0.1}


class Faults:
    """Generators, as in faults.py."""

    def __init__(self, dice):
        self.dice = dice
        self.weights = {faults.kill: 50, self.kill_follower: 10, faults.lose_disk: 6,
                        faults.cut: 30, self.move: 50, self.stall: 46, faults.lose_power: 4,
                        self.replace: 3, self.rotate_keys: 1}

    def draw(self):
        return self.dice.choices(list(self.weights), self.weights.values())[0]

    def kill_follower(self, cluster, leader):
        yield from faults.kill(cluster, self.dice.choice(cluster.others(leader)))

    def move(self, cluster, leader):
        cluster.move(self.dice.choice(cluster.others(leader)))
        yield

    def stall(self, cluster, leader):
        pid = cluster.pids()[leader]
        os.kill(pid, signal.SIGSTOP)
        try:
            time.sleep(self.dice.uniform(0.03, 1))
        finally:
            os.kill(pid, signal.SIGCONT)
        yield

    def replace(self, cluster, _):
        cluster.command("node", "replace", self.dice.choice(cluster.nodes))
        cluster.nodes = [node["id"] for node in cluster.status()["nodes"]]
        yield

    def rotate_keys(self, cluster, _):
        cluster.command("keys", "rotate", timeout_s=600)
        yield


class MixedFaults(unittest.TestCase):
    def survive(self, count, is_dedicated=False):
        environment = {"EIDOLON_SHARED_HOST": "0" if is_dedicated else "1"}
        with WatchedCluster(environment=environment) as cluster:
            try:
                self.strike(cluster, count, random.Random(random.random()))
            finally:
                self.assertTrue(self.doCleanups())  # the clients end before their cluster

    def strike(self, cluster, count, dice):
        cluster.start()
        cluster.execute(programs.ECHO + SERVERS)
        clients = [faults.Client(kind.__name__, kind(self, cluster), pause_s)
                   for kind, pause_s in PAUSES_S.items()]
        kinds, waits = Faults(dice), collections.defaultdict(list)
        for number in range(1, count + 1):
            wait_until(lambda: cluster.try_command("node", "ready").returncode == OK,
                       "the cluster tolerates a fault", CATCH_UP_S)
            faults.wait_answers(clients, 1)
            kind, leader = kinds.draw(), cluster.wait_host()
            print(f"{number}: {kind.__name__}, with leader {leader}", flush=True)
            fault = kind(cluster, leader)
            next(fault)
            waits[kind.__name__].append(1000 * faults.wait_answers(clients, 2))
            next(fault, None)
        cluster.wait_ok()
        faults.wait_answers(clients, 2)
        for name, times in sorted(waits.items()):
            times.sort()
            print(f"{name}: {len(times)} times; the slowest client waited "
                  f"{times[len(times) // 2]:.0f} ms in the median, {times[-1]:.0f} at most")


@slow
class Sample(MixedFaults):
    def test_6_faults(self):
        self.survive(6)


@release
class Native(MixedFaults):
    LONG = True

    def test_500_faults_with_the_timers_of_a_shared_host(self):
        self.survive(500)

    def test_500_faults_with_the_timers_of_dedicated_nodes(self):
        self.survive(500, is_dedicated=True)


@release
@on_qemu
class Emulated(MixedFaults):
    LONG = True

    def test_100_faults(self):
        self.survive(100)
