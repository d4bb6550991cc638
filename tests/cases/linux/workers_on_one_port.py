# Hitch, nginx and HAProxy give each worker its own listener on one port (SO_REUSEPORT), and start
# new workers beside old ones. Apache wants to be woken only when a request is there.
# Inspired by varnish/hitch #142, microsoft/WSL #1953.
import select
import socket

from probe import DEADLINE_S, say, wait_for


def bound(kind, port):
    made = socket.socket(type=kind)
    made.setsockopt(1, socket.SO_REUSEPORT, 1)
    made.bind(("127.0.0.1", port))
    if kind == socket.SOCK_STREAM:
        made.listen(64)
    return made


def spread(kind, leaving=0):
    first = bound(kind, 0)
    address = first.getsockname()
    workers = [first, bound(kind, address[1]), bound(kind, address[1])]
    for _ in range(leaving):
        workers.pop(0).close()
    clients = [socket.socket(type=kind) for _ in range(40)]
    for client in clients:
        client.connect(address)
        client.send(b"x")
    return sum(wait_for(worker, select.POLLIN) for worker in workers)


def deferred():
    server = socket.create_server(("127.0.0.1", 0))
    server.setsockopt(6, socket.TCP_DEFER_ACCEPT, 2 * DEADLINE_S)
    client = socket.create_connection(server.getsockname())
    silent = bool(select.select([server], [], [], 0.5)[0])
    client.send(b"GET")
    return f"woken before data {silent}, after {wait_for(server, select.POLLIN)}"


say("workers with TCP clients", lambda: spread(socket.SOCK_STREAM))
say("when the first has left", lambda: spread(socket.SOCK_STREAM, 1))
say("workers with UDP clients", lambda: spread(socket.SOCK_DGRAM))
say("TCP_DEFER_ACCEPT", deferred)
