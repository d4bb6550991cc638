"""asyncio's streams: a writer sends all and then closes, a reader reads as asked."""

import socket

from world import WorldTest


class AsyncioStreamTest(WorldTest):
    def serve(self, *lines):
        body = "".join(f"    {line}\n" for line in lines)
        output, raised = self.world.exec(f"""
import asyncio, _thread
async def serve(r, w):
{body}
async def main():
    server = await asyncio.start_server(serve, '', 8001)
    await server.serve_forever()
_thread.start_new_thread(asyncio.run, (main(),))
""")
        self.assertFalse(raised, output)
        self.world.rest()  # it listens

    def answer_to(self, request):
        client = self.world.connect(8001, request)
        client.socket.shutdown(socket.SHUT_WR)
        client.read_to_end()
        client.close()
        return client.received

    def test_writer_sends_all_then_closes(self):
        self.serve("n = int(await r.readline())", "w.write(b'z' * n)", "w.close()")
        for count in (3, 200000):
            self.assertEqual(len(self.answer_to(b"%d\n" % count)), count)

    def test_writes_that_nobody_drains_arrive(self):
        self.serve("for i in range(50): w.write(b'%05d' % i * 2000)", "await r.read()", "w.close()")
        client = self.world.connect(8001)
        while len(client.received) < 500000 and client.receive():
            pass
        self.assertTrue(client.received == b"".join(b"%05d" % i * 2000 for i in range(50)))
        client.close()

    def test_reader_reads_as_asked(self):
        self.serve("a = await r.readline(), await r.readexactly(3), await r.readuntil(b'; ')",
                   "w.write(repr((a, await r.read())).encode())", "w.close()")
        self.assertEqual(self.answer_to(b"line\nabcuntil; rest"),
                         b"((b'line\\n', b'abc', b'until; '), b'rest')")

    def test_reader_that_misses_something_says_what(self):
        self.serve("try: await r.readexactly(9)", "except asyncio.IncompleteReadError as e:",
                   "    w.write(repr((e.partial, e.expected)).encode())", "w.close()")
        self.assertEqual(self.answer_to(b"abc"), b"(b'abc', 9)")

    def test_lines_can_be_iterated(self):
        self.serve("async for line in r: w.write(b'<' + line[:-1] + b'>')", "w.close()")
        self.assertEqual(self.answer_to(b"a\nb\n"), b"<a><b>")

    def test_refused_connection_raises(self):
        self.raises("ConnectionRefusedError",
                    "import asyncio\nasyncio.run(asyncio.open_connection('127.0.0.1', 9))")
