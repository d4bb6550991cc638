"""Errors that programs catch by their class, as CPython raises them."""

import unittest

from world import World

# Called in the world; 10.0.2.2 is this machine's loopback.
RAISED = {
    "open('none')": "FileNotFoundError",
    "open('/')": "IsADirectoryError",
    "socket.socket().connect(('10.0.2.2', 1))": "ConnectionRefusedError",
    "socket.socket().recv(1)": "OSError",
    "waiting().accept()": "BlockingIOError",
    "late().accept()": "TimeoutError",
    "raises(OSError(104, 'gone'))": "ConnectionResetError",
    "raises(OSError(32, 'pipe'))": "BrokenPipeError",
    "raises(OSError(5, 'other'))": "OSError",
    "raises(asyncio.TimeoutError())": "TimeoutError",
    "asyncio.run(asyncio.wait_for(asyncio.sleep(9), 0.01))": "TimeoutError",
}

PROGRAM = """
import asyncio, socket
def raises(error): raise error
def listener():
    s = socket.socket(); s.bind(('', 8001)); s.listen(1); return s
def waiting():
    s = listener(); s.setblocking(False); return s
def late():
    s = listener(); s.settimeout(0.01); return s
"""


class ErrorsTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.world = World(ports=(8002,))
        cls.world.exec(PROGRAM)

    @classmethod
    def tearDownClass(cls):
        cls.world.stop()

    def test_each_error_is_of_its_class(self):
        for call, name in RAISED.items():
            with self.subTest(call=call):
                output = self.world.value(
                    f"try: {call}\nexcept OSError as error:\n"
                    "    print(type(error).__name__)"
                )
                self.assertEqual(output, name)

    def test_error_that_nobody_catches_names_class_and_number(self):
        output, raised = self.world.exec("socket.socket().connect(('10.0.2.2', 1))")
        self.assertTrue(raised)
        self.assertIn("ConnectionRefusedError: [Errno 111] Connection refused", output)

    def test_peer_that_resets_is_told_by_class(self):
        client = self.world.start_exec(
            "s = socket.socket(); s.bind(('', 8002)); s.listen(1); print('go')\n"
            "c = s.accept()[0]\n"
            "try:\n    while True: c.send(bytes(1000))\n"
            "except ConnectionError as error: print(type(error).__name__)\ns.close()"
        )
        client.expect("go\n")
        peer = self.world.connect(8002)
        peer.expect("\0")
        peer.close()  # with input that it has not read
        client.expect("ConnectionResetError\n|BrokenPipeError\n")
        client.close()

    def test_socket_is_a_file_of_text(self):
        client = self.world.start_exec(
            "s = socket.socket(); s.bind(('', 8002)); s.listen(1); print('go')\n"
            "c = s.accept()[0]\nf = c.makefile('rw', encoding='utf-8')\n"
            "print(repr(f.readline()), repr(f.read(3)))\nf.write('grüße\\n'); f.flush()\n"
            "for line in f: print(repr(line))\nf.close(); c.close(); s.close()"
        )
        client.expect("go\n")
        peer = self.world.connect(8002, "für\r\näöü")
        client.expect(r"'für\\n' 'äöü'\n")
        peer.expect("grüße\n")
        peer.send("eins\nzwei")
        peer.socket.shutdown(1)
        client.expect(r"'eins\\n'\n")
        client.expect("'zwei'\n")
        client.close()

    def test_files_in_other_encodings_are_text(self):
        self.world.exec(
            "for name in ('cp1252', 'utf-16', 'utf-8-sig', 'latin-1'):\n"
            "    with open(name, 'wb') as f: f.write('für\\r\\nÖl'.encode(name))"
        )
        for name in ("cp1252", "utf-16", "utf-8-sig", "latin-1"):
            with self.subTest(encoding=name):
                self.assertEqual(
                    self.world.value(f"print(list(open({name!r}, encoding={name!r})))"),
                    "['für\\n', 'Öl']",
                )
        self.assertEqual(
            self.world.value(
                "with open('w', 'w', encoding='latin-1') as f: f.write('grüß'); f.write('e')\n"
                "print(open('w', 'rb').read())"
            ),
            repr("grüße".encode("latin-1")),
        )
