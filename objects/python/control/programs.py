"""Which tasks each program has defined, so that those end that its next version lacks.

The world tells when a program has run through (../../program.h): one that raised ends nothing. A
program is known again

1. by its file, if it is run from one; otherwise
2. as at least half of its lines are still there, and it still defines one of the tasks, or writes
   what one of them wrote, or none of them ever returned.

Programs without that in common go on beside one another, as one that steers and one that simulates
the plant. Where both write the same, that is said. What a module has defined that a program
imports, or a line at a prompt, is left alone.
"""

from __future__ import annotations

import sys
import time

import eidolon
from _control import thread_number

from .clock import now_ms
from .limits import FIRST_SCAN_LOOK_MS, FIRST_SCANS_MS

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_programs: "list[_Program]" = []  # that have tasks which run
_defined: "dict[int, list[Any]]" = {}  # tasks, by the thread whose program has not run through yet


class _Program:
    def __init__(self, file: Any, text: str, tasks: "list[Any]") -> None:
        self.file, self.tasks = file, tasks
        self.lines = [line.strip() for line in text.split("\n") if line.strip()]

    def has(self, task: Any) -> bool:
        """Some define a task only when it is not there yet."""
        begin = "def %s(" % task.name
        return task in self.tasks or any(line.startswith(begin) for line in self.lines)

    def shares_tasks(self, other: "_Program") -> bool:
        return any(task in other.tasks for task in self.tasks)

    def follows(self, before: "_Program") -> bool:
        """Is it another version of the one before?"""
        if self.file or before.file:
            return bool(self.file == before.file)
        there = set(self.lines)
        return 2 * sum(line in there for line in before.lines) >= len(before.lines)

    def writes_as(self, tasks: "list[Any]") -> Any:
        """A place that one of these has written, too, in its first scan; None: there is none."""
        end_ms = now_ms() + FIRST_SCANS_MS
        while any(task.waits_for_first() for task in self.tasks) and now_ms() < end_ms:
            time.sleep(FIRST_SCAN_LOOK_MS / 1000)
        written = {place for task in tasks for place in task.writes}
        for place in [place for task in self.tasks for place in task.writes if place in written]:
            return "%s %s[%d]" % place
        return None


def defines(task: Any, scan: Any) -> None:
    """The program that the running thread runs has defined this task by this function."""
    if getattr(scan, "__module__", None) == "__main__":
        _defined.setdefault(thread_number(), []).append(task)


def _tell(tasks: "list[Any]", what: str) -> None:
    for task in tasks:
        print("task %s %s" % (task.name, what % task.name), file=sys.stderr)


def _end_what_lacks(new: _Program) -> None:
    for before in list(_programs):
        lacks = [task for task in before.tasks if not new.has(task) and task.state() != "stopped"]
        is_same, place = new.follows(before), None
        if lacks and not new.shares_tasks(before) and not (is_same and new.file):
            place = new.writes_as(lacks)
            is_same = is_same and (place is not None or not any(task.runs for task in lacks))
        if is_same:
            _programs.remove(before)
            new.tasks += [t for t in before.tasks if new.has(t) and t not in new.tasks]
            for task in lacks:
                task.leave()
            _tell(lacks, "has ended: the program has no %s any more")
        elif new.shares_tasks(before):  # a part of it, as a repair: the tasks stay with the whole
            new.tasks = [task for task in new.tasks if task not in before.tasks]
            _tell(lacks, "still runs, but is not in this program: %s.stop() ends it")
        elif place is not None:
            _tell(lacks, "still runs. This program writes " + place + ", too: %s.stop() ends it")


def program(file: Any, text: Any) -> None:
    """The program in `file`, or that was sent as `text` (bytes), has run through; neither: one
    begins."""
    tasks = _defined.pop(thread_number(), [])
    if file is not None:
        with open(file, "rb") as source:
            text = source.read()
    elif not tasks or text is None:
        return
    alive = [thread["thread"] for thread in eidolon.threads()]
    for thread in [thread for thread in list(_defined) if thread not in alive]:
        del _defined[thread]
    new = _Program(file, text.decode("utf-8", "replace"), tasks)
    _end_what_lacks(new)
    _programs[:] = [p for p in _programs if any(t.state(alive) != "stopped" for t in p.tasks)]
    if new.tasks:
        _programs.append(new)
