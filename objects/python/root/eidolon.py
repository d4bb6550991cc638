"""What a program may ask of the cluster it runs on, and of the world's sessions."""

from __future__ import annotations

import errno as _errno
import os as _os
import struct as _struct
import sys as _sys
import time as _time

import _world

TYPE_CHECKING = False
if TYPE_CHECKING:
    from datetime import datetime
    from typing import Any, TypeVar

    from eidolon._sessions.alarms import Alarm  # as it is installed on a workstation

    _Class = TypeVar("_Class", bound=type)

_STATUS = _struct.Struct("<2I3Q20I")  # struct abi_status
_MOMENT = _struct.Struct("<2Q16s32s")  # struct abi_moment
_MOVE_MS = _END_MS = 10_000
_END_STEP_S = 0.01
_OF_RPC = ("CallError", "Lost", "connect", "grant", "revoke", "root", "serve", "token")  # on demand
_CLASSES = {"Alarm": "alarms", "Directory": "tree"}  # with their modules


def _fact(which: int) -> int:
    return _world.ask(_world.FACT, which)


def _text(request: int) -> str:
    buffer = bytearray(4096)
    while (count := _world.ask(request, 0, buffer)) > len(buffer):
        buffer = bytearray(2 * count)
    return buffer[:count].decode("utf-8", "ignore")


def _status() -> tuple[int, ...]:
    buffer = bytearray(_STATUS.size)
    _world.ask(_world.STATUS, 0, buffer)
    return _STATUS.unpack(buffer)


def _in_session() -> bool:
    return hasattr(_sys.modules["builtins"], "Directory")


def _sessions_part(name: str) -> Any:
    """Of the interpreter that all sessions share."""
    if not _in_session():
        raise RuntimeError("this program has a process of its own, and is not in a session")
    return getattr(__import__("_sessions." + name), name)


def __getattr__(name: str) -> Any:
    in_session = _in_session()
    if name == "release":
        return _text(_world.RELEASE)
    if name == "root" and in_session:
        return _sessions_part("tree").root
    if name in _CLASSES:
        return getattr(_sessions_part("imports").own_part(_CLASSES[name]), name)
    if name not in _OF_RPC:
        raise AttributeError(f"module 'eidolon' has no attribute {name!r}")
    return getattr(__import__("_rpc.api").api, name)


def __dir__() -> list[str]:
    return [*globals(), *_OF_RPC]


# --- The cluster


def node() -> int:
    """The number of the node that runs the world."""
    return _status()[0]


def nodes() -> list[dict[str, int]]:
    """What is known of each node."""
    words = _status()[5:]
    each = (words[at:at + 4] for at in range(0, len(words), 4))
    return [{"node": number, "up": bool(up), "voter": bool(voter), "host": bool(host)}
            for number, up, voter, host in each if number]


def epoch() -> int:
    """The number of the snapshot under way."""
    return _status()[2]


def commit() -> None:
    """Returns when all that was done before is durable."""
    _world.wait(_world.COMMIT, _fact(_world.FACT_EPOCH))


def move(number: int) -> None:
    """Returns when the world runs on that node."""
    reasons = {_errno.EAGAIN: "that node cannot become the leader now",
               _errno.ENOENT: "that node is down",
               _errno.ETIMEDOUT: "the world was not moved; it runs where it was"}
    resumed = _fact(_world.FACT_RESUMED)
    try:
        if not _world.ask(_world.MOVE, number if 0 < number < 1 << 32 else 0):
            _world.wait(_world.RESUME, resumed, b"", _MOVE_MS)
    except OSError as error:
        if error.errno == _errno.EINVAL:
            raise ValueError("no such node") from None
        raise RuntimeError(reasons.get(error.errno, error.strerror)) from None
    if node() != number:
        raise RuntimeError("the world resumed on another node")


def time_off() -> float:
    """Seconds that time.monotonic() lacks, as no node was on."""
    return _fact(_world.FACT_OFF_NS) / 1e9


def restored() -> float | None:
    """The moment from which this world goes on, as time.time() counts; None: it never went back."""
    return _fact(_world.FACT_RESTORED_NS) / 1e9 or None


def moments() -> list[dict[str, Any]] | None:
    """Those of the world's past, oldest first; None: this node's release keeps none."""
    found: list[dict[str, Any]] = []
    buffer = bytearray(_MOMENT.size)
    while True:
        try:
            _world.ask(_world.MOMENT, len(found), buffer)
        except OSError as error:
            return found if error.errno == _errno.ENOENT else None
        number, time_ms, *words = _MOMENT.unpack(buffer)
        kind, name = (word.rstrip(b"\0").decode() for word in words)
        found.append({"number": number, "time": time_ms / 1e3, "kind": kind, "name": name or None})


def entropy(count: int) -> bytes:
    """Unpredictable bytes, as os.urandom gives."""
    if not 0 <= count <= 256:
        raise ValueError("0 to 256 bytes")
    return _os.urandom(count)


def memory() -> tuple[int, ...]:
    """Bytes: for files and programs, in use, the reserve, this session's, its share of that."""
    return tuple(map(_fact, (_world.FACT_MEMORY, _world.FACT_MEMORY_USED, _world.FACT_RESERVE,
                             _world.FACT_CHARGE, _world.FACT_SHARE)))


def resolver(address: str | None = None) -> str | None:
    """Who is asked for names of hosts; with an address, from now on."""
    if address is None:
        with open("/etc/resolv.conf") as file:
            return next((line.split()[1] for line in file if line.startswith("nameserver ")), None)
    import ipaddress

    line = f"nameserver {ipaddress.ip_address(address)}\n"
    with open("/etc/resolv.conf", "w") as file:
        file.write(line)
    return None


