"""Names that MicroPython had, and that programs for the worlds of earlier releases use."""

from __future__ import annotations

import builtins
import gc
import sys
import time

import _world

from _sessions import imports, programs, session

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any, TextIO

TICKS = 1 << 62  # after so many they begin again


def print_exception(error: BaseException, file: TextIO | None = None) -> None:
    print(programs.words_of(error), end="", file=file)


def free_bytes() -> int:
    return session.fact(_world.FACT_MEMORY) - session.fact(_world.FACT_MEMORY_USED)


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
    async def write_and_drain(writer: Any, content: bytes) -> None:
        writer.write(content)
        await writer.drain()

    async def read_into(reader: Any, buffer: Any) -> int:
        content = await reader.read(len(buffer))
        buffer[:len(content)] = content
        return len(content)

    vars(asyncio).update(sleep_ms=lambda ms: asyncio.sleep(ms / 1000),
                         wait_for_ms=lambda what, ms: asyncio.wait_for(what, ms / 1000),
                         ThreadSafeFlag=ThreadSafeFlag)
    asyncio.StreamWriter.awrite = write_and_drain
    asyncio.StreamReader.readinto = read_into


def install() -> None:
    vars(time).update(
        sleep_ms=lambda ms: time.sleep(max(ms, 0) / 1e3),
        sleep_us=lambda us: time.sleep(max(us, 0) / 1e6),
        ticks_ms=lambda: time.monotonic_ns() // 1_000_000,
        ticks_us=lambda: time.monotonic_ns() // 1000,
        ticks_cpu=time.monotonic_ns,
        ticks_add=lambda ticks, more: (ticks + more) % TICKS,
        ticks_diff=lambda late, early: (late - early + TICKS // 2) % TICKS - TICKS // 2)
    vars(sys).update(print_exception=print_exception)
    vars(gc).update(mem_free=free_bytes, mem_alloc=lambda: session.fact(_world.FACT_MEMORY_USED))
    vars(builtins).update(const=lambda value: value)
    imports.after_import["asyncio"] = extend_asyncio
