"""A VLAN for the machines of hosts.py, tagged in user space: the kernel may lack 8021q."""

import fcntl
import os
import select
import struct
import threading

TUNSETIFF, IFF_TAP, IFF_NO_PI = 0x400454CA, 0x2, 0x1000


def open_tap(name):
    tap = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tap, TUNSETIFF, struct.pack("16sH22x", name.encode(), IFF_TAP | IFF_NO_PI))
    return tap


class VlanPort:
    """Makes `machine`, which has a bridge, a device that is only on the VLAN `id`, as `field`."""

    def __init__(self, machine, id, address):
        self.id = id
        self.received = []  # its frames, with their tags
        self.trunk, self.access = machine.inside(lambda: (open_tap("trunk"), open_tap("field")))
        machine.ip("address", "flush", "dev", "br0")
        machine.ip("link", "set", "dev", "br0", "arp", "off")
        machine.ip("link", "set", "dev", "trunk", "master", "br0", "up")
        machine.ip("address", "add", address, "broadcast", "+", "dev", "field")
        machine.ip("link", "set", "dev", "field", "up")
        self.end = os.eventfd(0)
        self.thread = threading.Thread(target=self.relay, daemon=True)
        self.thread.start()

    def relay(self):
        while self.end not in (ready := select.select([self.trunk, self.access, self.end],
                                                      [], [])[0]):
            tag = struct.pack("!HH", 0x8100, self.id)
            for tap in ready:
                frame = os.read(tap, 65536)
                if tap == self.access:
                    os.write(self.trunk, frame[:12] + tag + frame[12:])
                elif frame[12:16] == tag:
                    self.received.append(frame)
                    os.write(self.access, frame[:12] + frame[16:])

    def close(self):
        os.eventfd_write(self.end, 1)
        self.thread.join()
        for descriptor in self.trunk, self.access, self.end:
            os.close(descriptor)
