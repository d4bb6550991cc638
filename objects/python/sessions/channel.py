"""How interpreters ask one another. Each is known by its session's number, the shared one by 0.

One thread of each answers, and does what was put off. It belongs to no session. IDLE: it waits
without a deadline while nothing is put off."""

from __future__ import annotations

import _socket
import _thread
import marshal
import os
import select
import time

import _world

from _sessions import nodes, session, threads, values

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

BACKLOG = 32  # requests wait for an interpreter that is stuck
PUT_OFF_S = 0.02
REQUEST_S = 5  # for which the rest of one is waited for
SCAN_S = 1  # for which a scan waits for another interpreter
SLOW_MAX = 16  # requests that run a user's code at once

answers: dict[str, Callable[..., Any]] = {}  # by the first word of a request
slow: set[str] = set()  # of them those that get a thread each
scans: set[int] = set()  # threads that run one now
slow_places = list(range(SLOW_MAX))
bell = -1
is_put_off = False


class Gone(RuntimeError):
    pass


def address_of(number: int) -> str:
    return f"{nodes.SHARED}python-{number}"


def name_of(number: int) -> str:
    return "a plant's Python" if number else "the Python that sessions share"


def receive_all(connection: _socket.socket) -> bytes:
    return b"".join(iter(lambda: connection.recv(1 << 16), b""))


# --- Asking


def exchange(number: int, request: tuple[Any, ...], seconds: float | None) -> bytes:
    connection = _socket.socket(_socket.AF_UNIX)
    try:
        connection.settimeout(seconds)
        connection.connect(address_of(number))
        connection.sendall(marshal.dumps(request))
        connection.shutdown(_socket.SHUT_WR)
        return b"" if seconds == 0 else receive_all(connection)
    finally:
        connection.close()


def ask(number: int, *request: Any, seconds: float | None = None) -> Any:
    """Returns or raises what that one's function does. Raises Gone, or TimeoutError."""
    try:
        answer = exchange(number, request, SCAN_S if _thread.get_ident() in scans else seconds)
    except (TimeoutError, BlockingIOError):
        raise TimeoutError(f"{name_of(number)} does not answer") from None
    except (ConnectionError, FileNotFoundError):
        answer = b""
    if not answer:
        raise Gone(f"{name_of(number)} has ended, and with it the objects that it held")
    has_raised, result = values.unpack(answer)
    if has_raised:
        raise result
    return result


def tell(number: int, *request: Any) -> None:
    """Never waits: it is lost if that one is not there, or far behind."""
    try:
        exchange(number, request, 0)
    except OSError:
        pass


def put_off() -> None:
    """answers["later"] is called soon."""
    global is_put_off
    if not is_put_off:
        is_put_off = True
        os.eventfd_write(bell, 1)


# --- Answering


def packed_answer(function: Callable[..., Any], arguments: list[Any]) -> bytes:
    try:
        return values.pack((False, function(*arguments)))
    except Exception as error:
        return values.pack((True, error if values.can_pack(error) else RuntimeError(repr(error))))


def reply(connection: _socket.socket, function: Callable[..., Any], arguments: list[Any],
          place: int | None = None) -> None:
    try:
        connection.sendall(packed_answer(function, arguments))
    except OSError:
        pass  # nobody waits for it
    finally:
        connection.close()
        if place is not None:
            slow_places.append(place)


def refuse() -> None:
    raise RuntimeError(f"{SLOW_MAX} calls from other processes wait in {name_of(session.PLANT)}")


def answer_next(listener: Any) -> None:
    connection = _socket.socket(fileno=listener._accept()[0])
    try:
        connection.settimeout(REQUEST_S)
        word, *arguments = marshal.loads(receive_all(connection))
        if word in slow and slow_places:
            threads.start_plain(reply, (connection, answers[word], arguments, slow_places.pop()))
        elif word in slow:
            reply(connection, refuse, [])
        else:
            reply(connection, answers[word], arguments)
    except BaseException:
        connection.close()
        raise


def serve(listener: _socket.socket, has_begun: _thread.LockType) -> None:
    global is_put_off
    try:
        _world.ask(_world.DONE)
    except ProcessLookupError:
        pass  # it worked for nobody
    has_begun.release()
    poll = select.poll()
    due: float | None = None
    for number in (listener.fileno(), bell):
        poll.register(number, select.POLLIN)
    while True:
        try:
            ready = dict(poll.poll(None if due is None else max(due - time.monotonic(), 0) * 1000))
            if bell in ready and os.eventfd_read(bell):
                due = time.monotonic() + PUT_OFF_S
            if due is not None and time.monotonic() >= due:
                due, is_put_off = None, False
                answers["later"]()
            if listener.fileno() in ready:
                answer_next(listener)
        except Exception:  # a request that broke off, or no memory or file for it
            time.sleep(PUT_OFF_S)


def install() -> None:
    global bell
    os.makedirs(nodes.SHARED, 0o700, exist_ok=True)
    nodes.remove(address_of(session.PLANT))
    listener = _socket.socket(_socket.AF_UNIX)
    listener.bind(address_of(session.PLANT))
    listener.listen(BACKLOG)
    bell = os.eventfd(0, os.EFD_CLOEXEC)
    has_begun = _thread.allocate_lock()
    has_begun.acquire()
    threads.start_plain(serve, (listener, has_begun))
    has_begun.acquire()
