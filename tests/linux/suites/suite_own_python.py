"""CPython's own tests again, by the world's own interpreter (objects/python).

On Linux they run by Debian's python3: so what our interpreter or its packing breaks is not excused
by failing there, too."""

import os

import suite_cpython
import world

PLACE = "/usr/lib/eidolon/python"
# The archive has no tests, and no extension that only they use. They come where the processes that
# tests start find them, too. All that is tested stays the archive's.
ADD_TESTS = f"""(set -e; cd {PLACE}/lib/python3.11; [ ! -e test ] || exit 0
debian=/usr/lib/python3.11
for part in __phello__ ctypes/test distutils/tests lib2to3/tests unittest/test test; do
    mkdir -p $part; cp -al $debian/$part/. $part
done
cd $debian/lib-dynload
ln _test* _ctypes_test* _xx* xx* {PLACE}/lib/python3.11/lib-dynload) || exit
"""
# These have their tests inside, and stand in the zipped library.
FIND_INNER_TESTS = f"""
import sys
if (name := sys.argv[-1].removeprefix("test_")) in ("ctypes", "distutils", "unittest"):
    __import__(name).__path__.append("{PLACE}/lib/python3.11/" + name)
"""


class Suite(suite_cpython.Suite):
    # Debian has parts of the library in packages of their own.
    PACKAGES = (*suite_cpython.Suite.PACKAGES, "python3-distutils", "python3-venv")
    MISSES_AS = ("cpython",)
    PYTHON = f"{PLACE}/bin/python3"
    BEFORE = FIND_INNER_TESTS

    def archives(self):
        return [*super().archives(), os.path.join(world.BUILD, "python3.11.tar")]

    def script(self, unit, tests=None):
        return ADD_TESTS + super().script(unit, tests)

    def script_on_linux(self, unit, tests=None):
        return suite_cpython.Suite().script(unit, tests)
