"""Names that MicroPython had, and that programs for the worlds of earlier releases use."""

from __future__ import annotations

import builtins
import gc
import os
import sys
import time

import _world

from _sessions import imports, process, programs, session

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from typing import Any, TextIO

TICKS = 1 << 62  # after so many they begin again
KIND_BITS = 0o170000  # of a file's mode
UNSENT_S, UNSENT_LOOK_S = 10, 0.01  # for which `asyncio.run` waits at its end for a silent peer

plain_mktime: Any = time.mktime


def print_exception(error: BaseException, file: TextIO | None = None) -> None:
    print(programs.words_of(error), end="", file=file)


def mktime(parts: Any, /) -> float:
    """The inverse of localtime. Of eight parts, without that about summer, it is a whole number."""
    is_short = type(parts) in (tuple, list) and len(parts) == 8
    return int(plain_mktime((*parts, -1))) if is_short else plain_mktime(parts)


def free_bytes() -> int:
    return session.fact(_world.FACT_MEMORY) - session.fact(_world.FACT_MEMORY_USED)


def threshold(allocated: int | None = None, /) -> int | None:
    """CPython counts objects, not bytes: there is none, whatever is asked for."""
    return -1 if allocated is None else None


def entries(folder: str = ".", /) -> Iterator[tuple[str, int, int, int]]:
    for name in os.listdir(folder):
        facts = os.lstat(os.path.join(folder, name))
        yield name, facts.st_mode & KIND_BITS, facts.st_ino, facts.st_size


def execute_file(path: str, names: Any = None, local_names: Any = None, /) -> None:
    if names is None:
        names, local_names = sys._getframe(1).f_globals, sys._getframe(1).f_locals
    with open(path, "rb") as file:
        code = compile(programs.decoded(file.read()), path, "exec", dont_inherit=True)
    exec(code, names, local_names)


class ThreadSafeFlag:
    """Any thread sets it; one task waits for it."""

    def __init__(self) -> None:
        self.is_set = False
        self.waiting: Any = None

    def set(self) -> None:
        self.is_set = True
        waiting = self.waiting
        if waiting is not None:
            waiting.get_loop().call_soon_threadsafe(lambda: waiting.done() or waiting.set_result(0))

    def clear(self) -> None:
        self.is_set = False

    async def wait(self) -> None:
        self.waiting = imports.shared["asyncio"].get_running_loop().create_future()
        try:
            if not self.is_set:
                await self.waiting
        finally:
            self.waiting = None
        self.is_set = False


def extend_asyncio(asyncio: Any) -> None:
    def write(writer: Any, content: Any) -> None:
        plain_write(writer, content.encode() if type(content) is str else content)

    async def write_and_drain(writer: Any, content: Any, off: int = 0, sz: int = -1) -> None:
        content = content.encode() if type(content) is str else content
        writer.write(content[off:] if sz < 0 else content[off:off + sz])
        await writer.drain()

    async def close(writer: Any) -> None:
        writer.close()
        await writer.wait_closed()

    async def read_into(reader: Any, buffer: Any) -> int:
        content = await reader.read(len(buffer))
        buffer[:len(content)] = content
        return len(content)

    def end_tasks(loop: Any) -> None:
        """What was written before `close` is sent, while its peer takes any of it."""
        cancel_all(loop)
        least, until = None, 0.0
        while left := sum(one.get_write_buffer_size() for one in list(
                getattr(loop, "_transports", {}).values()) if one.is_closing()):
            if left != least:
                least, until = left, time.monotonic() + UNSENT_S
            elif time.monotonic() > until:
                break
            loop.run_until_complete(asyncio.sleep(UNSENT_LOOK_S))

    cancel_all, asyncio.runners._cancel_all_tasks = asyncio.runners._cancel_all_tasks, end_tasks
    vars(asyncio).update(sleep_ms=lambda ms: asyncio.sleep(ms / 1000),
                         wait_for_ms=lambda what, ms: asyncio.wait_for(what, ms / 1000),
                         ThreadSafeFlag=ThreadSafeFlag)
    writers = asyncio.StreamWriter
    plain_write, writers.write, writers.aclose = writers.write, write, close
    writers.awrite = writers.awritestr = write_and_drain
    asyncio.StreamReader.readinto = read_into


def extend_socket(socket: Any) -> None:
    """A socket is read and written as a file; so it takes texts, too."""
    def read(own: Any, count: int = -1, /, *, ends: bytes = b"") -> bytes | None:
        """So many bytes, or all until the end. None: it does not block, and has none."""
        content = bytearray()
        while len(content) != count and not (ends and content.endswith(ends)):
            try:
                piece = own.recv(1 if ends else 4096 if count < 0 else count - len(content))
            except BlockingIOError:
                return bytes(content) or None
            content += piece
            if not piece or own.type == socket.SOCK_DGRAM:
                break
        return bytes(content)

    def read_into(own: Any, buffer: Any, count: int | None = None) -> int | None:
        content = read(own, len(buffer) if count is None else min(count, len(buffer)))
        if content is None:
            return None
        buffer[:len(content)] = content
        return len(content)

    def write(own: Any, content: Any) -> Any:
        try:
            return own.send(content.encode() if isinstance(content, str) else content)
        except BlockingIOError:
            return None

    socket.socket.read, socket.socket.readinto, socket.socket.write = read, read_into, write
    socket.socket.readline = lambda own, count=-1: read(own, count, ends=b"\n")
    process.part_sockets(socket)


def install() -> None:
    vars(time).update(
        sleep_ms=lambda ms: time.sleep(max(ms, 0) / 1e3),
        sleep_us=lambda us: time.sleep(max(us, 0) / 1e6),
        ticks_ms=lambda: time.monotonic_ns() // 1_000_000,
        ticks_us=lambda: time.monotonic_ns() // 1000,
        mktime=mktime,
        ticks_cpu=time.monotonic_ns,
        ticks_add=lambda ticks, more: (ticks + more) % TICKS,
        ticks_diff=lambda late, early: (late - early + TICKS // 2) % TICKS - TICKS // 2)
    vars(sys).update(print_exception=print_exception)
    vars(gc).update(mem_free=free_bytes, mem_alloc=lambda: session.fact(_world.FACT_MEMORY_USED),
                    threshold=threshold)
    vars(os).update(ilistdir=entries)
    vars(builtins).update(const=lambda value: value, execfile=execute_file)
    imports.after_import.update(asyncio=extend_asyncio, socket=extend_socket)
