# quic-go (Caddy, Syncthing) and WireGuard's Go code hand over several datagrams in one call, with
# their size and their ECN bits as notes.
import socket
import struct

from probe import DEADLINE_S, say

UDP, SEGMENT, RECVTOS = 17, 103, 13


def pair():
    receiver, sender = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
    receiver.bind(("127.0.0.1", 0))
    receiver.settimeout(DEADLINE_S)
    sender.connect(receiver.getsockname())
    return sender, receiver


def sizes():
    sender, receiver = pair()
    sender.sendmsg([bytes(2900)], [(UDP, SEGMENT, struct.pack("H", 1200))])
    sender.send(b"")
    return list(iter(lambda: len(receiver.recv(4000)), 0))


def marked():
    sender, receiver = pair()
    receiver.setsockopt(0, RECVTOS, 1)
    sender.sendmsg([b"x"], [(0, socket.IP_TOS, struct.pack("i", 2))])
    return [data[0] for _, _, data in receiver.recvmsg(10, 100)[1]]


def burst():
    sender, receiver = pair()
    receiver.setsockopt(1, socket.SO_RCVBUF, 200000)
    for _ in range(100):
        sender.send(bytes(1200))
    return sum(len(receiver.recv(4000)) == 1200 for _ in range(100))


say("is it offered", lambda: pair()[0].getsockopt(UDP, SEGMENT))
say("sizes", sizes)
say("ECN", marked)
say("of a burst of 100", burst)
