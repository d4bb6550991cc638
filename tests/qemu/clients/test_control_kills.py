"""Commands to a program that steers a plant, while the machines behind it fail (GATE).

EIDOLON_CONTROL_FAULTS=30 takes 20 kills, 5 moves and 5 isolations in place of the first few.
"""

import ctypes
import errno
import os
import socket
import struct
import subprocess
import threading
import time

from lab import DEADLINE_S, wait_until
from scenario import Scenario
from sets import release

FAULTS = int(os.environ.get("EIDOLON_CONTROL_FAULTS", "4"))
ORDER = "kill", "move", "isolate", "kill", "kill", "kill"
COMMANDS_A_FAULT = 20  # that each client has answered after each fault, at least
PAUSE_S = 0.02  # of a client between two commands

PROGRAM = """
import control
plant = control.modbus_server(502)
blocks = [plant.commands(at) for at in (0, 2, 4)]
taken = [[], [], []]
@control.task(100)
def scan(t):
    for block, values in zip(blocks, taken):
        values.extend(block.take())
"""


class Impatient:
    """A client of this test's own with a timeout shorter than a takeover. It stays on its
    connection, and takes the answer to an earlier sending, too."""

    TIMEOUT_S = 0.2

    def __init__(self, address, at):
        self.connection = socket.create_connection(address, DEADLINE_S)
        self.connection.settimeout(self.TIMEOUT_S)
        self.at, self.received = at, b""
        self.transaction = self.first = self.value = 0

    def write(self, value):
        """Write a block of commands: number and command are `value`. False: send it again."""
        self.transaction += 1
        if value != self.value:
            self.value, self.first = value, self.transaction
        head = struct.pack(">HHH", self.transaction, 0, 11)
        request = struct.pack(">BBHHBHH", 1, 16, self.at, 2, 4, value, value)
        self.connection.sendall(head + request)
        while True:
            try:
                transaction, answer = self.take_answer()
            except TimeoutError:
                return False
            if transaction >= self.first:
                break
        if answer == bytes([1, 16 | 128, 6]):  # busy
            return False
        if answer != struct.pack(">BBHH", 1, 16, self.at, 2):
            raise AssertionError(f"a command was answered by {answer.hex()}")
        return True

    def take_answer(self):
        while len(self.received) < 6 or len(self.received) < 6 + self.received[5]:
            data = self.connection.recv(1000)
            if not data:
                raise AssertionError("the world has ended the connection")
            self.received += data
        end = 6 + self.received[5]
        answer, self.received = self.received[:end], self.received[end:]
        return struct.unpack(">H", answer[:2])[0], answer[6:]

    def close(self):
        self.connection.close()


class Libmodbus:
    """The library of most programs in C, with its own timeout of 500 ms, on one connection."""

    BUSY, ANSWER_TO_ANOTHER = 112345678 + 6, 112345678 + 13  # modbus.h
    WAITS_AND_FLUSHES = 4  # MODBUS_ERROR_RECOVERY_PROTOCOL

    def __init__(self, address, at):
        self.library = ctypes.CDLL("libmodbus.so.5", use_errno=True)
        self.library.modbus_new_tcp.restype = ctypes.c_void_p
        self.library.modbus_strerror.restype = ctypes.c_char_p
        self.client = ctypes.c_void_p(self.library.modbus_new_tcp(address[0].encode(), address[1]))
        self.at = at
        # Else each answer that it reads may be the one to its sending before, for ever.
        self.library.modbus_set_error_recovery(self.client, self.WAITS_AND_FLUSHES)
        if self.library.modbus_connect(self.client) != 0:
            raise AssertionError(self.why())

    def why(self):
        return f"libmodbus: {self.library.modbus_strerror(ctypes.get_errno()).decode()}"

    def write(self, value):
        words = (ctypes.c_uint16 * 2)(value, value)
        if self.library.modbus_write_registers(self.client, self.at, 2, words) == 2:
            return True
        # Behind an answer to another request it flushes, and tells EAGAIN if nothing came yet.
        late = self.ANSWER_TO_ANOTHER, errno.EAGAIN
        if ctypes.get_errno() not in (errno.ETIMEDOUT, self.BUSY, *late):
            raise AssertionError(self.why())
        self.library.modbus_flush(self.client)  # as its manual asks for
        return False

    def close(self):
        self.library.modbus_close(self.client)
        self.library.modbus_free(self.client)


