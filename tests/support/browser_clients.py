"""A browser as far as the world's port for them sees one, for the tests of world/ and qemu/."""

import base64
import json
import os
import socket
import struct
from urllib.parse import parse_qsl, urlencode, urlsplit

DEADLINE_S = float(os.environ.get("WORLD_TEST_DEADLINE_S", "300"))
TEXT, BINARY, CLOSE, PING, PONG = 1, 2, 8, 9, 10


class Browser:
    """Requests to http://127.0.0.1:PORT, as the page makes them, with the keys that it has."""

    def __init__(self, port):
        self.port = port
        self.keys = {}  # by a screen's user; the desktop's is that of ""
        self.host = f"127.0.0.1:{port}"

    def begin(self, path, **fields):
        """A connection on which a request was sent. A field that is None is left out."""
        fields = {"Host": self.host, **fields}
        lines = [f"{name.replace('_', '-')}: {text}" for name, text in fields.items() if text]
        connection = socket.create_connection(("127.0.0.1", self.port), DEADLINE_S)
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)  # as browsers do
        connection.sendall("\r\n".join([f"GET {path} HTTP/1.1", *lines, "\r\n"]).encode())
        return connection

    def get(self, path, **fields):
        """Status, fields by their names in small letters, and content of the answer."""
        with self.begin(path, **fields) as connection, connection.makefile("rb") as stream:
            status, answer = read_head(stream)
            size = 0 if status == 304 else int(answer.get("content-length", 0))
            content = stream.read(size)
        return status, answer, content

    def redeem(self, link):
        """Exchanges a link for a key. Returns whether that worked."""
        status, _, content = self.get(f"/key?link={link}")
        if status == 200:
            given = json.loads(content)
            self.keys[given["user"]] = given["key"]
        return status == 200

    def open(self, path, **fields):
        """A WebSocket."""
        user = dict(parse_qsl(urlsplit(path).query)).get("user")
        keys = {"key": self.keys.get(""), "screen_key": self.keys.get(user)}
        if query := urlencode({name: key for name, key in keys.items() if key}):
            path += ("&" if "?" in path else "?") + query
        fields = {
            "Origin": f"http://{self.host}",
            "Connection": "Upgrade",
            "Upgrade": "websocket",
            "Sec_WebSocket_Version": 13,
            "Sec_WebSocket_Key": base64.b64encode(os.urandom(16)).decode(),
            **fields,
        }
        return WebSocket(self.begin(path, **fields))


def admitted(address):
    """A Browser that has opened what `eidolon desktop` or `eidolon screen` printed. Its `link` is
    used up, and its `page` is the path without it."""
    parts = urlsplit(address.strip())
    browser, query = Browser(parts.port), dict(parse_qsl(parts.query))
    browser.link = query.pop("link")
    browser.page = f"{parts.path}?{urlencode(query)}".removesuffix("?")
    if not browser.redeem(browser.link):
        raise AssertionError(f"{address} is refused")
    return browser


def read_head(stream):
    status = int(stream.readline().split()[1])
    fields = {}
    while line := stream.readline().strip():
        name, text = line.decode().split(":", 1)
        fields[name.lower()] = text.strip()
    return status, fields


class WebSocket:
    def __init__(self, connection):
        self.connection, self.stream = connection, connection.makefile("rb")
        self.status, _ = read_head(self.stream)

    def send(self, kind, *contents, last=True):
        """Each is a frame; they leave in one piece."""
        self.connection.sendall(b"".join(self.frame(kind, each, last) for each in contents))

    def frame(self, kind, content, last):
        mask = os.urandom(4)
        size = len(content)
        head = bytes([kind | last << 7, 0x80 | (size if size < 126 else 126)])
        if size >= 126:
            head += struct.pack(">H", size)
        masked = bytes(byte ^ mask[at % 4] for at, byte in enumerate(content))
        return head + mask + masked

    def receive(self):
        """The next frame's kind and content; None behind the last one."""
        head = self.stream.read(2)
        if not head:
            return None
        size = head[1]
        if size == 126:
            size = struct.unpack(">H", self.stream.read(2))[0]
        return head[0] & 15, self.stream.read(size)

    def expect(self, text):
        """Gather content until `text` is in it."""
        heard = b""
        while text not in heard:
            frame = self.receive()
            if frame is None or frame[0] == CLOSE:
                raise AssertionError(f"waited for {text!r}; got {heard!r}, then {frame}")
            heard += frame[1]
        return heard

    def close_code(self):
        """Why the world ends it."""
        while frame := self.receive():
            if frame[0] == CLOSE:
                return struct.unpack(">H", frame[1][:2])[0]
        return None

    def close(self):
        self.stream.close()
        self.connection.close()
