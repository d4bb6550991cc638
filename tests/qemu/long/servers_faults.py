"""Debian's PostgreSQL, etcd, Java, Node and nginx, and gcc amid a build, in clusters that lose
their hosts, cables, disks and all power: a part of `make test-long`.

EIDOLON_FAULTS is how many faults each cluster has. Each server has clients that keep one connection
for the whole time and judge each answer; pgbench runs beside them. At the end the servers have all
that they told, and nothing else."""

import base64
import hashlib
import http.client
import json
import os
import re
import select
import struct
import subprocess

import debian_system
import faults
from lab import EIDOLON, ROOT, TestCase, wait_until

FAULTS = int(os.environ.get("EIDOLON_FAULTS", "100"))
PACKAGES = ("postgresql", "nginx-light", "etcd-server", "nodejs", "default-jre-headless", "gcc",
            "libc6-dev", "make")
PORTS = {"postgres": 5432, "etcd": 2379, "java": 8001, "node": 8002, "nginx": 8003}
ANSWERS = 2  # of each client during each fault: the second one was asked for behind it
PAUSE_S = 0.1
ANSWER_S = 3 * faults.ANSWER_S  # after a loss of power nodes apply their logs


def encode(text):
    return base64.b64encode(text.encode()).decode()


class ServersCase(TestCase):
    def start_servers(self, *names, packages=PACKAGES, **sizes):
        system = os.path.join(self.folder(), "system.tar")
        debian_system.write_part(system, packages, names, {
            "servers": os.path.join(ROOT, "tests", "programs", "servers"),
            "scripts": os.path.join(ROOT, "tests", "bench", "server_scripts")})
        self.servers = self.cluster(system=system, **(sizes or {"world_memory": 1024}))
        self.packages = packages
        self.at = {}
        for name in PORTS.keys() & names:
            self.shell("/servers/begin", name)
            wait_until(lambda: debian_system.listens(self.servers, PORTS[name]), f"{name} listens",
                       ANSWER_S, pause_s=2)
            self.at[name] = self.servers.forward(PORTS[name])

    def strike(self, asks, crowds=()):
        """Returns how many answers each client of `asks` has had."""
        clients = [faults.Client(name, ask, PAUSE_S) for name, ask in asks.items()]
        crowds = [faults.Client(name, ask, PAUSE_S) for name, ask in crowds]
        try:
            faults.strike(self.servers, FAULTS, clients, ANSWERS, crowds)
        finally:
            for client in clients + crowds:
                client.close()
        for client in clients + crowds:
            client.check()
        return {client.name: client.count for client in clients}

    def shell(self, *command):
        return self.servers.command("shell", "--", *command)

    def web(self, name):
        """Makes requests on one connection, which is never opened again."""
        connection = http.client.HTTPConnection(self.at[name], timeout=ANSWER_S)
        connection.connect()
        connection.auto_open = False
        self.addCleanup(connection.close)

        def request(method, path, body=None):
            connection.request(method, path, body)
            response = connection.getresponse()
            content = response.read()
            self.assertLess(response.status, 300, content)
            return content, response.headers
        return request

    def database(self):
        """Asks by PostgreSQL's own protocol, and returns the value of the last row."""
        wait_until(lambda: "ready to accept connections" in self.shell("cat", "/tmp/log"),
                   "PostgreSQL has started", ANSWER_S, pause_s=1)
        connection = self.connect(self.at["postgres"])

        def exchange(kind, body):
            connection.send(kind + struct.pack("!i", len(body) + 4) + body)
            value = None
            while kind != b"Z":
                kind, length = struct.unpack("!ci", connection.read_exactly(5, ANSWER_S))
                body = connection.read_exactly(length - 4, ANSWER_S)
                self.assertNotEqual(kind, b"E", body)
                value = body[6:].decode() if kind == b"D" else value
            return value
        exchange(b"", b"\0\3\0\0user\0postgres\0\0")
        return lambda query: exchange(b"Q", query.encode() + b"\0")

    def pgbench(self, *arguments):
        host, _, port = self.at["postgres"].rpartition(":")
        said = subprocess.run([self.pgbench_path, "-h", host, "-p", port, "-U", "postgres",
                               *arguments, "postgres"], capture_output=True, text=True)
        self.assertEqual(said.returncode, 0, said.stderr)
        return said.stdout

    # Each returns how its client asks.

    def postgres(self):
        self.query("create table told (number serial)")
        return lambda number: self.assertEqual(
            self.query("insert into told default values returning number"), str(number))

    def bank(self, scale=1, seconds=30):
        self.pgbench_path = debian_system.pgbench(debian_system.tar(*self.packages), self.folder())
        self.pgbench("-i", "-q", "-s", str(scale))
        self.transactions = 0

        def ask(_):
            said = self.pgbench("-n", "-c", "4", "-R", "10", "-T", str(seconds))
            self.transactions += int(re.search(r"actually processed: (\d+)", said)[1])
        return ask

    def etcd(self):
        request = self.web("etcd")

        def ask(number):
            put = {"key": encode("key"), "value": encode(str(number)), "prev_kv": True}
            told = json.loads(request("POST", "/v3/kv/put", json.dumps(put))[0])
            before = told.get("prev_kv", {"version": "0", "value": encode("0")})
            self.assertEqual((before["version"], before["value"]),
                             (str(number - 1), encode(str(number - 1))))
        return ask

    def java(self):
        connection, chain = self.connect(self.at["java"]), ""

        def ask(number):
            nonlocal chain
            connection.send(f"line {number}\n")
            chain = hashlib.sha256(f"{chain}line {number}{' ' * 20_000}".encode()).hexdigest()
            self.assertEqual(connection.wait_for("\n", ANSWER_S).decode(), f"{number} {chain}\n")
        return ask

    def node(self):
        request = self.web("node")
        return lambda number: self.assertEqual(request("POST", "/", f"{number:09}\n")[0],
                                               b"%d" % (10 * number))

    def nginx(self, path):
        request = self.web("nginx")

        def ask(number):
            content = b"%09d\n" % number * 1000
            request("PUT", path, content)
            told, headers = request("GET", path)
            self.assertEqual((told, headers["X-Request"]), (content, str(2 * number)))
        return ask

    def compiler(self):
        # The command's own errors stay apart: it says there that the world waits for its nodes.
        build = subprocess.Popen(
            [EIDOLON, "shell", self.servers.directory, "--", "sh", "-c", "/servers/build 2>&1"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, bufsize=0)
        self.addCleanup(build.communicate)
        self.addCleanup(build.kill)
        self.built = set()

        def ask(number):
            self.assertTrue(select.select([build.stdout], [], [], ANSWER_S)[0], "it says nothing")
            line = build.stdout.readline().decode()
            if number % 22 != 0:
                self.assertEqual(line, "compiled\n")
                return
            self.assertRegex(line, "^built 420 ")
            self.built.add(line)
            self.assertEqual(len(self.built), 1, "the same sources gave another program")
        return ask


class Servers(ServersCase):
    def test_postgres_and_node(self):
        self.start_servers("postgres", "node")
        self.query = self.database()
        told = self.strike({"PostgreSQL": self.postgres(), "Node": self.node()},
                           [("pgbench", self.bank())])
        print(f"    {self.transactions} transactions of pgbench")
        self.assertEqual(int(self.query("select count(*) from told")), told["PostgreSQL"])
        self.assertEqual(int(self.query("select count(*) from pgbench_history")), self.transactions)
        self.assertEqual(self.query("select sum(abalance) from pgbench_accounts"),
                         self.query("select sum(delta) from pgbench_history"))
        self.assertEqual(self.shell("cat", "/tmp/journal"),
                         "".join(f"{n + 1:09}\n" for n in range(told["Node"])))

    def test_java_and_etcd(self):
        self.start_servers("java", "etcd")
        self.strike({"Java": self.java(), "etcd": self.etcd()})

    def test_nginx_and_gcc(self):
        self.start_servers("nginx", "gcc")
        self.strike({"nginx": self.nginx("/one"), "nginx, too": self.nginx("/other"),
                     "gcc": self.compiler()})
