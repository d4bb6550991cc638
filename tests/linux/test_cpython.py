"""Those of CPython's own tests that ask the system most and take seconds, from the pinned
packages. None of them asserts a time or uses the network. suites/ runs all of them."""

import io
import os
import subprocess
import tempfile
import unittest

from missing import Missing
from places import InWorld
from sets import slow
from suite_cpython import Suite
from system_files import PYTHON, archive, programs
from world import BUILD, DEADLINE_S

SUITES = os.path.join(os.path.dirname(os.path.abspath(__file__)), "suites")

FETCH = os.path.join(SUITES, "..", "..", "..", "third-party", "fetch.sh")
LIBRARY = "/usr/lib/python3.11"
TOOLS = ("cat", "echo", "env", "hostname", "id", "sleep", "true")
TIMED = ("test_utime_current*",)
# So many of each pass at least: a test that finds something missing is skipped, and does not fail.
MODULES = {"test_os": 255, "test_posix": 130, "test_fileio": 90, "test_stat": 15, "test_glob": 15,
           "test_shutil": 130, "test_tempfile": 100, "test_pathlib": 315, "test_pty": 8,
           "test_fcntl": 10, "test_mmap": 37, "test_resource": 11, "test_popen": 6}
HELPERS = ("__init__", "mapping_tests", "tf_inherit_check")  # that they need


def library(root):
    """Paths in the world, and below `root`."""
    for here, folders, names in os.walk(root + LIBRARY):
        folder = here.removeprefix(root)
        if folder.startswith(LIBRARY + "/test"):  # of 25 MB only what tests share, and modules
            folders[:] = set(folders) & {"support", "libregrtest"}
            if folder == LIBRARY + "/test":
                names = [name for name in names if name.split(".")[0] in (*MODULES, *HELPERS)]
        folders[:] = [name for name in folders if not name.startswith("config-")]
        yield from ((os.path.join(folder, name), os.path.join(here, name)) for name in names)


def system():
    """The pinned Python, with this machine's tools and shared libraries."""
    subprocess.run([FETCH, BUILD, "python3.11", "python-tests"], check=True,
                   stdout=subprocess.DEVNULL)
    root = os.path.join(BUILD, "third-party", "python3.11")
    files = dict([*library(root), *library(os.path.join(BUILD, "third-party", "python-tests"))])
    files[PYTHON] = root + "/usr/bin/python3.11"
    binaries = [files[PYTHON], *(path for path in files.values() if path.endswith(".so"))]
    loaded = programs(*binaries, "/bin/sh", *("/usr/bin/" + tool for tool in TOOLS))
    files.update((path, path) for path in loaded if path not in binaries)
    return {**files, "/etc/passwd": b"root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/:\n",
            "/etc/group": b"root:x:0:\nnogroup:x:65534:\n"}


class CPython(unittest.TestCase):
    maxDiff = None

    @slow
    def test_modules_of_the_system_pass(self):
        suite, missing = Suite(), Missing(os.path.join(SUITES, "cpython_missing"))
        with tempfile.NamedTemporaryFile() as tar:
            tar.write(archive(system()))
            tar.flush()
            world = InWorld([tar.name], 512)
        self.addCleanup(world.close)
        for module, least in MODULES.items():
            with self.subTest(module):
                log = io.BytesIO()
                trouble = world.run(suite.script(module, left_out=TIMED), log, 2 * DEADLINE_S)
                said = log.getvalue().decode(errors="replace")
                self.assertIsNone(trouble, said[-2000:])
                results = suite.results(module, said)
                complaints = [missing.complaint(f"{module}:{test}", *result)
                              for test, result in results.items() if result.how != "skipped"]
                self.assertEqual(list(filter(None, complaints)), [], said[-2000:])
                passed = sum(result.how == "passed" for result in results.values())
                self.assertGreaterEqual(passed, least, said[-2000:])
