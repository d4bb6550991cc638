"""Tells what a world holds, object by object. `eidolon world renew` runs it in the old world.

Whoever asks has the memory for it: describe() gets keys and prints a line for each, in which other
objects are keys again. So nothing here grows with the world. It runs in the Python of every
release, and reads past what that tells of itself (functions, cells) where MicroPython 1.25 has it.

A line is a kind and its values, separated by spaces: `n`, `F`, `T` (None, False, True), `iNUMBER`,
`@KEY`, `xHEX` (bytes), `-` (nothing), or a word. migration_in.py has the kinds.
"""
import _thread
import collections
import struct
import sys
import uctypes
from binascii import hexlify

import eidolon

TYPE_CHECKING = False  # worlds have no module `typing` from the beginning
if TYPE_CHECKING:
    from typing import Any
    root: Any = None

FACTS = 0x10000000  # include/abi.h
INSTANCE_TYPE, NATIVE_BASE = 0x200, 0x400  # of a type's flags
GENERATOR, NAMED_DEFAULTS = 1, 8  # of a function's flags
STEP = 2048
NAME_BYTES = 64  # so long a text may be the name of something
FUNCTION_WORDS = 5 if hasattr(eidolon, "release") else 4  # before its default arguments

known: set = set()  # modules that a world has by itself
holding = False  # others run: what was told is kept until it is asked for
brief = False  # leave contents of texts and bytes out
for_cpython = False  # a function tells its file's text, a class of named tuples its defaults
compiled: dict = {}  # by the names of files
imported: dict = {}
held: dict = {}
owned: dict = {}  # addresses of single things in the world's own modules, as MISSING: their names
write = sys.stdout.write


def words(address: int, count: int) -> tuple:
    return struct.unpack("<%dQ" % count, uctypes.bytes_at(address, 8 * count))


# An object from its address: what a list says it has once the address is written into it.
window = [None]
window_word = uctypes.bytearray_at(words(id(window), 4)[3], 8)


def at(word: int) -> Any:
    struct.pack_into("<Q", window_word, 0, word)
    thing = window[0]
    window[0] = None
    return thing


heap = words(FACTS + 40, 1)[0]


def key(thing: Any) -> str:
    if thing is None:
        return "n"
    if thing is True:
        return "T"
    if thing is False:
        return "F"
    word = id(thing)
    if word & 1:
        return "i%d" % thing
    if holding:
        held["%x" % word] = thing
    return "@%x" % word


def key_of_word(word: int) -> str:
    return key(at(word)) if word else "-"


def tell_all(things: Any) -> None:
    for thing in things:
        write(" " + key(thing))


def tell_pairs(pairs: Any) -> None:
    for name, value in pairs:
        write(" " + key(name) + " " + key(value))


def tell_bytes(address: int, count: int) -> None:
    write(" x")
    for done in range(0, 0 if brief and count > NAME_BYTES else count, STEP):
        write(hexlify(uctypes.bytes_at(address + done, min(STEP, count - done))).decode())


# --- Functions


class Code:
    """Byte code of unknown length. Memory is given in pieces of 32 bytes, each there as a whole."""

    def __init__(self, address: int) -> None:
        self.address = address
        self.data = bytearray()

    def byte(self, at: int) -> int:
        while at >= len(self.data):
            end = self.address + len(self.data)
            self.data.extend(uctypes.bytes_at(end, 32 - end % 32))
        return self.data[at]

    def number(self, at: int) -> tuple:
        value = 0
        while True:
            byte = self.byte(at)
            at += 1
            value = value << 7 | byte & 127
            if byte < 128:
                return value, at


def signature(code: Code) -> tuple:
    """(flags, arguments, defaults, where the sizes stand), as py/bc.h has them."""
    byte = code.byte(0)
    flags, positional, named, defaults, at, step = 0, byte & 3, 0, 0, 1, 0
    while byte & 128:
        byte = code.byte(at)
        at += 1
        flags |= (byte >> 6 & 1) << step
        positional |= (byte & 4) << step
        named |= (byte >> 3 & 1) << step
        defaults |= (byte & 1) << step
        step += 1
    return flags, positional + named, defaults, at


