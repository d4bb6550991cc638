"""What a browser may ask. A request is {id, op, ...}; its answer {id, value} or {id, error}, with a
sentence for the user. objects/python/desktop/README.md lists them all."""

from __future__ import annotations

from __future__ import annotations

import _thread
import contextlib
import json
import time

import eidolon

from . import calls, example, layout, plant, system, texts
from .files import file, file_of, is_text, state
from .getters import Getters
from .limits import (
    ARGUMENTS_MAX,
    CALLS_MAX,
    CLIENTS_MAX,
    EVENTS_MAX,
    PAUSE_MS,
    PAUSE_MS_MAX,
    PAUSE_SHARE,
    PIECE_PLAIN_BYTES_MAX,
    SCREENS_MAX,
    WAITED_MS_MAX,
)
from .plots import Plots, now_ms
from .served import Servers
from .shown import contents_of, cut, show
from .things import GONE, Refused, Things, check_name, check_path, followed
from .watching import Watching

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

_EMPTY: dict[Any, Any] = {"text": "", "program": "", "number": 0, "list": [], "dict": {}}


class Desktop:
    def __init__(self, browser: Any, root: Any, folder: Any) -> None:
        self.browser = browser
        self.things = Things(root, folder)
        self.servers = self.things.servers = Servers(browser)
        self.getters = self.things.getters = Getters(self._refresh)
        self.watching = Watching(browser.send, self._look)
        self.lock = _thread.RLock()  # against the threads of slow getters
        self.look_at = 0.0  # the earliest time for the next look
        self.plots = Plots()
        self.trends = plant.Trends()
        self.uploads: dict[int, texts.Uploads] = {}  # and who is here
        self.answers: dict[int, list] = {}  # that a browser did not take yet
        self.programs: dict[str, Any] = {}  # sessions to the paths of what runs in them
        self.editors = texts.Editors()
        self.pages: dict[int, str] = {}  # by browser; a page outlives its connections
        self.things.on_move = self._follow
        self.readings: dict[tuple, texts.Reading] = {}  # by browser and editor
        self.calls: set[object] = set()
        self.began_ms = now_ms()
        self.node, self.resumed = eidolon.node(), browser.resumed()[0]
        self.restored = eidolon.restored()
        self.events: list[Any] = []

    def take(self, client: int, text: Any) -> Any:
        """What `receive` gave. Returns for how long not to be woken by programs, in ms; None: for
        ever, as nobody looks."""
        with self.lock:
            self._take(client, text)
            if self.uploads or self._plotted():
                return max(0, int((self.look_at - time.monotonic()) * 1000))
            self.getters.next_round()
            self.getters.forget_unused()
            return None

    def _take(self, client: int, text: Any) -> None:
        if client and text == "":
            self.uploads[client], self.answers[client] = texts.Uploads(), []
        elif client and text is None:
            self.watching.gone(client)
            self.uploads.pop(client, None)
            self.answers.pop(client, None)
            self.pages.pop(client, None)
            for key in [key for key in self.readings if key[0] == client]:
                del self.readings[key]
        elif client and text is True:
            self._ready(client)
        elif client:
            self._request(client, text)
        else:
            self.look()

    # --- Looking ------------------------------------------------------------------------------

    def _plotted(self) -> list:
        pairs = layout.windows(self.things)
        return [(name, window) for name, window in pairs if window.get("kind") == "plot"]

    def look(self) -> None:
        """Programs have run: tell what they changed."""
        if not self.servers.begin_refresh():
            return
        started = time.monotonic()
        self._notice_moves()
        self.getters.next_round()
        self._refresh()
        self.getters.forget_unused()
        self.servers.end_refresh()
        pause_ms = max(PAUSE_MS, (time.monotonic() - started) * 1000 * PAUSE_SHARE)
        self.look_at = time.monotonic() + min(pause_ms, PAUSE_MS_MAX) / 1000

    def _refresh(self) -> None:
        with self.lock:
            plotted = self._plotted()
            self.plots.keep([name for name, window in plotted])
            for name, window in plotted:
                with contextlib.suppress(Exception):  # it is gone, or raises: there is no point
                    value = self._things_on(window.get("path"))[-1]
                    if not self.getters.take_mark():
                        self.plots.add(name, value)
            self.watching.refresh_all()

    def _things_on(self, path: Any) -> list:
        """The things on it, from `root` on."""
        ends = range(len(check_path(path)) + 1)
        return list(self.getters.run(lambda: [self.things.find(path[:end]) for end in ends]))

    def _notice_moves(self, is_late: bool = False) -> None:
        """`is_late`: it has happened while nobody looked."""
        count, pause_ms, cause = self.browser.resumed()
        if count == self.resumed and eidolon.restored() == self.restored:
            return
        self.resumed, before, self.node = count, self.node, eidolon.node()
        event = {"at": now_ms(), "from": before, "to": self.node, "ms": pause_ms, "waited": 0,
                 "asked": cause == "handover", "start": cause == "start", "late": is_late}
        if eidolon.restored() != self.restored:
            self.restored = eidolon.restored()
            event["back"] = int(self.restored * 1000)
        self.events = (self.events + [event])[-EVENTS_MAX:]

    def _look(self, path: Any) -> Any:
        """(head, items, text's state) of what is watched."""
        if isinstance(path, str):
            return None, dict(self._topic(path)), None
        return self.getters.run(lambda: self._look_at(path))

    def _look_at(self, path: list) -> tuple:
        try:
            value = self.things.find(path)
            name = path[-1] if path else ""
            head = show(self.things, name, value)
            items = contents_of(self.things, head[0], value)
            return head, items, state(value) if is_text(value) else None
        except Refused:
            return ["gone", "", 0, ""], {}, None
        except Exception as error:
            mark = self.getters.take_mark()
            return ["object", "<%s>" % type(error).__name__, 0, "", *mark], {}, None

    def _topic(self, name: str) -> Any:
        """What has no place below `root`: pairs of keys and values."""
        if name == "@windows":
            return layout.windows(self.things)
        if name == "@places":
            return layout.places(self.things)
        if name == "@cluster":
            self._notice_moves()  # also one in the middle of a look
            facts = [("node", eidolon.node()), ("events", [dict(event) for event in self.events])]
            return facts + [(node["node"], node) for node in eidolon.nodes()]
        if name == "@sessions":
            return self._sessions()
        if name == "@failures":
            told = [f for f in self.browser.failures() if "\nKeyboardInterrupt" not in f[3]]
            if refusal := self.things.refusal():
                told.append(("main", 0, self.began_ms, refusal))
            return [("%s/%s/%s" % f[:3], [f[0], f[2], cut(f[3], 1000)]) for f in told]
        if name == "@undo":
            return [(action.page, action.what) for action in self.things.undone]
        if name == "@control":
            return plant.show(self.browser)
        if name == "@system":
            return system.folders(self.browser, self.things)
        if name == "@programs":
            return system.programs(self.browser)
        if name.startswith("@trend/"):
            return self.trends.show(self.browser, name[7:])
        if name.startswith("@plot/"):
            return self.plots.points.get(name[6:], {})
        raise Refused("There is no %s." % cut(name))

    def _sessions(self) -> list:
        """A program runs, too, while threads or tasks that it left behind do."""
        # First: a program that ends while we look has left its tasks and threads by then.
        sessions = self.browser.sessions()
        steering, threads = plant.steering(self.browser), self._threads()
        pairs = []
        for name, busy, _ in sessions:
            steers = name in steering
            runs = busy or steers or name in threads
            pairs.append((name, [runs, self.programs.get(name), steers]))
        names = [name for name, _ in pairs]
        self.programs = {s: path for s, path in self.programs.items() if s in names}
        return pairs

    def _threads(self) -> list:
        """The sessions that have threads beside their prompts. Those of `control` serve clients
        of a plant, and wait for tasks to run again."""
        waiting = [session for session, _ in self.browser.loaded("control")]
        threads = [t["session"] for t in eidolon.threads() if t["kind"] == "thread"]
        return [session for session in threads if session not in waiting]

    # --- Requests -----------------------------------------------------------------------------

    def _ready(self, client: int) -> None:
        waiting = self.answers.get(client)
        while waiting:
            if not self.browser.send(client, waiting[0]):
                return
            waiting.pop(0)
        self.watching.ready(client)

    def _answer(self, client: int, number: Any, **answer: Any) -> None:
        """Waits here while the browser takes nothing: it asks no more then, as the server reads no
        further."""
        if client in self.answers:
            text = json.dumps(dict(answer, id=number))
            if self.answers[client] or not self.browser.send(client, text):
                self.answers[client].append(text)

    def _request(self, client: int, text: str) -> None:
        number = None
        try:
            request = json.loads(text)
            if not isinstance(request, dict):
                raise ValueError("no request")
            number = request.get("id")
            operation = getattr(self, "op_" + str(request.get("op")), None)
            if operation is None:
                raise Refused("This world does not support that: it is older than the page.")
            self.things.actor = self.pages.get(client, client), request.get("action")
            value = operation(client, request)
            if value is not _LATER:
                self._answer(client, number, value=value)
        except Refused as refusal:
            self._answer(client, number, error=str(refusal))
        except MemoryError:
            self._answer(client, number, error=self._make_room())
        except Exception as error:
            told = "%s: %s" % (type(error).__name__, error)
            self._answer(client, number, error="That did not work. " + cut(told, 300))

    def _make_room(self) -> str:
        """Memory is short: what undo keeps goes. Returns what the user is told."""
        if not self.things.undone:
            return "The world is full. Delete something large first."
        self.things.undone.clear()
        self._refresh_topic("@undo")
        return (
            "There was no memory left for that. What was deleted is gone for good now, which makes "
            "room. Try again."
        )

    def op_hello(self, client: int, request: dict) -> Any:
        self._notice_moves(is_late=True)  # one that returns after a rewind hears of it first
        facts = {"release": eidolon.release, "client": client, "clients": CLIENTS_MAX}
        screens = self.browser.screens()[:SCREENS_MAX] if system.is_there(self.browser) else []
        return dict(facts, system=system.is_there(self.browser), screens=screens)

    def op_beat(self, client: int, request: dict) -> None:
        """A heartbeat: its answer shows that the cluster commits, and that the desktop runs."""

    def op_watch(self, client: int, request: dict) -> None:
        path = request.get("path")
        if not isinstance(path, str):
            check_path(path)
            self.getters.next_round()
        self.watching.begin(client, path)
        if self.servers.watched and not isinstance(path, str):
            with contextlib.suppress(Exception):  # its window shows that it is gone, or raises
                self.servers.retry(self.things.find(path))

    def op_unwatch(self, client: int, request: dict) -> None:
        self.watching.end(client, request.get("path"))

    def op_locate(self, client: int, request: dict) -> list:
        editor = self.editors.use(request.get("editor"), client, check_path(request.get("path")))
        editor.client = client
        return editor.path

    def op_read(self, client: int, request: dict) -> Any:
        path = check_path(request.get("path"))
        start, most = request.get("from", 0), request.get("most", PIECE_PLAIN_BYTES_MAX)
        editor = request.get("editor")
        reading = self.readings.get((client, str(editor)))
        known = self.editors.get(str(editor))
        if reading is None or start == 0 or editor is None:
            watched = self.watching.watched.get(json.dumps(path))
            if watched:
                self.watching.refresh(watched)
            if known and known.path != path:
                raise Refused("That text was moved.")
            reading = texts.Reading(self.things.find(path), watched.rev if watched else 0)
        piece = reading.read(start, most)
        self.readings.pop((client, str(editor)), None)
        if editor is not None and reading.left > 0:
            self.readings[client, str(editor)] = reading
        piece["rev"], piece["step"] = reading.rev, known.step if known else 0
        return piece

    def op_edit(self, client: int, request: dict) -> Any:
        """Refused with `changed` when the text is not the one that the page knows."""
        path = check_path(request.get("path"))
        watched = self.watching.watched.get(json.dumps(path))
        if watched is None:
            raise Refused("A text must be watched before it is edited.")
        self.watching.refresh(watched)
        editor = self.editors.use(request.get("editor"), client, path)
        if editor.client != client:  # a late step of an old connection would be taken twice
            return {"changed": True}
        if watched.rev != request.get("rev"):
            return {"changed": True, "rev": watched.rev}
        holder, old = self.things.find(path[:-1]), self.things.find(path)
        if not is_text(old):
            raise Refused("That is no longer a text.")
        self.things.check_local(path)
        text = file_of(old)
        edit = [request.get("at"), request.get("remove"), request.get("text")]
        texts.edit(text, *edit)
        if text is not old:
            self.things.store(holder, path[-1], text)
        editor.step = request.get("step", 0)
        self.watching.refresh(watched, edit, client)
        self.watching.touched(path)
        return {"rev": watched.rev}

    def op_set(self, client: int, request: dict) -> Any:
        path, value = check_path(request.get("path")), request.get("value")
        if not path:
            raise Refused("Invalid path.")
        *holders, old = self._things_on(path)
        if isinstance(old, float) and type(value) is int:
            if float(value) != value:
                raise Refused("That would become %r, as this number is a float." % float(value))
            value = float(value)
        if served := self.servers.find(holders[-1]):
            return self._call_beside(client, request, served.method("rpc.set"), [path[-1], value])
        self.things.check_local(path)
        if isinstance(old, tuple) or self.things.is_directory(old):
            raise Refused("That cannot be changed as a whole.")
        if not self.things.is_directory(holders[-1]):
            return self._defer(client, request, lambda done: calls.assign(
                self.things, holders, path[-1], value, done))
        self.things.change("change of %s" % path[-1], [(path, value)])
        self._changed(path)

    def op_call(self, client: int, request: dict) -> Any:
        path, arguments = check_path(request.get("path")), request.get("arguments", [])
        *holders, function = self._things_on(path)
        if not callable(function) or not holders:
            raise Refused("That cannot be called.")
        if not isinstance(arguments, list) or len(arguments) > ARGUMENTS_MAX:
            raise Refused("A call takes at most %d arguments here." % ARGUMENTS_MAX)
        if self.servers.find(holders[-1]):
            return self._call_beside(client, request, function, arguments)
        return self._defer(client, request, lambda done: calls.call(
            self.things, holders, path[-1], function, arguments, done))

    def _defer(self, client: int, request: dict, start: Any) -> Any:
        """`start(done)` begins what may take for ever. Other requests do not wait for it."""
        def done(**answer: Any) -> None:
            self.calls.discard(done)
            if self.answers.get(client) is answers:  # not a later browser with its number
                self._answer(client, request.get("id"), **answer)
            self.browser.poke()

        if len(self.calls) >= CALLS_MAX:
            raise Refused("%d calls are still running. Wait for one to end." % CALLS_MAX)
        answers = self.answers.get(client)
        self.calls.add(done)
        try:
            start(done)
        except BaseException:
            self.calls.discard(done)
            raise
        return _LATER

    def _call_beside(self, client: int, request: dict, function: Any, arguments: list) -> Any:
        """For functions of ours that wait: for another process, a session or a node."""
        def run(done: Any) -> None:
            try:
                answer = {"value": calls.text_of(function(*arguments))}
            except BaseException as error:
                answer = {"error": cut("%s: %s" % (type(error).__name__, error), 1000)}
            done(**answer)

        return self._defer(client, request, lambda done: _thread.start_new_thread(run, (done,)))

    # --- Contents -----------------------------------------------------------------------------

    def _changed(self, path: list) -> None:
        self.watching.touched(path)
        self._refresh_topic("@undo")
        self._refresh_topic("@places")

    def _refresh_topic(self, topic: str) -> None:
        watched = self.watching.watched.get(json.dumps(topic))
        if watched:
            self.watching.refresh(watched)

    def _follow(self, old: list, new: list) -> None:
        """Something has moved. Pages hear of its windows and its place first, so that no editor
        takes it for deleted, and its icon does not jump."""
        layout.follow(self.things, old, new)
        self.editors.follow(old, new)
        self.programs = {name: followed(path, old, new) for name, path in self.programs.items()}
        self._refresh_topic("@windows")
        self._refresh_topic("@places")

    def op_page(self, client: int, request: dict) -> None:
        self.pages[client] = cut(str(request.get("page")))

    def op_created(self, client: int, request: dict) -> float | None:
        value = self.things.find(request.get("path"))
        return value.created() if type(value) is file else None

    def op_new(self, client: int, request: dict) -> str:
        """Something empty of a kind; the name that it got."""
        into, kind = self.things.find_directory(request.get("path")), request.get("kind")
        if kind == "folder":
            value = self.things.folder()
        elif kind in _EMPTY:
            value = type(_EMPTY[kind])()
        else:
            raise Refused("That kind of object cannot be created here.")
        name = self.things.free_name(into, check_name(request.get("name")))
        self.things.change("creation of %s" % name, [(request["path"] + [name], value)])
        self._changed(request["path"] + [name])
        return name

    def op_move(self, client: int, request: dict) -> str:
        path, into = check_path(request.get("path")), check_path(request.get("to"))
        name = self.things.move(path, into, request.get("name", path[-1] if path else ""))
        self.watching.refresh_all()
        return name

    def op_copy(self, client: int, request: dict) -> str:
        into = check_path(request.get("to"))
        name = self.things.copy(check_path(request.get("path")), into)
        self._changed(into + [name])
        return name

    def op_delete(self, client: int, request: dict) -> None:
        self.things.delete(request.get("paths"))
        for path in request["paths"]:
            self._changed(path)

    def op_undo(self, client: int, request: dict) -> str:
        try:
            return self.things.undo()
        finally:
            self.watching.refresh_all()

    def op_upload(self, client: int, request: dict) -> Any:
        """A piece of a file; with the last one it is there, under the name that is answered."""
        into = self.things.find_directory(request.get("path"))
        name, last = check_name(request.get("name")), bool(request.get("last"))
        if "size" in request:
            texts.check_room(name, request["size"])
        whole = self.uploads[client].add(request.get("upload"), request.get("data"), last)
        if whole is None:
            return None
        name = self.things.free_name(into, name)
        path = request["path"] + [name]
        self.things.change("upload of %s" % name, [(path, whole)])
        if editor := self.editors.get(str(request.get("editor"))):  # its text was deleted
            editor.step = request.get("step", 0)
            self._follow(editor.path, path)
        self._changed(path)
        return name

    def op_cancel(self, client: int, request: dict) -> None:
        self.uploads[client].files.pop(request["upload"], None)

    def op_example(self, client: int, request: dict) -> Any:
        path = example.make(self.things, request.get("name"))
        self._changed(path[:1])
        return path

    # --- The desktop itself -------------------------------------------------------------------

    def op_window(self, client: int, request: dict) -> str:
        name = layout.set_window(self.things, request.get("window"), request.get("value"))
        self._refresh_topic("@windows")
        return name

    def op_place(self, client: int, request: dict) -> None:
        layout.set_places(self.things, request.get("places"))
        self._changed([])

    # --- Programs and the cluster -------------------------------------------------------------

    def op_run(self, client: int, request: dict) -> str:
        """Starts a text as a program; the session that shows what it prints."""
        path = check_path(request.get("path"))
        if not is_text(self.things.find(path)):
            raise Refused("Only a text can be run.")
        try:
            session = plant.session_of(self.browser, self.programs, path)
            session = self.browser.run("/" + "/".join(str(name) for name in path), session)
        except OSError as error:
            raise Refused(str(error.args[-1]))
        self.programs[session] = path
        self.watching.refresh_all()
        return session

    def op_stop(self, client: int, request: dict) -> None:
        """Tasks end with their safe values, and what serves their plant goes on."""
        session = request.get("session")
        steers = session in plant.steering(self.browser)
        if steers:
            plant.act(self.browser, {"do": "stop", "session": session})
        busy = [name for name, is_busy, _ in self.browser.sessions() if is_busy]
        for thread in eidolon.threads():
            ends = session in busy if thread["kind"] == "prompt" else not steers
            if thread["session"] == session and ends:
                eidolon.end(thread["thread"])
        self._refresh_topic("@sessions")

    def op_shell(self, client: int, request: dict) -> str:
        return system.begin_shell(self.browser)

    def op_revive(self, client: int, request: dict) -> None:
        if request.get("session") not in [name for name, _, _ in self.browser.sessions()]:
            system.begin_shell(self.browser, check_name(request.get("session")))

    def op_end(self, client: int, request: dict) -> Any:
        """A process is sent its signal; a session has ended when the answer comes."""
        if "session" not in request:
            by_force = request.get("force") is True
            return system.end_process(self.browser, request.get("process"), by_force)
        return self._call_beside(client, request, eidolon.stop, [request["session"]])

    def op_control(self, client: int, request: dict) -> None:
        plant.act(self.browser, request)
        self._refresh_topic("@control")
        self._refresh_topic("@sessions")

    def op_waited(self, client: int, request: dict) -> None:
        """For so long this browser had no answer before an event: the longest counts."""
        at, waited = request.get("at"), request.get("ms")
        if not isinstance(waited, int) or not 0 <= waited <= WAITED_MS_MAX:
            raise Refused("Invalid time.")
        for event in self.events:
            if event["at"] == at:
                event.update(waited=max(event["waited"], waited), late=False)
        self._refresh_topic("@cluster")

    def op_moments(self, client: int, request: dict) -> Any:
        """Asked for and not watched: a new one does not wake the world."""
        return eidolon.moments()

    def op_node(self, client: int, request: dict) -> Any:
        """Moves the world to a node; answers from there."""
        node = request.get("node")
        if node == eidolon.node():
            return None
        return self._call_beside(client, request, eidolon.move, [node])


_LATER = GONE  # the answer comes from a thread
