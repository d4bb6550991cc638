"""The window `Control`: tasks, values, alarms and trends of all sessions that steer a plant.

Each session has a module `control` of its own, and in it `panel`, which tells of them and acts on
them. A program may have put something else there: then that session has none."""

from __future__ import annotations

from __future__ import annotations

from .limits import ITEMS_MAX, PLANT_TEXT_MAX, TRENDS_KEPT_MAX
from .plots import is_strange
from .shown import cut
from .things import Refused

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any


def _panels(browser: Any) -> list:
    loaded = browser.loaded("control")
    panels = [(session, getattr(module, "panel", None)) for session, module in loaded]
    return [(session, panel) for session, panel in panels if hasattr(panel, "trend_rows")]


def _short(value: Any) -> Any:
    return cut(value, PLANT_TEXT_MAX) if isinstance(value, str) else value


def show(browser: Any) -> dict:
    """{key: [session, kind, ...]}, as `panel.look` has them."""
    shown: dict[str, list] = {}
    for session, panel in _panels(browser):
        for thing in panel.look()[: ITEMS_MAX - len(shown)]:
            thing = [session] + [_short(part) for part in thing]
            names = thing[: 5 if thing[1] == "value" else 3]
            shown["/".join([str(name) for name in names])] = thing
        if since_ms := vars(panel).get("silent_since_ms"):
            shown[session + "/silent"] = [session, "silent", since_ms]
    return shown


class Trends:
    """What was read of each trend: reading takes longer than seeing that there is no more."""

    def __init__(self) -> None:
        self.known: dict[str, Any] = {}

    def show(self, browser: Any, topic: str) -> dict:
        """{when a stretch began, in ms: [least, mean, greatest]} of "SESSION/NAME"."""
        wanted, _, name = topic.partition("/")
        ended, items = self.known.get(topic, (-1, {}))
        for session, panel in _panels(browser):
            news = panel.trend_rows(name, ended) if session == wanted else None
            if news:
                ended = news[0]
                rows = [row for row in news[1] if not is_strange(sum(row))]
                items = {int(row[0] * 1000): list(row[1:]) for row in rows}
                if len(self.known) >= TRENDS_KEPT_MAX:
                    self.known.clear()
                self.known[topic] = ended, items
        return items


def session_of(browser: Any, programs: dict, path: list) -> Any:
    """Where a program is to run that steers a plant already: there its new functions take the
    places of the old ones. None: in a session of its own."""
    for session, _ in _panels(browser):
        if programs.get(session) == path:
            return session
    return None


def steering(browser: Any) -> list:
    """The sessions in which tasks run."""
    return [session for session, panel in _panels(browser) if panel.runs()]


def act(browser: Any, request: dict) -> None:
    """`do`: see, force, write or stop; with what `panel` wants to know."""
    do, where = request.get("do"), [request.get(name) for name in ("image", "table", "at", "value")]
    for session, panel in _panels(browser):
        if session != request.get("session"):
            continue
        try:
            if do == "see":
                return panel.see(request.get("name"))
            if do == "stop":
                return panel.stop()
            if do in ("force", "write"):
                return getattr(panel, do)(*where)
        except (ValueError, TypeError, IndexError) as error:
            raise Refused("%s." % error)
    raise Refused("These tasks no longer exist.")
