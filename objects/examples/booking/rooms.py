"""A room, with the nights that are taken."""
import datetime


class Room:
    __version__ = 1

    def __init__(self, euros: int) -> None:
        self.euros = euros  # for a night
        self.taken: set[datetime.date] = set()

    def price(self, nights: int) -> str:
        return f"{self.euros * nights} EUR"