def scan(code: Code, names: set, constants: set) -> tuple:
    """(bytes, functions inside). It ends where nothing goes on and nothing jumps behind it."""
    _, arguments, _, at = signature(code)
    info = cells = step = 0
    byte = 128
    while byte & 128:
        byte = code.byte(at)
        at += 1
        cells |= (byte & 1) << step
        info |= (byte >> 1 & 63) << 6 * step
        step += 1
    begin = at + info + cells
    for _ in range(arguments + 1):
        name, at = code.number(at)
        names.add(name)
    at = farthest = begin
    inside = 0
    while True:
        operation = code.byte(at)
        at += 1
        form = 0x3A4 >> 2 * (operation >> 4) & 3
        if form == 3:
            offset = code.byte(at)
            at += 1
            signed = 0x40 <= operation <= 0x44
            if offset & 128:
                offset = offset & 127 | code.byte(at) << 7
                at += 1
                offset -= 0x4000 if signed else 0
            else:
                offset -= 0x40 if signed else 0
            farthest = max(farthest, at + offset)
        elif form:
            value, at = code.number(at)
            if form == 1:
                names.add(value)
            elif operation == 0x23:
                constants.add(value)
            elif operation in (0x20, 0x21, 0x32, 0x33):
                inside = max(inside, value + 1)
        if operation & 0x9E == 0:
            at += 1
        if operation in (0x40, 0x42, 0x4A, 0x63, 0x64, 0x65, 0x66) and at > farthest:
            return at, inside


def tell_code(address: int, inner: int, generator: int, names: set, constants: set) -> list:
    code = Code(address)
    count, inside = scan(code, names, constants)
    told = ["x" + hexlify(memoryview(code.data)[:count]).decode(), str(generator), str(inside)]
    for child in words(inner, inside) if inside else ():
        first, bytecode, further = words(child, 3) if child else (0, 0, 0)
        if first & 0xFFFF:  # the code itself, as the world's own modules have it
            flags = signature(Code(child))[0]
            told += tell_code(child, 0, flags & GENERATOR, names, constants)
        elif first >> 16 & 0xFF == 2:
            told += tell_code(bytecode, further, first >> 24 & 1, names, constants)
        else:
            told.append("-")
    return told


def place_in(holder: dict, thing: Any) -> str:
    """Where `thing` stands in a module, or in a class there; empty: nowhere."""
    for name, value in holder.items():
        if value is thing:
            return name
    for name, value in holder.items():
        if type(value) is type and id(value) >= heap:
            for inner, method in value.__dict__.items():
                if method is thing:
                    return name + "." + inner
    return ""


def name_in(table: int, number: int) -> str:
    return at(struct.unpack("<I", uctypes.bytes_at(table + 4 * number, 4))[0] << 3 | 2)


def compile_file(name: str) -> Any:
    """(its text, its byte code, the names and the constants of that); None: there is none."""
    try:
        text = root
        for part in name.split("/"):
            text = text[part] if part else text
        code = compile(text, name, "exec")
        _, context, inner, address = words(words(id(code), 2)[1], 4)
        _, _, table, constant_table = words(context, 4)
        names: set = {0}
        constants: set = set()
        told = " ".join(tell_code(address, inner, 0, names, constants))
        return (text, told, {number: name_in(table, number) for number in names},
                {one: at(words(constant_table + 8 * one, 1)[0]) for one in constants})
    except Exception:
        return None


def tell_source(told: str, names: dict, constants: dict) -> None:
    """Only if it gives this very function: the file may have changed since."""
    if names[0] not in compiled:
        compiled[names[0]] = compile_file(names[0])
    file = compiled[names[0]]
    if (file is not None and told in file[1]
            and all(file[2].get(number) == names[number] for number in names)
            and all(repr(file[3].get(one)) == repr(constants[one]) for one in constants)):
        write(" " + key(file[0]))


def tell_function(function: Any) -> None:
    at_word = words(id(function), FUNCTION_WORDS)
    _, names_of, table, constant_table = words(at_word[1], 4)
    names_dict = at(names_of)
    module = names_dict.get("__name__")
    place = place_in(names_dict, function) if module in known else ""
    if place:
        write("N " + module + " " + place)
        return
    code = Code(at_word[3])
    flags, _, defaults, _ = signature(code)
    names: set = {0}
    constants: set = set()
    told = tell_code(at_word[3], at_word[2], flags & GENERATOR, names, constants)
    write("f " + ("g" + module if module in known else key(names_dict)))
    values = id(function) + 8 * FUNCTION_WORDS
    named = words(values + 8 * defaults, 1)[0] if flags & NAMED_DEFAULTS else 0
    write(" " + key_of_word(named))
    write(" " + (key_of_word(at_word[4]) if FUNCTION_WORDS == 5 else "-"))
    write(" %d" % defaults)
    for word in words(values, defaults) if defaults else ():
        write(" " + key_of_word(word))
    write(" %d" % len(names))
    for name in names:
        write(" %d x%s" % (name, hexlify(name_in(table, name).encode()).decode()))
    write(" %d" % len(constants))
    for constant in constants:
        write(" %d %s" % (constant, key_of_word(words(constant_table + 8 * constant, 1)[0])))
    write(" " + " ".join(told))
    if for_cpython:
        tell_source(" ".join(told), {name: name_in(table, name) for name in names},
                    {one: at(words(constant_table + 8 * one, 1)[0]) for one in constants})


