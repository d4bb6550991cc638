"""A coupler in the field, whose registers and bits the program reads and writes, as Modbus' client.

Each scan that ends causes one exchange, in the device's own thread: outputs are written, then the
heartbeat, then inputs are read for the next scan. So a device hears nothing from a program that
stands still, and its own watchdog notices. It notices as well that the cluster has lost its
majority: what leaves the world is committed, and without a majority nothing leaves. The watchdog
thus measures the time since the last commit.

A scan that raised writes nothing, not even the heartbeat, unless its `safe` has set outputs here.

A gap is an outage, or a time in which the device was bad. After one the inputs are bad until they
are read again, and nothing is written until each task that sets outputs has seen those: it would
undo what the device's watchdog has switched off.

A connection that was of use and ended has a new one at once. Where it brought nothing, or a wrong
answer, the device has RECONNECT_MS from one connection to the next: couplers have few.
"""

from __future__ import annotations

import _thread
import time

import _control
import eidolon
from _control import start_thread

from .client import Client
from .clock import Standstill, now_ms
from .image import Table, bit, images, word
from .limits import (
    DEVICES_MAX,
    FIRST_ANSWER_MS,
    READ_BITS_MAX,
    READ_WORDS_MAX,
    RECONNECT_MS,
    REPLY_MS,
    WRITE_BITS_MAX,
    WRITE_WORDS_MAX,
)
from .outage import outages
from .rtu import NoReply, RtuClient

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_devices: "dict[Any, Device]" = {}


