# States, alarms and readings as enum, dataclass and typing people write them.
import dataclasses
import enum
import json
import typing
from dataclasses import dataclass, field


class State(enum.Enum):
    IDLE = "idle"
    RUNS = "runs"
    FAULT = "fault"

    @property
    def ends(self):
        return self is State.FAULT

    @classmethod
    def of(cls, text):
        return cls(text.lower())


class Alarm(enum.IntFlag):
    HOT = 1
    LOW = 2
    DOOR = enum.auto()


class Level(enum.IntEnum):
    LOW = 1
    HIGH = 10


class Color(str, enum.Enum):
    RED = "red"


class Order(enum.Enum):
    A = enum.auto()
    B = enum.auto()
    C = A


@dataclass(order=True)
class Reading:
    at: float
    name: str = field(compare=False)
    tags: typing.List[str] = field(default_factory=list, repr=False, compare=False)
    unit: typing.ClassVar[str] = "kWh"
    scaled: float = field(init=False, default=0.0)

    def __post_init__(self):
        self.scaled = self.at * 10


@dataclass(frozen=True)
class Place:
    site: str
    row: int = 0


print(State.of("RUNS"), State["IDLE"], repr(State.FAULT), State.FAULT.ends,
      State.IDLE.value, State.IDLE.name)
print(list(State), len(State), "idle" in [s.value for s in State], State("idle") is State.IDLE)
try:
    State("none")
except ValueError as error:
    print("ValueError", error)
print(Alarm.HOT | Alarm.DOOR, repr(Alarm(3)), Alarm.LOW in Alarm(3), bool(Alarm(0)),
      Alarm.DOOR.value, ~Alarm.HOT & Alarm(7))
print(Level.HIGH > Level.LOW, Level.HIGH + 1, f"{Level.HIGH}", f"{Level.HIGH:03d}", str(Level.LOW),
      max(Level), json.dumps({"l": Level.HIGH}))
print(Color.RED == "red", Color.RED.upper(), json.dumps([Color.RED]), f"{Color.RED.value}")
print(list(Order), Order.C, Order.__members__["C"], Order.B.value)
one, two = Reading(2.0, "b", ["x"]), Reading(1.5, "a")
print(one, two < one, sorted([one, two])[0].name, one == Reading(2.0, "other"), Reading.unit)
print(dataclasses.asdict(one), dataclasses.astuple(two), dataclasses.replace(two, name="c"))
print([f.name for f in dataclasses.fields(one)], dataclasses.is_dataclass(Reading))
place = Place("north")
try:
    place.row = 1
except dataclasses.FrozenInstanceError:
    print("FrozenInstanceError")
print({place: 1}[Place("north", 0)], place, hash(place) == hash(Place("north")))
try:
    Place()
except TypeError:
    print("TypeError")


class Point(typing.NamedTuple):
    x: int
    y: int = 0

    def length(self):
        return (self.x ** 2 + self.y ** 2) ** 0.5


print(Point(3, 4), Point(3, 4).length(), Point(1)._replace(y=2), Point._fields, Point(1)._asdict())
transitions = {(State.IDLE, "start"): State.RUNS, (State.RUNS, "stop"): State.IDLE}
state = State.IDLE
for event in ("start", "start", "stop"):
    state = transitions.get((state, event), State.FAULT)
    print(state.name, end=" ")
print()
