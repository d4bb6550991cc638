# .NET's NetworkInterface, Ansible's facts and many entry scripts read /sys/class/net.
# Inspired by microsoft/WSL #3561.
import os
import socket

from probe import say


def text(name):
    return open("/sys/class/net/lo/" + name).read().strip()


say("each interface has a folder",
    lambda: all(os.path.isdir("/sys/class/net/" + name) for _, name in socket.if_nameindex()))
for name in "address", "operstate", "ifindex", "type", "carrier":
    say(name, lambda: text(name))
for name in "mtu", "tx_queue_len", "statistics/rx_bytes":
    say(name + " is a number", lambda: text(name).isdigit())
