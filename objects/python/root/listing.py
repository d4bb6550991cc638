"""ls: a Directory with all below it, a line for each thing."""

from __future__ import annotations

import os

from _sessions import nodes, tree

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator

LINES_MAX, ENTRIES_MAX, DEPTH_MAX, VALUE_MAX = 2000, 200, 16, 60
CUT = (str, bytes, bytearray, list, tuple)


def shown(value: object) -> str:
    if isinstance(value, CUT) and type(value) in CUT:
        value = value[:VALUE_MAX + 1]  # it may be as large as memory
    try:
        text = repr(value)
    except Exception as error:  # it must not hide the entries behind it
        return f"<{type(error).__name__}>"
    line = (text[:VALUE_MAX].splitlines() or [""])[0]
    return line if line == text else line + "..."


def beginning_of(directory: tree.Directory, name: str) -> object:
    """Of a long file only as much as is shown."""
    place = None if name in directory._objects else tree.place_of(directory, name)
    if place is None or not os.path.isfile(place):
        return tree.look(directory, name)
    return nodes.read(place, 4 * VALUE_MAX + 4)


def lines_of(directory: tree.Directory, above: tuple[tree.Directory, ...]) -> Iterator[str]:
    """Calls itself DEPTH_MAX deep."""
    names, indent = tree.names_in(directory), "  " * len(above)
    for name in names[:ENTRIES_MAX]:
        value = beginning_of(directory, name)
        if value is nodes.NOTHING:  # it has just gone
            continue
        if type(value) is not tree.Directory:
            yield f"{indent}{name} = {shown(value)}"
        elif len(above) >= DEPTH_MAX or any(value is one for one in above):
            yield f"{indent}{name}/ ..."
        else:
            yield f"{indent}{name}/"
            yield from lines_of(value, (*above, value))
    if len(names) > ENTRIES_MAX:
        yield f"{indent}... and {len(names) - ENTRIES_MAX} more"


def ls(directory: object = tree.root) -> None:
    """Print a Directory with all below it; of anything else one line."""
    if type(directory) is not tree.Directory:
        print(shown(directory))
        return
    print(directory)
    for number, line in enumerate(lines_of(directory, (directory,))):
        if number == LINES_MAX:
            print("  ... and more")
            return
        print(line)
