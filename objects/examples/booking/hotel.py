"""A hotel whose reservations expire unless they are confirmed. It has no locks and no storage."""
import dataclasses
import datetime
import itertools
import time
from typing import Any

import eidolon
from rooms import Room

eidolon.application("hotel")

NIGHTS_MAX = 30
numbers = itertools.count(1)


@dataclasses.dataclass(frozen=True)
class Stay:
    guest: str
    room: int
    arrival: datetime.date
    nights: int = 1

    def __post_init__(self) -> None:
        if not 0 < self.nights <= NIGHTS_MAX:
            raise ValueError(f"a stay has 1 to {NIGHTS_MAX} nights")

    def dates(self) -> set[datetime.date]:
        return {self.arrival + datetime.timedelta(days) for days in range(self.nights)}


@dataclasses.dataclass(frozen=True)
class Reservation:
    number: int
    stay: Stay
    price: str


class Hotel:
    def __init__(self, rooms: dict[int, Room]) -> None:
        self.rooms, self.hold_s = rooms, 900.0
        self.reservations: dict[int, Reservation] = {}
        self.expired: list[int] = []
        self._alarms: dict[int, Any] = {}  # of those that are not confirmed

    def reserve(self, stay: Stay) -> Reservation:
        if stay.room not in self.rooms:
            raise ValueError(f"there is no room {stay.room}")
        room, dates = self.rooms[stay.room], stay.dates()
        if room.taken & dates:
            raise ValueError(f"room {stay.room} is taken on {min(room.taken & dates)}")
        new = Reservation(next(numbers), stay, room.price(stay.nights))
        self._alarms[new.number] = eidolon.call_at(time.time() + self.hold_s, self._expire,
                                                   new.number)
        self.reservations[new.number] = new
        room.taken |= dates
        return new

    def confirm(self, number: int) -> Reservation:
        """A client that has got no reply can repeat it."""
        if number not in self.reservations:
            raise ValueError(f"reservation {number} has expired, or never existed")
        if number in self._alarms:
            self._alarms.pop(number).cancel()
        return self.reservations[number]

    def _expire(self, number: int) -> None:
        self.expired.append(number)
        del self._alarms[number]
        stay = self.reservations.pop(number).stay
        self.rooms[stay.room].taken -= stay.dates()
