"""A session's `sys.stdin`, `sys.stdout` and `sys.stderr`.

The personality decides by the thread where bytes go and come from. So nothing that is written may
wait in a buffer, and what was read ahead belongs to one job."""

from __future__ import annotations

import io
import sys

import _world

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, TextIO


class Stream(io.RawIOBase):
    number, name = 0, ""

    def fileno(self) -> int:
        return self.number


class Output(Stream):
    number, name = 1, "<stdout>"
    write: Any = _world.write_output

    def writable(self) -> bool:
        return True


class Errors(Output):
    number, name = 2, "<stderr>"
    write = _world.write_errors


class Input(Stream):
    name = "<stdin>"

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return _world.wait(_world.READ, 0, buffer)


def input_of_job() -> TextIO:
    from _sessions.session import current

    job = current()
    if job.input is None:
        job.input = io.TextIOWrapper(io.BufferedReader(Input()), "utf-8", "surrogateescape")
    return job.input


class StandardInput:
    """Stands for the input of whichever job uses it."""

    def __getattr__(self, name: str) -> Any:
        return getattr(input_of_job(), name)

    def __iter__(self) -> TextIO:
        return input_of_job()

    def __next__(self) -> str:
        return next(input_of_job())

    def __enter__(self) -> StandardInput:
        return self

    def __exit__(self, *error: object) -> None:
        input_of_job().close()

    def __repr__(self) -> str:
        return repr(input_of_job())


io.TextIOBase.register(StandardInput)
standard_input = StandardInput()


def make() -> dict[str, object]:
    """By their names in `sys`."""
    made: dict[str, object] = {"stdin": standard_input}
    raws: tuple[tuple[str, Any], ...] = (("stdout", Output()), ("stderr", Errors()))
    for name, raw in raws:
        made[name] = io.TextIOWrapper(raw, "utf-8", "backslashreplace", "\n", write_through=True)
    return {**made, **{f"__{name}__": stream for name, stream in made.items()}}


def mend() -> None:
    """What one program has closed, or dropped, the next one finds open."""
    for name in ("stdout", "stderr"):
        stream = getattr(sys, name, None)
        if stream is None or isinstance(stream, io.IOBase) and is_closed(stream):
            setattr(sys, name, make()[name])


def is_closed(stream: io.IOBase) -> bool:
    try:
        return stream.closed
    except ValueError:  # its buffer was detached
        return True
