# nginx reads PHP-FPM's answer so: it waits for an edge, asks how much is there, and reads that.
# Inspired by microsoft/WSL #8923.
import array
import fcntl
import os
import select
import socket
import termios
import threading

from probe import DEADLINE_S, say


def answer(to):
    for _ in range(300):
        os.write(to, bytes(2048))


def fetch(reader, writer):
    waits, got, there = select.epoll(), 0, array.array("i", [0])
    waits.register(reader, select.EPOLLIN | select.EPOLLET)
    threading.Thread(target=answer, args=[writer], daemon=True).start()
    while got < 300 * 2048 and waits.poll(DEADLINE_S):
        fcntl.ioctl(reader, termios.FIONREAD, there)
        left = there[0]
        while left > 0:
            count = len(os.read(reader, min(left, 4096)))
            got, left = got + count, left - count
    return got


def by_tcp():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return socket.create_connection(server.getsockname()).detach(), server.accept()[0].detach()


say("unix", lambda: fetch(*[end.detach() for end in socket.socketpair()]))
say("tcp", lambda: fetch(*by_tcp()))
say("pipe", lambda: fetch(*os.pipe()))
