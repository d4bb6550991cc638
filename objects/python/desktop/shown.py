"""How things are told to browsers: a kind, one line of text, a size, and what is in them.

Never longer than limits allow, whatever the thing is. What programs define (`__repr__`, properties)
may raise: then that is what is shown."""

from __future__ import annotations

from __future__ import annotations

from types import FunctionType, MethodType

from .files import file, is_text, letters, listing
from .limits import ITEMS_MAX, LINE_MAX, PARAMETERS_MAX
from .things import GONE, Things

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

NUMBER_MAX = 10**30  # longer ones are told by their beginning: making their digits takes long
_KINDS: dict[Any, str] = {
    int: "number",
    float: "number",
    bool: "truth",
    type(None): "nothing",
    bytes: "bytes",
    bytearray: "bytes",
    file: "bytes",
    list: "list",
    tuple: "list",
    dict: "dict",
    set: "set",
}
_SIZED = ("bytes", "folder", "list", "dict", "set")


def kind_of(things: Things, name: Any, value: Any) -> str:
    if is_text(value):
        return "program" if isinstance(name, str) and name.endswith(".py") else "text"
    if things.is_directory(value):
        return "folder"
    if things.servers.find(value):
        return "object"
    if callable(value):
        return "code"
    return _KINDS.get(type(value)) or "object"


def cut(text: str, most: int = LINE_MAX) -> str:
    return text if len(text) <= most else text[: most - 1] + "\u2026"


def line_of(things: Things, kind: str, value: Any) -> str:
    if kind in ("text", "program") and type(value) is file:
        return cut(letters(value, 0, 4 * (LINE_MAX + 1)))
    if kind in ("text", "program"):
        return cut(value[: LINE_MAX + 1])
    if kind == "number" and isinstance(value, int) and not -NUMBER_MAX < value < NUMBER_MAX:
        return "a number of more than 30 digits"
    if kind in ("number", "truth", "nothing"):
        return repr(value)
    if kind in ("folder", "list", "dict", "set", "bytes"):
        return ""
    if kind == "code":
        return cut(getattr(value, "__name__", "") or "")
    if type(value).__repr__ is object.__repr__:
        return cut(repr(value))
    return str(things.getters.get(value, "__repr__", lambda: cut(repr(value))))


def parameters_of(value: Any) -> str:
    """As in a `def`, with the parentheses; empty if they are unknown."""
    if type(value) not in (FunctionType, MethodType):
        return ""
    from _rpc.signatures import Signature

    texts = getattr(value, "_parameters", Signature(value, type(value) is MethodType).texts())
    return "" if texts is None else cut(f"({', '.join(texts)})", PARAMETERS_MAX)


def bytes_of(text: Any) -> Any:
    """The bytes of a text or of bytes: without a copy where Python gives them away."""
    try:
        return memoryview(text)
    except TypeError:
        return memoryview(text.encode("utf-8", "surrogatepass"))


def size_of(kind: str, value: Any) -> int:
    """Bytes of a text, things in a folder; 0 for what has no size."""
    if type(value) is str:
        return len(bytes_of(value))
    if kind == "folder":
        return listing(value, ITEMS_MAX + 1)[1]
    return len(value) if type(value) is file or kind in _SIZED else 0


def show(things: Things, name: Any, value: Any) -> list:
    """[kind, line, size, type], and since when that is out of date, if it is."""
    kind = kind_of(things, name, value)
    if kind == "object" and (served := things.servers.find(value)):
        return [kind, cut(served.line), 0, served.type, *served.mark]
    try:
        line = line_of(things, kind, value)
    except Exception as error:
        line = "<%s>" % type(error).__name__
    type_name = type(value).__name__ if kind == "object" else parameters_of(value)
    return [kind, line, size_of(kind, value), type_name, *things.getters.take_mark()]


def _attributes(things: Things, value: Any) -> Any:
    own = getattr(value, "__dict__", None) or {}
    seen = set()
    for name in list(own) + dir(value):
        if isinstance(name, str) and not name.startswith("_") and name not in seen:
            seen.add(name)
            try:
                yield name, things.getters.attribute(value, name)
            except Exception as error:
                yield name, error


def contents_of(things: Things, kind: str, value: Any) -> dict:
    """What is in the thing, by its names: {key: [kind, line, size, type]}."""
    pairs: Any = ()
    if kind == "folder":
        found = ((name, things.look(value, name)) for name in listing(value, ITEMS_MAX + 1)[0])
        pairs = (pair for pair in found if pair[1] is not GONE)
    elif kind == "dict":
        pairs = [pair for pair in value.items() if type(pair[0]) in (str, int)]
    elif kind == "list":
        pairs = enumerate(value)
    elif kind == "object" and (served := things.servers.find(value, opens=True)):
        pairs = served.members.items()
    elif kind in ("object", "code"):
        pairs = _attributes(things, value)
    shown: dict[Any, list] = {}
    for name, member in pairs:
        if len(shown) == ITEMS_MAX:
            break
        if value is not things.root or name != "desktop":
            shown[name] = show(things, name, member)
    return shown
