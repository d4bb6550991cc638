"""Proxies, and the connections behind them. An *address* is an absolute path or a token."""

from __future__ import annotations

import _socket
import collections
import os
import sys
import time

from _rpc import access, codec, errors, limits, records, references, scheduler, sockets, turns

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterator
    from typing import Any

    # Whether each name is a method; None: it has no `rpc.describe`, so all are. And whether it
    # takes records; None: its server does not say.
    Description = tuple[dict[str, bool] | None, bool | None]

RECEIVE_BYTES = 64 << 10
# These return parts of the object. The last four are a mapping's ways to read its items.
READS = ("rpc.get", "rpc.getitem", "rpc.iter", "get", "setdefault", "values", "items")


class Proxy:
    """An object in another process. It has no public names of its own."""

    __slots__ = ("_address", "_timeout", "_grant", "__weakref__")
    _address: str
    _timeout: float | None
    _grant: str  # the token of the grant through which a caller has passed it, if any

    def __init__(self, address: str, timeout: float | None = None, grant: str = "") -> None:
        object.__setattr__(self, "_address", address)
        object.__setattr__(self, "_timeout", timeout)
        object.__setattr__(self, "_grant", grant)

    def __reduce__(self) -> tuple[Any, ...]:
        return Proxy, (self._address, self._timeout, self._grant)

    def __repr__(self) -> str:
        if is_path(self._address):
            return f"<object at {self._address}>"
        return f"<reference to an object of {references.server_of(self._address)}>"

    def __eq__(self, other: object) -> bool:
        return type(other) is Proxy and other._address == self._address

    def __hash__(self) -> int:
        return hash(self._address)

    def __bool__(self) -> bool:
        return True

    def __dir__(self) -> list[str]:
        return list(describe(self)[0] or ())

    def __getattr__(self, name: str) -> Any:
        if name.startswith("_"):
            raise AttributeError(f"{name!r} is private")
        names = described.get(identity_of(self._address), ({}, None))[0]
        if names is not None and name not in names:
            names = describe(self)[0]
        if names is None or names.get(name):
            return bound(self, name)
        return invoke(self, "rpc.get", [name])

    def __setattr__(self, name: str, value: object) -> None:
        invoke(self, "rpc.set", [name, value])

    def __call__(self, /, *arguments: object, **keywords: object) -> Any:
        return bound(self, "rpc.call")(*arguments, **keywords)

    def __getitem__(self, key: object) -> Any:
        return invoke(self, "rpc.getitem", [key])

    def __setitem__(self, key: object, value: object) -> None:
        invoke(self, "rpc.setitem", [key, value])

    def __delitem__(self, key: object) -> None:
        invoke(self, "rpc.delitem", [key])

    def __contains__(self, key: object) -> bool:
        return bool(invoke(self, "rpc.contains", [key]))

    def __len__(self) -> int:
        return int(invoke(self, "rpc.len", []))

    def __iter__(self) -> Iterator[Any]:
        return iter(invoke(self, "rpc.iter", []))


described: dict[object, Description] = {}
idle: collections.deque[Connection] = collections.deque(maxlen=limits.IDLE_CONNECTIONS)
os.register_at_fork(after_in_child=idle.clear)


def is_path(address: str) -> bool:
    return address.startswith("/")


def identity_of(address: str) -> object:
    """It changes when a socket is replaced, or its permissions change."""
    try:
        status = os.stat(address) if is_path(address) else None
    except OSError:
        status = None  # connecting will report it
    return address, status and (status.st_ino, status.st_ctime_ns)


def describe(proxy: Proxy) -> Description:
    names, takes_records, identity = None, None, identity_of(proxy._address)
    try:
        description = call(proxy, "rpc.describe", [])
    except errors.CallError as error:
        if error.code not in (errors.NO_METHOD, errors.FAILED):
            raise
        description = None
    if type(description) is dict and type(description.get("methods")) is list:
        names = {**dict.fromkeys(description.get("values", ()), False),
                 **dict.fromkeys(description["methods"], True)}
        if type(description.get("records")) is bool:
            takes_records = description["records"]
    if len(described) >= limits.KNOWN_OBJECTS:
        described.clear()
    described[identity] = names, takes_records
    return names, takes_records


def bound(proxy: Proxy, name: str) -> Callable[..., Any]:
    def method(*arguments: object, **keywords: object) -> Any:
        if arguments and keywords:
            raise TypeError(f"{name}() takes positional or keyword arguments, but not both")
        return invoke(proxy, name, keywords or arguments)
    method.__name__ = method.__qualname__ = name
    return method