def tell_closure(closure: Any) -> None:
    _, function, count = words(id(closure), 3)
    write("c " + key_of_word(function))
    for word in words(id(closure) + 24, count):
        write(" " + key_of_word(word))


def tell_cell(cell: Any) -> None:
    write("v " + key_of_word(words(id(cell), 2)[1]))


def tell_fields(kind: str, count: int) -> Any:
    def tell(thing: Any) -> None:
        write(kind)
        for word in words(id(thing), count + 1)[1:]:
            write(" " + key_of_word(word))
    return tell


# --- Classes, modules and what belongs to the world's own program


def module_named(name: str) -> Any:
    """None: there is none. To find that out takes long."""
    if name not in imported:
        try:
            imported[name] = __import__(name)
        except Exception:
            imported[name] = None
    return imported[name]


def own_modules_of(in_c: bool) -> Any:
    """(name, module) of those written in C, or of the others, which have their things by any name.
    With `u` before its name the first kind is found behind one of the second."""
    public = sorted(name for name in known if not name.startswith("_") and "." not in name)
    for name in ["builtins", "_thread"] + public:
        module = in_c and module_named("u" + name) or module_named(name)
        if module is not None and (id(module) < heap) == in_c:
            yield name, module


def bare(method: Any) -> Any:
    """A type of C gives each of its methods in a new wrapper, which checks what it is called on."""
    is_wrapped = id(method) >= heap and isinstance(method, type(str.upper))
    return at(words(id(method), 3)[2]) if is_wrapped else method


def name_in_module(module: Any, thing: Any) -> str:
    """Its own name before others."""
    for name in [getattr(thing, "__name__", "")] + dir(module):
        if getattr(module, name, None) is thing:
            return name
    return ""


def method_in_module(module: Any, thing: Any) -> str:
    """Of its own type before others: `str` and `bytes` have the same methods."""
    owner = str if bare(thing) is thing else at(words(id(thing), 2)[1])
    for name in [owner.__name__] + dir(module):
        value = getattr(module, name, None)
        if type(value) is type and id(value) < heap:
            for method in dir(value):
                if bare(getattr(value, method, None)) is bare(thing):
                    return name + "." + method
    return ""


def tell_own(thing: Any) -> None:
    """Something that every world has: by its name."""
    for in_c, find in (True, name_in_module), (True, method_in_module), (False, name_in_module):
        for name, module in own_modules_of(in_c):
            place = find(module, thing)
            if place:
                write("N " + name + " " + place)
                return
    write("? " + type(thing).__name__)


def tell_class(kind: type) -> None:
    if id(kind) < heap:
        tell_own(kind)
        return
    flags = words(id(kind), 2)[1] & 0xFFFF
    if not flags & INSTANCE_TYPE:
        tell_tuple_class(kind)
        return
    names = kind.__dict__
    module, name = names.get("__module__", ""), names.get("__qualname__", kind.__name__)
    holder = __import__(module, None, None, ("",)) if module in known else None
    if type(getattr(holder, name, None)) is type:
        write("N " + module + " " + name)
        return
    write("C x%s %d %d" % (hexlify(kind.__name__.encode()).decode(), flags, len(kind.__bases__)))
    tell_all(kind.__bases__)
    tell_pairs(names.items())


def tell_tuple_class(kind: type) -> None:
    """Of named tuples: they tell their names once they have values."""
    for count in range(100):
        try:
            names = kind(*range(count))._asdict()
        except TypeError:
            continue
        write("K x" + hexlify(kind.__name__.encode()).decode())
        tell_all(names.keys())
        if for_cpython:
            write(" -")
            tell_all(kind(*range(count))[count:])
        return
    write("? namedtuple")


