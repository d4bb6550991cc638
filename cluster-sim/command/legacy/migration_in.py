"""Makes the objects of an old world in a new one, from what migration_out.py told of them.

load() gets lines `NUMBER KIND MORE VALUES...`. Every object is made empty first, in the order that
renewal_order.h gives to the kinds, then filled, so that they may refer to one another in any way.
MORE is 1 where a further line of the same object follows. `#NUMBER` is an object.

    i d z      int, float, complex           s b y a    str, bytes, bytearray, array
    N M m      of the world's own program, module of it, module of a user
    k O R      lock, object(), pattern       r          range
    K u        class of named tuples, such a tuple
    C I E      class, instance, exception
    f c v      function, closure, the cell of a name that functions share
    B P W X    bound method, property, staticmethod, classmethod
    t l q      tuple, list, deque            p o D      dict, OrderedDict, Directory
    S Z        set, frozenset
"""
import _thread
import array
import collections
import re
import struct
from binascii import unhexlify

import _renewal

TYPE_CHECKING = False  # a world has `typing`, but no memory to spare for it
if TYPE_CHECKING:
    from typing import Any
    Directory: Any = None

things: list = []
contents = bytearray()  # of a text or bytes whose lines are still coming
place = 0  # in a tuple, the same


def value(word: str) -> Any:
    first = word[0]
    if first == "#":
        return things[int(word[1:])]
    if first == "i":
        return int(word[1:])
    if first == "x":
        return unhexlify(word[1:])
    if first == "g":
        return own_module(word[1:]).__dict__
    return {"n": None, "T": True, "F": False}[word]


def optional(word: str) -> Any:
    return None if word == "-" else value(word)


def own_module(name: str) -> Any:
    module = __import__(name)
    for part in name.split(".")[1:]:
        module = getattr(module, part)
    return module


def own(words: list) -> Any:
    thing = own_module(words[0])
    for part in words[1].split("."):
        thing = getattr(thing, part)
    return thing


def text_of(word: str) -> str:
    return unhexlify(word[1:]).decode()


# --- Making


def take_code(words: list, at: int) -> tuple:
    if words[at] == "-":
        return None, at + 1
    data, generator, count = value(words[at]), words[at + 1] == "1", int(words[at + 2])
    at += 3
    inside = []
    for _ in range(count):
        code, at = take_code(words, at)
        inside.append(code)
    return (data, generator, tuple(inside)), at


def take_table(words: list, at: int, take: Any) -> tuple:
    """A list from its count and pairs of index and value; what nobody uses is None."""
    end = at + 1 + 2 * int(words[at])
    table: list = []
    for pair in range(at + 1, end, 2):
        index = int(words[pair])
        table.extend([None] * (index + 1 - len(table)))
        table[index] = take(words[pair + 1])
    return table, end


def make_function(words: list) -> Any:
    defaults = int(words[3])
    names, at = take_table(words, 4 + defaults, text_of)
    constants, at = take_table(words, at, value)
    code, _ = take_code(words, at)
    empty = _renewal.tuple(defaults)
    return _renewal.function(value(words[0]), names, constants, code, empty, optional(words[1]))


def make_class(words: list) -> Any:
    count = int(words[2])
    bases = tuple(value(word) for word in words[3:3 + count])
    return _renewal.new_class(text_of(words[0]), bases, int(words[1]) & 2)


def make_named_tuple_class(words: list) -> Any:
    return collections.namedtuple(text_of(words[0]), [value(word) for word in words[1:]])


def make_named_tuple(words: list) -> Any:
    kind = value(words[0])
    return kind(*([None] * (len(words) - 1)))


def make_closure(words: list) -> Any:
    cells = [value(word) for word in words[1:]]
    return _renewal.closure(value(words[0]), cells)


