"""What the desktop finds in a world, for Linux: `root` of plain objects, sessions, three nodes.

`Browser` is what desktop.serve() is given. Sessions are Python prompts in threads; what runs in
them sees the same `root`."""

import code
import collections
import os
import queue
import sys
import threading
import time
import traceback
import types

import steering

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))


class File:
    """A text or bytes as folders keep them (objects/python/root/_kept.py)."""

    def __init__(self, value):
        self.text = isinstance(value, str)
        self.data = bytearray(value.encode() if self.text else value)
        self.made, self.count = (0, value), 0  # for programs, after so many changes
        self.created_at = time.time()

    def __len__(self):
        return len(self.data)

    def __bool__(self):
        return True  # also an empty one, as in the world

    def __eq__(self, other):
        return self is other or (type(other) is File and self.data == other.data)

    def created(self):
        return self.created_at

    def socket(self):
        return None

    def read(self, at, most):
        return bytes(self.data[at:at + most])

    def replace(self, at, remove, data):
        if at + remove > len(self.data):
            raise ValueError("the offset is outside the file")
        self.data[at:at + remove] = data.encode() if isinstance(data, str) else data
        self.count += 1

    def copy(self):
        return File(self.value())

    def value(self):
        """Another thread may write meanwhile: what is made then does not count as the last."""
        count, (made_at, value) = self.count, self.made
        if made_at != count:
            value = self.data.decode() if self.text else bytes(self.data)
            self.made = count, value
        return value

    def is_text(self):
        return self.text

    def judge(self):
        try:
            self.text = b"\0" not in self.data and self.data.decode() is not None
        except UnicodeError:
            self.text = False
        self.made = -1, None

    def changes(self):
        return self.count


def value_of(kept):
    """What programs get of it."""
    return kept.value() if type(kept) is File else kept


class Directory:
    """Named values; root.name and root["name"] are the same, as in the world."""

    def __init__(self):
        object.__setattr__(self, "_entries", {})

    def __getattr__(self, name):
        try:
            return value_of(self._entries[name])
        except KeyError:
            raise AttributeError(name) from None

    def __setattr__(self, name, value):
        self._entries[name] = value

    __setitem__ = __setattr__

    def __getitem__(self, name):
        return value_of(self._entries[name])

    def __delitem__(self, name):
        del self._entries[name]

    __delattr__ = __delitem__

    def __contains__(self, name):
        return name in self._entries

    def __len__(self):
        return len(self._entries)

    def __iter__(self):
        return iter(self.keys())

    def __repr__(self):
        return f"<Directory of {len(self)}>"

    def keys(self):
        return sorted(self._entries)

    def items(self):
        return [(name, self[name]) for name in self.keys()]

    def values(self):
        return [self[name] for name in self.keys()]

    def get(self, name, default=None):
        return value_of(self._entries.get(name, default))


class Session:
    """A Python prompt. Keys come by `typed`; `output` is what it said, for those who come later."""

    OUTPUT_MAX = 1 << 16

    def __init__(self, world, name, source=None):
        self.world, self.name, self.busy = world, name, source is not None
        self.keys, self.output, self.viewers = queue.Queue(), b"", []
        names = {"root": world.root, "Directory": Directory, "__name__": "__main__"}
        self.console = code.InteractiveConsole(names)
        self.console.raw_input = self.read_line
        self.console.write = self.write
        self.source = source
        self.thread = threading.Thread(target=self.run, daemon=True)
        world.thread_sessions[self.thread] = self
        self.thread.start()

    def run_source(self, source):
        try:
            exec(source, self.console.locals)
        except BaseException:
            self.write(traceback.format_exc())
            self.world.fail(self, traceback.format_exc())

    def run_beside(self, source):
        """While the prompt waits."""
        thread = threading.Thread(target=self.run_source, args=(source,), daemon=True)
        self.world.thread_sessions[thread] = self
        thread.start()

    def run(self):
        if self.source is not None:
            self.run_source(self.source)
            self.busy = False
            self.world.browser.poke()
        while True:
            self.console.interact(banner="", exitmsg="")

    def write(self, text):
        data = text.replace("\n", "\r\n").encode()
        self.output = (self.output + data)[-self.OUTPUT_MAX:]
        for viewer in list(self.viewers):
            viewer(data)

    def read_line(self, prompt=""):
        self.busy = False
        self.world.browser.poke()
        self.write(prompt)
        line = ""
        while True:
            key = self.keys.get()
            if key == "\r":
                self.write("\n")
                self.busy = True
                return line
            if key in "\x7f\b":
                if line:
                    self.write("\b \b")
                line = line[:-1]
            elif key == "\x03":
                self.write("^C\n")
                raise KeyboardInterrupt
            elif key >= " " or key == "\t":
                self.write(key)
                line += key

    def typed(self, text):
        for key in text:
            self.keys.put(key)


class Output:
    """Standard output: of each session's thread its own."""

    def __init__(self, world, real):
        self.world, self.real = world, real

    def write(self, text):
        session = self.world.thread_sessions.get(threading.current_thread())
        session.write(text) if session else self.real.write(text)
        return len(text)

    def flush(self):
        self.real.flush()


