"""The world's Python sees what `apt` and `pip` have installed for a Python of its version."""

import os
import site
import sys

PYTHON = "python{}.{}".format(*sys.version_info)
INSTALLED = (f"/usr/local/lib/{PYTHON}/dist-packages", f"/usr/local/lib/{PYTHON}/site-packages",
             f"/usr/lib/{PYTHON}/site-packages")
DEBIAN = "/usr/lib/python3/dist-packages"  # for whichever version `python3` has


def installed_path() -> list[str]:
    """Also where nothing is yet: a session may be older than the system's first package."""
    link = os.path.basename(os.path.realpath("/usr/bin/python3"))
    return [*INSTALLED, DEBIAN] if link in ("python3", PYTHON) else [*INSTALLED]


# The interpreter of sessions (main.c) gives each session its path.
if sys.prefix == sys.base_prefix and not sys.orig_argv[-1].startswith("-cimport _sessions.jobs"):
    for folder in filter(os.path.isdir, installed_path()):
        site.addsitedir(folder)