make = {
    "i": lambda words: int(words[0], 16),
    "d": lambda words: struct.unpack("<d", value(words[0]))[0],
    "z": lambda words: complex(*struct.unpack("<dd", value(words[0]))),
    "s": lambda words: str(contents, "utf-8"),
    "b": lambda words: bytes(contents),
    "y": lambda words: bytearray(contents),
    "a": lambda words: array.array(words[0], contents),
    "N": own,
    "M": lambda words: own_module(words[0]),
    "m": lambda words: _renewal.module(value(words[0])),
    "k": lambda words: _thread.allocate_lock(),
    "O": lambda words: object(),
    "R": lambda words: re.compile(value(words[0]), value(words[1])),
    "r": lambda words: range(*[value(word) for word in words]),
    "K": make_named_tuple_class,
    "u": make_named_tuple,
    "C": make_class,
    "I": lambda words: _renewal.instance(value(words[0])),
    "E": lambda words: value(words[0])(*([None] * (len(words) - 1))),
    "f": make_function,
    "c": make_closure,
    "v": lambda words: _renewal.cell(),
    "B": lambda words: _renewal.method(value(words[0]), value(words[1])),
    "P": lambda words: property(*[optional(word) for word in words]),
    "W": lambda words: staticmethod(value(words[0])),
    "X": lambda words: classmethod(value(words[0])),
    "l": lambda words: [],
    "p": lambda words: {},
    "o": lambda words: collections.OrderedDict(),
    "D": lambda words: Directory(),
    "S": lambda words: set(),
    "Z": lambda words: _renewal.frozenset(),
    "?": lambda words: None,
}
CONTENTS = "sbya"


def make_line(number: int, kind: str, more: bool, words: list) -> None:
    global contents
    if kind in CONTENTS:
        contents.extend(value(words[-1]))
        if more:
            return
    if kind == "t":
        thing = _renewal.tuple(int(words[0]))
    elif kind == "q":
        thing = collections.deque((), value(words[0]))
    else:
        thing = make[kind](words)
    things[number] = thing
    if kind in CONTENTS:
        contents = bytearray()


# --- Filling


def put_all(thing: Any, words: list) -> None:
    global place
    for word in words:
        _renewal.put(thing, place, value(word))
        place += 1


def put_pairs(store: Any, thing: Any, words: list) -> None:
    for at in range(0, len(words), 2):
        store(thing, value(words[at]), value(words[at + 1]))


def store_item(thing: Any, name: Any, item: Any) -> None:
    thing[name] = item


def fill_instance(thing: Any, words: list) -> None:
    if words[1] != "-":
        _renewal.put(thing, 0, value(words[1]))
    put_pairs(_renewal.set, thing, words[2:])


def fill_function(function: Any, words: list) -> None:
    if words[2] != "-":
        function.__dict__.update(value(words[2]))
    put_all(function, words[4:4 + int(words[3])])


def add_all(thing: Any, words: list) -> None:
    for word in words:
        thing.add(value(word))


def append_all(thing: Any, words: list) -> None:
    for word in words:
        thing.append(value(word))


fill = {
    "t": put_all,
    "u": lambda thing, words: put_all(thing, words[1:]),
    "E": lambda thing, words: put_all(thing.args, words[1:]),
    "v": lambda thing, words: put_all(thing, words if words[0] != "-" else ()),
    "C": lambda thing, words: put_pairs(_renewal.set, thing, words[3 + int(words[2]):]),
    "I": fill_instance,
    "f": fill_function,
    "l": append_all,
    "q": lambda thing, words: append_all(thing, words[1:]),
    "S": add_all,
    "Z": put_all,
    "p": lambda thing, words: put_pairs(store_item, thing, words),
    "o": lambda thing, words: put_pairs(store_item, thing, words),
    "D": lambda thing, words: put_pairs(store_item, thing, words),
}


def load(lines: str) -> None:
    global place
    for line in lines.split("\n"):
        if not line:
            continue
        words = line.split(" ")
        number, step, kind, more = int(words[0]), words[1], words[2], words[3] == "1"
        if step == "m":
            make_line(number, kind, more, words[4:])
        else:
            fill[kind](things[number], words[4:])
            place = place if more else 0
