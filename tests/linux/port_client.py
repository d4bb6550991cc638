"""A client of the service `program` of a Linux world's port (objects/world/port/port_program.c)."""

import os


class Run:
    """`input`: what is given when the program wants some; None: nothing, and it waits."""

    def __init__(self, world, *arguments, environment=(), size=None, folder=None, stays=False,
                 input=b"", more=()):
        wish = [f"a{argument}" for argument in arguments] + [f"e{text}" for text in environment]
        wish += [f"t{size}"] if size else []
        wish += [f"d{folder}"] if folder else []
        wish += ["k"] if stays else []
        wish += more
        data = b"".join(os.fsencode(text) + b"\0" for text in wish)
        self.client = world.connect(first=b"program %d\n" % len(data) + data)
        self.input, self.ends_input = input, input is not None
        self.output, self.errors, self.refusal = b"", b"", None
        self.status = self.signal = None
        self.asked = 0
        self.said = b""

    def send(self, line):
        self.client.send(line.encode())

    def hear(self):
        heard = self.client.receive()
        self.said += self.client.received[self.client.taken:]
        self.client.taken = len(self.client.received)
        return heard

    def more(self):
        """One frame. False: the connection has ended."""
        while b"\n" not in self.said:
            if not self.hear():
                return False
        head, self.said = self.said.split(b"\n", 1)
        kind, number = head.split()
        number = int(number)
        if kind in (b"o", b"e", b"r"):
            while len(self.said) < number:
                assert self.hear(), self.said
            text, self.said = self.said[:number], self.said[number:]
            if kind == b"o":
                self.output += text
            elif kind == b"e":
                self.errors += text
            else:
                self.refusal = text.decode()
        elif kind == b"i":
            self.asked = number
            self.give()
        elif kind == b"x":
            self.status = number
        elif kind == b"k":
            self.signal = number
        else:
            assert head == b"p 1", head
        return True

    def give(self):
        if self.input or self.ends_input:
            part, self.input = self.input[:self.asked], self.input[self.asked:]
            self.asked = 0
            self.client.send(b"i %d\n" % len(part) + part)

    def type(self, data):
        self.input, self.ends_input = data, False
        if self.asked:
            self.give()

    def until(self, text):
        while text not in self.output:
            assert self.more(), (self.output, self.errors, self.refusal)

    def end(self):
        """To its end: output, errors, exit status."""
        while self.more():
            pass
        self.client.close()
        return self.output.decode(), self.errors.decode(), self.status
