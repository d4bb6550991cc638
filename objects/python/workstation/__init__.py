"""The module `eidolon` on a workstation, for type checks and for tests (`eidolon.testing`).

`_api`, `_sessions` and `_rpc` are the world's own files. Only what lies below them is replaced."""

import sys
from importlib.machinery import PathFinder
from importlib.util import module_from_spec
from typing import TYPE_CHECKING, Any

from eidolon import _platform

# The world's files import each other by these names.
for _name in "_sessions", "_rpc":
    _spec: Any = PathFinder.find_spec(_name, __path__)
    sys.modules[_name] = module_from_spec(_spec)
sys.modules["_world"] = _platform
for _name in "imports", "modules", "ports", "session":
    sys.modules[f"_sessions.{_name}"] = vars(sys.modules["_sessions"])[_name] = _platform

from eidolon._api import *  # noqa: E402, F401, F403

if TYPE_CHECKING:
    from eidolon._rpc.api import connect as connect, grant as grant, revoke as revoke  # noqa: F401
    from eidolon._rpc.api import serve as serve, token as token  # noqa: F401
    from eidolon._rpc.errors import CallError as CallError, Lost as Lost  # noqa: F401
    from eidolon._sessions.alarms import Alarm as Alarm  # noqa: F401
    from eidolon._sessions.tree import Directory as Directory

    root: Directory
    release: str
else:
    def __getattr__(name: str) -> Any:
        api = sys.modules["eidolon._api"]
        if name in ("connect", "grant", "revoke", "serve", "token"):
            return _platform.refuse
        if name == "root" and not api._in_session():
            raise RuntimeError("on a workstation, root exists only in tests: put pytest_plugins = "
                               '["eidolon.testing"] into conftest.py. To run a program in a world, '
                               "use `eidolon run`")
        return api.__getattr__(name)
