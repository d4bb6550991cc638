"""What a way in costs: a key and its echo, by the plain port, ssh and the desktop; a command."""

import subprocess
import tempfile
import time

import browser_clients
import ssh_clients
from instruments import percentile, started_cluster
from lab import Connection

KEYS_OF_A_LINE = 40


def timed(action, *arguments):
    began = time.monotonic_ns()
    action(*arguments)
    return time.monotonic_ns() - began


class Plain:
    """A terminal by the plain port."""

    def __init__(self, cluster, session="plain"):
        self.connection = Connection(cluster.attach_address())
        self.connection.send(f"terminal {session} 80x24\n")
        self.connection.wait_for(b">>> ")
        self.close = self.connection.close

    def press(self, key, answer):
        self.connection.send(key)
        self.connection.wait_for(answer)


class Ssh:
    """A terminal by the user's own ssh."""

    def __init__(self, command):
        self.terminal = ssh_clients.Terminal([*command, "eidolon"])
        self.terminal.expect(">>> ")
        self.close = self.terminal.close

    def press(self, key, answer):
        self.terminal.send(key)
        self.terminal.expect(answer)


class Web:
    """A terminal on the desktop, as its page has it."""

    def __init__(self, cluster, session="web"):
        browser = browser_clients.admitted(cluster.command("desktop"))
        self.socket = browser.open(f"/terminal?session={session}&columns=80&rows=24")
        self.socket.expect(b">>> ")
        self.close = self.socket.close

    def press(self, key, answer):
        self.socket.send(browser_clients.BINARY, key.encode())
        self.socket.expect(answer.encode())


def echo_times(ways, count):
    """Keys take turns between the ways, so that a slow minute meets all of them."""
    times = {name: [] for name in ways}
    for number in range(count):
        key = "abcdefghij"[number % 10]
        for name, way in ways.items():
            times[name].append(timed(lambda way=way: way.press(key, key)))
            if number % KEYS_OF_A_LINE == 0:
                way.press("\x03", ">>> ")
    return times


def measure_ways(results, quick):
    """A key and its echo; a command."""
    count = 200 if quick else 500
    with started_cluster(3) as cluster, tempfile.NamedTemporaryFile("w") as file:
        file.write(cluster.command("ssh", "main", "--config"))
        file.flush()
        command = ["ssh", "-F", file.name]
        ways = {"plain": Plain(cluster), "ssh": Ssh(command), "desktop": Web(cluster)}
        try:
            times = echo_times(ways, count)
        finally:
            for way in ways.values():
                way.close()
        plain, ssh, web = ([percentile(times[name], of) for of in (50, 99)] for name in ways)
        results.add("a key's echo, plain port", count, *plain)
        relation = {"reference": plain[0], "formula": "that of the plain port", "aim50": 1.5}
        results.add("a key's echo, ssh", count, *ssh, **relation)
        results.add("a key's echo, desktop", count, *web, **relation)
        command += ["eidolon", "1"]
        runs = [timed(lambda: subprocess.run(command, capture_output=True)) for _ in range(20)]
        results.add("a command, ssh", len(runs), percentile(runs, 50), percentile(runs, 99))
