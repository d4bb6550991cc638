"""What the tests and the benchmark of object links share."""
import contextlib
import json
import os
import select
import socket
import threading

from lab import OK, ROOT, wait_until

# A server and a client of the protocol that use none of our libraries. The server permits anything.
PLAIN = r'''
import json, os, socket, threading
log, results, gate = [], {}, threading.Event()
TOKEN = "0-" + "a" * 16 + "." + "b" * 32

def exchange(path, text):
    with socket.socket(socket.AF_UNIX) as client:
        client.connect(path)
        client.sendall(text.encode())
        client.shutdown(socket.SHUT_WR)
        return [json.loads(line) for line in client.makefile()]

def request(method, *params):
    return json.dumps({"jsonrpc": "2.0", "id": 1, "method": method, "params": params}) + "\n"

def call(target, *words):
    """The result, or the error's code. None: the connection ended."""
    text = request(*words)
    if isinstance(target, dict):
        text = request("rpc.open", target["$ref"]) + text
        target = "/usr/lib/eidolon/references/" + target["$ref"].split(".")[0]
    replies = exchange(target, text)
    for reply in replies:
        if "error" in reply:
            return reply["error"]["code"]
    return replies[-1]["result"] if replies else None

def spawn(work, *arguments):
    threading.Thread(target=work, args=arguments, daemon=True).start()

def begin(name, *words):
    spawn(lambda: results.update({name: call(*words)}))

METHODS = {
    "hold": lambda: gate.wait(),
    "child": lambda: {"$ref": TOKEN},
    "is_child": lambda value: value == {"$ref": TOKEN},
    "text": lambda size: "x" * size,
    "bounce": lambda path, left: left and 1 + call(path, "bounce", path, left - 1),
    "rpc.release": lambda: None,
    "rpc.describe": lambda: {"class": "C", "methods": ["echo", "hold"], "value": 0,
                             "values": {"shown": 1, "hidden": 2}},
}

def answer(connection):
    with connection:
        for message in map(json.loads, connection.makefile()):
            method, params = message["method"], message.get("params", [])
            log.append(method)
            if method == "die":
                return
            reply = {"result": METHODS[method](*params) if method in METHODS else params}
            if method == "user":
                peer = connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12)
                reply = {"result": int.from_bytes(peer[4:8], "little")}
            if method == "replaced" and log.count(method) == 1:
                reply = {"error": {"code": -32005, "message": "replaced"}}
            try:
                connection.sendall(json.dumps({"id": message["id"], **reply}).encode() + b"\n")
            except OSError:
                return

def serve(path):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    listener = socket.create_server(path, family=socket.AF_UNIX, backlog=2)
    spawn(lambda: [spawn(answer, pair[0]) for pair in iter(listener.accept, None)])

serve("/plain")
serve("/usr/lib/eidolon/references/" + TOKEN.split(".")[0])
'''


def grant(cluster, path, *options):
    """Return the token and the grant's ID."""
    result = cluster.try_command("object", "grant", path, *options)
    if result.returncode != OK:
        raise AssertionError(result.stderr)
    return result.stdout.strip(), result.stderr.split()[-1]


def listing(cluster):
    return json.loads(cluster.command("object", "links", "-o", "json"))


def start_ledger(cluster):
    """Serve objects/examples/ledger.c at /ledger."""
    cluster.command("put", os.path.join(ROOT, "build", "tests", "ledger"), "--to", "/opt/")
    cluster.execute("import subprocess\nledger = subprocess.Popen(['/opt/ledger'], "
                    "stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)")
    wait_until(lambda: cluster.try_command("shell", "--", "test", "-S", "/ledger").returncode == OK,
               "the ledger listens")


def address_of(token):
    return "127.0.0.1", int(token.rpartition(":")[2])


class Proxy:
    """Relays TCP on the loopback to a token's cluster, and records it."""

    def __init__(self, token):
        self.target = address_of(token)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.address = "{}:{}".format(*self.listener.getsockname())
        self.recorded = bytearray()
        self.connections = 0
        self.silenced = 0  # the connections up to this one lose all data, but stay open
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        with contextlib.suppress(OSError), self.listener:
            while True:
                client, _ = self.listener.accept()
                self.connections += 1
                threading.Thread(target=self.relay, args=(client, self.connections),
                                 daemon=True).start()

    def relay(self, client, number):
        with contextlib.suppress(OSError), client, socket.create_connection(self.target) as server:
            while data := (source := select.select([client, server], [], [])[0][0]).recv(65536):
                self.recorded += data
                if number > self.silenced:
                    (server if source is client else client).sendall(data)

    def close(self):
        self.listener.shutdown(socket.SHUT_RDWR)
