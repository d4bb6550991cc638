"""A simulated serial device server, which serves one connection at a time. Register 0 of each
Modbus RTU unit behind it holds the unit's number. It knows the functions 3 and 6."""

import collections
import contextlib
import select
import socket
import threading

from pymodbus.utilities import computeCRC

from world import wait_until

REQUEST_BYTES = 8
TRANSMISSION_S = 0.002


def frame(data):
    return data + computeCRC(data).to_bytes(2, "big")


class SerialLine:
    def __init__(self, reply=None):
        """`reply(unit, right)` returns what is sent in place of the right reply. It may raise
        ConnectionError to close the connection."""
        self.reply = reply or (lambda unit, right: right)
        self.requests = collections.Counter()
        self.connections = self.collisions = self.writes = 0
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def stop(self):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()

    def wait_requests(self, units, count):
        wanted = {unit: self.requests[unit] + count for unit in units}
        wait_until(lambda: all(self.requests[unit] >= wanted[unit] for unit in units),
                   f"each unit has {count} more requests")

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                with self.listener.accept()[0] as peer, contextlib.suppress(ConnectionError):
                    self.connections += 1
                    peer.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                    self.serve(peer)

    def serve(self, peer):
        while (request := peer.recv(REQUEST_BYTES, socket.MSG_WAITALL)) == frame(request[:-2]):
            unit, writes = request[0], request[1] == 6
            self.requests[unit] += 1
            self.writes += writes
            reply = self.reply(unit, request if writes else frame(bytes([unit, 3, 2, 0, unit])))
            peer.sendall(reply[:2])
            self.collisions += bool(select.select([peer], [], [], TRANSMISSION_S)[0])
            peer.sendall(reply[2:])
