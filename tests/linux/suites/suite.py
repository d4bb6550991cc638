"""What a suite of others' tests has to say. Each suite_NAME.py has one class `Suite` of this kind,
and NAME_missing beside it lists what does not pass (../missing.py)."""

import collections
import functools
import re
import tempfile

import debian_system

# `how`: "passed", "failed" or "skipped". `detail`: one line, for who reads of a failure.
Result = collections.namedtuple("Result", "how detail", defaults=("",))


class Base:
    PACKAGES = ()  # of Debian, besides the essential ones
    MEMORY_MIB = 1024  # of a world, with the system in it
    LIMIT_S = 900  # ends a unit that hangs; a busy machine takes long
    ON_NODE = False  # under world_run otherwise
    MISSES_AS = ()  # other suites, whose lists count for this one, too

    def archives(self):
        """Paths of tars: the system, and what is put into it."""
        return [debian_system.tar(*self.PACKAGES)]

    def units(self):
        """Names of what is run at once. Units follow each other in one world while they pass."""
        raise NotImplementedError

    def script(self, unit, tests=None):
        """For `sh`, as root at /. If `tests` are named, the unit's others may be left out."""
        raise NotImplementedError

    def script_on_linux(self, unit, tests=None):
        """What tells whether a test can pass at all."""
        return self.script(unit, tests)

    def results(self, unit, output):
        """A Result by each test's name, which has no blank, from the script's output and errors.
        The runner adds one called `end`: that the script came to its end, with status 0."""
        raise NotImplementedError


class NodeBase(Base):
    """A suite that tests the kernel, and so runs on a QEMU node. It never runs on this machine's
    Linux, whose clock, devices and settings it would change: its list alone decides."""

    PACKAGES = ("stress-ng", "acl", "attr", "libcap2-bin", "mount")
    ON_NODE = True
    LIMIT_S = 3600

    @functools.cached_property
    def system(self):
        file = tempfile.TemporaryFile()  # without a name, as the runner calls exec
        debian_system.write_part(f"/dev/fd/{file.fileno()}", self.PACKAGES, ["stress-ng"], {})
        return file

    def archives(self):
        return [f"/dev/fd/{self.system.fileno()}"]


def sections(output):
    """Name, output and exit status of each program, from the lines `begins NAME` and `status N`.
    The status is None if the program did not end."""
    parts = re.split(r"^begins (\S+)\n", output, flags=re.M)
    for name, text in zip(parts[1::2], parts[2::2]):
        end = re.search(r"^status (\d+)$", text, re.M)
        yield (name, text[:end.start()], int(end[1])) if end else (name, text, None)
