"""Run these with `pytest` on your workstation. They need no cluster."""
import datetime
import runpy

import eidolon
import pytest
from eidolon import root
from eidolon.testing import Clock
from hotel import Stay

ANN = Stay("ann", room=1, arrival=datetime.date(2027, 5, 1), nights=2)
BOB = Stay("bob", room=1, arrival=datetime.date(2027, 5, 2))


@pytest.fixture(autouse=True)
def create_hotel() -> None:
    runpy.run_module("main")


def test_a_room_is_reserved_only_once() -> None:
    root.hotel.reserve(ANN)
    with pytest.raises(ValueError, match="room 1 is taken on 2027-05-02"):
        root.hotel.reserve(BOB)


def test_a_reservation_expires_after_15_minutes(clock: Clock) -> None:
    number = root.hotel.reserve(ANN).number
    clock.advance(899)
    assert root.hotel.expired == []
    clock.advance(1)
    assert root.hotel.expired == [number]
    assert root.hotel.reserve(BOB).stay == BOB


def test_a_confirmed_reservation_stays(clock: Clock) -> None:
    reservation = root.hotel.confirm(root.hotel.reserve(ANN).number)
    assert eidolon.alarms() == []
    clock.advance(datetime.timedelta(days=1))
    assert root.hotel.reservations == {reservation.number: reservation}
