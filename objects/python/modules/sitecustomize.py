"""The world's Python sees what `apt` and `pip` have installed for a Python of its version."""

import os
import site
import sys

INSTALLED = ("/usr/local/lib/python3.11/dist-packages", "/usr/local/lib/python3.11/site-packages",
             "/usr/lib/python3.11/site-packages")
DEBIAN = "/usr/lib/python3/dist-packages"  # for whichever version `python3` has


def installed_path() -> list[str]:
    """Also where nothing is yet: a session may be older than the system's first package."""
    link = os.path.basename(os.path.realpath("/usr/bin/python3"))
    return [*INSTALLED, DEBIAN] if link in ("python3", "python3.11") else [*INSTALLED]


# The interpreter of sessions (main.c) gives each session its path.
if sys.prefix == sys.base_prefix and not sys.orig_argv[-1].startswith("-cimport _sessions.jobs"):
    for folder in filter(os.path.isdir, installed_path()):
        site.addsitedir(folder)
