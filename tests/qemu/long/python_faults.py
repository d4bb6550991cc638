"""Radicale and Limnoria from Debian, a gateway and a scheduler on Debian's libraries, in sessions
of the world's own Python, while their hosts are killed: a part of `make test-long`.

EIDOLON_FAULTS is how many kills there are. No line of the programs knows of a world. Their clients
stand outside, repeat nothing, and judge each answer. The system is the small one with the files of
Debian's packages: it has no other Python."""

import contextlib
import fnmatch
import http.client
import json
import os
import queue
import re
import select
import socket
import struct
import subprocess
import tarfile
import threading
import time

import debian_system
import faults
from lab import EIDOLON, ROOT, TestCase, wait_until
from mqtt_broker import Broker
from unpacked import BUILD

FAULTS = int(os.environ.get("EIDOLON_FAULTS", "10"))
PACKAGES = ("radicale", "limnoria", "python3-pymodbus", "python3-serial-asyncio",
            "python3-paho-mqtt", "python3-apscheduler")
FILES = ("./usr/lib/python3/dist-packages/*", "./usr/share/zoneinfo/*UTC",
         "./usr/share/zoneinfo/*.tab", "./usr/share/zoneinfo/tzdata.zi")
PROGRAMS = os.path.join(ROOT, "tests", "programs")
OUTSIDE = "10.77.0.2"  # this machine's 127.0.0.1, for a world
RADICALE_PORT, SCHEDULER_PORT = 5232, 8001
ANSWERS = 2  # of each client during each fault: the second one was asked for behind it
PAUSE_S = 0.2
ANSWER_S = faults.ANSWER_S
START_S = 5 * ANSWER_S  # emulated nodes import slowly

EVENT = """BEGIN:VCALENDAR
VERSION:2.0
PRODID:test
BEGIN:VEVENT
UID:event-{0}
DTSTAMP:20240101T000000Z
DTSTART:20240101T120000Z
SUMMARY:number {0}
END:VEVENT
END:VCALENDAR
"""
BOT = """supybot.nick: bot
supybot.networks: test
supybot.networks.test.servers: {0}:{1}
supybot.networks.test.ssl: False
supybot.plugins.Utilities: True
supybot.abuse.flood.command: False
supybot.protocols.irc.throttleTime: 0.0
"""


def write_system(path):
    with tarfile.open(path, "w") as made:
        for source, patterns in ((os.path.join(BUILD, "small.tar"), ("*",)),
                                 (debian_system.tar(*PACKAGES), FILES)):
            with tarfile.open(source) as tar:
                for member in tar:
                    if any(fnmatch.fnmatch(member.name, pattern) for pattern in patterns):
                        made.addfile(member, tar.extractfile(member) if member.isreg() else None)


class Listener:
    """A port of this machine, to which a program must connect once."""

    def __init__(self):
        self.socket = socket.create_server(("127.0.0.1", 0))
        self.port = self.socket.getsockname()[1]
        self.connection = None

    def begin(self):
        """Serve the caller that waits, in a thread."""
        self.connection, _ = self.socket.accept()
        threading.Thread(target=self.serve, args=(self.connection.makefile("rb"),),
                         daemon=True).start()

    def has_caller(self):
        return bool(select.select([self.socket], [], [], 0)[0])

    def close(self):
        self.socket.close()
        if self.connection is not None:
            self.connection.close()


class Device(Listener):
    """Of Modbus. Each reading is one more than the last, so none can be had again."""

    READ_INPUT, WRITE = 4, 6
    REQUEST = struct.Struct("!HHHBBHH")

    def __init__(self):
        super().__init__()
        self.readings, self.written = 0, []

    def serve(self, requests):
        """What it does not know ends it, and the test's clients wait in vain."""
        while request := requests.read(self.REQUEST.size):
            transaction, _, _, unit, function, _, value = self.REQUEST.unpack(request)
            if function == self.WRITE:
                self.written.append(value)
                self.connection.sendall(request)
            else:
                assert function == self.READ_INPUT, request
                self.readings += 1
                self.connection.sendall(struct.pack("!HHHBBBH", transaction, 0, 5, unit, function,
                                                    2, self.readings))


