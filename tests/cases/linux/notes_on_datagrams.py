# BIND's `host` and `dig`, glibc's resolver, chrony and tracepath switch these options on, and then
# rely on what comes with each datagram, or on hearing of a closed port.
# Inspired by microsoft/WSL #1546.
import errno
import select
import socket
import struct

from probe import DEADLINE_S, say, wait_for

RECVERR, RECVTTL, RECVTOS, TIMESTAMP, TIMESTAMPNS, ERRQUEUE = 11, 12, 13, 29, 35, 0x2000


def udp():
    made = socket.socket(type=socket.SOCK_DGRAM)
    made.bind(("127.0.0.1", 0))
    made.settimeout(DEADLINE_S)
    return made


def notes(level, option, shown=lambda data: data[0]):
    sender, receiver = udp(), udp()
    receiver.setsockopt(level, option, 1)
    sender.setsockopt(0, socket.IP_TOS, 0x28)
    sender.setsockopt(0, socket.IP_TTL, 17)
    sender.sendto(b"x", receiver.getsockname())
    return [(kind, shown(data)) for _, kind, data in receiver.recvmsg(10, 200)[1]]


def to_closed_port(connected):
    sender, gone = udp(), udp()
    address = gone.getsockname()
    gone.close()
    sender.connect(address) if connected else sender.setsockopt(0, RECVERR, 1)
    sender.sendto(b"x", address)
    return sender


def queued_error():
    sender = to_closed_port(False)
    if not wait_for(sender, select.POLLERR):
        return "nothing"
    return errno.errorcode[struct.unpack_from("I", sender.recvmsg(9, 200, ERRQUEUE)[1][0][2])[0]]


say("kind of service", lambda: notes(0, RECVTOS))
say("hops", lambda: notes(0, RECVTTL))
say("time", lambda: notes(1, TIMESTAMP, len))
say("time in ns", lambda: notes(1, TIMESTAMPNS, len))
say("closed port, connected", lambda: to_closed_port(True).recv(10))
say("closed port, IP_RECVERR", queued_error)
