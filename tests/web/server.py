#!/usr/bin/env python3
"""A development server for the page: no world, no build of one.

    tests/web/server.py [PORT]        then open the address that it prints

Serves objects/python/desktop/page as it stands, so a reload shows what you changed, with the
logic that the world runs (objects/python/desktop) on a `root` of plain objects
(stand_in.py).

Control is by /development/WORD: `kill` (the host dies), `mend` (all nodes are back), `cut` (all
connections end), `leave` (the key is revoked). Libraries come from build/page: `make page` first.
BUNDLED=1 serves all from there."""

import asyncio
import base64
import hashlib
import os
import struct
import sys
import threading
import urllib.parse

from stand_in import TOP, World

TYPES = {"html": "text/html; charset=utf-8", "js": "text/javascript", "css": "text/css",
         "svg": "image/svg+xml"}
PAGE = os.path.join(TOP, "objects", "python", "desktop", "page")
BUILT = os.path.join(os.environ.get("BUILD", os.path.join(TOP, "build")), "page")
QUEUE_BYTES_MAX = 1 << 16
CLOSE_S = 2
FRAME_BYTES_MAX = 32768
POLICY = ("default-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; "
          "frame-ancestors 'none'; base-uri 'none'; form-action 'none'")


class Socket:
    """One WebSocket (RFC 6455)."""

    def __init__(self, server, reader, writer):
        self.server, self.reader, self.writer = server, reader, writer
        self.full = False

    def send(self, data):
        """From any thread."""
        self.server.loop.call_soon_threadsafe(self.write, data)

    def write(self, data, code=None):
        payload = data.encode() if isinstance(data, str) else data
        head = bytes([0x80 | (code or (1 if isinstance(data, str) else 2))])
        if len(payload) < 126:
            head += bytes([len(payload)])
        elif len(payload) < 1 << 16:
            head += b"\x7e" + struct.pack(">H", len(payload))
        else:
            head += b"\x7f" + struct.pack(">Q", len(payload))
        if not self.writer.is_closing():
            self.writer.write(head + payload)

    async def close(self, code=1000):
        """What has come is read first: else the connection is reset, and the code may be lost."""
        self.write(struct.pack(">H", code), 8)
        try:
            await asyncio.wait_for(self.reader.read(-1), CLOSE_S)
        except (TimeoutError, asyncio.TimeoutError, ConnectionError):
            pass
        self.writer.close()

    async def frames(self):
        """Texts as str, others as bytes, until it ends."""
        try:
            while True:
                first, second = await self.reader.readexactly(2)
                size = second & 127
                if size == 126:
                    size, = struct.unpack(">H", await self.reader.readexactly(2))
                elif size == 127:
                    size = FRAME_BYTES_MAX + 1
                if size > FRAME_BYTES_MAX:
                    await self.close(1009)
                    return
                mask = await self.reader.readexactly(4)
                data = await self.reader.readexactly(size)
                data = bytes(b ^ mask[i & 3] for i, b in enumerate(data))
                if first & 15 == 8:
                    self.writer.close()
                    return
                yield data.decode() if first & 15 == 1 else data
        except (asyncio.IncompleteReadError, ConnectionError):
            return