def tell_module(module: Any) -> None:
    if module.__name__ in known:
        write("M " + module.__name__)
    else:
        write("m " + key(module.__dict__))


def tell_instance(thing: Any, kind: type) -> None:
    flags = words(id(kind), 2)[1] & 0xFFFF
    if id(thing) in owned:
        write("N " + owned[id(thing)])
    elif kind is object:
        write("O")
    elif kind.__name__ == "Pattern" and id(kind) < heap:
        write("R " + key(thing.pattern) + " " + key(thing.flags))
    elif flags & INSTANCE_TYPE:
        native = words(id(thing), 5)[4] if flags & NATIVE_BASE else 0
        write("I " + key(kind) + " " + key_of_word(native))
        tell_pairs(thing.__dict__.items())
    elif isinstance(thing, BaseException):
        write("E " + key(kind))
        tell_all(thing.args)
    elif isinstance(thing, tuple):
        write("u " + key(kind))
        tell_all(thing)
    elif id(bare(thing)) < heap:
        tell_own(thing)
    else:
        write("? " + kind.__name__)


def own_modules(addresses: str) -> None:
    """Each session has modules of its own: these are those of one."""
    for address in addresses.split():
        module = at(int(address, 16))
        if module.__name__ in known:
            for name, value in module.__dict__.items():
                if id(value) >= heap and type(value) not in kinds:
                    owned[id(value)] = module.__name__ + " " + name


# --- Values


def tell_buffer(kind: str) -> Any:
    def tell(thing: Any) -> None:
        write(kind)
        tell_bytes(uctypes.addressof(thing), len(memoryview(thing)))
    return tell


def tell_array(thing: Any) -> None:
    code = chr(words(id(thing), 2)[1] & 0xFF)
    if code == "O":
        write("? array of objects")
        return
    write("a " + code)
    tell_bytes(uctypes.addressof(thing), len(thing) * struct.calcsize(code))


def tell_deque(thing: Any) -> None:
    _, room, _, _, _, flags = words(id(thing), 6)
    write("q " + ("n" if flags & 2 else "i%d" % (room - 1)))
    tell_all(thing)


def tell_items(kind: str) -> Any:
    def tell(thing: Any) -> None:
        write(kind)
        tell_all(thing)
    return tell


def tell_mapping(kind: str) -> Any:
    def tell(thing: Any) -> None:
        write(kind)
        tell_pairs(thing.items())
    return tell


def example() -> Any:
    value = 0

    def closure() -> int:
        return value
    return closure


def example_generator() -> Any:
    yield


closure = example()
kinds = {
    int: lambda number: write("i %x" % number),
    float: lambda number: tell_packed("d", "<d", number),
    complex: lambda number: tell_packed("z", "<dd", number.real, number.imag),
    str: tell_buffer("s"),
    bytes: tell_buffer("b"),
    bytearray: tell_buffer("y"),
    type(root): tell_mapping("D"),
    list: tell_items("l"),
    tuple: tell_items("t"),
    dict: tell_mapping("p"),
    collections.OrderedDict: tell_mapping("o"),
    set: tell_items("S"),
    frozenset: tell_items("Z"),
    collections.deque: tell_deque,
    range: lambda steps: tell_all_of("r", (steps.start, steps.stop, steps.step)),
    type: tell_class,
    type(sys): tell_module,
    type(example): tell_function,
    type(example_generator): tell_function,
    type(closure): tell_closure,
    type(at(words(id(closure), 4)[3])): tell_cell,
    type([].append): tell_fields("B", 2),
    property: tell_fields("P", 3),
    staticmethod: tell_fields("W", 1),
    classmethod: tell_fields("X", 1),
    type(_thread.allocate_lock()): lambda lock: write("k"),
}
try:
    import array
    kinds[array.array] = tell_array
except ImportError:
    pass


def tell_packed(kind: str, form: str, *numbers: float) -> None:
    write(kind + " x" + hexlify(struct.pack(form, *numbers)).decode())


def tell_all_of(kind: str, things: tuple) -> None:
    write(kind)
    tell_all(things)


def describe(keys: str) -> None:
    for asked in keys.split():
        thing = held.pop(asked) if asked in held else at(int(asked, 16))
        kind = type(thing)
        tell = kinds.get(kind)
        if tell is None:
            tell_instance(thing, kind)
        else:
            tell(thing)
        write("\n")
