"""A node's devices from behind: QEMU's own view of them, and the guest's memory under their hands.

A device of QEMU asks for a reset when it finds nonsense in its queue: that is what is put there."""

import json
import os
import socket

from lab import altered_hardware

DISK, CARD = "virtio-blk", "virtio-net"
QUEUE_ENTRIES = 256
DOORBELLS = 0x3000  # in the window of registers of QEMU's virtio devices
REGISTERS_WINDOW = 4
# Frames that came while the node stood still are told when it goes on, and at that moment QEMU 7.2
# forgets that a device wants a reset.
FRAMES_BEFORE = 100


class Devices:
    """The devices of the one node that is started with `environment`."""

    def __init__(self, folder):
        self.monitor = os.path.join(folder, "monitor")
        self.debugger = os.path.join(folder, "debugger")
        ports = (("qmp", self.monitor), ("gdb", self.debugger))
        options = "".join(f"-{name}\nunix:{at},server=on,wait=off\n" for name, at in ports)
        self.environment = altered_hardware(("\n-name\n", f"\n{options}-name\n"))

    def ask_for_reset(self, kind):
        """Have the device of a kind ask for a reset: the disk now, the card after some frames."""
        with socket.socket(socket.AF_UNIX) as first, socket.socket(socket.AF_UNIX) as second:
            first.connect(self.debugger)
            debugger = Debugger(first)
            second.connect(self.monitor)
            ask = Monitor(second).ask
            path = next(d["path"] for d in ask("x-query-virtio") if d["name"] == kind)
            queue = ask("x-query-virtio-queue-status", path=path, queue=0)
            available, following = queue["vring-avail"], queue["last-avail-idx"]
            entry = (following + (0 if kind == DISK else FRAMES_BEFORE)) % QUEUE_ENTRIES
            debugger.write(available + 4 + 2 * entry, b"\xff\xff")
            if kind == DISK:
                # One more than it has taken: of those before it none may be done again.
                debugger.write(available + 2, ((following + 1) % 0x10000).to_bytes(2, "little"))
                debugger.write(window_of(ask("query-pci"), kind) + DOORBELLS, bytes(2))
            debugger.leave()


def window_of(buses, kind):
    classes = {DISK: 0x1042, CARD: 0x1041}
    for device in (device for bus in buses for device in bus["devices"]):
        if device["id"]["device"] == classes[kind]:
            return next(r["address"] for r in device["regions"] if r["bar"] == REGISTERS_WINDOW)
    raise AssertionError(f"the node has no {kind}")


class Monitor:
    """QEMU's monitor for programs (QMP)."""

    def __init__(self, connection):
        self.connection = connection
        self.lines = connection.makefile()
        self.lines.readline()
        self.ask("qmp_capabilities")

    def ask(self, command, **arguments):
        request = {"execute": command, "arguments": arguments}
        self.connection.sendall(json.dumps(request).encode())
        while True:
            answer = json.loads(self.lines.readline())
            if "error" in answer:
                raise AssertionError(answer["error"]["desc"])
            if "return" in answer:
                return answer["return"]


class Debugger:
    """GDB's remote protocol. The node stands still from the connection until leave()."""

    def __init__(self, connection):
        self.connection = connection
        self.ask("Qqemu.PhyMemMode:1")

    def ask(self, packet):
        data = packet.encode()
        self.connection.sendall(b"$%s#%02x" % (data, sum(data) % 256))
        answer = b""
        while not answer.endswith(b"#9a"):  # of `OK`
            part = self.connection.recv(1)
            if not part:
                raise AssertionError(f"the debugger's port ended after {answer!r}")
            answer += part
        self.connection.sendall(b"+")

    def write(self, address, data):
        self.ask(f"M{address:x},{len(data):x}:{data.hex()}")

    def leave(self):
        self.ask("D")
