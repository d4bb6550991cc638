"""A session parts from the shared interpreter, and arrives in one of its own, with its names.

That one is a new process: it has no sockets, threads or garbage of others. A session that has what
cannot go by value stays where it is, whole. objects/world/python/plants.h has the steps."""

from __future__ import annotations

import _thread
import errno
import os
import sys
import warnings

import _world

from _sessions import channel, copies, folders, imports, nodes, session, tree, values

TYPE_CHECKING = False
if TYPE_CHECKING:
    from types import CodeType
    from typing import Any

ROOM_BYTES_MIN = 11 << 20  # beside the reserve; an interpreter with `control` takes 10 MiB
NO_ROOM = "the world has no memory for another one"
KEPT = ("history", "at_exit", "at_fork", "last_result", "shows_prompt")  # of a Session
OF_SYS = ("path", "argv", "excepthook", "displayhook")


class Stays(Exception):
    """With the reason."""


def session_state_of(number: int) -> str:
    return f"{nodes.SHARED}session-{number}"


# --- In the shared interpreter


def check(words: set[bytes]) -> None:
    free = session.fact(_world.FACT_MEMORY) - session.fact(_world.FACT_MEMORY_USED)
    if free - session.fact(_world.FACT_RESERVE) < ROOM_BYTES_MIN:
        raise Stays(NO_ROOM)
    logging = sys.modules.get("logging")
    if logging is not None and any(getattr(logger, "handlers", None) for logger in [
            logging.root, *logging.root.manager.loggerDict.values()]):
        raise Stays("its session had set up logging before")
    if (sys.stdin, sys.stdout, sys.stderr) != (sys.__stdin__, sys.__stdout__, sys.__stderr__):
        raise Stays("its session had replaced sys.stdout, or another stream")
    for copy in copies.share_all():
        if b"root" in words and os.fsencode(copy.name) in words and not copies.send_whole(copy):
            raise Stays(f"{copy.name} in `root` cannot be copied")


def blame(own: session.Session, error: Exception) -> str:
    for name, value in list(own.names.items()):
        try:
            values.pack(None if name in ("__builtins__", "__program__") else value)
        except Exception:
            return f"its session had the name {name} before, which cannot be copied"
    return f"its session cannot be copied: {error}"


def write_session_state(own: session.Session, path: str, source: bytes, code: CodeType) -> None:
    if own.last_result is not None and not values.can_pack(own.last_result):
        if own.names.get("_") is own.last_result:
            del own.names["_"]
        own.last_result = None
    shared = {id(copy.value()): copy for copy in list(copies.known.values())
              if not values.is_fixed(copy.value())}

    def place_of(thing: object) -> object:
        """What is in `root` stays one with that."""
        copy = shared.get(id(thing))
        if copy is not None and not copies.send_whole(copy):
            raise Stays(f"{copy.name} in `root` cannot be copied")
        return copy and (copy.directory._path, copy.name)

    luggage = {
        "modules": {name: module for name, module in list(sys.modules.items())
                    if module is not imports.shared.get(name) and type(module) is type(sys)},
        "sys": {name: getattr(sys, name) for name in OF_SYS}, "filters": warnings.filters,
        "session": {name: getattr(own, name) for name in KEPT}, "environ": dict(os.environ),
        "random": getattr(sys.modules.get("random"), "getstate", lambda: None)(),
        "arrived": (session.fact(_world.FACT_THREAD), source, code)}
    try:
        with open(path, "wb") as file:
            values.Packer(file, place_of).dump(luggage)
    except (Stays, MemoryError, OSError):
        raise
    except Exception as error:
        raise Stays(blame(own, error)) from None


def hand_over(own: session.Session, source: bytes, code: CodeType, words: set[bytes]) -> None:
    """Other jobs of the session wait meanwhile."""
    path = session_state_of(session.fact(_world.FACT_SESSION))
    try:
        check(words)
        write_session_state(own, path, source, code)
        _world.exposed(_world.wait, _world.PLANT)
    except BaseException as error:
        _world.ask(_world.STAY)
        if isinstance(error, ChildProcessError):
            raise Stays(nodes.read(path + ".why") if os.path.exists(path + ".why") else NO_ROOM)
        raise
    finally:
        nodes.remove(path)
        nodes.remove(path + ".why")


def part(source: bytes, code: CodeType, words: set[bytes]) -> None:
    """Raises session.Parted, or what has interrupted it. Else the session knows why it stays."""
    job = session.current()
    own = job.session
    try:
        copies.install()
        has_other_prompt = own.prompt_runs.locked() and own.prompt_thread != _thread.get_ident()
        _world.ask(_world.PART)
        own.shows_prompt = has_other_prompt
        hand_over(own, source, code, words)
    except Stays as reason:
        why = str(reason)
    except (OSError, MemoryError, RuntimeError) as error:
        is_busy = getattr(error, "errno", None) == errno.EBUSY
        why = "something else ran in its session" if is_busy else NO_ROOM
    else:
        raise session.Parted
    own.why_shared = own.why_shared and why


# --- In its own


def find(place: tuple[str, str]) -> Any:
    return tree.look(folders.change(folders.at_path, place[0]), place[1])


def unpack(own: session.Session, path: str) -> None:
    with open(path, "rb") as file:
        luggage = values.read(file, find)
    sys.modules.update(luggage["modules"])
    vars(sys).update(luggage["sys"])
    vars(warnings)["filters"] = luggage["filters"]
    vars(own).update(luggage["session"], arrived=luggage["arrived"])
    os.environ.clear()
    os.environ.update(luggage["environ"])
    if luggage["random"] is not None:
        sys.modules["random"].setstate(luggage["random"])


def arrive() -> session.Session:
    """Or the process ends."""
    path = session_state_of(session.PLANT)
    own = session.Session()
    channel.answers["panel"] = lambda *asked: answer_for_panel(own, *asked)
    _world.enter(own.context)
    try:
        unpack(own, path)
    except Exception as error:
        with open(path + ".why", "w") as file:
            file.write(f"its session's variables cannot be recreated: {error!r}")
        leave()
    _world.enter(imports.first_context)
    return own


def answer_for_panel(own: session.Session, function: str, arguments: tuple[Any, ...]) -> Any:
    modules: Any = own.context[0]
    panel = getattr(modules.get("control"), "panel", None)
    return None if panel is None else getattr(panel, function)(*arguments)


def leave() -> None:
    nodes.remove(channel.address_of(session.PLANT))
    os._exit(0)
