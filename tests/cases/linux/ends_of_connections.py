# Proxies tell an abort from an end (SO_LINGER 0), nginx waits for EPOLLRDHUP behind FastCGI, and
# servers close at once behind a long answer.
# Inspired by microsoft/WSL #4001, #1041.
import select
import socket
import struct
import threading
import time

from probe import DEADLINE_S, say, wait_for


def pair():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return socket.create_connection(server.getsockname(), DEADLINE_S), server.accept()[0]


def aborted():
    client, peer = pair()
    peer.setsockopt(1, socket.SO_LINGER, struct.pack("ii", 1, 0))
    peer.close()
    return client.recv(1)


def closed_unread():
    client, peer = pair()
    client.send(b"unread")
    select.select([peer], [], [])
    peer.close()
    return client.recv(1)


def half_closed():
    client, peer = pair()
    peer.send(b"last")
    peer.shutdown(socket.SHUT_WR)
    waits = select.epoll()
    waits.register(client, select.EPOLLRDHUP)
    events = [hex(event) for _, event in waits.poll(DEADLINE_S)]
    client.send(b"still")
    return events, client.recv(9), client.recv(9), peer.recv(9)


def long_answer():
    client, peer = pair()
    threading.Thread(target=lambda: (peer.sendall(bytes(1 << 20)), peer.close())).start()
    time.sleep(1)  # lets the buffers fill; the result must be the same if they do not
    return sum(iter(lambda: len(client.recv(3000)), 0))


def writes_to_the_gone():
    client, peer = pair()
    peer.close()
    client.recv(1)
    client.send(b"first")
    wait_for(client, select.POLLHUP)
    return client.send(b"second")


for look in aborted, closed_unread, half_closed, long_answer, writes_to_the_gone:
    say(look.__name__, look)
