"""Sockets as programs use them: what they send arrives, and calls end as they do on Linux."""

import socket
import threading
import time

from world import WorldTest, wait_until

SERVER = """
import socket, _thread
l = socket.socket()
l.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
l.bind(('', 8001))
l.listen()
"""
SERVE_IN_THREADS = """
def listen():
    while True:
        c, a = l.accept()
        _thread.start_new_thread(serve, (c,))
_thread.start_new_thread(listen, ())
"""
# Both ends of a connection: c and s; l listens. `attempt` prints the number of an error.
INSIDE = """
import select, socket, struct, time
def attempt(what, *arguments):
    try: print(what(*arguments))
    except OSError as error: print(error.errno or error)
l = socket.socket(); l.bind(('127.0.0.1', 9000)); l.listen()
c = socket.socket(); c.connect(('127.0.0.1', 9000))
s = l.accept()[0]
reset_at_close = (socket.SOL_SOCKET, socket.SO_LINGER, struct.pack('ii', 1, 0))
"""
EBADF, EPIPE, ECONNRESET, ENOTCONN, ETIMEDOUT, ECONNREFUSED = 9, 32, 104, 107, 110, 111


class SocketTest(WorldTest):
    def prints(self, expected, source):
        output, raised = self.world.exec(source)
        self.assertFalse(raised, output)
        self.assertEqual(output, expected)

    def serve(self, *lines):
        body = "".join(f"    {line}\n" for line in lines)
        self.prints("", f"{SERVER}def serve(c):\n{body}{SERVE_IN_THREADS}")

    def read_all(self, client):
        client.read_to_end()
        client.close()
        return client.received

    # --- what was sent before close arrives

    def test_send_takes_all(self):
        self.serve("c.send(str(c.send(b'z' * 200000)).encode())", "c.close()")
        self.assertEqual(self.read_all(self.world.connect(8001)), b"z" * 200000 + b"200000")

    def test_slow_client_gets_all_after_close(self):
        self.serve("c.sendall(bytes(range(256)) * 2000)", "c.close()")
        client = self.world.connect(8001)
        for _ in range(20):
            time.sleep(0.05)
            client.received += client.socket.recv(5000)
        self.assertTrue(self.read_all(client) == bytes(range(256)) * 2000)

    def test_client_that_had_ended_its_side_gets_all(self):
        self.serve("while c.recv(100): pass", "c.send(b'z' * 200000)", "c.close()")
        client = self.world.connect(8001, b"request")
        client.socket.shutdown(socket.SHUT_WR)
        self.assertEqual(len(self.read_all(client)), 200000)

    def test_close_over_a_takeover_loses_nothing(self):
        self.serve("c.recv(100)", "c.sendall(b'z' * 300000)", "c.close()")
        client = self.world.connect(8001, b"x")
        wait_until(lambda: client.receive(0.01) or client.received, "bytes come")
        for _ in range(3):
            self.world.command("hold")
            client.nothing_comes(0.02)
            self.world.command("drop")
            self.world.command("release")
            self.world.command("resume")
            client.receive()
        self.assertEqual(len(self.read_all(client)), 300000)

    def test_close_before_an_outage_of_all_loses_nothing(self):
        """The world's clock jumps by it. The client had ended its side before."""
        self.serve("while c.recv(100): pass", "c.sendall(b'z' * 30000)", "c.close()")
        client = self.world.connect(8001)
        self.world.rest()  # so that the close is held, not the handshake
        self.world.command("hold")
        client.socket.shutdown(socket.SHUT_WR)
        self.world.rest(held=3)
        self.world.command("drop")
        self.world.command("forward 600000")
        self.world.command("release")
        self.world.command("resume")
        self.assertEqual(len(self.read_all(client)), 30000)

    # --- many clients

    def assert_crowd_is_answered(self, count=64):
        answers = []
        together = threading.Barrier(count)

        def ask():
            together.wait()
            answers.append(self.read_all(self.world.connect(8001, b"x")))

        threads = [threading.Thread(target=ask) for _ in range(count)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(answers, [b"hello"] * count)

    def test_crowd_is_answered_by_a_thread_for_each(self):
        self.serve("c.recv(100)", "c.send(b'hello')", "c.close()")
        self.assert_crowd_is_answered()

    def test_crowd_is_answered_by_an_asyncio_server(self):
        self.prints("", """
import asyncio, _thread
async def serve(r, w):
    await r.read(100)
    w.write(b'hello')
    w.close()
async def main():
    async with await asyncio.start_server(serve, '', 8001) as server:
        await server.serve_forever()
_thread.start_new_thread(asyncio.run, (main(),))
""")
        self.wait_listening()
        self.assert_crowd_is_answered()

    def test_thread_too_many_waits_for_a_place(self):
        """Each client has a thread that waits for it; there are more clients than places."""
        self.serve("c.recv(1)", "c.send(b'hello')", "c.close()")
        clients = [self.world.connect(8001) for _ in range(60)]
        for client in clients:
            client.send(b"x")
        for client in clients:
            self.assertEqual(self.read_all(client), b"hello")

    # --- one port, again and again

    def test_server_script_runs_twice(self):
        for _ in range(5):
            self.prints("listens\n", SERVER + "print('listens')")

    def test_port_of_a_server_that_listens_is_in_use(self):
        self.prints("", SERVER)
        output, raised = self.world.exec(SERVER, "other")
        self.assertTrue(raised and "[Errno 98]" in output, output)

    def test_port_0_is_a_free_one(self):
        self.prints("True\n", INSIDE + """
with socket.socket() as other:
    other.bind(('', 0))
    other.listen()
    print(other.getsockname()[1] > 1023)
""")

    # --- how a connection ends

    def test_with_closes(self):
        self.prints(f"b''\n{EBADF}\n", INSIDE + """
with s: pass
print(c.recv(1))
attempt(s.recv, 1)
""")

    def test_shutdown_of_writing_leaves_reading(self):
        self.prints(f"b''\nb'answer'\nb''\n{EPIPE}\n", INSIDE + """
c.shutdown(socket.SHUT_WR)
print(s.recv(9))
s.send(b'answer'); s.close()
print(c.recv(9)); print(c.recv(9))
attempt(c.send, b'x')
""")

    def test_shutdown_of_reading_leaves_writing(self):
        self.prints("b''\nb'y'\n", INSIDE + """
c.shutdown(socket.SHUT_RD)
print(c.recv(9))
c.send(b'y')
print(s.recv(9))
""")

    def test_reset_is_told_once_after_what_came_before_it(self):
        self.prints(f"b'last'\n{ECONNRESET}\nb''\n{EPIPE}\n", INSIDE + """
s.send(b'last')
s.setsockopt(*reset_at_close)
s.close()
poll = select.poll(); poll.register(c, 0); poll.poll()
for i in range(3): attempt(c.recv, 9)
attempt(c.send, b'x')
""")

    def test_close_under_the_wait_of_another_thread_ends_it(self):
        self.prints(f"{[EBADF] * 3}\n", INSIDE + """
import _thread
d = socket.socket(); d.connect(('127.0.0.1', 9000))
e = l.accept()[0]
done = []
def wait(what):
    try: what()
    except OSError as error: done.append(error.errno)
for what in (lambda: d.recv(1), l.accept, lambda: s.sendall(bytes(10000000))):
    _thread.start_new_thread(wait, (what,))
time.sleep(0.1)
for each in (s, d, l): each.close()
while len(done) < 3: time.sleep(0.01)
print(done)
""")

    def test_failed_connect_can_be_repeated(self):
        self.prints(f"{ECONNREFUSED}\n{ECONNREFUSED}\nNone\nb'x'\n", INSIDE + """
d = socket.socket()
for i in range(2): attempt(d.connect, ('127.0.0.1', 9001))
attempt(d.connect, ('127.0.0.1', 9000))
l.accept()[0].send(b'x')
print(d.recv(1))
""")

    # --- as on Linux

    def test_names_of_both_ends(self):
        self.prints(f"True True ('127.0.0.1', 9000)\n{ENOTCONN}\n", INSIDE + """
print(c.getsockname() == s.getpeername(), c.getpeername() == s.getsockname(), l.getsockname())
attempt(l.getpeername)
""")

    def test_timeout_counts_for_the_whole_call_and_keeps_what_was_taken(self):
        self.prints("timed out\nTrue\ntimed out\n", INSIDE + """
c.settimeout(0.1)
attempt(c.recv, 1)
print(0 < c.send(b'x' * 1000000) < 1000000)
try:
    while True: c.send(b'x' * 1000)
except OSError: pass  # nothing more fits
attempt(c.sendall, b'x')
""")

    def test_accepted_socket_has_no_timeout_of_its_listener(self):
        self.prints("None 0.5\n", INSIDE + """
l.settimeout(0.5)
d = socket.socket(); d.connect(('127.0.0.1', 9000))
print(l.accept()[0].gettimeout(), l.gettimeout())
""")

    def test_recv_into_takes_what_is_there(self):
        self.prints("3 bytearray(b'abc\\x00')\n1 bytearray(b'dbc\\x00')\n", INSIDE + """
b = bytearray(4)
s.send(b'abc')
time.sleep(0.05)
print(c.recv_into(b), b)
s.send(b'de')
print(c.recv_into(b, 1), b)
""")

    def test_poll_tells_what_can_be_done(self):
        self.prints("4 0\n5 1\n5\n", INSIDE + """
def ask(s, wanted=select.POLLIN | select.POLLOUT):
    p = select.poll(); p.register(s, wanted)
    found = p.poll(50)
    return found[0][1] if found else 0
print(ask(c), ask(l))
s.send(b'x')
d = socket.socket(); d.connect(('127.0.0.1', 9000))
ask(c, select.POLLIN)
print(ask(c), ask(l))
c.recv(1); s.close()
ask(c, select.POLLIN)
print(ask(c))
""")

    def test_options_are_kept(self):
        self.prints("1 1 60 10 3 0\n", INSIDE + """
names = ('SO_KEEPALIVE', 'SO_REUSEADDR', 'TCP_KEEPIDLE', 'TCP_KEEPINTVL', 'TCP_KEEPCNT')
options = [(1 if name[0] == 'S' else 6, getattr(socket, name)) for name in names]
for option, value in zip(options, (1, 1, 60, 10, 3)): c.setsockopt(*option, value)
print(*[c.getsockopt(*option) for option in options + [(6, socket.TCP_NODELAY)]])
""")

    def test_silent_peer_is_asked_whether_it_lives(self):
        """And is given up when it does not answer; until then the world sleeps."""
        self.serve("c.setsockopt(1, socket.SO_KEEPALIVE, 1)",
                   "c.setsockopt(6, socket.TCP_KEEPIDLE, 60)",
                   "c.setsockopt(6, socket.TCP_KEEPCNT, 2)", "try: c.recv(1)",
                   "except OSError as error: root.ended = error.errno")
        client = self.world.connect(8001)
        wait_until(lambda: 10000 < (self.world.rest() or 0) <= 61000, "only the question is due")
        self.world.command("hold")
        for count, seconds in enumerate((61, 76, 76)):  # two questions, then the reset
            self.world.command(f"forward {seconds}000")
            self.world.rest(held=count + 1)
        self.world.command("drop")
        self.world.command("release")
        self.assertEqual(self.world.value("root.ended"), str(ETIMEDOUT))
        client.close()

    def test_datagrams_wait_their_turn(self):
        self.prints("[b'0', b'1', b'2', b'3', b'4']\n", """
import socket
a, b = [socket.socket(socket.AF_INET, socket.SOCK_DGRAM) for i in range(2)]
a.bind(('127.0.0.1', 9000))
for i in range(5): b.sendto(str(i).encode(), ('127.0.0.1', 9000))
print([a.recv(9) for i in range(5)])
""")
