"""What CPython's `_control` has (objects/cpython/modules), and MicroPython in other places."""

import _thread
import io
import select

import _control

STREAM_POLL = 3  # what an object that is polled is asked


class _Bell(io.IOBase):
    def __init__(self) -> None:
        self._rings = False

    def ring(self) -> None:
        self._rings = True
        select.wake()

    def hush(self) -> None:
        self._rings = False

    def ioctl(self, request: int, flags: int) -> int:
        if request != STREAM_POLL:
            return -1
        return flags if self._rings else 0


start_thread = getattr(_control, "start_thread", _thread.start_new_thread)
thread_number = getattr(_control, "thread_number", _thread.get_ident)
Poll = getattr(_control, "Poll", select.poll)
Bell = getattr(_control, "Bell", _Bell)
RINGS = select.POLLIN | getattr(select, "WAKES", 0)  # for which a bell is polled
