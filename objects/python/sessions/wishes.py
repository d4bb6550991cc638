"""Whether what is about to run will steer a plant: then its session parts from the others first.

A program that runs cannot be taken along, so this is read off its text, and off that of the files
and modules which it names. A plant that is not seen so stays where it is, and is told."""

from __future__ import annotations

import os
import sys

import _world

from _sessions import imports, session

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Iterator
    from types import CodeType

# What `control` has that lives on in it.
BEGINNINGS = frozenset(b"task modbus_server device mqtt alarm trend".split())
FILES_MAX, FILE_BYTES_MAX = 200, 1 << 20  # that are read for one program
LETTERS = bytes(code if code > 127 or code == 95 or chr(code).isalnum() else 32
                for code in range(256))


def imported_by(text: bytes) -> set[str]:
    names: set[bytes] = set()
    for line in text.splitlines() if b"import" in text else ():
        for statement in line.replace(b":", b";").split(b";") if b"import" in line else ():
            first, *rest = statement.replace(b",", b" ").split() or [b""]
            names.update(rest if first == b"import" else rest[:1] if first == b"from" else ())
    return {name.partition(b".")[0].decode("utf-8", "replace") for name in names} - {""}


def files_of(module: str, folders: list[str]) -> Iterator[str]:
    for folder in folders:
        place = os.path.join(folder, module)
        if os.path.isfile(place + ".py"):
            yield place + ".py"
        for below, _, names in os.walk(place) if os.path.isdir(place) else ():
            yield from (f"{below}/{name}" for name in names if name.endswith(".py"))
            if "__init__.py" not in names and below != place:  # data, perhaps without end
                break


def text_of(path: str) -> bytes:
    try:
        with open(path, "rb") as file:
            text = file.read(FILE_BYTES_MAX)
    except OSError:
        return b""
    return text.replace(b"\0", b"").lstrip(b"\xef\xbb\xbf\xfe\xff")  # of UTF-16, and marks


def names_used_by(code: CodeType) -> Iterator[str]:
    """Calls itself as deep as functions are nested."""
    yield from code.co_names
    for constant in code.co_consts:
        if isinstance(constant, type(code)):
            yield from names_used_by(constant)


def words_of_plant(source: bytes, code: CodeType) -> set[bytes]:
    """All words of the program, if it is one; else none."""
    runs_files = "run" in code.co_names and b"eidolon" in source or "exec" in code.co_names
    if not runs_files and b"import" not in source and "control" not in sys.modules:
        return set()
    files = [word for word in (code.co_consts if runs_files else ())
             if isinstance(word, str) and os.path.isfile(word)]
    texts, names = [source, *map(text_of, files)], set(names_used_by(code))
    folders = [os.path.dirname(file) for file in files]
    folders += [one for one in sys.path if isinstance(one, str) and not one.startswith("/usr/")]
    modules: set[str] = set()
    for text in texts:  # which grow
        found = imported_by(text) - modules - sys.stdlib_module_names
        for module in found & {name.partition(".")[0] for name in names} if (
                text is source) else found:
            modules.add(module)
            for _, path in zip(range(FILES_MAX - len(texts)), files_of(module, folders)):
                if module == "control":  # the user's own
                    return set()
                texts.append(text_of(path))
    if "control" not in modules and not hasattr(sys.modules.get("control"), "modbus_server"):
        return set()
    words = {word for text in texts[1:] for word in text.translate(LETTERS).split()}
    begins = BEGINNINGS & (words | {name.encode() for name in names})
    return words | set(source.translate(LETTERS).split()) if begins else set()


def follow(source: bytes, code: CodeType) -> None:
    """Raises session.Parted if another interpreter runs it."""
    if session.PLANT or not session.is_interpreter():
        return
    try:
        words = words_of_plant(source, code)
    except Exception:  # no memory, or nonsense in `sys`: that is the program's to find out
        return
    if words:
        plants = _world.sheltered(imports.own_part, "plants")
        _world.sheltered(plants.part, source, code, words)
