"""What the module `desktop` needs of the world's server for browsers, of sessions and of programs.
The head of desktop/__init__.py says what each function promises. Besides:

    serve()   the program that the server begins when the first browser comes
    link()    the key of a new link (objects/web/access.h)
    poke()    wakes who receives"""

from __future__ import annotations

import errno
import os
import re
import struct
import sys

import _kept
import _world

from _sessions import imports, jobs, nodes, tree

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

HEAD = struct.Struct("<2i6I")  # struct python_browsers
MESSAGE_BYTES_MAX, KEY_BYTES, ANSWER_BYTES = 32768, 32, 400
CAME, GONE, MESSAGE, READY, POKED = range(5)  # enum browser_event_kind
CAUSES = ("other", "handover", "start", "failover")  # include/abi/cluster.h
NAME_MAX = 24  # of a session: `-2` fits behind it
# Of inotify: names in a folder; and its files, too. Each watch adds to the last, and tells once.
OF_NAMES, OF_FILES = 0xA0000FC0, 0xA0000FC6
ORDINARY_USERS = range(1000, 60000)  # Debian Policy, 9.2.2
BOUND_AS = (".object-", ".eidolon-")  # temporary names of sockets, by rpc and libeidolon
WORDS_BYTES_MAX = 400  # of a program's arguments


class Interest:
    """What was looked at since all was last: a change of it is news."""

    def __init__(self) -> None:
        self.changes = -1
        self.folders: set[tuple[str, bool]] = set()
        self.has_programs = False

    def add(self, path: str, is_looked_into: bool) -> None:
        if (path, is_looked_into) not in self.folders:
            self.folders.add((path, is_looked_into))
            events = OF_FILES if is_looked_into else OF_NAMES
            self.changes = _world.watch(self.changes, path, events)

    def forget(self) -> None:
        if self.changes >= 0:
            os.close(self.changes)
        self.changes, self.has_programs = -1, False
        self.folders.clear()


interest = Interest()
panels: dict[int, Any] = {}  # of plants that have interpreters of their own, by their sessions
received = bytearray(HEAD.size + MESSAGE_BYTES_MAX)


def told(request: int) -> bytearray:
    buffer = bytearray(4096)
    while (count := _world.ask(request, 0, buffer)) > len(buffer):
        buffer = bytearray(2 * count)
    return buffer[:count]


# --- Browsers


def serve() -> None:
    path = sys.path[:]
    sys.path[:] = imports.own_path  # a user's desktop.py is another one
    import desktop

    sys.path[:] = path
    _kept.notice = interest.add
    try:
        desktop.serve(sys.modules[__name__])
    finally:
        _kept.notice = None
        interest.forget()


def link() -> str:
    key = bytearray(KEY_BYTES)
    try:
        _world.ask(_world.LINK, 0, key)
    except OSError as error:
        reasons = {errno.EADDRINUSE: "a program of the world has the desktop's port, 7080: end it",
                   errno.ENOENT: "the files of the desktop's page are missing in this world"}
        raise OSError(reasons.get(error.errno, error.strerror)) from None  # the command tells it
    return key.decode()


def receive(pause_ms: int | None = None) -> tuple[int, str | bool | None]:
    if pause_ms is None:
        interest.forget()
    HEAD.pack_into(received, 0, -1 if pause_ms is None else min(pause_ms, 2**31 - 1),
                   interest.changes, interest.has_programs, *[0] * 5)
    count = _world.wait(_world.RECEIVE, 0, received)
    kind, number = HEAD.unpack_from(received)[3:5]
    if kind == POKED:
        interest.forget()
    interest.add("/", False)
    if kind == MESSAGE:  # an empty one is nonsense like any other
        return number, received[HEAD.size:HEAD.size + count].decode("utf-8", "replace") or " "
    return number, "" if kind == CAME else True if kind == READY else None


def send(number: int, text: str) -> bool:
    content = text.encode()
    if len(content) > MESSAGE_BYTES_MAX:
        raise ValueError(f"a message has at most {MESSAGE_BYTES_MAX} bytes")
    return bool(_world.ask(_world.SEND, number, content))


def poke() -> None:
    _world.ask(_world.POKE)


def resumed() -> tuple[int, int | None, str]:
    pause_ms, cause = divmod(_world.ask(_world.FACT, _world.FACT_RESUME_CAUSE), 8)
    return _world.ask(_world.FACT, _world.FACT_RESUMED), pause_ms or None, CAUSES[cause]


# --- Sessions


def begin(how: int, name: str, text: str) -> str:
    buffer = bytearray(f"{name}\0{text}".encode() + bytes(ANSWER_BYTES))
    is_refused = _world.ask(_world.BEGIN, how, buffer)
    answer = buffer.partition(b"\0")[0].decode()
    if is_refused:
        raise OSError(answer)
    return answer


def run(path: str, session: str | None = None) -> str:
    source = f"__import__('eidolon').run({'/' + path.lstrip('/')!a})"
    if session is not None:
        return begin(_world.BEGIN_BESIDE, session, source)
    name = re.sub(r"[^\w.-]", "-", os.path.basename(path).removesuffix(".py"), flags=re.ASCII)
    return begin(_world.BEGIN_OWN, name[:NAME_MAX] or "program", source)


