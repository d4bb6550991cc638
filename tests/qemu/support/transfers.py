"""Each way to move a file into and out of a world, and what it costs the leader."""

import hashlib
import os
import socket
import subprocess

MIB = 1 << 20
PORT = 8000
# Each connection either brings /tcp, or takes /put away.
SERVER = f"""
import socket, threading
def serve(server):
    buffer = memoryview(bytearray(32768))
    while True:
        with server.accept()[0] as peer:
            if peer.recv(1) == b"<":
                with open("/tcp", "wb", 0) as file:
                    while count := peer.recv_into(buffer):
                        file.write(buffer[:count])
            else:
                with open("/put", "rb", 0) as file:
                    while count := file.readinto(buffer):
                        peer.sendall(buffer[:count])
threading.Thread(target=serve, args=[socket.create_server(("", {PORT}))], daemon=True).start()
"""


def counters(cluster, node):
    lines = cluster.command("node", "manage", node, "metrics").splitlines()
    return {words[1]: int(words[2]) for words in map(str.split, lines) if words[0] == "metric"}


class Transfers:
    """`put` comes first: the downloads and the copy read its file."""

    WAYS = ("put", "copy", "get", "tcp_in", "tcp_out", "scp_in", "scp_out")

    def __init__(self, cluster, folder, mib):
        self.cluster, self.mib, self.data = cluster, mib, os.urandom(mib * MIB)
        self.source, self.target, self.config = (
            os.path.join(folder, name) for name in ("source", "target", "config"))
        with open(self.source, "wb") as file:
            file.write(self.data)
        with open(self.config, "w") as file:
            file.write(cluster.command("ssh", "--config"))
        cluster.execute(SERVER)
        host, _, port = cluster.forward(PORT).rpartition(":")
        self.address = host, int(port)

    def put(self):
        self.cluster.command("put", self.source, "--to", "/put", timeout_s=180 + self.mib)

    def copy(self):
        self.cluster.command("shell", "--", "cp", "/put", "/copy")

    def get(self):
        self.cluster.command("get", "/put", self.target, timeout_s=180 + self.mib)

    def tcp_in(self):
        with socket.create_connection(self.address, timeout=180) as peer:
            peer.sendall(b"<" + self.data)
            peer.shutdown(socket.SHUT_WR)
            assert peer.recv(1) == b""

    def tcp_out(self):
        with socket.create_connection(self.address, timeout=180) as peer:
            peer.sendall(b">")
            with open(self.target, "wb") as file:
                while piece := peer.recv(MIB):
                    file.write(piece)

    def scp_in(self):
        self.scp(self.source, "eidolon:/scp")

    def scp_out(self):
        self.scp("eidolon:/put", self.target)

    def scp(self, source, target):
        subprocess.run(["scp", "-q", "-F", self.config, source, target], check=True, timeout=600)

    def check(self, way):
        """The file that `way` has made is whole. It is removed, unless it is /put."""
        if way in ("get", "tcp_out", "scp_out"):
            with open(self.target, "rb") as file:
                assert file.read() == self.data, f"{way} has changed the data"
            os.remove(self.target)
            return
        path = "/" + way.removesuffix("_in")
        script = f"md5sum {path}" + ("" if way == "put" else f"; rm {path}")
        digest = self.cluster.command("shell", "--", "sh", "-c", script).split()[0]
        assert digest == hashlib.md5(self.data).hexdigest(), f"{way} has changed the data"
