from micropython import const

_STEP = const(3)
count = 0


def plain(value: "Missing", *, scale=2):  # noqa: F821
    """From its source."""
    global count
    count += 1
    return [value * scale for _ in range(count)]


def with_constant():
    """Translated."""
    return _STEP


def pair(first, second):
    def both():
        """Translated."""
        return second, first

    def one():
        """From its source."""
        return second
    return both, one


async def soon():
    """From its source."""
    return 5


class Base:
    def __init__(self):
        self.__hidden = 4

    def show(self):
        """Translated."""
        return self.__hidden


class Heir(Base):
    def show(self):
        """From its source."""
        return super().show() + 1