class Server:
    def __init__(self, port=0):
        self.port, self.sockets, self.next_client = port, {}, 0
        self.entered, self.accepts = True, True
        self.world = World(self.deliver)
        self.frames = 0  # that went to browsers: an idle page has none
        self.desktop = self.world.install()

    # --- Between the desktop's thread and the loop

    def deliver(self, client, text):
        socket = self.sockets.get(client)
        if socket is None or socket.full:
            return False
        assert len(text.encode()) <= FRAME_BYTES_MAX, len(text)
        self.frames += 1
        socket.send(text)
        if socket.writer.transport.get_write_buffer_size() > QUEUE_BYTES_MAX:
            socket.full = True
            asyncio.run_coroutine_threadsafe(self.drain(client, socket), self.loop)
        return True

    async def drain(self, client, socket):
        try:
            await socket.writer.drain()
        except ConnectionError:
            return
        socket.full = False
        self.world.browser.bring(client, True)

    # --- HTTP

    async def connected(self, reader, writer):
        try:
            while True:
                head = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1").split("\r\n")
                fields = dict(line.split(": ", 1) for line in head[1:] if ": " in line)
                fields = {name.lower(): value for name, value in fields.items()}
                url = urllib.parse.urlsplit(head[0].split(" ")[1])
                if fields.get("upgrade", "").lower() == "websocket":
                    await self.upgrade(reader, writer, url, fields)
                    return
                self.answer(writer, url.path)
                await writer.drain()
        except (asyncio.IncompleteReadError, ConnectionError):
            pass
        finally:
            writer.close()

    def answer(self, writer, path):
        status, kind, body, more = "200 OK", "text/plain", b"", []
        if path.startswith("/development/"):
            getattr(self, "do_" + path.rpartition("/")[2])()
        else:
            name = "index.html" if path == "/" else path.strip("/")
            source, built = os.path.join(PAGE, name), os.path.join(BUILT, name + ".gz")
            kind = TYPES.get(name.rpartition(".")[2], "text/plain")
            if ".." in name:
                status = "404 Not Found"
            elif os.path.isfile(source) and "BUNDLED" not in os.environ:
                with open(source, "rb") as file:
                    body = file.read()
            elif os.path.isfile(built):
                with open(built, "rb") as file:
                    body, more = file.read(), ["Content-Encoding: gzip"]
            else:
                status = "404 Not Found"
        head = [f"HTTP/1.1 {status}", f"Content-Type: {kind}", f"Content-Length: {len(body)}",
                *more, f"Content-Security-Policy: {POLICY}", "Cache-Control: no-store", "", ""]
        writer.write("\r\n".join(head).encode() + body)

    async def upgrade(self, reader, writer, url, fields):
        key = fields["sec-websocket-key"] + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
        accept = base64.b64encode(hashlib.sha1(key.encode()).digest()).decode()
        writer.write((f"HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
                      f"Connection: Upgrade\r\nSec-WebSocket-Accept: {accept}\r\n\r\n").encode())
        socket = Socket(self, reader, writer)
        if not self.entered or not self.accepts:
            await socket.close(4401 if not self.entered else 1013)
        elif url.path == "/terminal":
            await self.terminal(socket, dict(urllib.parse.parse_qsl(url.query)))
        else:
            self.next_client += 1
            client = self.next_client
            self.sockets[client] = socket
            self.world.browser.bring(client, "")
            async for text in socket.frames():
                self.world.browser.bring(client, text)
            del self.sockets[client]
            self.world.browser.bring(client, None)

    async def terminal(self, socket, query):
        session = self.world.session(query["session"])
        socket.write(session.output)
        session.viewers.append(socket.send)
        self.terminals.append(socket)
        async for data in socket.frames():
            if isinstance(data, bytes):
                session.typed(data.decode())
        session.viewers.remove(socket.send)
        self.terminals.remove(socket)

    # --- What only a development server can do

    def do(self, word):
        """From another thread."""
        self.loop.call_soon_threadsafe(getattr(self, "do_" + word))

    def do_kill(self):
        self.world.kill_host()

    def do_mend(self):
        self.world.up = {1, 2, 3}
        self.world.browser.poke()

    def do_cut(self):
        for socket in [*self.sockets.values(), *self.terminals]:
            socket.writer.transport.abort()

    def do_leave(self):
        self.entered = False
        self.do_cut()

    # --- Running

    async def run(self, ready):
        self.loop, self.terminals = asyncio.get_running_loop(), []
        server = await asyncio.start_server(self.connected, "127.0.0.1", self.port)
        self.port = server.sockets[0].getsockname()[1]
        arguments = (self.world.browser, self.world.root, type(self.world.root))
        threading.Thread(target=self.desktop.serve, args=arguments, daemon=True).start()
        ready()
        await server.serve_forever()

    def start(self):
        """In a thread, for tests; returns the port."""
        ready = threading.Event()
        threading.Thread(target=lambda: asyncio.run(self.run(ready.set)), daemon=True).start()
        ready.wait()
        return self.port


def main():
    server = Server(int(sys.argv[1]) if sys.argv[1:] else 8100)
    try:
        asyncio.run(server.run(lambda: print(f"http://127.0.0.1:{server.port}/", flush=True)))
    except KeyboardInterrupt:
        pass


if __name__ == "__main__":
    main()
