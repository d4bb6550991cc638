"""Debian's own Redis and PostgreSQL in a world, beside the same files in Linux guests that
replicate as these servers do. Measurements of `make bench-peers`; server_scripts/ starts each."""
import contextlib
import os
import re
import subprocess
import tempfile
import time

from instruments import ProcessorTime, started_cluster  # first: it finds tests/qemu
import counters
import debian_system
from crowd import Crowd, ask_once
from guests import FOLDER, Guests
from lab import wait_until

SCRIPTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "server_scripts")
PORTS = {"redis": 6379, "postgres": 5432}
PACKAGES = ("redis-server", "postgresql")
CONNECTIONS = (1, 8, 32)
READY_S = 300
SCALE = 4  # of pgbench: 400,000 accounts
PGBENCH_SCRIPTS = {"tpcb-like": ("-b", "tpcb-like"), "simple-update": ("-b", "simple-update"),
                   "in one piece": ("-f", os.path.join(SCRIPTS, "one_piece.sql"), "-s", SCALE)}
PGBENCH_CASES = [(script, connections) for script in PGBENCH_SCRIPTS for connections in (1, 32)]
WARM_TRANSACTIONS = 10  # of each connection: its process reads the catalogue during the first ones


@contextlib.contextmanager
def system(server):
    with tempfile.TemporaryDirectory() as folder:
        path = os.path.join(folder, "system.tar")
        debian_system.write_part(path, PACKAGES, [server], {"servers": SCRIPTS})
        yield path


@contextlib.contextmanager
def in_world(server, nodes):
    """Yields the cluster, and where its server listens."""
    with system(server) as tar, started_cluster(nodes, system=tar, world_memory=1024) as cluster:
        begin = f"NODE=0 setsid -f /servers/{server} >/log 2>&1"
        cluster.command("shell", "--", "sh", "-c", begin)
        yield cluster, cluster.address(PORTS[server])


@contextlib.contextmanager
def in_guests(server, nodes):
    with system(server) as tar, Guests(nodes, f"system-{server}", system=tar) as cluster:
        cluster.start()
        yield cluster, cluster.address(PORTS[server], 1)


def redis_replicas(address):
    """How many have what was written last; None: Redis does not answer yet."""
    try:
        return ask_once(counters.RedisReplicas, address, timeout_s=5)
    except (OSError, counters.Refused):
        return None


def load_redis(address, replicas, warm_s, run_s, cases=CONNECTIONS):
    """Yields before each run, then its count of requests and its seconds."""
    wait_until(lambda: redis_replicas(address) == replicas, "Redis answers", READY_S, pause_s=1)
    for connections in cases:
        with contextlib.closing(Crowd(counters.Redis if replicas else counters.LoneRedis)) as crowd:
            for _ in range(connections):
                crowd.open(address)
            crowd.run_for(warm_s)
            yield "INCR", connections
            answers, seconds = crowd.run_for(run_s)
            if crowd.faults or any(one.ended or one.refusals for one in crowd.steady):
                raise AssertionError(f"not all was answered, or right: {crowd.faults[:3]}")
            yield len(answers), seconds


def command_line(program, address, *arguments):
    return [program, "-h", address[0], "-p", str(address[1]), "-U", "postgres",
            *map(str, arguments), "postgres"]


def client(*words, check=True):
    return subprocess.run(command_line(*words), stdout=subprocess.PIPE, text=True,
                          stderr=None if check else subprocess.DEVNULL, check=check,
                          timeout=READY_S).stdout


@contextlib.contextmanager
def progress(*words):
    """Of pgbench, about each second: how many transactions it has made, and in what time."""
    def read():
        before_s = 0
        for line in pgbench.stderr:
            said = re.match(r"progress: ([\d.]+) s, ([\d.]+) tps.* 0 failed", line)
            if said is None:
                raise AssertionError(f"pgbench: {line}")
            seconds, before_s = float(said[1]) - before_s, float(said[1])
            yield float(said[2]) * seconds, seconds

    with subprocess.Popen(command_line(*words, "-P", 1, "-T", READY_S), text=True,
                          stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as pgbench:
        try:
            yield read()
        finally:
            pgbench.kill()


def pass_by(steps, least_s, least_count):
    """Returns the count of transactions, and the seconds."""
    count = seconds = 0
    for more, took_s in steps:
        count, seconds = count + more, seconds + took_s
        if seconds >= least_s and count >= least_count:
            return count, seconds
    raise AssertionError(f"pgbench has ended after {count:.0f} transactions")


def load_postgres(address, replicas, warm_s, run_s, cases=PGBENCH_CASES):
    question = "select count(*) from pg_stat_replication where replay_lsn is not null"
    wait_until(lambda: client("psql", address, "-Atc", question, check=False) == f"{replicas}\n",
               "PostgreSQL answers", READY_S, pause_s=1)
    os.makedirs(FOLDER, exist_ok=True)
    pgbench = debian_system.pgbench(debian_system.tar(*PACKAGES), FOLDER)
    if replicas:  # one of two standbys makes a majority
        client("psql", address, "-c", "alter system set synchronous_standby_names = 'ANY 1 (*)'",
               "-c", "select pg_reload_conf()")
        question = "select count(*) from pg_stat_replication where sync_state = 'quorum'"
        wait_until(lambda: client("psql", address, "-Atc", question) == f"{replicas}\n",
                   "the standbys count", READY_S, pause_s=1)
    client(pgbench, address, "-i", "-q", "-s", SCALE)
    for script, connections in cases:
        how = "-n", *PGBENCH_SCRIPTS[script], "-M", "prepared", "-c", connections
        with progress(pgbench, address, *how) as seconds:
            pass_by(seconds, warm_s, WARM_TRANSACTIONS * connections)
            yield script, connections
            yield pass_by(seconds, run_s, 1)


def measure(peers, server, place, nodes):
    times_s = (1, 5) if peers.quick else (2, 10)
    name = f"{server}, {nodes} {'node' if place is in_world else 'Linux guest'}{'s' * (nodes > 1)}"
    with place(server, nodes) as (cluster, address):
        load = load_redis if server == "redis" else load_postgres
        runs = load(address, 0 if place is in_world else nodes - 1, *times_s)
        for work, connections in runs:
            processor = ProcessorTime(cluster)
            count, seconds = next(runs)
            shares = sum(processor.share(node) for node in cluster.nodes)
            each_s = shares * (time.monotonic() - processor.began) / count
            peers.add("servers", f"{name:<26} {work:<14} {connections:>3} connections  "
                      f"{count / seconds:>8.1f} /s  processor time of the QEMUs "
                      f"{each_s * 1e3:.2f} ms for each", system=name, work=work,
                      connections=connections, per_second=count / seconds, processor_s=each_s)


MEASUREMENTS = [(f"servers-{server}-{nodes}-{kind}", measure, server, place, nodes)
                for server, nodes in (("redis", 3), ("redis", 1), ("postgres", 3))
                for kind, place in (("world", in_world), ("guests", in_guests))]
