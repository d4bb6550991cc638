"""Calling and serving objects from a Python that is not the world's own, such as Debian's."""

import sys
from importlib.machinery import PathFinder
from importlib.util import module_from_spec

# This directory cannot be on sys.path: it has parts of another Python's standard library.
_LIBRARY = "/usr/lib/eidolon/python/lib/python3.11"

_spec = PathFinder.find_spec("_rpc", [_LIBRARY])
if _spec is None or sys.version_info < (3, 10):
    raise ImportError(f"the module eidolon needs Python 3.10 or later, and {_LIBRARY}/_rpc")
sys.modules.setdefault("_rpc", module_from_spec(_spec))

from _rpc.api import *  # noqa: E402, F401, F403
