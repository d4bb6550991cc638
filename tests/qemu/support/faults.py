"""The faults that programs must not notice, and clients that would notice.

A fault is a generator: it strikes the node that runs the world, yields while the cluster is hurt,
then mends it."""

import threading
import time

ANSWER_S = 120  # emulated nodes beside other work: none is late, but one is never


def kill(cluster, host):
    cluster.kill(host)
    yield
    cluster.start_node(host)


def cut(cluster, host):
    cluster.isolate(host)
    yield
    cluster.heal()


def lose_disk(cluster, host):
    cluster.kill(host)
    cluster.lose_disk(host)
    yield
    cluster.start_node(host)


def lose_power(cluster, _):
    cluster.kill_all()
    cluster.start(timeout_s=3 * ANSWER_S)
    yield


# In their turn. A node with a blank disk pulls the whole world, which takes as long as the other
# nine together.
KINDS = (kill, cut, lose_disk, lose_power, kill, cut, kill, lose_power, cut, kill)


class Client:
    """Calls `ask` with 1, 2, 3 and so on, in a thread. That raises if it was told something wrong,
    or if its connection has ended."""

    def __init__(self, name, ask, pause_s):
        self.name, self.ask, self.pause_s = name, ask, pause_s
        self.count, self.longest_s, self.error = 0, 0, None
        self.ends = False
        self.thread = threading.Thread(target=self.run, daemon=True)
        self.thread.start()

    def run(self):
        try:
            while not self.ends:
                began = time.monotonic()
                self.ask(self.count + 1)
                self.count += 1
                self.longest_s = max(self.longest_s, time.monotonic() - began)
                time.sleep(self.pause_s)
        except Exception as error:  # whatever it is, the test fails with it
            self.error = error

    def check(self):
        if self.error:
            raise AssertionError(f"{self.name}, after {self.count} answers: {self.error!r}")

    def close(self):
        self.ends = True
        self.thread.join()


def wait_answers(clients, count):
    """Until each has so many more. Returns the longest time that one took since the last call."""
    for client, wanted in [(client, client.count + count) for client in clients]:
        while client.count < wanted:
            client.check()
            time.sleep(0.01)
    longest_s = max(client.longest_s for client in clients)
    for client in clients:
        client.longest_s = 0
    return longest_s


def strike(cluster, faults, clients, answers, crowds=(), kinds=KINDS, recovery_s=3 * ANSWER_S):
    """So many faults, each kind in its turn. All clients get `answers` during each, and behind it.
    `crowds`: clients that only must not fail."""
    for number in range(faults):
        kind = kinds[number % len(kinds)]
        wait_answers(clients, answers)
        fault = kind(cluster, cluster.wait_host())
        next(fault)
        longest_s = wait_answers(clients, answers)
        next(fault, None)
        cluster.wait_ok(recovery_s)
        print(f"    {number + 1} {kind.__name__}: the longest answer took {longest_s:.2f} s",
              flush=True)
        for crowd in crowds:
            crowd.check()
    wait_answers(clients, answers)
    print("    answers: " + ", ".join(f"{client.name} {client.count}" for client in clients))
