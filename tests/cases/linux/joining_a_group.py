# Avahi, python-zeroconf (Home Assistant) and SSDP servers join a group at their start. All stays on
# the loopback interface here.
import socket

from probe import DEADLINE_S, say

GROUP, HERE = "239.255.77.1", socket.inet_aton("127.0.0.1")


listener, sender = (socket.socket(type=socket.SOCK_DGRAM) for _ in range(2))
listener.bind(("", 0))
listener.settimeout(DEADLINE_S)
say("joins", lambda: listener.setsockopt(0, socket.IP_ADD_MEMBERSHIP,
                                         socket.inet_aton(GROUP) + HERE))
sender.setsockopt(0, socket.IP_MULTICAST_TTL, 0)
say("chooses the interface", lambda: sender.setsockopt(0, socket.IP_MULTICAST_IF, HERE))
say("sends", lambda: sender.sendto(b"here", (GROUP, listener.getsockname()[1])))
say("hears", lambda: listener.recv(10))
say("binds to lo", lambda: sender.setsockopt(1, socket.SO_BINDTODEVICE, b"lo"))
