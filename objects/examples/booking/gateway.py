"""JSON-RPC over HTTP, on port 8080. `Authorization: Bearer TOKEN` names the object.

A token is a reference (docs/object-protocol.md), so its grant is all the access control. This
server needs no privileges. It has no TLS: put a reverse proxy before it."""
import http.server
import json
import re
import socket
import struct
import threading
from http import HTTPStatus

REFERENCES = "/usr/lib/eidolon/references/"
BEARER = re.compile(r"(?i:Bearer) (((\d{1,10})-[0-9a-f]{16})\.[0-9a-f]{32})")
BODY_BYTES_MAX = 1 << 20
TIMEOUT_S = 60
calls = threading.BoundedSemaphore(32)  # at once; further ones wait


def is_notification(request: bytes) -> bool:
    message = json.loads(request)
    return all("id" not in one for one in (message if isinstance(message, list) else [message]))


def call(token: str, server: str, user: int, request: bytes) -> bytes | None:
    """Return the reply, which is empty for a notification. None: the token is not valid."""
    opening = {"jsonrpc": "2.0", "id": 0, "method": "rpc.open", "params": [token]}
    with calls, socket.socket(socket.AF_UNIX) as peer, peer.makefile("rb") as replies:
        peer.settimeout(TIMEOUT_S)
        peer.connect(REFERENCES + server)
        credentials = peer.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED, 12)
        if struct.unpack("3I", credentials)[1] != user:
            return None
        peer.sendall(json.dumps(opening).encode() + b"\n")
        if "error" in json.loads(replies.readline()):
            return None
        peer.sendall((request.replace(b"\n", b"\r").strip() or b"?") + b"\n")  # as one line
        peer.shutdown(socket.SHUT_WR)
        reply = replies.read()
    if not reply and not is_notification(request):
        raise ConnectionError("the object's process has ended")
    return reply


class Gateway(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize, timeout = "HTTP/1.1", -1, TIMEOUT_S

    def do_POST(self) -> None:
        length = self.headers.get("Content-Length", "")
        if not re.fullmatch("[0-9]{1,12}", length):
            return self.send_error(HTTPStatus.LENGTH_REQUIRED)
        if int(length) > BODY_BYTES_MAX:
            return self.send_error(HTTPStatus.REQUEST_ENTITY_TOO_LARGE)
        request = self.rfile.read(int(length))
        bearer = BEARER.fullmatch(self.headers.get("Authorization", ""))
        try:
            reply = call(bearer[1], bearer[2], int(bearer[3]), request) if bearer else None
        except (OSError, ValueError, TypeError):
            return self.answer(HTTPStatus.SERVICE_UNAVAILABLE, b"")
        if reply is None:
            return self.answer(HTTPStatus.UNAUTHORIZED, b"")
        self.answer(HTTPStatus.OK if reply else HTTPStatus.NO_CONTENT, reply)

    def answer(self, status: HTTPStatus, body: bytes) -> None:
        self.send_response_only(status)
        if status == HTTPStatus.UNAUTHORIZED:
            self.send_header("WWW-Authenticate", "Bearer")
        if status != HTTPStatus.NO_CONTENT:
            self.send_header("Content-Type", "application/json")
            self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def server_bind(self) -> None:
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(self.server_address)  # without the base's lookup of the host's name


if __name__ == "__main__":
    Server(("", 8080), Gateway).serve_forever()