# --- Values


def user_of(address: str) -> int:
    """The user of a reference's server. A path is this process's own choice, and so is trusted."""
    return os.geteuid() if is_path(address) else int(address.partition("-")[0])


def of_token(token: str, sender: int, grant: str, for_users_code: bool = True) -> object:
    """This process's own object comes back as itself, unless that would bypass an access rule:
    for a grant, or where a stranger has a library read the object or a Directory."""
    reference = references.lookup(token)
    if reference is not None and not reference.is_grant and (limits.is_owner(sender) or (
            for_users_code and type(access.interface_of(reference.target)) is access.Interface)):
        return reference.target
    return Proxy(token, None, grant)


def token_of(value: Any, user: int) -> str:
    """The reference under which `user` gets this object. Raises TypeError if it may have none."""
    if type(value) is not Proxy:
        access.interface_of(value).check_exportable()
        return references.shared(value, user).token
    if not is_path(value._address):
        return value._address
    return token_in(call(value, "rpc.reference", []))


def token_in(result: Any) -> str:
    token = result.get("$ref") if type(result) is dict else None
    if type(token) is not str or not codec.TOKEN.fullmatch(token):
        raise TypeError("the object's server has returned no valid reference")
    return token


def check_lasting(value: Any, proxy: Proxy) -> None:
    """An application may store its arguments, so none may end with this process unnoticed."""
    if type(value) is Proxy:
        reference = references.table.get(value._address)
        if reference is None or reference.is_grant:
            return
        value = reference.target
    is_own_server = proxy._address in references.served or proxy._address in references.table
    if not (turns.is_lasting() or is_own_server
            or any(value is one for one in list(references.served.values()))):
        raise TypeError(f"this {type(value).__name__} would go by reference, and end with this "
                        "process while the application keeps it. Pass a frozen dataclass or plain "
                        "values, or eidolon.grant(...) of it if the application is to call it")


def as_argument(value: object, proxy: Proxy, takes_records: bool | None) -> dict[str, str]:
    """A callback gets no more of an object than the grant through which it was registered."""
    grant = references.lookup(proxy._grant)
    if grant is not None and grant.target is value:
        return {"$ref": grant.token}
    if grant is None and proxy._grant:
        raise errors.exception_for(errors.GONE, "this callback's grant has been revoked")
    if takes_records:
        check_lasting(value, proxy)
    try:
        return {"$ref": token_of(value, user_of(proxy._address))}
    except errors.Refusal as refusal:
        raise errors.exception_for(refusal.code, str(refusal)) from None


def of_record(record: records.Record, proxy: Proxy) -> object:
    """A stranger does not choose which of this process's classes are constructed."""
    if record._name.partition(":")[0] in sys.modules and limits.is_owner(user_of(proxy._address)):
        from _rpc import building

        return building.of_result(record)
    return records.plain(record)


def invoke(proxy: Proxy, method: str, params: Any) -> Any:
    """As `call`, but with Python's values."""
    def send() -> Any:
        encoder = codec.Encoder(lambda value: as_argument(value, proxy, takes_records),
                                has_records=bool(takes_records), names_classes=bool(takes_records))
        return call(proxy, method, encoder.encode(params, codec.ENVELOPE_LEVELS - 1),
                    takes_records=takes_records)

    def resolve(token: str) -> object:
        target = of_token(token, user_of(proxy._address), proxy._grant)
        originals[id(target)] = target
        return target

    originals: dict[int, object] = {}
    takes_records = (described.get(identity_of(proxy._address)) or describe(proxy))[1]
    try:
        result = send()
    except TypeError as error:  # a deployment may have changed whether it takes records
        has_run = getattr(error, "code", errors.PARAMETERS) != errors.PARAMETERS
        if has_run or takes_records is None or describe(proxy)[1] == takes_records:
            raise
        takes_records = not takes_records
        result = send()
    try:
        result = codec.decode(result, resolve, lambda record: of_record(record, proxy))
    except ValueError as error:
        message = f"{method} has run, but its result has an {error}"
        raise errors.exception_for(errors.UNSENDABLE, message) from None
    return records.read_only(result, originals) if method in READS else result


# --- Connections


def request_line(method: str, params: object, takes_records: bool | None = None) -> bytes:
    """A connection carries one request at a time, and is closed unless that is answered."""
    request = {"jsonrpc": "2.0", "id": 1, "method": method, "params": params}
    if takes_records is not None:
        request["records"] = takes_records
    return codec.serialize(request) + b"\n"


