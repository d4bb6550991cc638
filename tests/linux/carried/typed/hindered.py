"""What cannot come, and folders that the system has, too. It runs in the old world only."""
import argparse
import socket
import uctypes


class Server:
    def __init__(self):
        self.socket, self.port = socket.socket(), 80


class Tangled(object, Server):
    pass


class Shortcut(property):
    pass


def by_second_name():
    from ujson import dumps
    return dumps([1])


shortcut = Shortcut()
server, tangled, parser = Server(), Tangled(), argparse.ArgumentParser()
running, address_of = (step for step in range(3)), uctypes.addressof
exec("def deep():\n" + "".join(" " * at + "while deep:\n" for at in range(1, 25))
     + " " * 25 + "deep()")
for path in "var/log/plant.log", "tmp/note", "etc/passwd", "usr/mine":
    folder = root  # noqa: F821
    for name in path.split("/")[:-1]:
        folder[name] = Directory()  # noqa: F821
        folder = folder[name]
    folder[path.split("/")[-1]] = "of the old world"
root.tmp.server = server  # noqa: F821