class Device:
    """`inputs`, `outputs`: words, from 0 on; `input_bits`, `output_bits`: likewise; `quality`: of
    what was read, when the scan began: good, stale or bad; `error`: why it is bad, or why the last
    exchange failed; None: neither."""

    def __init__(self, address: str, port: int, unit: int) -> None:
        self.quality = "bad"
        self.error: Any = None
        self.lock = _thread.allocate_lock()  # held for what both threads touch
        self.name = "device %s:%d/%d" % (address, port, unit)
        self._peer = address, port, unit
        self._client = Client(*self._peer)
        self._client_reply_ms: Any = None  # what _reply_ms was when it was made
        self._asked = _thread.allocate_lock()  # is released when an exchange is due
        self._asked.acquire()
        self._waits_from_ms: Any = now_ms()  # for an answer; None: it does not
        self._standstill = Standstill()
        self._tried = _thread.allocate_lock()  # is released when an exchange has ended
        self._tried.acquire()
        self._fails = False  # the last exchange did, or the last write
        self._write_fails = False
        self._is_proved = False  # the connection has brought an answer
        self._connect_from_ms = 0
        self._read: Any = None  # (function, first, count) of the words and of the bits
        self._write: Any = None  # (first, count) likewise
        self._heard = self._raised = False
        self._driven = False  # the program has set an output: before that it has nothing to write
        self._beat = self._beat_told = 0  # scans that ended well
        self._thread: Any = None
        self._breaks = 0  # how often the inputs became bad without an outage
        # `_gaps` of the newest inputs; of those that the present scan has; and of those from which
        # the outputs were computed.
        self._heard_gaps = self._scan_gaps = self._given_gaps = self._gaps()
        self._awaited: "dict[Any, int]" = {}  # tasks that have yet to see new inputs: their `runs`

    def __repr__(self) -> str:
        return "<%s: %s>" % (self.name, self.quality)

    def change(self, read: Any, write: Any, options: Any, reply_ms: Any) -> None:
        """`reply_ms` is None for Modbus TCP."""
        with self.lock:
            self._reply_ms = reply_ms
            if read != self._read:
                self.inputs = Table("inputs", word, 0, read[0][2])
                self.input_bits = Table("input_bits", bit, False, read[1][2])
                self._read, self._heard = read, False
                self._breaks += 1
            if write != self._write:
                self.outputs = Table("outputs", word, 0, write[0][1])
                self.output_bits = Table("output_bits", bit, False, write[1][1])
                self._write, self._driven = write, False
            self.tables = self.inputs, self.input_bits, self.outputs, self.output_bits
            self._heartbeat, self._setup, self._safe, self._stale_ms, self._bad_ms = options

    def start(self) -> None:
        """Does nothing while its thread runs; that may have been ended from outside."""
        if self._thread not in [thread["thread"] for thread in eidolon.threads()]:
            self._thread = start_thread(self._main, ())

    def wait_first(self) -> None:
        """Until there are inputs for the next scan, or it is known why not, or for so long."""
        self._fails, end_ms = False, now_ms() + FIRST_ANSWER_MS
        self._ask()
        while not self._is_read() and not self._fails and now_ms() < end_ms:
            self._tried.acquire(True, max(0, end_ms - now_ms()) / 1000)

    def _gaps(self) -> "tuple[int, int]":
        return outages.look(), self._breaks

    def _is_read(self) -> bool:
        return self._heard and self._heard_gaps == self._gaps()

    def _check_wait(self) -> int:
        """Returns for how many ms an answer is due, and counts a break if that is too long. The
        caller holds the lock."""
        now = now_ms()  # first: a failover can come between any two lines
        if self._standstill.was() and self._waits_from_ms is not None:
            self._waits_from_ms = now_ms()
        waits_ms = 0 if self._waits_from_ms is None else max(0, now - self._waits_from_ms)
        if waits_ms > self._bad_ms:
            self._breaks = self._heard_gaps[1] + 1
        return waits_ms

    # --- what tasks call, around each scan

    def take(self) -> None:
        with self.lock:
            waits_ms = self._check_wait()
            if self._scan_gaps != self._heard_gaps:
                self._scan_gaps = self._heard_gaps
                writers = {*self.outputs.used.values(), *self.output_bits.used.values()}
                self._awaited = {task: task.runs for task in writers if task is not None}
            if self._heard and self._heard_gaps[0] != outages.look():
                self.quality = "bad"
                self.error = self.error or "not read since an outage"
                self._hear(self._safe)
            elif not self._is_read():
                self.quality = "bad"
                self.error = self.error or "no answer for %d ms" % waits_ms
                self._hear(self._safe)
            else:
                self.quality = "stale" if waits_ms > self._stale_ms else "good"
                self.error = self.error if self._fails else None
            self._see_whether_driven()
            for table in self.tables:
                table._take()

    def _hear(self, told: Any) -> None:
        """Words and bits come in with the next scan. The caller holds the lock."""
        for table, values in zip((self.inputs, self.input_bits), told):
            for at, value in enumerate(values or ()):
                table.write(at, value)

    def _is_set(self) -> bool:
        return bool(self.outputs._set or self.output_bits._set)

    def _see_whether_driven(self) -> None:
        is_forced = self.outputs.forced or self.output_bits.forced
        is_set = self._is_set() or self.outputs._assigned or self.output_bits._assigned
        has_none = not len(self.outputs) and not len(self.output_bits)
        self._driven = bool(self._driven or is_set or is_forced or has_none)

    def _have_writers_scanned(self) -> bool:
        if self._awaited:
            present = {*self.outputs._set.values(), *self.output_bits._set.values()}
            self._awaited = {
                task: runs for task, runs in self._awaited.items()
                if task.runs == runs and task not in present and task.state() != "stopped"}
        return not self._awaited

    def give(self) -> None:
        with self.lock:
            self._see_whether_driven()
            if not self._raised or self._is_set():
                self._beat += 1
                if self._have_writers_scanned():
                    self._given_gaps = self._scan_gaps
            self._raised = False
            for table in self.tables:
                table._give()
            if self._waits_from_ms is None:
                self._waits_from_ms = now_ms()
            self._ask()

    def _ask(self) -> None:
        if self._asked.locked():
            self._asked.release()

    def undo(self) -> None:
        with self.lock:
            self._raised = True
            for table in self.tables:
                table._undo()

    # --- the device's thread

    def _main(self) -> None:
        eidolon.schedule()
        _control.name(self.name)
        try:
            while True:
                self._exchange()
                if self._tried.locked():
                    self._tried.release()
                self._asked.acquire()
        finally:
            self._client.close()

    def _update_framing(self) -> None:
        reply_ms = self._reply_ms
        if reply_ms != self._client_reply_ms:
            self._client.close()
            self._client = RtuClient(*self._peer, reply_ms) if reply_ms else Client(*self._peer)
            self._client_reply_ms, self._connect_from_ms = reply_ms, 0

    def _exchange(self) -> None:
        self._update_framing()
        while True:
            was_open = self._client.is_open()
            if not was_open:
                time.sleep(max(0, self._connect_from_ms - now_ms()) / 1000)
            try:
                self._client.in_turn(self._talk)
                self._fails, self._is_proved = self._write_fails, True
                if self.quality != "bad" and not self._fails:  # else a scan may be about to ask why
                    self.error = None
                return
            except Exception as error:
                self._client.close()  # the next exchange begins with the set-up
                self.error = "%s: %s" % (type(error).__name__, error)
                self._fails = True
                if self._is_proved and not self._client.lies:
                    self._connect_from_ms = 0
                elif isinstance(error, NoReply):  # the other units get the line meanwhile
                    self._connect_from_ms = now_ms() + RECONNECT_MS
                if not was_open or not isinstance(error, OSError):
                    return
                # The connection may have ended long ago: a new one tells.

    def _write_if_current(self, given_gaps: Any, write: Any, address: int, values: Any) -> None:
        with self.lock:
            self._check_wait()
        if given_gaps == self._gaps():
            self._write_fails = True
            write(address, values)
            self._write_fails = False

    def _talk(self) -> None:
        if self._driven and self._beat != self._beat_told:
            # Without a quorum a write would wait in the log, and leave when the quorum returns.
            eidolon.commit()
        with self.lock:
            given_gaps = self._given_gaps
            beat, read, write, heartbeat = self._beat, self._read, self._write, self._heartbeat
            has_news = self._driven and beat != self._beat_told
            words, bits = [
                [table.seen(at) for at in range(len(table))]
                for table in (self.outputs, self.output_bits)
            ]
        if not self._client.is_open():
            self._connect_from_ms, self._is_proved = now_ms() + RECONNECT_MS, False
            self._client.open(self._bad_ms / 1000)
            for address, value in self._setup:
                self._client.write_one(address, value)
        if has_news:
            if words:
                self._write_if_current(given_gaps, self._client.write, write[0][0], words)
            if bits:
                self._write_if_current(given_gaps, self._client.write_bits, write[1][0], bits)
            if heartbeat is not None:
                self._write_if_current(given_gaps, self._client.write_one, heartbeat, beat & 65535)
            self._beat_told = beat
        asked_outages, breaks = self._gaps()
        if not read[0][2] and not read[1][2] and self._heard and breaks != self._heard_gaps[1]:
            self._client.probe(*((1, write[1][0]) if bits else
                                 (3, write[0][0] if words else heartbeat or 0)))
        told = (
            self._client.read(*read[0]) if read[0][2] else (),
            self._client.read_bits(*read[1]) if read[1][2] else (),
        )
        with self.lock:
            if read != self._read or asked_outages != outages.look():
                return
            self._check_wait()
            self._heard_gaps = asked_outages, self._breaks
            self._hear(told)
            self._heard = True
            self._waits_from_ms = None if self._asked.locked() else now_ms()