class Browser:
    """The seam of objects/python/desktop. `deliver(client, text)` sends a
    frame."""

    def __init__(self, world, deliver):
        self.world, self.deliver = world, deliver
        self.arrived = collections.deque()
        self.changed = threading.Condition()
        self.poked = False
        self.looks = 0

    def bring(self, client, text):
        with self.changed:
            self.arrived.append((client, text))
            self.changed.notify()

    def poke(self):
        with self.changed:
            self.poked = True
            self.changed.notify()

    def receive(self, pause_ms):
        due = None if pause_ms is None else time.monotonic() + pause_ms / 1000
        with self.changed:
            while not self.arrived:
                now = time.monotonic()
                if due is not None and now >= due and (self.poked or self.world.runs()):
                    self.poked = False
                    self.looks += 1
                    return 0, None
                # A busy program is looked at again; with none there is nothing to wake for.
                if due is None or not (self.poked or self.world.runs()):
                    self.changed.wait()
                else:
                    self.changed.wait(due - now)
            return self.arrived.popleft()

    def send(self, client, text):
        return self.deliver(client, text)

    def run(self, path, session=None):
        source = f"__import__('eidolon').run({path!r})"
        if session is not None:
            self.world.sessions[session].run_beside(source)
            return session
        wanted = path.rpartition("/")[2].removesuffix(".py")
        name, number = wanted, 1
        while name in self.world.sessions:
            number += 1
            name = f"{wanted}-{number}"
        self.world.session(name, source)
        self.poke()
        return name

    def loaded(self, name):
        return steering.loaded() if name == "control" else []

    def sessions(self):
        return [(s.name, s.busy, len(s.viewers)) for s in list(self.world.sessions.values())]

    def failures(self):
        return list(self.world.failures)

    def resumed(self):
        return self.world.resumed, self.world.stood_ms, self.world.cause


class World:
    def __init__(self, deliver):
        self.root, self.sessions, self.failures = Directory(), {}, []
        self.thread_sessions = {}
        self.node, self.up = 1, {1, 2, 3}
        self.resumed, self.stood_ms, self.cause = 0, 0, "other"
        self.moments, self.restored = [], None
        self.memory = 1 << 30  # that is free
        self.browser = Browser(self, deliver)

    def session(self, name, source=None):
        if name not in self.sessions:
            self.sessions[name] = Session(self, name, source)
        return self.sessions[name]

    def runs(self):
        return steering.runs() or any(session.busy for session in list(self.sessions.values()))

    def fail(self, session, text):
        self.failures.append((session.name, 1, int(time.time() * 1000), text))

    def go_on(self, node, stood_ms, cause="failover"):
        """The world resumes on another node."""
        self.node, self.stood_ms, self.cause = node, stood_ms, cause
        self.resumed += 1
        self.browser.poke()

    def run(self, path):
        """Runs the text at `path` in the names of the session that asks."""
        value = self.root
        for name in path.strip("/").split("/"):
            value = value[name]
        names = self.thread_sessions[threading.current_thread()].console.locals
        exec(compile(value, path, "exec"), names)

    def kill_host(self, stood_ms=140):
        self.up = {1, 2, 3} - {self.node}
        self.go_on(min(self.up), stood_ms)

    def move(self, node):
        if node not in self.up:
            raise RuntimeError("that node is down")
        time.sleep(0.05)
        self.go_on(node, None, "handover")

    def end(self, number):
        import ctypes
        for session in list(self.sessions.values()):
            if session.thread.ident == number and session.busy:
                error = ctypes.py_object(KeyboardInterrupt)
                ctypes.pythonapi.PyThreadState_SetAsyncExc(ctypes.c_ulong(number), error)

    def nodes(self):
        return [{"node": n, "up": n in self.up, "voter": True, "host": n == self.node}
                for n in (1, 2, 3)]

    def threads(self):
        prompts = {s.thread.ident: s.name for s in list(self.sessions.values())}
        return [{"thread": number, "session": prompts.get(number),
                 "kind": "prompt" if number in prompts else "thread"}
                for number in sys._current_frames()]

    def session_name(self):
        session = self.thread_sessions.get(threading.current_thread())
        return session.name if session else "main"

    def tell(self, error):
        text = "".join(traceback.format_exception(error))
        self.fail(self.sessions[steering.loaded()[0][0]], text)

    def install(self):
        """The module `eidolon`, for the desktop and for programs, and the world's own modules."""
        module = types.ModuleType("eidolon")
        module.node = lambda: self.node
        module.session, module.time_off = self.session_name, lambda: 0
        module._notice, module.schedule = lambda *notice: None, lambda: None
        for name in ("nodes", "threads", "end", "move", "run", "tell"):
            setattr(module, name, getattr(self, name))
        module.moments, module.restored = lambda: self.moments, lambda: self.restored
        module.release = "development"
        module.memory = lambda: (self.memory, 0, 0, 0, 0)
        sys.modules["eidolon"] = module
        kept = types.ModuleType("_kept")
        kept.file, kept.held = File, lambda folder, name: folder._entries[name]
        kept.listing = lambda directory, most: (list(directory.keys())[:most], len(directory))
        sys.modules["_kept"] = kept
        for name in [name for name in sys.modules if name.startswith("world_modules")]:
            del sys.modules[name]  # of an earlier world
        # Below a package of its own, because the name `control` belongs to steering.py.
        package = types.ModuleType("world_modules")
        package.__path__ = [os.path.join(TOP, "objects", "python")]
        sys.stdout = Output(self, sys.stdout)
        sys.modules["world_modules"] = package
        rpc = sys.modules.setdefault("_rpc", types.ModuleType("_rpc"))
        rpc.__path__ = [os.path.join(TOP, "objects", "python", "rpc")]
        steering.install()
        from world_modules import desktop
        return desktop
