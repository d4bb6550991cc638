"""What the old library has made is this library's afterwards."""
import asyncio
import collections
import control
import dataclasses
import datetime
import enum
import functools
import json
import logging
import math
import operator
import queue
import re
import struct
import threading
import time
import typing
import uuid
from micropython import const
from os.path import join
from random import randint


class Colour(enum.Enum):
    RED = 1
    BLUE = [2]
    GREEN = [3]
    ROT = 1

    def lower(self):
        return self.name.lower()


class Right(enum.IntFlag):
    READ = 1
    WRITE = 2


@dataclasses.dataclass(frozen=True, order=True)
class Item:
    name: str
    size: int = 3


@dataclasses.dataclass
class Order:
    item: Item
    notes: list = dataclasses.field(default_factory=list, repr=False)

    @functools.cached_property
    def size(self):
        return self.item.size


@dataclasses.dataclass
class Urgent(Order):
    hours: int = 1


class Pair(typing.NamedTuple):
    left: int
    right: int = 2

    def both(self):
        return self.left + self.right


@functools.total_ordering
class Rank:
    def __init__(self, rank):
        self.rank = rank

    def __lt__(self, other):
        return self.rank < other.rank

    def __eq__(self, other):
        return self.rank == other.rank


class Worker(threading.Thread):
    def run(self):
        self.result = 42


def loud(function):
    @functools.wraps(function)
    def wrapper(*arguments):
        return function(*arguments).upper()
    return wrapper


@loud
def hello(name):
    return "hello " + name


@functools.lru_cache(maxsize=8)
def fibonacci(n):
    return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)


@functools.singledispatch
def show(value):
    return "any"


show.register(int, lambda value: "int")
zone = datetime.timezone(datetime.timedelta(hours=2))
values = [datetime.datetime(2026, 12, 21, 3, 4, 5, 6, zone), datetime.date(2026, 1, 2),
          datetime.time(1, 2), datetime.timedelta(days=-1, seconds=5), datetime.timezone.utc,
          uuid.UUID(int=5), collections.Counter("aab"), collections.defaultdict(list, a=[1]),
          collections.ChainMap({1: 2}, {3: 4}), re.compile("a+", re.I), Pair(1), Colour.BLUE,
          Right.READ | Right.WRITE, Urgent(Item("a")), {Item("b", 9): Colour.RED}]
Point, Kind = collections.namedtuple("Point", "x y", defaults=[[1]]), typing.TypeVar("Kind")
names = [int, dict, list, str, type, property, ValueError, RuntimeError, OSError, ImportError,
         len, str.upper, math.sqrt, json.dumps, time.sleep, join, collections.deque, queue.Empty,
         asyncio.sleep, asyncio.Lock, type(None), struct.pack]
functions = [functools.partial(max, 3, key=abs), operator.itemgetter(1), struct.Struct("<H").pack,
             operator.attrgetter("real.imag")]
jobs, waiting, event, lock = queue.Queue(5), asyncio.Queue(), threading.Event(), threading.RLock()
jobs.put(jobs)
waiting.put_nowait(7)
event.set()
worker = Worker(name="w")
worker.start()
worker.join()
logger = logging.getLogger("plant")
logger.setLevel(logging.INFO)
pid = control.PID(2.0, 1.0)


def check():
    print(values, values[7]["new"], values[10].both(), Pair(5), Point(0), Kind, const(4))
    print([(getattr(one, "__module__", None), one.__qualname__) for one in names])
    print(list(Colour), Colour.ROT, Colour(1).lower(), values[11] is Colour.BLUE, Right(3))
    print(values[14][Item("b", 9)], Item("a") < Item("b"), values[13].size, values[13].notes,
          dataclasses.asdict(Urgent(Item("c"), hours=2)), Rank(1) >= Rank(2), Rank(3) > Rank(2))
    print(hello("you"), hello.__name__, fibonacci(60), show(1), show(""))
    print(functions[0](-5), functions[1]("ab"), functions[2](258), functions[3](5))
    with lock, lock:
        print(jobs.get() is jobs, jobs.maxsize, waiting.get_nowait(), event.is_set())
    print(worker.join(), worker.is_alive(), worker.name, worker.result, randint(4, 4))
    print(logger is __import__("logging").getLogger("plant"), logger.level,
          control is __import__("control"), sorted(vars(pid).items()))
