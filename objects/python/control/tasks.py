"""Tasks: scans on a grid of time, and an account of each cycle.

1. A scan is due at the task's start and every so many milliseconds from then on, however long
   scans take. Due times that passed while none could run are counted as missed.
2. Scans of a session run one after another, never two at once.
3. What a scan wrote to an image goes out when it has returned, and not at all when it raised.
4. When a scan raises, the version before it takes over, in the same cycle; without one, the task's
   `safe` runs in its place, and the scan is tried again in the next cycle.
5. A scan that does not return holds up all of them. It is ended, as one that raised, by its limit,
   or when a program defines a task or stops one. It is not tried again before each new task has
   had its first scan.

A state in words: `runs`; `former`: the version before the last change runs, as that one raised;
`safe`: the last scan raised; `stopped`: nothing runs.
"""

from __future__ import annotations

import _thread
import time

import _control
import eidolon
from _control import start_thread, thread_number

from .clock import now_ms
from .dropped import dropped
from .image import images, scanning
from .lead import lead
from .limits import (
    ERROR_BYTES_MAX,
    FIRST_SCAN_LOOK_MS,
    HAND_ON_US,
    PERIOD_MS_MAX,
    TASKS_MAX,
    UNRETURNED_MS_MAX,
    UNRETURNED_MS_MIN,
)
from .notices import Notice
from .outage import outages
from .programs import defines

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

STATES = ("runs", "former", "safe", "stopped")

tasks: "list[Task]" = []  # in the order in which they were first defined
_turn = _thread.allocate_lock()
_hurries = 0  # calls of `_end_what_hangs`, so that a scan that was about to begin notices one


def _text(error: Any) -> str:
    try:
        from _sessions.programs import words_of

        return words_of(error)[-ERROR_BYTES_MAX:]
    except MemoryError:
        return "MemoryError"


class _Version:
    """What a definition of a task says."""

    def __init__(self, ms: int, scan: Any, safe: Any, limit_ms: Any) -> None:
        self.ms, self.scan, self.safe, self.limit_ms = ms, scan, safe, limit_ms
        self.proved = False  # it has returned once


