"""Debian's etcd, Redis and PostgreSQL as three processes of this machine, on its loopback.

Each acknowledges a write after two of the three have flushed it, as a world does."""

import contextlib
import os
import pwd
import re
import signal
import socket
import subprocess
import tempfile

import debian_system
import servers
from lab import wait_until

PACKAGES = (*servers.PACKAGES, "etcd-server", "nghttp2-client")
HOST = "127.0.0.1"
POSTGRES = "usr/lib/postgresql/15/bin"
PUT = b"\0\0\0\0\6\x0a\1k\x12\1v"  # a gRPC message: etcd's PutRequest with key k and value v
# PostgreSQL refuses to run as root.
USER = {"user": "nobody", "group": pwd.getpwnam("nobody").pw_gid} if os.geteuid() == 0 else {}


def free_ports(count):
    with contextlib.ExitStack() as stack:
        return [stack.enter_context(socket.create_server((HOST, 0))).getsockname()[1]
                for _ in range(count)]


class Processes(contextlib.ExitStack):
    """The server's files, unpacked in a temporary directory, and what runs from them."""

    def __init__(self, server):
        super().__init__()
        self.server, self.pids = server, []

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            self.root = stack.enter_context(tempfile.TemporaryDirectory(prefix="eidolon-"))
            tar = os.path.join(self.root, "system.tar")
            debian_system.write_part(tar, PACKAGES, [self.server], {})
            subprocess.run(["tar", "-xf", tar, "--no-same-owner", "-C", self.root], check=True)
            if USER:
                subprocess.run(["chown", "-hR", USER["user"], self.root], check=True)
            self.push(stack.pop_all())
        libraries = ":".join(f"{self.root}/{path}" for path in debian_system.LIBRARIES)
        self.options = {"cwd": self.root, "env": {"LD_LIBRARY_PATH": libraries}, **USER}
        return self

    def command(self, line):
        return f"{self.root}/{line}".split()

    def run(self, line):
        return subprocess.check_output(self.command(line), text=True, timeout=servers.READY_S,
                                       **self.options)

    def start(self, line, stop=signal.SIGKILL):
        process = self.enter_context(subprocess.Popen(
            self.command(line), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
            **self.options))
        self.callback(process.send_signal, stop)
        self.pids.append(process.pid)


@contextlib.contextmanager
def redis():
    """Yields the primary's address and process id."""
    with Processes("redis") as group:
        ports = free_ports(3)
        for port in ports:
            group.start(f"usr/bin/redis-server --bind {HOST} --port {port} --dir . --dbfilename "
                        f"{port}.rdb --appenddirname {port} --appendonly yes --appendfsync always "
                        "--repl-diskless-sync-delay 0"
                        + f" --replicaof {HOST} {ports[0]}" * (port != ports[0]))
        wait_until(lambda: servers.redis_replicas((HOST, ports[0])) == 2, "Redis has its replicas")
        yield (HOST, ports[0]), group.pids[0]


@contextlib.contextmanager
def postgres():
    """Yields as `redis` does. servers.load_postgres makes the followers synchronous."""
    with Processes("postgres") as group:
        ports, data = free_ports(3), "var/lib/postgresql/15/main"
        for name, text in (("postgresql.conf", "shared_buffers = 128MB\n"), ("pg_ident.conf", ""),
                           ("pg_hba.conf", "host all,replication all all trust\n")):
            with open(f"{group.root}/{data}/{name}", "w") as file:
                file.write(text)
        for port in ports:
            if port != ports[0]:
                data = str(port)
                group.run(f"{POSTGRES}/pg_basebackup -h {HOST} -p {ports[0]} -U postgres -D {data} "
                          "-R -c fast")
            group.start(f"{POSTGRES}/postgres -D {data} -h {HOST} -p {port} "
                        "--unix_socket_directories=", signal.SIGQUIT)
            wait_until(lambda port=port: servers.client("psql", (HOST, port), "-Atc", "select 1",
                                                        check=False), "PostgreSQL answers")
        yield (HOST, ports[0]), group.pids[0]


def leads_etcd(port):
    with contextlib.suppress(OSError), socket.create_connection((HOST, port)) as connection:
        connection.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        return b"\netcd_server_is_leader 1" in connection.makefile("rb").read()
    return False


@contextlib.contextmanager
def etcd():
    """Yields a function of connections and seconds that makes puts, and the leader's process id."""
    with Processes("etcd") as group:
        ports = free_ports(6)
        urls = [f"http://{HOST}:{port}" for port in ports]
        members = ",".join(f"{number}={urls[3 + number]}" for number in range(3))
        for number in range(3):
            group.start(f"usr/bin/etcd --name {number} --initial-cluster {members} "
                        f"--listen-client-urls {urls[number]} "
                        f"--advertise-client-urls {urls[number]} "
                        f"--listen-peer-urls {urls[3 + number]} "
                        f"--initial-advertise-peer-urls {urls[3 + number]}")
        leader = wait_until(lambda: next(filter(leads_etcd, ports[:3]), None), "etcd has a leader")
        with open(f"{group.root}/put", "wb") as file:
            file.write(PUT)

        def put(connections, seconds):
            said = group.run(f"usr/bin/h2load -c {connections} -D {seconds} -d put "
                             "-H content-type:application/grpc "
                             f"http://{HOST}:{leader}/etcdserverpb.KV/Put")
            return {"count": int(re.search(r"(\d+) succeeded, 0 failed", said)[1]),
                    "seconds": seconds}

        yield put, group.pids[ports.index(leader)]
