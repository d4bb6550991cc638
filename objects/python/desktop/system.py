"""What a world has beside `root` if it has a system: its folders, shells and programs."""

from __future__ import annotations

from __future__ import annotations

from .limits import BYTES_STEP, ITEMS_MAX, MS_STEP, RUNS_MAX
from .shown import cut, show
from .things import Refused, Things

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def is_there(browser: Any) -> bool:
    return hasattr(browser, "programs")


def check(browser: Any) -> None:
    if not is_there(browser):
        raise Refused("This world has no root file system: it runs only Python.")


def folders(browser: Any, things: Things) -> list:
    check(browser)
    names = [] if things.refusal() else browser.system()
    return [(name, show(things, name, things.find([name]))) for name in names]


def _row(name: str, runs: str, used: list) -> list:
    """In steps: what hardly changes is not told."""
    size, ms = sum(one["bytes"] for one in used), sum(one.get("ms", 0) for one in used)
    return [name, cut(runs, RUNS_MAX), size - size % BYTES_STEP, ms - ms % MS_STEP]


def programs(browser: Any) -> list:
    """[kind, name or user, what runs, bytes, ms of the processor], of sessions by their names and
    of processes by their numbers. A shell uses what all its processes do."""
    check(browser)
    sessions, processes = browser.programs()
    pairs = []
    for session in sessions:
        leader = session["leader"]
        is_python = leader is None
        used = [session] if is_python else [one for one in processes if one["leader"] == leader]
        row = _row(session["name"], session["runs"], used)
        pairs.append((session["name"], ["prompt" if is_python else "shell"] + row))
    for process in processes[:ITEMS_MAX]:
        row = _row(process["user"], process["runs"], [process])
        pairs.append((process["process"], ["python" if process["is_python"] else "program"] + row))
    return pairs


def begin_shell(browser: Any, name: str = "shell") -> str:
    """Returns the name of its session."""
    check(browser)
    taken = [session[0] for session in browser.sessions()]
    number = 1
    while name in taken:
        number += 1
        name = "shell-%d" % number
    try:
        return browser.shell(name)
    except OSError as error:
        raise Refused("Cannot start a shell: %s." % error.args[-1])


def end_process(browser: Any, number: Any, by_force: bool) -> None:
    check(browser)
    found = [p for p in browser.programs()[1] if type(number) is int and p["process"] == number]
    if not found:
        raise Refused("That program has ended.")
    if found[0]["is_python"]:
        raise Refused("That is the world's Python: all objects and this desktop would end with it.")
    browser.end(number, by_force)
