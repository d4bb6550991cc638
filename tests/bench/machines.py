"""Nodes on hosts of their own, which are network namespaces (tests/qemu/support/hosts.py), and a
client on the same network. They take root."""

import contextlib
import os
import socket
import time

import programs
from clients import CounterClient
from deaths import LEARN_S
from instruments import percentile
from lab import EIDOLON, wait_until
from load import LatencyClient
from test_hosts import Hosts

SERVED_AIM_NS = 5e9


class Plant(Hosts):
    """As tests have them; `with` begins and ends what they do in setUp."""

    def __enter__(self):
        try:
            self.setUp()
        except BaseException:
            self.doCleanups()
            raise
        return self

    def __exit__(self, kind, error, trace):
        self.doCleanups()

    def start(self, host, bundle=None):
        self.started = time.monotonic()  # that of the last one counts
        super().start(host, bundle)

    def connect(self, port, timeout_s):
        return self.client.inside(
            lambda: socket.create_connection((self.world, port), timeout=timeout_s)
        )

    def greets(self):
        """Does the world's ssh say something?"""
        with contextlib.suppress(OSError), self.connect(22, 0.2) as connection:
            return connection.recv(4) == b"SSH-"

    def kill_leader(self, leader):
        self.hosts[leader - 1].die()

    def move_on(self, leader):
        self.client.run(EIDOLON, "move", self.directory, leader % len(self.hosts) + 1, check=True)

    def repair(self):
        for host in self.hosts:
            if host.agent is None:
                self.start(host)
        self.wait_state("ok")


class Observers:
    """A client to which the world sends, and two that send requests: an unchanged Linux machine,
    and one with the route that docs/networking.md recommends."""

    def __init__(self, plant):
        plant.ask(programs.COUNTER + programs.ECHO)
        tuned = plant.network.machine("tuned")
        tuned.ip("route", "replace", plant.world, "dev", "eth0", "rto_min", "5ms")
        echo = (plant.world, programs.ECHO_PORT)
        self.reader = plant.client.inside(
            lambda: CounterClient((plant.world, programs.COUNTER_PORT)))
        self.askers = {"a Linux client waits": plant.client.inside(lambda: LatencyClient(echo)),
                       "... with rto_min 5ms": tuned.inside(lambda: LatencyClient(echo))}
        self.reader.wait_more(20)

    def watch(self, event):
        """The longest wait of each, in ns, when `event(leader)` takes the world elsewhere."""
        leader = self.reader.node
        for client in self.reader, *self.askers.values():
            client.mark()
        event(leader)
        self.reader.wait_other_host(leader)
        self.reader.wait_more(5)
        waits = {"the world is silent": self.reader.longest_pause * 1e9}
        for name, client in self.askers.items():
            enough = len(client.times) + 2
            wait_until(lambda: client.fault or len(client.times) >= enough, "the echo answers")
            waits[name] = max(client.mark())
        return waits

    def close(self):
        self.reader.close()
        for client in self.askers.values():
            client.stop()


def measure_first_client(results, times):
    served = []
    for _ in range(times):
        with Plant("wait_world") as plant:
            wait_until(plant.greets, "the world answers", pause_s=0.01)
            plant.wait_world()
            served.append((time.monotonic() - plant.started) * 1e9)
    results.add(
        "hosts: the third node starts, ssh has its first answer",
        len(served),
        percentile(served, 50),
        max(served),
        reference=SERVED_AIM_NS,
        formula="5 s",
        aim99=1,
    )


def measure_pauses(results, times):
    with Plant("wait_world") as plant:
        plant.wait_state("ok")
        with contextlib.closing(Observers(plant)) as observers:
            for name, event in ("kill", plant.kill_leader), ("move", plant.move_on):
                samples = []
                for _ in range(times):
                    time.sleep(LEARN_S)
                    samples.append(observers.watch(event))
                    plant.repair()
                for who in samples[0]:
                    waits = [sample[who] for sample in samples]
                    results.add(f"hosts, {name}: {who}", times, percentile(waits, 50), max(waits))


def measure_hosts(results, quick):
    if os.geteuid() != 0:
        print("hosts: left out, as network namespaces take root")
        return
    measure_first_client(results, 1 if quick else 2)
    measure_pauses(results, 3 if quick else 20)
