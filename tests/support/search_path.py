"""Importing this module makes all modules of the tests importable by their plain names.

Only programs import it; other modules leave sys.path alone. As a program it prints a PYTHONPATH.
"""

import pathlib
import sys

TESTS = pathlib.Path(__file__).resolve().parents[1]
QEMU = sorted(str(path) for path in TESTS.glob("qemu/[a-z]*") if path.is_dir())
OTHERS = ("support", "runners", "linux", "linux/suites", "world", "web", "lint", "../third-party")
DIRECTORIES = [*QEMU, *(str((TESTS / name).resolve()) for name in OTHERS)]

# The program's own directory stays first: some test modules of different kinds have equal names.
sys.path[1:1] = DIRECTORIES
sys.path.append("/usr/lib/python3/dist-packages")  # Debian's, whichever Python runs the tests

if __name__ == "__main__":
    print(":".join(DIRECTORIES))
