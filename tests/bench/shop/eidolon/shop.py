"""The application of object_peers.py: counters, and shows whose seats are booked."""

import dataclasses

import eidolon

eidolon.application("shop")

SEATS, CENTS = 10_000_000, 2500


@dataclasses.dataclass(frozen=True)
class Order:
    guest: str
    seats: int


@dataclasses.dataclass(frozen=True)
class Ticket:
    number: int
    cents: int


class Counter:
    def __init__(self) -> None:
        self.count = 0

    def add(self, amount: int) -> int:
        self.count += amount
        return self.count


class Show:
    def __init__(self) -> None:
        self.sold = 0
        self.orders: list[Order] = []

    def book(self, order: Order) -> Ticket:
        if not 0 < order.seats <= SEATS - self.sold:
            raise ValueError("not that many seats are free")
        self.sold += order.seats
        self.orders.append(order)
        return Ticket(len(self.orders), order.seats * CENTS)


class Counters(dict[str, Counter]):
    pass


class Shows(dict[str, Show]):
    pass