class Task:
    """What `task` makes of a function. `dt`: seconds from the last cycle that ran to this one, by
    the grid, but one period after an outage; `ms`: the period; `outages`: how many it has seen."""

    def __init__(self, name: str, place: int) -> None:
        self.name, self.ms, self.dt = name, 0, 0.0
        self.runs = self.missed = self.failed = self.late_ms = self.late_ms_max = 0
        self.takeovers = self.gap_ms = self.gap_ms_max = self.outages = 0
        self._outages = 0  # the session's count at the last cycle
        self.error: Any = None  # the last traceback
        self._version: Any = None
        self._former: Any = None  # takes over when the version raises
        self._next: Any = None  # takes its turn in the next cycle
        self._fell_back = self._raised = False
        self._leaves = False  # for good: no program defines it any more
        self._is_new = True  # it has not run since it was defined, or since it stopped
        self.writes: "list[Any]" = []  # what its first scan wrote: (image, table, place)
        self._begun: Any = None  # the function that runs now: (its thread, since when)
        self._hurries = 0  # their count before the task last checked whether it may run
        self._run: Any = None  # a mark of what runs; a thread ends when it has another one
        self._thread: Any = None
        self._due_ms = 0
        self._place: Any = None  # where and after which outages the last cycle ran
        self._resumed = 0  # the world's count when that was last looked at
        self._notice = Notice(1 + place, self)

    def __repr__(self) -> str:
        return "<task %s: %s>" % (self.name, self.state())

    def state(self, alive: Any = None) -> str:
        """`alive`: the numbers of all threads, for those who ask of many tasks."""
        # Looks for the thread, too: one that was ended by force could not say so.
        if self._run is None or not self._has_thread(alive):
            return "stopped"
        return "safe" if self._raised else "former" if self._fell_back else "runs"

    def _has_thread(self, alive: Any) -> bool:
        """A new one may have begun since `alive` was asked for, and before `change` has its number:
        it runs already."""
        if self._thread is None or (alive is not None and self._thread in alive):
            return True
        return self._thread in [thread["thread"] for thread in eidolon.threads()]

    def status(self, alive: Any = None) -> "dict[str, Any]":
        state = self.state(alive)
        return {
            "state": state,
            "period_ms": self.ms,
            "runs": self.runs,
            "missed": self.missed,
            "failed": self.failed,
            "late_ms": self.late_ms,
            "late_ms_max": self.late_ms_max,
            "overdue_ms": 0 if state == "stopped" else max(0, now_ms() - self._due_ms),
            "takeovers": self.takeovers,
            "outages": self.outages,
            "gap_ms": self.gap_ms,
            "gap_ms_max": self.gap_ms_max,
            "error": self.error,
        }

    def stop(self) -> None:
        """The scan that is due next does not run; `safe` does, once."""
        if self.state() == "stopped":  # a thread that was ended by force could not say so
            self._notice.renew("stopped", 0)
        self._run = None
        _end_what_hangs()

    def leave(self) -> None:
        """Its program has no such task any more. What others write is left to them."""
        self._leaves, self.error = True, "the program has no task %s any more" % self.name
        self.stop()

    def has_left(self) -> bool:
        return self._leaves and self.state() == "stopped"

    def waits_for_first(self) -> bool:
        return self._is_new and self.state() != "stopped"

    def _lets_new_tasks_pass(self) -> bool:
        """A scan that was ended may hang again, and the lock does not keep waiters in order."""
        return self._raised and not self._is_new and any(task.waits_for_first() for task in tasks)

    def change(self, version: _Version) -> None:
        self._next, self._leaves = version, False
        if self.state() != "stopped":
            _end_what_hangs()
            return
        self._is_new = True
        self._thread, self._due_ms = None, now_ms()
        self._run = run = object()
        try:
            _end_what_hangs()  # only now, so that the task that hung finds this one waiting
            self._thread = start_thread(self._main, (run,))
        except BaseException:
            self._run = None
            raise

    def _main(self, run: object) -> None:
        eidolon.schedule()
        _control.name("task " + self.name)
        if self._run is run:
            self._thread, self._due_ms = thread_number(), now_ms()
            self._place = eidolon.node(), eidolon.time_off()
            self._notice.renew("runs", self._due_ms)
            self._outages = outages.look()
        try:
            while self._run is run:
                wait_us = self._wait_us()
                if wait_us > 0:
                    time.sleep(wait_us / 1e6)
                    continue
                hurries = _hurries
                if self._lets_new_tasks_pass():
                    time.sleep(FIRST_SCAN_LOOK_MS / 1000)
                    continue
                error = None
                with _turn:
                    if self._run is run:
                        self._hurries, due_ms = hurries, self._due_ms
                        error = self._cycle(due_ms)
                        outages.next_scans[run] = self._due_ms, self.ms
                        self._is_new = False
                        self._notice.renew(self.state((self._thread,)), self._due_ms)
                        lead.learn(due_ms, _control.was_early(), _shortest_ms)
                if error is not None:
                    eidolon.tell(error)
                if self._wait_us() <= 0:
                    time.sleep(HAND_ON_US / 1e6)
        except SystemExit:
            pass
        finally:
            outages.next_scans.pop(run, None)
            if self._run is None or self._run is run:
                self._run = None
                self._notice.renew("stopped", 0)
                while self._leaves and any([task.waits_for_first() for task in tasks]):
                    time.sleep(FIRST_SCAN_LOOK_MS / 1000)  # it may write what this one did
                hurries = _hurries
                with _turn:
                    self._hurries = hurries
                    for image in images:
                        image.undo()
                    self._run_safe()
                    for image in images:
                        for table in image.tables if self._leaves else ():
                            table.leave_to_others(self)
                        image.give()

    def _wait_us(self) -> int:
        """Until the next cycle is begun."""
        return self._due_ms * 1000 - lead.us - time.monotonic_ns() // 1000

    def _cycle(self, due_ms: int) -> Any:
        """One scan. Returns an exception that nobody was told of yet."""
        try:
            self._change_version()
            self._account()
            for image in images:
                image.take()
            error = self._scan(due_ms)
            for image in images:
                image.give()
            return error
        except MemoryError as error:  # of the account itself: the next cycle may find room
            self.failed += 1
            return error

    def _change_version(self) -> None:
        new, self._next = self._next, None
        if new is None:
            return
        if self._version is not None and self._version.proved:
            self._former = self._version
        self._version = new
        lead.forget()
        self._fell_back = self._raised = False

    def _account(self) -> None:
        late_ms = max(0, now_ms() - self._due_ms)
        period_ms = self._version.ms
        missed = late_ms // period_ms
        self._due_ms += (missed + 1) * period_ms  # first: what follows needs memory
        self.missed += missed
        self.late_ms, self.late_ms_max = late_ms, max(self.late_ms_max, late_ms)
        resumed = _control.resumed()
        if resumed != self._resumed:
            self._note_place(late_ms)
            self._resumed = resumed
        count = outages.look()
        if count != self._outages:
            self._outages, missed = count, 0
            self.outages += 1
        self.dt = ((self.ms or period_ms) + missed * period_ms) / 1000
        self.ms = period_ms

    def _note_place(self, late_ms: int) -> None:
        place = eidolon.node(), eidolon.time_off()
        if place != self._place:
            self.takeovers += 1
            self.gap_ms = late_ms + round((place[1] - self._place[1]) * 1000)
            self.gap_ms_max = max(self.gap_ms_max, self.gap_ms)
            self._place = place

    def _call(self, function: Any, limit_ms: Any, due_ms: int = 0) -> None:
        scanning[_thread.get_ident()], self._begun = self, (thread_number(), now_ms())
        try:
            outages.is_scanning = True
            _control.call(self._enter, function, limit_ms, due_ms)
        finally:
            self._begun = None
            scanning.clear()
            try:
                outages.look()
            finally:
                outages.is_scanning = False

    def _enter(self, function: Any) -> None:
        """Only from here on does `_control.hurry` reach the call."""
        if self._hurries != _hurries:
            self._hurry()
        function(self)

    def _hurry(self) -> None:
        begun = self._begun
        if begun is not None:
            thread, begun_ms = begun
            may_ms = min(max(self.ms, UNRETURNED_MS_MIN), UNRETURNED_MS_MAX)
            _control.hurry(thread, max(0, begun_ms + may_ms - now_ms()))

    def _scan(self, due_ms: int) -> Any:
        untold = None
        while True:
            version = self._version
            try:
                self._call(version.scan, version.limit_ms, due_ms)
            except Exception as error:
                for image in images:
                    image.undo()
                self.failed += 1
                self.error = _text(error)
                if not self._raised:
                    untold = error
                if self._former is None:
                    self._raised = True
                    self._run_safe()
                    return untold
                self._version, self._former, self._fell_back = self._former, None, True
            else:
                version.proved, self._raised = True, False
                if self._is_new:
                    self._note_writes()
                self.runs += 1
                return untold

    def _note_writes(self) -> None:
        self.writes = [
            (image.name, table.name, at)
            for image in images
            for table in image.tables
            for at in list(table._set)
        ]

    def _run_safe(self) -> None:
        """Runs the task's `safe`. Where that raises too, what last went out stays."""
        if self._version is None or self._version.safe is None:
            return
        try:
            self._call(self._version.safe, self._version.limit_ms)
        except Exception as error:
            for image in images:
                image.undo()
            self.error = ((self.error or "") + _text(error))[-ERROR_BYTES_MAX:]