class Mbpoll:
    """A process and a connection for each sending, with its own timeout of 1 s."""

    def __init__(self, address, at):
        host, port = address
        self.command = ["mbpoll", "-0", "-1", "-q", "-p", str(port), "-r", str(at), host]

    def write(self, value):
        command = [*self.command, str(value), str(value)]
        told = subprocess.run(command, capture_output=True, text=True, timeout=DEADLINE_S)
        if "Written 2 references" in told.stdout:
            return True
        if "timed out" not in told.stderr and "busy" not in told.stderr:
            raise AssertionError(f"mbpoll: {told.stdout}{told.stderr}")
        return False

    def close(self):
        pass


class Commander(threading.Thread):
    """Sends commands 1, 2, ... by `client`, each until it is answered."""

    def __init__(self, client):
        super().__init__()
        self.client, self.answered, self.repeated = client, 0, 0
        self.error, self.stops = None, threading.Event()
        self.start()

    def run(self):
        try:
            while not self.stops.wait(PAUSE_S):
                deadline = time.monotonic() + DEADLINE_S
                while not self.client.write(self.answered + 1):
                    self.repeated += 1
                    if time.monotonic() > deadline:
                        raise AssertionError(f"command {self.answered + 1} is not answered")
                self.answered += 1
        except Exception as error:
            self.error = error

    def wait_more(self, count):
        wanted = self.answered + count

        def has_them():
            if self.error:
                raise self.error
            return self.answered >= wanted

        wait_until(has_them, f"{count} more commands are answered")

    def end(self):
        self.stops.set()
        self.join()


@release
class ControlKills(Scenario):
    PROGRAM = PROGRAM

    def harm(self, kind, host):
        if kind == "kill":
            self.cluster.kill(host)
        elif kind == "isolate":
            self.cluster.isolate(host)
        else:
            self.cluster.move(self.cluster.others(host)[0])
        self.cluster.wait_host(other_than=host)

    def mend(self, kind, host):
        if kind == "kill":
            self.cluster.start_node(host)
        self.cluster.heal()
        self.cluster.wait_ok()

    def look(self):
        """The task's account, how many cycles it knows of, and between which moments that was."""
        before = time.monotonic()
        status = self.cluster.evaluate("control.status()['scan']")
        cycles = sum(status[name] for name in ("runs", "failed", "missed"))
        return status, cycles + status["overdue_ms"] // 100, before, time.monotonic()

    def test_hosts_fail_and_each_command_is_taken_once_in_order_and_each_cycle_counted(self):
        address = self.cluster.address(502)
        _, cycles, before, after = self.look()
        commanders = []
        for number, kind in enumerate((Impatient, Libmodbus, Mbpoll)):
            client = kind(address, 2 * number)
            self.addCleanup(client.close)
            commanders.append(Commander(client))
            self.addCleanup(commanders[-1].end)
        for number in range(FAULTS):
            kind, host = ORDER[number % len(ORDER)], self.cluster.wait_host()
            self.harm(kind, host)
            for commander in commanders:
                commander.wait_more(COMMANDS_A_FAULT)
            self.mend(kind, host)
        for commander in commanders:
            commander.end()
            self.assertIsNone(commander.error)
        sent = [commander.answered for commander in commanders]
        runs = self.look()[0]["runs"]
        wait_until(lambda: self.look()[0]["runs"] > runs + 1, "a whole scan follows the commands")
        report = self.cluster.evaluate("control.status()")
        self.assertNotIn("! DROPPED", report)
        in_order = [list(range(1, number + 1)) for number in sent]
        self.assertEqual(self.cluster.evaluate("taken"), in_order, report)
        status, cycles_then, before_then, after_then = self.look()
        repeated = [commander.repeated for commander in commanders]
        print(f"{FAULTS} faults; commands {sent}, sent again {repeated}; {status}")
        self.assertGreaterEqual(status["takeovers"], FAULTS)
        # One each 100 ms of this machine's time, but for 10 ms that clocks may lose at each fault.
        inexact = 2 + FAULTS / 10
        self.assertGreater(cycles_then - cycles, (before_then - after) * 10 - inexact)
        self.assertLess(cycles_then - cycles, (after_then - before) * 10 + inexact)