class Chat(Listener):
    """A server of IRC. `messages`: what its one user has said to others."""

    def __init__(self):
        super().__init__()
        self.messages, self.saying = queue.SimpleQueue(), threading.Lock()
        self.has_user = False

    def say(self, line):
        with self.saying:
            self.connection.sendall(line.encode() + b"\r\n")

    def serve(self, lines):
        for line in lines:
            verb, _, rest = line.decode().rstrip().partition(" ")
            if verb == "USER":
                self.say(":irc.test 001 bot :Welcome")
                self.say(":irc.test 376 bot :End of the message of the day")
                self.has_user = True
            elif verb == "PING":
                self.say(f":irc.test PONG irc.test {rest}")
            elif verb in ("NOTICE", "PRIVMSG"):
                self.messages.put(rest)
        self.messages.put("the connection has ended")


class PythonPrograms(TestCase):
    """Each program's method starts it. It returns how its client asks, and what judges at the end,
    given the number of answers."""

    def start(self, is_ready, file, *arguments):
        name, began = os.path.basename(file), time.monotonic()
        log = os.path.join(self.folder(), "log")
        with open(log, "w") as output:
            client = subprocess.Popen([EIDOLON, "run", self.world.directory, file,
                                       *map(str, arguments)],
                                      stdin=subprocess.DEVNULL, stdout=output, stderr=output)
        self.addCleanup(self.leave, name, client, log)
        self.runs[name] = client
        wait_until(lambda: client.poll() is not None or is_ready(), f"{name} is ready", START_S,
                   pause_s=2)
        self.assertIsNone(client.poll(), f"{name} has ended")
        print(f"    {name} is ready after {time.monotonic() - began:.0f} s", flush=True)

    def leave(self, name, client, log):
        client.kill()
        client.wait()
        if self.has_failed():
            with open(log, errors="replace") as file:
                print(f"{name} said: {file.read()[-3000:]}")

    def of_debian(self, name):
        """That program, alone in a folder of this machine."""
        path = os.path.join(self.folder(), name)
        with tarfile.open(debian_system.tar(*PACKAGES)) as tar, open(path, "wb") as file:
            file.write(tar.extractfile(f"./usr/bin/{name}").read())
        return path

    def listener(self, kind):
        listener = kind()
        self.addCleanup(listener.close)
        return listener

    def radicale(self):
        self.start(lambda: debian_system.listens(self.world, RADICALE_PORT),
                   self.of_debian("radicale"), "--server-hosts", f"0.0.0.0:{RADICALE_PORT}",
                   "--storage-filesystem-folder", "/srv/calendars")
        address = self.world.forward(RADICALE_PORT)

        def request(method, path, status, body=None, headers={}):
            """Radicale ends each connection behind its answer."""
            with contextlib.closing(http.client.HTTPConnection(address, timeout=ANSWER_S)) as web:
                web.request(method, path, body, {"Authorization": "Basic YW5uOg==", **headers})
                response = web.getresponse()
                content = response.read().decode()
            self.assertEqual(response.status, status, content)
            return content

        def ask(number):  # one that is there already is refused
            request("PUT", f"/ann/work/{number}.ics", 201, EVENT.format(number),
                    {"If-None-Match": "*"})

        def judge(count):
            found = re.findall(r"SUMMARY:number (\d+)", request("GET", "/ann/work/", 200))
            self.assertEqual(sorted(map(int, found)), list(range(1, count + 1)))
        request("MKCALENDAR", "/ann/work/", 201)
        return ask, judge

    def limnoria(self):
        server, program = self.listener(Chat), self.of_debian("supybot")
        with open(os.path.join(os.path.dirname(program), "bot.conf"), "w") as file:
            file.write(BOT.format(OUTSIDE, server.port))
        self.start(server.has_caller, program, "--allow-root", "bot.conf")
        server.begin()
        wait_until(lambda: server.has_user, "Limnoria tells who it is", ANSWER_S)

        def ask(number):
            server.say(f":ann!ann@home.test PRIVMSG bot :echo number {number}")
            self.assertEqual(server.messages.get(timeout=ANSWER_S), f"ann :number {number}")

        def judge(count):
            ask(count + 1)  # a second answer to the last one would come first
            self.assertFalse(server.has_caller(), "Limnoria has connected again")
        return ask, judge

    def gateway(self):
        broker, device = Broker(), self.listener(Device)
        self.addCleanup(broker.remove)
        readings = broker.subscribe("plant/reading")
        self.start(lambda: device.has_caller() and "Sending SUBACK to gateway\n" in broker.log(),
                   os.path.join(PROGRAMS, "gateway", "gateway.py"), OUTSIDE, device.port,
                   broker.port)
        device.begin()

        def ask(number):
            broker.publish("plant/setpoint", number)
            wait_until(lambda: len(device.written) >= number, "it is written", ANSWER_S)
            self.assertEqual(device.written, list(range(1, number + 1)))
            read = device.readings
            wait_until(lambda: len(readings()) >= read, "all that was read is published", ANSWER_S)
            told = list(map(int, readings()))
            self.assertEqual(told, list(range(1, len(told) + 1)))

        def judge(count):
            ask(count + 1)
            self.assertFalse(device.has_caller(), "the gateway has connected again")
            self.assertEqual(broker.log().count(" as gateway ("), 1, "connections to the broker")
            print(f"    {len(readings())} readings of the gateway")
        return ask, judge

    def scheduler(self):
        self.start(lambda: debian_system.listens(self.world, SCHEDULER_PORT),
                   os.path.join(PROGRAMS, "timetable", "timetable.py"), SCHEDULER_PORT)
        connection, ticks = self.connect(self.world.forward(SCHEDULER_PORT)), []

        def ask(number):
            connection.send(f"job-{number} 1.5\n")
            end = time.monotonic() + ANSWER_S
            while (run := connection.wait_for("\n", ANSWER_S).decode().split())[0] == "tick":
                ticks.append(int(run[1]))
                self.assertLess(time.monotonic(), end, "its job is not run")
            self.assertEqual(run[0], f"job-{number}")

        def judge(count):
            ask(count + 1)
            self.assertGreaterEqual(len(ticks), count)
            self.assertEqual(ticks, list(range(ticks[0], ticks[0] + len(ticks))))
            print(f"    {len(ticks)} seconds of the scheduler")
        return ask, judge

    def test_programs_lose_and_double_nothing_when_their_hosts_are_killed(self):
        system = os.path.join(self.folder(), "system.tar")
        write_system(system)
        self.world, self.runs = self.cluster(system=system, world_memory=192), {}
        programs = {"Radicale": self.radicale(), "Limnoria": self.limnoria(),
                    "scheduler": self.scheduler(), "gateway": self.gateway()}
        clients = [faults.Client(name, ask, PAUSE_S) for name, (ask, _) in programs.items()]
        try:
            faults.strike(self.world, FAULTS, clients, ANSWERS, kinds=(faults.kill,))
        finally:
            for client in clients:
                client.close()
        for client, (_, judge) in zip(clients, programs.values()):
            client.check()
            judge(client.count)
        sessions = json.loads(self.world.command("session", "list", "-o", "json"))["sessions"]
        self.assertCountEqual([one["runs"].split()[0] for one in sessions if one["runs"]],
                              self.runs)
        self.assertEqual([one for one in sessions if one["exception"]], [])
        self.assertEqual([name for name, run in self.runs.items() if run.poll() is not None], [])
