"""A simulated Modbus coupler: pymodbus' server, with a watchdog. Unless it is given a clock, the
test moves its time on.

Registers 0 and 1 are its inputs, 100 and 101 its outputs. A heartbeat in register 200 that changes
restarts the watchdog. Once that has tripped, outputs are SAFE, and are refused with exception 4
until 1 is written to register 300, which is how it begins, too. Bits 400 to 409 are inputs, 500 to
509 outputs, which the watchdog leaves alone.
"""

import asyncio
import logging
import threading

from pymodbus.datastore import ModbusServerContext
from pymodbus.server.async_io import ModbusTcpServer

logging.getLogger("pymodbus").setLevel(logging.CRITICAL + 1)  # refusals are what is tested

INPUTS, OUTPUTS, HEARTBEAT, ARM = 0, 100, 200, 300
INPUT_BITS, OUTPUT_BITS = 400, 500
WATCHDOG_MS = 1000
SAFE = [9, 9]


class Coupler:
    def __init__(self, watchdog_ms=WATCHDOG_MS, clock_ms=None, framer=None):
        self.framer = framer
        self.watchdog_ms, self.clock_ms = watchdog_ms, clock_ms or (lambda: self.ms)
        self.words = {0: 0, 1: 0, 100: 9, 101: 9, HEARTBEAT: 0, ARM: 0}
        self.words.update({first + i: 0 for first in (INPUT_BITS, OUTPUT_BITS) for i in range(10)})
        self.ms = self.fed_ms = self.beats = self.trips = 0
        self.lock = threading.Lock()
        self.answers = threading.Event()  # cleared: it takes requests and says nothing
        self.answers.set()
        self.loop, self.port = asyncio.new_event_loop(), None
        begun = threading.Event()
        self.thread = threading.Thread(target=self.loop.run_until_complete, args=(self.run(begun),))
        self.thread.start()
        begun.wait()

    async def run(self, begun):
        self.server = ModbusTcpServer(ModbusServerContext(self), self.framer,
                                      address=("127.0.0.1", 0))
        self.end = asyncio.Event()
        serving = asyncio.create_task(self.server.serve_forever())
        await self.server.serving
        self.port = self.server.server.sockets[0].getsockname()[1]
        begun.set()
        await self.end.wait()
        serving.cancel()
        await self.server.shutdown()
        others = asyncio.all_tasks() - {asyncio.current_task()}
        await asyncio.gather(*others, return_exceptions=True)

    def stop(self):
        self.answers.set()
        self.loop.call_soon_threadsafe(self.end.set)
        self.thread.join()
        self.loop.close()

    def end_connections(self):
        def end():
            for connection in list(self.server.active_connections.values()):
                connection.transport.abort()

        self.loop.call_soon_threadsafe(end)

    def outputs(self):
        with self.lock:
            self.watch()
            return [self.words[OUTPUTS], self.words[OUTPUTS + 1]]

    def output_bits(self):
        with self.lock:
            return [int(self.words[OUTPUT_BITS + at]) for at in range(10)]

    def pass_time(self, ms):
        with self.lock:
            self.ms += ms
            self.watch()

    def watch(self):
        """What the watchdog has done by now. The caller holds the lock."""
        if self.words[ARM] and self.clock_ms() - self.fed_ms >= self.watchdog_ms:
            self.trips += 1
            self.words.update({OUTPUTS: SAFE[0], OUTPUTS + 1: SAFE[1], ARM: 0})

    # --- what pymodbus' server calls for each request

    def validate(self, function, address, count=1):
        self.answers.wait()
        return all(address + i in self.words for i in range(count))

    def getValues(self, function, address, count=1):  # noqa: N802
        with self.lock:
            return [self.words[address + i] for i in range(count)]

    def setValues(self, function, address, values):  # noqa: N802
        with self.lock:
            self.watch()
            if address == ARM:
                self.fed_ms = self.clock_ms()
            elif not self.words[ARM]:
                raise RuntimeError("the watchdog has tripped")  # pymodbus makes it exception 4
            elif address == HEARTBEAT and values[0] != self.words[HEARTBEAT]:
                self.fed_ms = self.clock_ms()
                self.beats += 1
            self.words.update({address + i: value for i, value in enumerate(values)})