def _shortest_ms() -> int:
    return min([known.ms for known in tasks if known._run and known.ms], default=PERIOD_MS_MAX)


def _end_what_hangs() -> None:
    """A scan, or its `safe`, that still runs when it has had its time is ended, whosever it is."""
    global _hurries
    _hurries += 1
    for known in tasks:
        known._hurry()


def _place_for(name: str) -> Task:
    for known in tasks:
        if known.name == name:
            return known
    if len(tasks) < TASKS_MAX:
        tasks.append(Task(name, len(tasks)))
        return tasks[-1]
    for place, known in enumerate(tasks):
        if known.has_left():
            tasks[place] = Task(name, place)
            return tasks[place]
    raise RuntimeError("a session has at most %d tasks" % TASKS_MAX)


def task(ms: int, safe: Any = None, limit_ms: Any = None) -> Any:
    """Makes a function a task that runs every `ms` milliseconds, with the Task as its argument.
    `safe`, a function likewise, runs in place of a scan that raised, and when the task stops.
    `limit_ms`: a scan that has not returned by then is ended, as if it had raised; None: it is not.
    A function of the same name takes the place of the one before, between two scans."""
    if not isinstance(ms, int):
        raise TypeError("a task needs its period in whole milliseconds: @task(100)")
    if not 0 < ms <= PERIOD_MS_MAX:
        raise ValueError("a task's period is 1 to %d ms, not %d" % (PERIOD_MS_MAX, ms))
    if limit_ms is not None and not (isinstance(limit_ms, int) and 0 < limit_ms <= PERIOD_MS_MAX):
        raise ValueError("limit_ms is 1 to %d ms, not %r" % (PERIOD_MS_MAX, limit_ms))

    def define(scan: Any) -> Task:
        known = _place_for(scan.__name__)
        defines(known, scan)
        known.change(_Version(ms, scan, safe, limit_ms))
        return known

    return define


def status() -> "dict[str, dict[str, Any]]":
    """The account of each task of this session, by its name; what is forced, as "! FORCED"; the
    commands at which scans raised, as "! DROPPED", until their alarms are acknowledged."""
    forced = {
        "%s %s[%d]" % (image.name, table.name, at): value
        for image in images
        for table in image.tables
        for at, value in table.forced.items()
    }
    told = {"! FORCED": forced} if forced else {}
    if dropped():
        told["! DROPPED"] = dropped()
    told.update({known.name: known.status() for known in tasks})
    return told
