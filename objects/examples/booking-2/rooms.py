"""The second version of ../booking/rooms.py, whose prices are in cents."""
import datetime


class Room:
    __version__ = 2

    def __init__(self, euros: float) -> None:
        self.cents = round(100 * euros)  # for a night
        self.taken: set[datetime.date] = set()

    def __upgrade__(self) -> None:
        self.cents = 100 * vars(self).pop("euros")

    def price(self, nights: int) -> str:
        return f"{self.cents * nights / 100:.2f} EUR"
