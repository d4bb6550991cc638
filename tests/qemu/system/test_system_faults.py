"""Debian's Redis and Python in a cluster that loses its hosts, cables, disks and all power.

EIDOLON_FAULTS is how many faults there are, each kind in its turn (4 in `make test-all`, more in
`make test-long`). Each server has one connection for the whole time. Its client sends a line when
it has the answer to the last one, so what is lost, doubled or told out of order shows at once. With
more faults than kinds, `redis-benchmark` runs beside them, again and again."""

import os
import subprocess

import faults
import system_files
from lab import EIDOLON, TestCase
from sets import release
from test_system import COUNTER

FAULTS = int(os.environ.get("EIDOLON_FAULTS", "4"))
ANSWERS = 30  # of each server after each fault
PAUSE_S = 0.02  # before the next question: other tests need the processors, too

REDIS = "#!/bin/sh\nexec redis-server --protected-mode no --save 5 1000\n"


def benchmark(address):
    """It gives up at the first connection that ends."""
    host, _, port = address.rpartition(":")
    said = subprocess.run(("redis-benchmark", "-h", host, "-p", port, "-c", "8", "-n", "2000", "-q",
                           "-r", "1000", "-t", "set,get,lpush,lpop,hset"),
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if said.returncode != 0 or "rror" in said.stdout:
        raise AssertionError(said.stdout)


@release
class Faults(TestCase):
    def start_servers(self):
        system = os.path.join(self.folder(), "system.tar")
        files = system_files.programs("/bin/sh", "/usr/bin/redis-check-rdb")
        files["/usr/bin/redis-server"] = "/usr/bin/redis-check-rdb"  # one program by two names
        files.update(system_files.python("socketserver"))
        with open(system, "wb") as file:
            file.write(system_files.archive(files))
        self.servers = self.cluster(system=system, world_memory=512, memory=1024, disk=2048)
        self.run_program("counter.py", COUNTER, b"listens")
        self.run_program("redis.sh", REDIS, b"eady to accept connections")

    def run_program(self, name, source, begun):
        path = os.path.join(self.folder(), name)
        with open(path, "w") as file:
            file.write(source)
        os.chmod(path, 0o755)
        command = subprocess.Popen([EIDOLON, "run", self.servers.directory, path],
                                   stdout=subprocess.PIPE)
        self.addCleanup(command.communicate)
        self.addCleanup(command.kill)
        for line in command.stdout:
            if begun in line:
                return
        raise AssertionError(f"{name} ended")

    def client(self, name, ask):
        client = faults.Client(name, ask, PAUSE_S)
        self.addCleanup(client.close)
        return client

    def counter(self, name, port, question, answer):
        connection = self.connect(self.servers.forward(port))

        def ask(number):
            connection.send(question)
            expected = answer % number
            self.assertEqual(connection.read_exactly(len(expected), faults.ANSWER_S), expected)
        return self.client(name, ask)

    def test_nothing_is_lost_doubled_or_reset(self):
        self.start_servers()
        clients = [self.counter("Python", 8000, b"a\n", b"%d a\n"),
                   self.counter("Redis", 6379, b"INCR n\r\n", b":%d\r\n")]
        crowds = []
        if FAULTS > len(set(faults.KINDS)):
            address = self.servers.forward(6379)
            crowds.append(self.client("redis-benchmark", lambda _: benchmark(address)))
        faults.strike(self.servers, FAULTS, clients, ANSWERS, crowds)
