"""A stand-in for a plant's device, and a program with which a world tries to reach it."""

import socket
import threading

# It prints the kinds of traffic that got an answer. WAIT_S is long only where one is expected.
PROBE = """
import socket, sys
wait_s = float(sys.argv[1])
for name, host, port in zip(*[iter(sys.argv[2:])] * 3):
    kind = socket.SOCK_STREAM if name.startswith("tcp") else socket.SOCK_DGRAM
    with socket.socket(socket.AF_INET6 if ":" in host else socket.AF_INET, kind) as device:
        device.settimeout(wait_s)
        try:
            device.connect((host, int(port)))
            device.send(b"dose")
            print(name if device.recv(4) == b"dose" else "garbled")
        except OSError:
            pass
"""


class Device:
    """Echoes over TCP and UDP at `address`, and records all that it gets."""

    def __init__(self, address):
        family = socket.AF_INET6 if ":" in address else socket.AF_INET
        self.commands = []
        self.tcp = socket.create_server((address, 0), family=family)
        self.udp = socket.socket(family, socket.SOCK_DGRAM)
        self.udp.bind((address, 0))
        for serve in self.serve_tcp, self.serve_udp:
            threading.Thread(target=serve, daemon=True).start()

    def serve_tcp(self):
        while True:
            try:
                peer = self.tcp.accept()[0]
            except OSError:
                return  # closed
            with peer:
                self.commands.append(command := peer.recv(4))
                peer.sendall(command)

    def serve_udp(self):
        while True:
            command, peer = self.udp.recvfrom(4)
            if peer is None:
                return  # closed
            self.commands.append(command)
            self.udp.sendto(command, peer)

    def targets(self, address, suffix=""):
        """The arguments of PROBE, for a world that knows the device as `address`."""
        return ["tcp" + suffix, address, self.tcp.getsockname()[1],
                "udp" + suffix, address, self.udp.getsockname()[1]]

    def close(self):
        for server in self.tcp, self.udp:
            try:
                server.shutdown(socket.SHUT_RDWR)  # wakes its thread
            except OSError:
                pass  # as always for UDP, which it wakes nevertheless
            server.close()