def seconds_until(deadline: float | None) -> float | None:
    if deadline is None:
        return None
    seconds = deadline - time.monotonic()
    if seconds <= 0:
        raise TimeoutError("timed out")
    return seconds


def set_deadline(socket: _socket.socket, deadline: float | None) -> None:
    if deadline is not None or socket.gettimeout() is not None:
        socket.settimeout(seconds_until(deadline))


def receive_line(socket: _socket.socket, deadline: float | None) -> bytearray:
    """It lacks its newline if the connection was closed."""
    line = bytearray()
    while not line.endswith(b"\n"):
        set_deadline(socket, deadline)
        if not (piece := socket.recv(RECEIVE_BYTES)):
            break
        line += piece
        if len(line) > limits.MESSAGE_BYTES + 1:
            raise ValueError(f"it is longer than {limits.MESSAGE_BYTES} bytes")
    return line


def receive(socket: _socket.socket, deadline: float | None) -> Any:
    if not (line := receive_line(socket, deadline)).endswith(b"\n"):
        raise ValueError("the connection was closed")
    reply = codec.parse(line)
    if type(reply) is not dict:
        raise ValueError("it is not a JSON object")
    return reply


class Connection:
    def __init__(self, path: str, identity: object, deadline: float | None) -> None:
        self.socket = sockets.connect(path, seconds_until(deadline))
        self.identity = identity
        self.is_reusable = False

    def __del__(self) -> None:
        if hasattr(self, "socket"):
            self.socket.close()

    def exchange(self, line: bytes, deadline: float | None) -> Any:
        """Raises REPLACED if the request may be repeated."""
        self.is_reusable = False
        try:
            set_deadline(self.socket, deadline)
            self.socket.sendall(line, _socket.MSG_NOSIGNAL)
        except ConnectionError:
            raise errors.exception_for(errors.REPLACED, "the server takes no request") from None
        try:
            reply = receive(self.socket, deadline)
        except (ValueError, ConnectionError) as error:
            raise errors.exception_for(errors.LOST, f"no valid reply: {error}") from None
        if reply.get("error") is None and "result" in reply:
            self.is_reusable = True
            return reply["result"]
        failure = errors.from_json(reply.get("error"))
        self.is_reusable = failure.code in (errors.FAILED, errors.NO_METHOD)
        raise failure


def open_reference(token: str, identity: object, deadline: float | None) -> Connection:
    path = f"{sockets.references_directory()}/{references.server_of(token)}"
    try:
        connection = Connection(path, identity, deadline)
        if sockets.peer_user(connection.socket) != user_of(token):
            raise ConnectionRefusedError
    except (FileNotFoundError, ConnectionRefusedError):
        raise errors.exception_for(errors.GONE, "the reference's server has ended") from None
    connection.exchange(request_line("rpc.open", [token]), deadline)
    return connection


def take_connection(address: str, deadline: float | None) -> Connection:
    identity = identity_of(address)
    for connection in list(idle):
        if connection.identity == identity:
            try:
                idle.remove(connection)
                return connection
            except ValueError:
                continue  # another thread has taken it
    if is_path(address):
        return Connection(address, identity, deadline)
    return open_reference(address, identity, deadline)


def deliver(address: str, line: bytes, deadline: float | None) -> Any:
    connection = take_connection(address, deadline)
    try:
        return connection.exchange(line, deadline)
    finally:
        if connection.is_reusable:
            idle.append(connection)
        else:
            connection.socket.close()


def call(proxy: Proxy, method: str, params: object, timeout: float | None = None,
         takes_records: bool | None = None) -> Any:
    """Takes and returns plain JSON. Raises CallError, TimeoutError, or the OSError of connect."""
    line = request_line(method, params, takes_records)
    timeout = proxy._timeout if timeout is None else timeout
    stranger = None
    if scheduler.current() is not None and not limits.is_owner(user := user_of(proxy._address)):
        stranger, timeout = user, limits.CALLBACK_S if timeout is None else timeout
    deadline = None if timeout is None else time.monotonic() + timeout
    with scheduler.suspended(stranger):
        for _ in range(limits.IDLE_CONNECTIONS + limits.DELIVERY_ATTEMPTS):
            try:
                return deliver(proxy._address, line, deadline)
            except errors.CallError as error:
                if error.code != errors.REPLACED:
                    raise
    raise errors.exception_for(errors.LIMIT, f"the server of {proxy!r} closes every connection")
