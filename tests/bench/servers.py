"""Debian's Redis and PostgreSQL in a world, and their clients. server_scripts/ starts each."""
import contextlib
import os
import re
import socket
import subprocess
import tempfile

from instruments import started_cluster  # first: it finds tests/qemu
import debian_system
from lab import ROOT, wait_until

BUILD = os.path.join(ROOT, "build", "bench")
SCRIPTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "server_scripts")
SCALE = 4  # of pgbench: 400,000 accounts
PGBENCH_SCRIPTS = {"simple-update": ("-b", "simple-update"),
                   "pipelined": ("-f", os.path.join(os.path.dirname(SCRIPTS), "pipelined.sql"),
                                 "-s", SCALE)}
PORTS = {"redis": 6379, "postgres": 5432}
PACKAGES = ("redis-server", "postgresql")
READY_S = 300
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
        begin = f"setsid -f /servers/{server} >/log 2>&1"
        cluster.command("shell", "--", "sh", "-c", begin)
        yield cluster, cluster.address(PORTS[server])


def redis_replicas(address):
    """How many have what was written last; None: Redis does not answer yet."""
    with contextlib.suppress(OSError), socket.create_connection(address, timeout=5) as connection:
        connection.sendall(b"SET probe 1\r\nWAIT 2 1000\r\n")
        with connection.makefile("rb") as replies:
            if replies.readline() == b"+OK\r\n" and (count := replies.readline()).startswith(b":"):
                return int(count[1:])
    return None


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


def load_postgres(address, replicas, warm_s, run_s, cases):
    """Yields each case before its run, then its count of transactions and its seconds."""
    question = "select count(*) from pg_stat_replication where replay_lsn is not null"
    wait_until(lambda: client("psql", address, "-Atc", question, check=False) == f"{replicas}\n",
               "PostgreSQL answers", READY_S, pause_s=1)
    os.makedirs(BUILD, exist_ok=True)
    pgbench = debian_system.pgbench(debian_system.tar(*PACKAGES), BUILD)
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
