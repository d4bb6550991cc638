# OpenVPN's `multihome`, dnsmasq, Unbound and .NET listen on all addresses, and answer from the one
# that was asked (IP_PKTINFO). A client drops an answer from another.
# Inspired by OpenVPN/openvpn #476, microsoft/WSL #987.
import socket

from probe import DEADLINE_S, say

PKTINFO = 8


def ask(family, anywhere, address):
    server, client = socket.socket(family, socket.SOCK_DGRAM), socket.socket(type=socket.SOCK_DGRAM)
    if family == socket.AF_INET6:
        server.setsockopt(41, socket.IPV6_V6ONLY, 0)
        server.setsockopt(41, socket.IPV6_RECVPKTINFO, 1)
    else:
        server.setsockopt(0, PKTINFO, 1)
    server.bind((anywhere, 0))
    server.settimeout(DEADLINE_S)
    client.settimeout(DEADLINE_S)
    client.bind(("127.0.0.1", 0))
    client.sendto(b"?", (address, server.getsockname()[1]))
    _, notes, _, asker = server.recvmsg(10, 100)
    asked = [socket.inet_ntoa(data[12:16] if level else data[8:12]) for level, _, data in notes]
    server.sendmsg([b"!"], notes, 0, asker)
    return f"asked {asked}, answered by {client.recvfrom(10)[1][0]}"


def by_tcp():
    server = socket.create_server(("0.0.0.0", 0))
    address = "127.0.0.9", server.getsockname()[1]
    client = socket.create_connection(address, DEADLINE_S, ("127.0.0.8", 0))
    peer, source = server.accept()
    return peer.getsockname()[0], source[0], client.getpeername()[0]


say("first address", lambda: ask(socket.AF_INET, "0.0.0.0", "127.0.0.1"))
say("second address", lambda: ask(socket.AF_INET, "0.0.0.0", "127.0.0.53"))
say("second address, socket of IPv6", lambda: ask(socket.AF_INET6, "::", "127.0.0.53"))
say("second address, TCP", by_tcp)
