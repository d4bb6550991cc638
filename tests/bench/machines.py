"""Nodes on hosts of their own, which are network namespaces (tests/qemu/support/hosts.py), and a
client on the same network. They take root."""

import contextlib
import os
import socket
import time

import programs
from clients import CounterClient
from deaths import pauses_at_deaths
from instruments import percentile
from lab import wait_until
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

    def counter_client(self):
        self.ask(programs.COUNTER)
        address = (self.world, programs.COUNTER_PORT)
        return self.client.inside(lambda: CounterClient(address))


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


def measure_host_deaths(results, times):
    with Plant("wait_world") as plant:

        def mend(node):
            plant.start(plant.hosts[node - 1])
            plant.wait_state("ok")

        plant.wait_state("ok")
        client = plant.counter_client()
        client.wait_more(20)
        pauses = pauses_at_deaths(client, times, lambda node: plant.hosts[node - 1].die(), mend)
        client.close()
    results.add(
        "hosts: a client's pause, one is killed",
        len(pauses),
        percentile(pauses, 50),
        percentile(pauses, 99),
        note=f"the longest {max(pauses) / 1e6:.0f} ms",
    )


def measure_hosts(results, quick):
    if os.geteuid() != 0:
        print("hosts: left out, as network namespaces take root")
        return
    measure_first_client(results, 1 if quick else 2)
    measure_host_deaths(results, 3 if quick else 5)
