"""This session's tasks, images, alarms and trends, for a window that shows them and acts on them.

The desktop calls this from a thread of another session. So nothing is imported later on: that
would be a second copy. What is done here a program may do at any time, too; it counts from the next
scan on.
"""

from __future__ import annotations

import eidolon

from .alarms import _alarms, acknowledge, alarms
from .image import Image, images
from .limits import SHOWN_MAX
from .tasks import tasks
from .trends import _trends

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

WRITTEN = ("coils", "registers", "inputs")  # by clients, and so by people at a window


def look() -> "list[list[Any]]":
    """[kind, name, ...] of each thing; a kind and the names behind it are there once.

    task: name, state, period_ms, runs, missed, failed, seconds for which a scan is overdue
    error: the task's name, its last traceback
    image: name, quality and error (None if it has none), its tables
    value: image, table, place, value, whether it is forced, whether clients write it
    alarm: name, state, since when in ms, times
    trend: name, seconds of a stretch"""
    told: "list[list[Any]]" = []
    alive = [thread["thread"] for thread in eidolon.threads()]
    for task in list(tasks):
        now = task.status(alive)
        counts = [now[name] for name in ("state", "period_ms", "runs", "missed", "failed")]
        told.append(["task", task.name] + counts + [now["overdue_ms"] // 1000])
        if task.error:
            told.append(["error", task.name, task.error])
    for image in list(images):
        quality, error = getattr(image, "quality", None), getattr(image, "error", None)
        tables = [table.name for table in image.tables]
        told.append(["image", image.name, quality, error, tables])
        for table in image.tables:
            writable = isinstance(image, Image) and table.name in WRITTEN
            for at in sorted(table.used)[:SHOWN_MAX]:
                value, forced = table.forced.get(at, table[at]), at in table.forced
                told.append(["value", image.name, table.name, at, value, forced, writable])
    for alarm in alarms():
        since_ms = int(alarm["since"] * 1000)
        told.append(["alarm", alarm["name"], alarm["state"], since_ms, alarm["times"]])
    for trend in list(_trends.values()):
        told.append(["trend", trend.name, trend.seconds])
    return told


def runs() -> bool:
    """Does any task run?"""
    alive = [thread["thread"] for thread in eidolon.threads()]
    return any([task.state(alive) != "stopped" for task in list(tasks)])


def notices_outages() -> bool:
    """`eidolon upgrade` looks for this: the module of release 0.8 and earlier did not."""
    return True


def trend_rows(name: str, ended: int) -> Any:
    """(how many stretches have ended, the last SHOWN_MAX rows); None: as many as `ended`, or there
    is no such trend."""
    trend = _trends.get(name)
    if trend is None or trend.ended == ended:
        return None
    return trend.ended, trend.read(SHOWN_MAX)


def see(name: Any) -> None:
    """Acknowledges an alarm; None: all."""
    if name is None:
        acknowledge()
    elif name in _alarms:
        _alarms[name].acknowledge()


def _table(image_name: Any, name: Any) -> Any:
    for image in images:
        for table in image.tables:
            if (image.name, table.name) == (image_name, name):
                return image, table
    raise ValueError("there is no %s of %s any more" % (name, image_name))


def force(image_name: Any, name: Any, at: Any, value: Any) -> None:
    """None: it is no longer forced."""
    _, table = _table(image_name, name)
    if value is not None:
        table.force(at, value)
    elif at in table.forced:
        table.unforce(at)


def write(image_name: Any, name: Any, at: Any, value: Any) -> None:
    """As a client does."""
    image, table = _table(image_name, name)
    if name not in WRITTEN or not isinstance(image, Image):
        raise ValueError("%s are written by the program: they can only be forced" % name)
    if name == "registers" and any(block.overlaps(at, 1) for block in image.blocks):
        raise ValueError("register %s is a part of a block of commands" % at)
    value = table.checked(at, value)
    with image.lock:
        table.write(at, value)


def stop() -> None:
    """Each task's `safe` runs once more."""
    for task in list(tasks):
        task.stop()
