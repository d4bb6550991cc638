"""Eidolon, Restate and workerd, each with the application of shop/, for object_peers.py."""

import collections
import contextlib
import glob
import json
import os
import resource
import shutil
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path

from instruments import Metrics, ProcessorTime, percentile, started_cluster  # first: see there

import native
from lab import wait_until
from native_servers import HOST, free_ports
from own_time import processes
from servers import BUILD

SHOP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "shop")
PACKAGES = ("@restatedev/restate-server@1.8.1", "@restatedev/restate-sdk@1.17.2",
            "workerd@1.20270101.1")
INSTALLED = os.path.join(BUILD, "npm")
METHODS = {"counters": ("add", "[1]"),
           "shows": ("book", '{"order":{"guest":"Ann Smith","seats":2}}')}
KEYS = {"counters": 10_000, "shows": 1000}
WORLD_PORT = 8080

Call = collections.namedtuple("Call", "key number asked_s answered_s")


def install_peers():
    """No script of a package runs."""
    stamp = os.path.join(INSTALLED, " ".join(PACKAGES).replace("/", "-"))
    if not os.path.exists(stamp):
        subprocess.run(["npm", "install", "--prefix", INSTALLED, "--ignore-scripts", "--no-audit",
                        "--no-fund", "--no-update-notifier", "--save-exact", *PACKAGES], check=True)
        Path(stamp).touch()
    shutil.copytree(SHOP, INSTALLED, dirs_exist_ok=True, ignore=shutil.ignore_patterns("eidolon"))


def program(pattern):
    path, = glob.glob(f"{glob.escape(INSTALLED)}/node_modules/{pattern}")
    return path


def accepts(port, path, body):
    request = urllib.request.Request(f"http://{HOST}:{port}{path}", body.encode(),
                                     {"Content-Type": "application/json"})
    with contextlib.suppress(OSError):
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, None, 20).close()
        return True
    return False


class System(contextlib.ExitStack):
    """`start` sets `ports`. Only Eidolon looks at the tokens."""

    keys, tokens = KEYS, dict.fromkeys(KEYS, "none")

    def __enter__(self):
        self.children, self.numbers = [], collections.defaultdict(list)
        self.failed = collections.Counter()
        try:
            self.place = self.enter_context(tempfile.TemporaryDirectory())
            self.start()
        except BaseException:
            self.close()
            raise
        return self

    def spawn(self, *command, **environment):
        """In a session of its own, as a node is: Linux shares the processors between sessions."""
        with open(f"{BUILD}/{type(self).__name__}.log", "a" if self.children else "w") as log:
            child = self.enter_context(subprocess.Popen(
                list(map(str, command)), stdout=log, stderr=log, start_new_session=True,
                env={**os.environ, **environment}))
        self.callback(child.kill)
        self.children.append(child)

    def pids(self):
        return [child.pid for child in self.children]

    def counts(self):
        return {"cpu_s": sum(map(ProcessorTime.read, self.pids()))}

    def calls(self, kind, clients, seconds, keys, meanwhile=lambda: None):
        method, body = METHODS[kind]
        rest = (f"/{method} HTTP/1.1\r\nHost: {HOST}\r\nContent-Type: application/json\r\n"
                f"Authorization: Bearer {self.tokens[kind]}\r\n"
                f"Content-Length: {len(body)}\r\n\r\n{body}")
        command = [f"{BUILD}/http_load", clients, seconds, keys, f"POST /{kind}/k", rest,
                   *self.ports]
        with tempfile.TemporaryFile(dir="/dev/shm") as lines:
            with subprocess.Popen(list(map(str, command)), stdout=lines) as load:
                meanwhile()
            if load.returncode != 0:
                raise AssertionError("the load generator has failed")
            lines.seek(0)
            calls = [Call(int(key), int(number), float(asked), float(answered))
                     for key, number, asked, answered in map(bytes.split, lines)]
        self.check(kind, calls)
        return calls

    def check(self, kind, calls):
        """Since the start, each object has answered 1, 2, 3 and so on. A lost call repeats a
        number, and one that ran twice skips one, as only a failed call may."""
        for call in calls:
            self.numbers[kind, call.key] += [call.number] * (call.number > 0)
            self.failed[kind, call.key] += call.number == 0
        for key, numbers in self.numbers.items():
            if len(set(numbers)) < len(numbers):
                raise AssertionError(f"{key} has lost a call")
            if max(numbers, default=0) > len(numbers) + self.failed[key]:
                raise AssertionError(f"{key} has counted a call twice")

    def warm_up(self, kind):
        """The peers create each object at its first call, and compile their JavaScript."""
        self.calls(kind, 32, 0, self.keys[kind])

    def rate(self, kind, clients, seconds, keys):
        """With each of `counts` for one call."""
        before = self.counts()
        calls = self.calls(kind, clients, seconds, keys)
        each = {name: (value - before[name]) / len(calls) for name, value in self.counts().items()}
        if not all(call.number for call in calls):
            raise AssertionError("calls have failed")
        times = [call.answered_s - call.asked_s for call in calls]
        return {"rate": len(calls) / (calls[-1].answered_s - min(call.asked_s for call in calls)),
                "p50_s": percentile(times, 50), "p99_s": percentile(times, 99), **each}

    def pause_at_kill(self):
        """One client calls 30 counters: enough for all partitions, and few enough to check each."""
        def kill():
            time.sleep(1)
            self.kill()
            killed.append(time.monotonic())

        killed = []
        calls = self.calls("counters", 1, self.KILL_RUN_S, 30, kill)
        answers = [call.answered_s for call in calls if call.number]
        if answers[-1] < killed[0] or not calls[-1].number:
            raise AssertionError("no call was answered after the kill")
        return {"pause_s": max(later - one for one, later in zip(answers, answers[1:])),
                "failed": len(calls) - len(answers)}