# --- Applications


def application(name: str | None = None) -> None:
    """Give the calling package, project or session one turn, a lasting event loop, and records.

    Projects with the same `name`, a string literal, are one, whatever their directories."""
    if name is not None and (not name or name not in _sys._getframe(1).f_code.co_consts):
        raise TypeError('the name must be a string literal, as in eidolon.application("hotel"), '
                        "because `eidolon run` reads it from the source")
    names = _sys._getframe(1).f_globals
    if _in_session():
        _sessions_part("modules").declare(names)
    else:
        __import__("_rpc.turns").turns.declare(names)


def _alarms() -> Any:
    if not _in_session():
        return __import__("_rpc.api").api  # which refuses
    return _sessions_part("imports").own_part("alarms")


def call_at(when: float | datetime, target: object, /, *arguments: object) -> Alarm:
    """call_at(when, object, "method", *arguments) or call_at(when, function, *arguments).

    Call it once, at a datetime or at that time.time(). Returns an Alarm, which can be cancelled."""
    return _alarms().call_at(when, target, *arguments)


def alarms(object: Any = None, *, failed: bool = False) -> list[Alarm]:
    """The pending alarms, of one object or of all, in the order in which they will fire.

    With `failed`, those that have raised an exception, and wait for `repeat()` or `cancel()`."""
    return _alarms().alarms(object, failed)


def listen(port: int, address: str = "", *, key_seconds: float = 3600) -> None:
    """Answer HTTP at this TCP port, for the objects of all tokens. It may be open already.

    The reply to a request with an Idempotency-Key is kept for `key_seconds`."""
    _sessions_part("imports").own_part("ports").listen(port, address, key_seconds)


def unlisten(port: int) -> None:
    """Close a port that `listen` has opened."""
    _sessions_part("imports").own_part("ports").unlisten(port)


def update(cls: _Class) -> _Class:
    """Move all instances of earlier classes with this module and name to `cls`, and return it.

    `cls.__upgrade__(self)`, if defined, converts each. If that raises, no instance changes."""
    if _in_session():
        _sessions_part("imports").own_part("update").update(cls)
    else:
        __import__("_sessions.update").update.update(cls)
    return cls


# --- Sessions and threads


def _numbers_of_sessions() -> dict[str, int]:
    lines = _text(_world.SESSIONS).splitlines()
    return {name: int(number) for number, name in map(str.split, lines)}


def session() -> str:
    """This session's name."""
    return _text(_world.NAME)


def sessions() -> list[str]:
    """The names of all sessions."""
    return list(_numbers_of_sessions())


def size() -> tuple[int, int]:
    """Columns and rows of the smallest terminal that watches this session."""
    return _fact(_world.FACT_COLUMNS), _fact(_world.FACT_ROWS)


def stop(name: str) -> None:
    """End a session, whatever it runs."""
    number = _numbers_of_sessions().get(name)
    if number is None:
        raise ValueError("no such session")
    if number == _fact(_world.FACT_SESSION):
        raise ValueError("this is the session itself: sys.exit() ends it")
    deadline = _time.monotonic() + _END_MS / 1000
    while _world.ask(_world.PRESS, number):
        if _time.monotonic() > deadline:
            raise RuntimeError("the session does not end")
        _time.sleep(_END_STEP_S)


def threads() -> list[dict[str, Any]]:
    """Those of all sessions, with the first words of what each runs."""
    each = (line.split(" ", 3) for line in _text(_world.THREADS).split("\n")[:-1])
    return [{"thread": int(number), "session": name, "kind": kind, "runs": runs}
            for number, name, kind, runs in each]


def _signal(request: int, number: int) -> None:
    try:
        _world.ask(request, number)
    except ProcessLookupError:
        raise ValueError("no such thread") from None


def interrupt(number: object) -> None:
    """Ctrl-C for the thread that `threads` lists by this number, or for the calls to an object."""
    if isinstance(number, int):
        _signal(_world.INTERRUPT, number)
    else:
        _sessions_part("calls").interrupt(number)


def end(number: int) -> None:
    """KeyboardInterrupt at every step, until what runs in that thread is through."""
    _signal(_world.END_THREAD, number)


def schedule() -> None:
    """The calling thread runs before others from now on."""
    _world.come_first()


def tell(exception: BaseException) -> None:
    """Print an exception with its traceback, and keep it for `eidolon session`."""
    if not isinstance(exception, BaseException):
        raise TypeError("the argument must be an exception")
    _sessions_part("programs").tell(exception)


def run(path: str, *arguments: str, discard: list[str] | tuple[str, ...] = ()) -> None:
    """Run the program in that file in this session's names, as `eidolon run` does."""
    _sessions_part("programs").run_file(path, arguments, discard)


def run_alone(path: str, *arguments: str) -> None:
    """Run it in a process of its own, which has no `root`. Raises SystemExit if it fails."""
    import subprocess

    path = _os.path.abspath(path)
    _sessions_part("programs").say_runs(" ".join([_os.path.basename(path), *arguments]))
    child = subprocess.Popen([_sys.executable, "-uB", path, *arguments], cwd=_os.path.dirname(path))
    status, _ = _world.sheltered(lambda: (child.wait(), _world.forget_interrupts()))  # the child's
    if status != 0:
        raise SystemExit(status if status > 0 else 128 - status)


def _notice(name: str, key: int, until_ms: int, text: str) -> None:
    """objects/session/notices.h, for the world's own modules."""
    notice = _struct.pack("<2Q", until_ms * 1_000_000, key) + text.encode("utf-8", "replace")
    _world.ask(_world.NOTICE, _numbers_of_sessions().get(name, 0), notice)
