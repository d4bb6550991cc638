"""Calling and serving objects from a Python that is not the world's own, such as Debian's."""

import sys
from importlib.machinery import PathFinder
from importlib.util import module_from_spec

# This directory cannot be on sys.path: it has parts of another Python's standard library.
_LIBRARY = "/usr/lib/eidolon/python/lib"

_spec = PathFinder.find_spec("_rpc", [f"{_LIBRARY}/python{one}" for one in ("3.13", "3.11")])
if _spec is None or sys.version_info < (3, 10):
    raise ImportError(f"the module eidolon needs Python 3.10 or later, and _rpc below {_LIBRARY}")
sys.modules.setdefault("_rpc", module_from_spec(_spec))

from _rpc.api import *  # noqa: E402, F401, F403