def _range(name: str, registers: Any, count_max: int) -> Any:
    address, count = registers
    if not (0 <= address and 0 <= count <= count_max and address + count <= 65536):
        raise ValueError("%s is (first address, count), with a count up to %d" % (name, count_max))
    return address, count


def _safe_values(name: str, kind: Any, values: Any, count: int) -> Any:
    if values is None:
        return None
    if len(values) != count:
        raise ValueError("%s has %d values for %d inputs" % (name, len(values), count))
    return [kind("%s[%d]" % (name, at), value) for at, value in enumerate(values)]


def _reply_timeout(framing: str, reply_ms: Any, unit: int) -> Any:
    if framing not in ("tcp", "rtu"):
        raise ValueError('framing is "tcp" (Modbus TCP) or "rtu" (RTU over TCP)')
    if framing == "tcp":
        if reply_ms is not None:
            raise ValueError('reply_ms is for framing="rtu"; Modbus TCP waits for bad_ms')
        return None
    if unit == 0:
        raise ValueError("unit 0 is a broadcast on a serial line, and gets no reply: use 1 to 255")
    if reply_ms is not None and not 1 <= reply_ms <= 60000:
        raise ValueError("reply_ms is 1 to 60000")
    return reply_ms or REPLY_MS


def device(
    address: str,
    read: Any = (0, 0),
    write: Any = (0, 0),
    heartbeat: Any = None,
    safe: Any = None,
    setup: Any = (),
    function: int = 3,
    stale_ms: int = 200,
    bad_ms: int = 1000,
    port: int = 502,
    unit: int = 1,
    read_bits: Any = (0, 0),
    write_bits: Any = (0, 0),
    safe_bits: Any = None,
    bits_function: int = 2,
    framing: str = "tcp",
    reply_ms: Any = None,
) -> Device:
    """Reads and writes a device's registers and bits with each scan. `read`, `write`: the first
    register and their count; `function`: 3 reads holding registers, 4 input registers. `read_bits`,
    `write_bits`: likewise; `bits_function`: 1 reads coils, 2 discrete inputs. `heartbeat`: a
    register that counts scans. `safe`, `safe_bits`: what is read while the device does not answer;
    None: what it was. `setup`: pairs of a register and a value, written first on each connection.
    `framing`: "rtu" for a unit behind a serial device server; `reply_ms`: how long it may take.
    Waits for the first answer of a new device, a second at most.
    Called again for the same device it gives the same object, with the settings now named."""
    read, write = _range("read", read, READ_WORDS_MAX), _range("write", write, WRITE_WORDS_MAX)
    read_bits = _range("read_bits", read_bits, READ_BITS_MAX)
    write_bits = _range("write_bits", write_bits, WRITE_BITS_MAX)
    if function not in (3, 4):
        raise ValueError("function is 3 (holding registers) or 4 (input registers)")
    if bits_function not in (1, 2):
        raise ValueError("bits_function is 1 (coils) or 2 (discrete inputs)")
    if not 0 <= stale_ms <= bad_ms or bad_ms == 0:
        raise ValueError("a device is stale first, then bad: 0 <= stale_ms <= bad_ms")
    safe = (
        _safe_values("safe", word, safe, read[1]),
        _safe_values("safe_bits", bit, safe_bits, read_bits[1]),
    )
    setup = [(register, word("setup", value)) for register, value in setup]
    for register in [pair[0] for pair in setup] + [heartbeat or 0]:
        if not 0 <= register <= 65535:
            raise ValueError("there is no register %d: they are 0 to 65535" % register)
    if not 0 <= unit <= 255:
        raise ValueError("a device's unit is 0 to 255")
    reply_ms = _reply_timeout(framing, reply_ms, unit)
    key = address, port, unit
    known = _devices.get(key) or Device(*key)
    if key not in _devices and len(_devices) == DEVICES_MAX:
        raise RuntimeError("a session has at most %d devices" % DEVICES_MAX)
    known.change(
        ((function,) + read, (bits_function,) + read_bits),
        (write, write_bits),
        (heartbeat, setup, safe, stale_ms, bad_ms),
        reply_ms,
    )
    known.start()
    known.wait_first()
    if key not in _devices:
        known.take()  # no scan does yet
        _devices[key] = known
        images.append(known)
    return known