class Eidolon(System):
    """Three native nodes."""

    ENVIRONMENT = {"EIDOLON_QEMU": native.NODE}
    KILL_RUN_S = 3

    def start(self):
        self.cluster = self.enter_context(started_cluster(
            3, system="small", memory=512, world_memory=256, environment=self.ENVIRONMENT))
        printed = self.cluster.command("run", f"{SHOP}/eidolon/main.py", WORLD_PORT, *KEYS.values())
        self.tokens = dict(zip(KEYS, printed.split()[-2:], strict=True))
        self.ports, self.leader = [self.cluster.address(WORLD_PORT)[1]], self.cluster.wait_host()

    def pids(self):
        """The nodes, and the process with the switch and the port forwards."""
        switch = int(Path(self.cluster.directory, "switch.pid").read_text().split()[0])
        return [one for pid in (switch, *self.cluster.pids().values()) for one in processes(pid)]

    def counts(self):
        if self.cluster.wait_host() != self.leader:
            raise AssertionError("the leader has changed: this machine is too busy")
        values = Metrics(self.cluster, self.leader).values
        return {**super().counts(), "pages": values["world_delta_pages"],
                "bytes": values["world_delta_bytes"], "epochs": values["world_freezes"]}

    def kill(self):
        self.cluster.kill(self.leader)


class EidolonOnQemu(Eidolon):
    ENVIRONMENT = {}


class Restate(System):
    """Three nodes, of which two flush each record. One process of Node.js has the handlers."""

    KILL_RUN_S = 5

    def start(self):
        service, *ports = free_ports(10)
        fabric, self.ports, admin = ports[:3], ports[3:6], ports[6:]
        self.spawn("node", f"{INSTALLED}/restate.mjs", service, RESTATE_LOGGING="WARN")
        for node in range(3):
            settings = {
                "node-name": f"n{node}", "force-node-id": node + 1, "base-dir": self.place,
                "disable-telemetry": True, "log-filter": "warn", "listen-mode": "tcp",
                "bind-ip": HOST, "bind-port": fabric[node], "advertised-host": HOST,
                "auto-provision": node == 0, "default-replication": 2,
                "default-num-partitions": 3,  # its 24 are for more cores
                "metadata-client.addresses": [f"http://{HOST}:{port}" for port in fabric],
                "ingress.bind-address": f"{HOST}:{self.ports[node]}",
                "admin.bind-address": f"{HOST}:{admin[node]}"}
            with open(f"{self.place}/{node}.toml", "w") as file:
                file.writelines(f"{name} = {json.dumps(one)}\n" for name, one in settings.items())
            self.spawn(program("@restatedev/restate-server-linux-*/bin/restate-server"),
                       "--config-file", file.name)
        deployment = json.dumps({"uri": f"http://{HOST}:{service}"})
        wait_until(lambda: accepts(admin[0], "/deployments", deployment), "Restate has the code")
        wait_until(lambda: all(accepts(self.ports[key % 3], f"/counters/first{key}/add", "[1]")
                               for key in range(30)), "each partition of Restate answers")

    def kill(self):
        self.children[2].kill()


class Workerd(System):
    """One process, with an SQLite file for each object. Nothing is replicated.

    It keeps its objects in memory, as Eidolon does."""

    KILL_RUN_S = 3
    FILES_EACH = 3
    CONFIGURATION = "keeping"

    def start(self):
        files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
        resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
        room = (files - 1000) // self.FILES_EACH - KEYS["shows"]
        self.keys = {**KEYS, "counters": min(KEYS["counters"], room // 1000 * 1000)}
        if self.keys != KEYS:
            print(f"  The limit of open files leaves workerd {self.keys['counters']} counters.")
        self.ports = free_ports(1)
        self.serve()
        wait_until(lambda: accepts(self.ports[0], "/counters/first/add", "[1]"), "workerd answers")

    def serve(self):
        self.spawn(program("@cloudflare/workerd-linux-*/bin/workerd"), "serve",
                   f"{INSTALLED}/workerd.capnp", self.CONFIGURATION,
                   f"--directory-path=disk={self.place}",
                   f"--socket-addr=http={HOST}:{self.ports[0]}")

    def kill(self):
        """It is started again at once."""
        self.children[-1].kill()
        self.children[-1].wait()
        self.serve()


class EvictingWorkerd(Workerd):
    """As by default, it closes an object that has been idle for ten seconds."""

    CONFIGURATION = "evicting"
