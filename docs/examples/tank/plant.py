#!/usr/bin/env python3
"""A simulated tank behind a Modbus TCP I/O coupler, on a free port of 127.0.0.1.

It prints the controller's configuration, and serves until it is terminated. Input register 0 is the
level in mm. Holding registers 0 to 2 are the pump, the count of doses and the count of cycles.
"""

import contextlib
import socketserver
import struct
import time

WORKSTATION = "10.77.0.2"  # as a local cluster's world sees 127.0.0.1
PUMP_MM_S, CONSUMPTION_MM_S, FULL_MM = 50, 10, 1000
WATCHDOG_S = 8  # the pump stops this long after the last write
READ_LEVEL = struct.pack(">BHH", 4, 0, 1)
WRITE_OUTPUTS = struct.pack(">BHHB", 16, 0, 3, 6)
ILLEGAL_ADDRESS = 2


class Plant(socketserver.ThreadingTCPServer):
    daemon_threads = True

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Connection)
        self.level = self.pumps_until = 0.0
        self.time = time.monotonic()

    def configuration(self) -> str:
        return f"COUPLER_HOST={WORKSTATION}\nCOUPLER_PORT={self.server_address[1]}"

    def read_level(self) -> int:
        before, self.time = self.time, time.monotonic()
        self.level += max(0, min(self.pumps_until, self.time) - before) * PUMP_MM_S
        self.level = min(max(0, self.level - (self.time - before) * CONSUMPTION_MM_S), FULL_MM)
        return int(self.level)

    def write_outputs(self, pump: int, doses: int, cycles: int) -> None:
        self.pumps_until = time.monotonic() + WATCHDOG_S if pump else 0

    def reply(self, request: bytes) -> bytes:
        if request == READ_LEVEL:
            return struct.pack(">BBH", 4, 2, self.read_level())
        if request[:-6] == WRITE_OUTPUTS:
            self.write_outputs(*struct.unpack(">3H", request[-6:]))
            return request[:5]
        return bytes([request[0] | 128, ILLEGAL_ADDRESS])


class Connection(socketserver.StreamRequestHandler):
    server: Plant

    def handle(self) -> None:
        with contextlib.suppress(ConnectionError):
            while len(header := self.rfile.read(7)) == 7:
                if not (request := self.rfile.read(max(0, header[5] - 1))):
                    return
                reply = self.server.reply(request)
                self.wfile.write(header[:4] + struct.pack(">HB", len(reply) + 1, header[6]) + reply)


if __name__ == "__main__":
    with Plant() as plant, contextlib.suppress(KeyboardInterrupt):
        print(plant.configuration(), flush=True)
        plant.serve_forever()
