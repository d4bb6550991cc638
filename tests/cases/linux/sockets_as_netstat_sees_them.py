# netstat, lsof and psutil find a port's owner by /proc/net/tcp and /proc/PID/fd; `ss` asks netlink.
# Inspired by microsoft/WSL #2084, #2249.
import os
import select
import socket

from probe import say, wait_for


def row(of):
    inode = os.readlink(f"/proc/self/fd/{of.fileno()}")[8:-1]
    return next((x.split() for x in open("/proc/net/tcp") if x.split()[9] == inode), None)


def queues(of):
    return [int(x, 16) for x in row(of)[4].split(":")]


server = socket.create_server(("127.0.0.1", 0))
port = f"0100007F:{server.getsockname()[1]:04X}"
client, second = (socket.create_connection(server.getsockname()) for _ in range(2))
peer = server.accept()[0]
client.send(bytes(700))
wait_for(server, select.POLLIN)
wait_for(peer, select.POLLIN)
say("listener", lambda: (row(server)[1] == port, row(server)[3]))
say("connection", lambda: (row(client)[2] == port, row(client)[3]))
say("clients that wait", lambda: queues(server)[1])
say("bytes that wait", lambda: queues(peer)[1])
client.close()
wait_for(peer, select.POLLRDHUP)
say("half closed", lambda: row(peer)[3])
say("sock_diag", lambda: socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, 4).proto)
