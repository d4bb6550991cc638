"""Which Python files of tests/ import a module, directly or through others."""

import collections
import functools
import pathlib
import re

import history

IMPORT = re.compile(r"^ *(?:from|import) (\w+)", re.MULTILINE)


@functools.cache
def importers():
    """Paths by module name. Modules with equal names count as one."""
    found = collections.defaultdict(set)
    for path in pathlib.Path(history.ROOT, "tests").rglob("*.py"):
        for module in IMPORT.findall(path.read_text(encoding="utf-8", errors="replace")):
            found[module].add(str(path.relative_to(history.ROOT)))
    return found


def dependents(path):
    """`path` itself and, if it is a module of the tests, all files that import it."""
    found, waiting = {path}, [path]
    while waiting and path.startswith("tests/") and path.endswith(".py"):
        new = importers()[pathlib.PurePath(waiting.pop()).stem] - found
        found |= new
        waiting += new
    return found
