"""The way of `world renew --system` without a cluster: what a world without a system tells of its
objects, and a world with CPython that makes them. The steps are those of the command."""

import hashlib
import lzma
import re
from pathlib import Path

import world

COMMAND = Path(world.TOP, "cluster-sim", "command")
CARRIED = Path(__file__).with_name("carried")
TYPED = sorted(CARRIED.glob("typed/*.py"))  # each in a session of its name
FILES = sorted(CARRIED.glob("files/*.py"))  # in /lib
RECORDED = CARRIED / "told.xz"
SESSION = "eidolon-renewal"
PIECE = 50_001  # lines and bytes are cut anywhere


def runner_of(some_world):
    def run(source, session=SESSION):
        output, raised = some_world.exec(source, session)
        assert not raised, output
        return output.replace("\r", "")
    return run


def digest():
    """Of all that RECORDED follows from."""
    files = [*TYPED, *FILES, COMMAND / "legacy" / "migration_out.py"]
    return hashlib.sha256(b"".join(file.read_bytes() for file in files)).hexdigest()


def type_programs(run):
    run("root.lib = root.get('lib') or Directory()", "main")
    for file in FILES:
        run(f"root.lib[{file.name!r}] = {file.read_text()!r}", "main")
    for file in TYPED:
        run(file.read_text(), file.stem)


def tell(run, sessions):
    """The lines of all objects: `root`, the names of these sessions, and what hangs from them."""
    known = run("help('modules')").partition("Plus any")[0].replace("/", ".").split()
    known = {name.removesuffix(".__init__") for name in known} - {"__main__"}
    run((COMMAND / "legacy" / "migration_out.py").read_text())
    run(f"for_cpython = True\nknown = {known}")
    keys = [run("print('%x' % id(root))").strip()]
    for session in sessions:
        names, *modules = run("print('%x' % id(globals()), *['%x' % id(module) for module in "
                              "__import__('sys').modules.values()])", session).split()
        run(f"own_modules({' '.join(modules)!r})")
        keys.append(names)
    numbers, lines = {key: number for number, key in enumerate(keys)}, []

    def number_of(found):
        if found[1] not in numbers:
            numbers[found[1]] = len(keys)
            keys.append(found[1])
        return f" #{numbers[found[1]]}"

    while len(lines) < len(keys):
        told = run(f"describe({' '.join(keys[len(lines):len(lines) + 2000])!r})")
        lines += re.sub(r" @(\w+)", number_of, told).splitlines()
    return "".join(line + "\n" for line in lines)


def recorded():
    """The digest, and the lines."""
    return lzma.decompress(RECORDED.read_bytes()).decode().split("\n", 1)


def carry(new_world, told, sessions):
    """Returns the lines that say what could not come."""
    run = runner_of(new_world)
    new_world.put({f"/usr/lib/eidolon/_carry/{file.name}": file
                   for file in COMMAND.glob("legacy/carry/world/*.py")})
    run("import sys\nsys.path[:0] = ['/usr/lib/eidolon']\nimport _carry\n"
        "work = root['\\0renewal'] = _carry.Work()")
    for number, session in enumerate(sessions, 1):
        run(f"root['\\0renewal'].join({number}, globals())", session)
    for at in range(0, len(told), PIECE):
        run(f"work.take({told[at:at + PIECE]!r})")
    said = run("work.make(50)")
    for number, session in enumerate(sessions, 1):
        run(f"root['\\0renewal'].settle({number})", session)
    run("del root['\\0renewal']")
    run(f"__import__('eidolon').stop({SESSION!r})", "main")
    return said.splitlines()
