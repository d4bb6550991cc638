"""HTTP's statuses for the errors of the object protocol, and the heads of replies."""

from __future__ import annotations

from _rpc import codec, errors

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

Reply = tuple[bytes, int]  # a body, and a status

METRICS = 1200  # a status: 200, with Prometheus's text
OF_CODE = {errors.PARSE: 400, errors.INVALID: 400, errors.PARAMETERS: 400, errors.GONE: 401,
           errors.DENIED: 403, errors.NO_METHOD: 404, errors.LIMIT: 429, errors.REPLACED: 503}
# A method that raises one of these, or a class of its own, has refused. Any other is a defect.
DELIBERATE = (ValueError, LookupError, PermissionError)
JSON, RETRY = "\r\nContent-Type: application/json", "\r\nRetry-After: 1"
LINES = {
    200: "OK", 400: "Bad Request", 401: "Unauthorized\r\nWWW-Authenticate: Bearer",
    403: "Forbidden", 404: "Not Found", 405: "Method Not Allowed\r\nAllow: GET, POST",
    408: "Request Timeout", 409: "Conflict", 413: "Content Too Large", 422: "Unprocessable Content",
    429: "Too Many Requests" + RETRY, 431: "Request Header Fields Too Large",
    500: "Internal Server Error", 503: "Service Unavailable" + RETRY}
HEADS = {status: f"HTTP/1.1 {status} {line}{JSON}".encode() for status, line in LINES.items()}
HEADS[METRICS] = b"HTTP/1.1 200 OK\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8"


class Failure(errors.Refusal):
    """A refusal with a status of its own."""

    def __init__(self, status: int, message: str, code: int = errors.INVALID) -> None:
        super().__init__(code, message)
        self.status = status


def error_reply(error: dict[str, Any]) -> Reply:
    """`error` is a JSON-RPC error object."""
    status = OF_CODE.get(error["code"], 500)
    if error["code"] == errors.FAILED:
        kind = errors.BUILT_IN_OF_NAME.get(errors.from_json(error).type, ValueError)
        status = 422 if issubclass(kind, DELIBERATE) else 500
    return codec.serialize({"error": error}), status


def failure_reply(error: BaseException) -> Reply:
    body, status = error_reply(errors.to_json(error))
    return body, error.status if type(error) is Failure else status


def response(body: bytes, status: int, closes: bool) -> bytes:
    end = b"\r\nConnection: close\r\n\r\n" if closes else b"\r\n\r\n"
    if not body:
        return b"HTTP/1.1 204 No Content" + end
    return b"%b\r\nContent-Length: %d%b%b" % (HEADS[status], len(body), end, body)