def shell(name: str) -> str:
    return begin(_world.BEGIN_WISH, name, "l\0t80x24\0eTERM=xterm-256color")


def states() -> list[tuple[str, int, int, int, int, str]]:
    lines = told(_world.STATES).decode("utf-8", "replace").split("\n")[:-1]
    each = (line.split(" ", 5) for line in lines)
    return [(name, int(busy), int(viewers), int(process), int(charge), runs)
            for name, busy, viewers, process, charge, runs in each]


def sessions() -> list[tuple[str, bool, int]]:
    return [(name, bool(busy), viewers) for name, busy, viewers, *_ in states()]


def loaded(name: str) -> list[tuple[str, Any]]:
    found, before = [], dict(panels)
    for number, session in map(bytearray.split, told(_world.SESSIONS).splitlines()):
        own = jobs.sessions.get(int(number))
        modules = None if own is None else own.context[0]  # None, too, of the caller's own
        module = None if modules is None else modules.get(name)
        if own is None and name == "control" and os.path.exists(
                f"{nodes.SHARED}python-{int(number)}"):
            module = before.pop(int(number), None) or imports.own_part("remote").Panel(int(number))
            panels[int(number)] = module
        if module is not None:
            found.append((session.decode(), module))
    for gone in before if name == "control" else ():
        panels.pop(gone, None)
    return found


def failures() -> list[tuple[str, int, int, str]]:
    rest, found = told(_world.FAILURES), []
    while rest:
        head, _, rest = rest.partition(b"\n")
        session, thread, at_ms, count = head.decode().split()
        text = rest[:int(count)].decode("utf-8", "replace")
        found.append((session, int(thread), int(at_ms), text))
        del rest[:int(count)]
    return found


# --- Objects of other processes


def proxy(path: str) -> Any:
    return imports.own_module("_rpc.client").Proxy(path)


def call(target: Any, method: str, params: object, seconds: float) -> Any:
    return imports.own_module("_rpc.client").call(target, method, params, seconds)


def is_object(target: Any) -> bool:
    """Our servers bind a temporary name and rename it. Only the peer's address shows that name, and
    connecting can start a service, so sockets that still have their own names are left alone."""
    path = target._address
    if not path.startswith("/"):
        return True
    try:
        with open("/proc/net/unix", "rb") as table:
            name = os.fsencode(os.path.basename(os.path.realpath(path))) + b"\n"
            if any(line.endswith((b"/" + name, b" " + name)) for line in table):
                return False
        connection = imports.own_module("_rpc.sockets").connect(path, 0)
        try:
            return os.path.basename(os.fsdecode(connection.getpeername())).startswith(BOUND_AS)
        finally:
            connection.close()
    except OSError:
        return False


def heed_all() -> None:
    interest.has_programs = True


# --- The system


def system() -> list[str]:
    return ["/" + name for name in sorted(os.listdir("/"))
            if nodes.is_of_system(name) and "/" + name in tree.root]


def names_of_users() -> dict[int, str]:
    content = nodes.read("/etc/passwd")
    lines = (line.split(":") for line in (content if isinstance(content, str) else "").split("\n"))
    return {int(words[2]): words[0] for words in lines if len(words) > 2 and words[2].isdecimal()}


def screens() -> list[str]:
    if not os.path.exists("/usr/lib/systemd/system/eidolon-screen@.service"):
        return []
    return [name for number, name in names_of_users().items() if number in ORDINARY_USERS]


def process(number: int, users: dict[int, str]) -> dict[str, Any] | None:
    """None: it has ended."""
    try:
        with open(f"/proc/{number}/stat", "rb", buffering=0) as file:
            head, _, rest = file.read(1024).rpartition(b") ")
            user = os.fstat(file.fileno()).st_uid
        with open(f"/proc/{number}/cmdline", "rb", buffering=0) as file:
            words = file.read(WORDS_BYTES_MAX).replace(b"\0", b" ").strip()
    except OSError:
        return None
    facts = rest.split()
    if not facts or facts[0] == b"Z":
        return None
    return {"process": number, "leader": int(facts[3]), "user": users.get(user, str(user)),
            "runs": (words or head.partition(b"(")[2]).decode("utf-8", "replace"),
            "ms": (int(facts[11]) + int(facts[12])) * 1000 // os.sysconf("SC_CLK_TCK"),
            "bytes": int(facts[21]) * os.sysconf("SC_PAGESIZE"), "is_python": number == os.getpid()}


def programs() -> tuple[list[dict[str, Any]], list[dict[str, Any]]]:
    interest.has_programs = True
    users = names_of_users()
    each = (process(int(name), users) for name in os.listdir("/proc") if name.isdecimal())
    return ([{"name": name, "leader": None if leader < 0 else leader, "bytes": charge, "runs": runs}
             for name, _, _, leader, charge, runs in states()], [one for one in each if one])


def end(number: int, by_force: bool) -> None:
    os.kill(number, 9 if by_force else 15)
