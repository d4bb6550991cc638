"""`object restore`: all objects of a restore point come into the present world's Python.

The command (script.h) runs this source in a copy of the restore point, where it calls `export_all`,
and in the present, where it calls `Import`. Either interpreter may be of an earlier release.

All objects go in one pickle, so that what they share stays shared. If that fails, each one is tried
alone, and then all go together but those that have failed. A *plan* says which step is next."""

from __future__ import annotations

import _thread
import binascii
import collections
import gc
import io
import os
import pickle
import queue
import stat
import sys
import threading
import types
from collections.abc import Callable, Iterable, Iterator
from typing import Any

sessions_package: Any = __import__("_sessions")
past: Any = sessions_package.imports.own_part("past")
world: Any = __import__("_world")
eidolon: Any = __import__("eidolon")
folders, jobs, nodes, tree, values = past.folders, past.jobs, past.nodes, past.tree, past.values
calls: Any = sessions_package.imports.shared.get("_sessions.calls")  # since release 0.12
arrival: Any = getattr(past, "arrival", None)  # since release 0.16: objects move with their source

# The version of the byte code, and that of Python for messages.
BYTE_CODE = (int.from_bytes(__import__("_frozen_importlib_external").MAGIC_NUMBER, "little"),
             "{}.{}".format(*sys.version_info))
REFERENCES = ""  # the place of the entry that has the references given to other processes
REFERENCES_RESTORED = "/usr/lib/eidolon/references-restored"  # the time of their restore point
ACL = "system.posix_acl_access"
LISTED_MAX = 100  # of the reasons why objects become None, and of the objects for each
STALL_S = 600  # without a piece of the pickle
BATCH = 100  # entries that get their names without interruption
PICKLE_HOOKS = frozenset("__reduce__ __reduce_ex__ __getstate__ __getnewargs__ __getnewargs_ex__ "
                         "__getattr__ __getattribute__".split())

Permissions = tuple[int, int, int | None, bytes | None, int]  # user, group, mode, ACL; inode number
Entry = tuple[str, str, Any]  # the path of a directory or the name of a session, a name, a value
Plan = list[int] | None  # all together, but for the entries with these indexes; None: each alone


def title_of(place: str, name: str) -> str:
    if place == REFERENCES:
        return "references"
    if not place.startswith("/"):
        return printable(f"session {place}: {name}")
    return printable("root" + place.replace("/", ".") + name)


def printable(text: str) -> str:
    text = text[:past.WORDS_MAX]
    return text if text.isprintable() else "".join(c if c.isprintable() else "?" for c in text)


def read_objects(file: Any, at_place: Callable[[Any], Any], byte_code: tuple[int, str],
                 arrived: list[Any]) -> Any:
    """`byte_code`: as the exporting Python had it. `arrived`: for `settle`."""
    if arrival is None:
        return values.read(file, at_place)
    known = set(values.classes)
    objects = (values.read(file, at_place, arrived) if byte_code[0] == BYTE_CODE[0]
               else values.read(file, at_place, arrived, True))
    rehash([one for token, one in list(values.classes.items()) if token not in known
            and isinstance(one, type) and isinstance(one.__hash__, types.FunctionType)])
    return objects


def rehash(classes: list[type]) -> None:
    """An earlier release's pickle may hash an instance before its class has got `__hash__`."""
    heap = sessions_package.imports.own_part("heap")
    for holder in heap.referrers(heap.instances(classes)) if classes else ():
        if type(holder) in (set, dict) and not set(classes).isdisjoint(map(type, holder)):
            heap.refill(holder, list(holder if type(holder) is set else holder.items()))


def settle(arrived: list[Any], replaces: bool) -> list[str]:
    """Their applications and alarms take effect. Returns notes for the user."""
    return [] if arrival is None else list(map(printable, arrival.settle(arrived, replaces)))


def acl_of(path: str) -> bytes | None:
    return os.getxattr(path, ACL) if ACL in os.listxattr(path) else None


def directories_to(places: Iterable[str]) -> list[str]:
    """These and their ancestors but for `/`, parents first."""
    return sorted({place[:end + 1] for place in set(places) for end in range(1, len(place))
                   if place[end] == "/"})


# --- In the copy


def path_in_tree(directory: Any) -> str | None:
    """None: it goes by value, with its files, since the present has no such directory."""
    path: str | None = folders.path_of(directory)
    return None if path is None or path.startswith(nodes.LOOSE) else path


def objects_in_tree() -> Iterator[Entry]:
    for directory in list(folders.known_below(tree.root)):
        if directory._objects:
            folders.change(folders.follow_marks, directory)  # a shell may have moved some
    unread = getattr(folders.copies, "UNREAD", nodes.NOTHING)
    for directory in list(folders.known_below(tree.root)):
        path = path_in_tree(directory) if directory._objects else None
        for name, value in list(directory._objects.items()):
            if path and value is not unread and not issubclass(type(value), past.remote.Remote):
                yield path, name, value


def variables_of(names: dict[str, Any]) -> list[tuple[str, Any]]:
    return [(name, value) for name, value in list(names.items())
            if name not in sessions_package.session.BIRTH_NAMES and "__holds_pause__" not in names
            and (name != "root" or value is not tree.root)]


def read_records(copies: Any) -> Iterator[str]:
    """Takes the latest values that other interpreters have written. Yields notes on the rest."""
    for path in [entry.path for entry in nodes.of_users() if nodes.is_mark(entry)]:
        folders.change(folders.follow_stray, path)
    for directory in list(folders.known_below(tree.root)):
        for name in {*copies.names_without_marks(directory), *directory._objects}:
            key = copies.key_of(directory, name)
            record = copies.read_record(f"{nodes.SHARED}{key}")[1]
            if record is None or record[1] == 0:  # this interpreter has written it
                continue
            copy = copies.copy_of(key, directory, name)
            value = directory._objects.setdefault(name, copies.UNREAD)
            if record[2] == copies.VALUE and not copy.is_assigned and copies.is_stale(copy):
                copies.receive(copy, value, False)
            if record[2] != copies.VALUE or copies.is_remote(copy.value()):
                title = title_of(path_in_tree(directory) or "/", name)
                yield f"{title} is missing or outdated: only a control loop's process had it"


def permissions_in_tree() -> dict[str, Permissions]:
    """Of the objects' sockets unless they are the default, and of the directories above those."""
    def read(path: str) -> Permissions:
        facts = os.lstat(path)
        is_unset = calls is None and facts.st_mode == stat.S_IFSOCK
        mode = None if is_unset else stat.S_IMODE(facts.st_mode)
        return facts.st_uid, facts.st_gid, mode, acl_of(path), facts.st_ino

    defaults = (0, 0, None, None), (0, 0, 0o600 if calls else None, None)
    found, places = {}, set()
    for directory in list(folders.known_below(tree.root)):
        if directory._marks and (path := path_in_tree(directory)):
            for name in list(directory._marks):
                if (one := read(path + name))[:4] not in defaults:
                    found[path + name] = one
                    places.add(path)
    return found | {path: read(path) for path in directories_to(places)}


notes: list[str] = []  # for the user


def read_other_interpreters() -> None:
    folders.changing._at_fork_reinit()  # its holder never runs again
    if folders.copies is not None:
        notes.extend(read_records(folders.copies))


def prepare_last_export() -> None:
    """No interpreter of the copy runs in the present. Prints `s NAME...`: sessions to create."""
    read_other_interpreters()
    if folders.copies is not None and folders.copies.has_plants():
        notes.append("control loops have ended, with the variables of their sessions")
    print("s", *(session for session, names in past.names_of_sessions().items()
                 if session != eidolon.session() and variables_of(names)))


def locate_in_tree(directory: Any) -> object:
    path = path_in_tree(directory)
    return None if path is None else ("directory", path)


def export_all(sessions: list[str], with_references: bool, only: Plan = None) -> Export:
    """`sessions`: those that the present has. `only`: indexes of objects below `root`."""
    folders.changing._at_fork_reinit()
    sessions = [name for name in sessions if name != eidolon.session()]
    entries = list(objects_in_tree())
    if only is not None:
        return Export([entries[index] for index in only], sessions, locate_in_tree,
                      permissions_in_tree())
    for session, names in past.names_of_sessions().items():
        if session in sessions:
            entries += [(session, *variable) for variable in variables_of(names)]
        elif session != eidolon.session() and variables_of(names):
            notes.append(f"the session {session} has ended, so its variables are left out")
    references = calls and calls.saved_references()
    if references is not None and with_references:
        entries.append((REFERENCES, "", references))
    elif references is not None:
        notes.append("references of that time are not restored: they may have been revoked since")
    return Export(entries, sessions, locate_in_tree, permissions_in_tree(), takes_all=True)


def is_plain(kind: type) -> bool:
    """If one of its instances can be pickled, all can."""
    return (kind.__module__, kind.__name__) == ("_sessions.alarms", "Alarm") or all(
        one.__flags__ & values.HEAP_TYPE and PICKLE_HOOKS.isdisjoint(vars(one))
        and not values.is_library(one.__module__) for one in kind.__mro__[:-1])


class Packer(past.Packer):  # type: ignore[misc]
    def __init__(self, file: Any, export: Export) -> None:
        super().__init__(file, None, export.sessions)
        self.locate, self.named_modules = export.locate, export.modules
        self.plain: dict[int, bool] = {}  # by the id of a class
        self.functions: dict[int, Any] = {}  # by the id of their code
        self.byte_code: list[types.CodeType] = []  # that has no source

    def place_of(self, thing: Any) -> object:
        if (kind := type(thing)) is dict and id(thing) in self.sessions:
            return "session", self.sessions[id(thing)]
        return self.locate(thing) if kind is tree.Directory else None

    def reducer_override(self, thing: Any) -> Any:
        key = id(type(thing))
        if self.plain.get(key):
            return NotImplemented
        reduced = super().reducer_override(thing)
        if issubclass(type(thing), types.CodeType) and type(reduced[1][0]) is bytes:
            self.byte_code.append(thing)
        if key not in self.plain:
            self.plain[key] = id(thing) not in self.left_out and is_plain(type(thing))
        return reduced

    def of_function(self, function: Any) -> Any:
        """As byte code, it keeps sharing its globals with their module."""
        self.functions[id(function.__code__)] = function
        module = self.named_modules.get(id(function.__globals__))
        self.modules = {} if module is None else {module.__name__: module}
        return super().of_function(function)


def modules_in_use(entries: list[Entry]) -> dict[int, Any]:
    """By the id of their globals: those that an entry or a user's module has imported."""
    holders = [one for one in gc.get_objects() if type(one) is dict and "__builtins__" in one
               and not values.is_library(one.get("__name__"))] if arrival is None else []
    found = [*(value for _, _, value in entries),
             *(value for names in holders for value in list(names.values()))]
    return {id(vars(value)): value for value in found
            if type(value) is type(sys) and value.__name__ != "__main__"}


def see_used_packages() -> None:
    """An upgrade of the system hides its packages from this version, whose objects use them."""
    site = sessions_package.imports.shared.get("sitecustomize")
    programs = list(arrival.modules.all_programs) if arrival else []
    if any(site.DEBIAN in one.call(lambda: sys.path) for one in programs) and (
            site.DEBIAN not in sys.path):
        site.INSTALLED += (site.DEBIAN,)
        sys.path.append(site.DEBIAN)


def free_bytes() -> int:
    total, used = eidolon.memory()[:2]
    return int(total - used)


def print_pieces(pieces: Iterable[bytes]) -> None:
    for piece in pieces:
        print("p", binascii.b2a_base64(piece, newline=False).decode())


class Export:
    def __init__(self, entries: list[Entry], sessions: list[str], locate: Callable[[Any], object],
                 permissions: dict[str, Permissions], takes_all: bool = False) -> None:
        """`locate` gives the persistent ID of a Directory, or None if that goes by value.
        `takes_all`: also the applications and alarms that no entry leads to."""
        values.tokens.clear()
        see_used_packages()
        self.entries, self.sessions, self.locate = entries, sessions, locate
        self.permissions, self.takes_all = permissions, takes_all
        self.modules = modules_in_use(entries)
        self.packer: Any = None  # of the last pickle of all entries
        self.pieces: queue.Queue[bytes | None] = queue.Queue(1)
        self.left_out: dict[int, tuple[object, str]] = {}
        self.error: BaseException | None = None  # that has ended the last pickle

    def write(self, content: Any) -> None:
        whole = pickle.PickleBuffer(content).raw()
        for at in range(0, len(whole), past.PIECE_BYTES):
            self.pieces.put(bytes(whole[at:at + past.PIECE_BYTES]))

    def dump_alone(self, place: str, name: str, value: Any) -> None:
        file, reason = io.BytesIO(), ""
        try:
            Packer(file, self).dump(value)
        except BaseException as error:
            file, reason = io.BytesIO(), repr(error)
        pickle.dump((place, name, reason, file.getvalue()), self, 5)

    def dump(self, plan: Plan) -> None:
        """A failure leaves the pickle incomplete, which the present notices."""
        try:
            if plan is None:
                for entry in self.entries:
                    self.dump_alone(*entry)
                pickle.dump(None, self, 5)
            else:
                packer, skipped = Packer(self, self), set(plan)
                packer.takes_all = self.takes_all and self.packer is None  # an alarm may fail
                self.packer, self.left_out = packer, packer.left_out
                pickle.dump((BYTE_CODE, self.permissions), self, 5)
                packer.dump([one for at, one in enumerate(self.entries) if at not in skipped])
        except BaseException as error:
            self.error = error
        finally:
            self.pieces.put(None)

    def pieces_of(self, plan: Plan) -> Iterator[bytes]:
        self.error = None
        stack_bytes = min(max(free_bytes() >> 22 << 20, past.STACK_BYTES_MIN), past.STACK_BYTES_MAX)
        sys.setrecursionlimit(stack_bytes // past.LEVEL_BYTES)
        threading.stack_size(stack_bytes)
        _thread.start_new_thread(self.dump, (plan,))
        try:
            yield from iter(lambda: self.pieces.get(timeout=STALL_S), None)
        except queue.Empty:
            sys.exit("pickling makes no progress; a __getstate__ may be waiting for a lock")

    def send(self, plan: Plan) -> None:
        """Prints lines `p PIECE` for `Import.take`, and those of `print_notes`."""
        print_pieces(self.pieces_of(plan))
        if isinstance(self.error, MemoryError):
            raise self.error
        self.print_notes()

    def print_notes(self) -> bool:
        """Prints lines `- TEXT` for the user. Then `! incomplete`, if that is the result."""
        losses = list(self.losses())
        of_packer = getattr(self.packer, "notes", ())
        for note in (*notes, *of_packer, *self.notes_on_left_out(), *losses):
            print("-", note)
        if losses:
            print("! incomplete")
        return bool(losses)

    def places_of(self, keys: Iterable[int], entries: Iterable[Entry]) -> Any:
        top = types.SimpleNamespace(**{title_of(*one[:2]): one[2] for one in entries})
        return past.places_of(set(keys), top, "")

    def losses(self) -> Iterator[str]:
        """An instance of a user's class counts, unless only variables of sessions have it."""
        lost = {key for key, (thing, _) in self.left_out.items() if not isinstance(thing, type)
                and not values.is_library(type(thing).__module__)}
        if lost:
            in_tree = self.places_of(lost, [one for one in self.entries if one[0][:1] == "/"])
            lost -= self.places_of(lost, self.entries).keys() - in_tree.keys()
        if names := sorted({type(self.left_out[key][0]).__qualname__ for key in lost}):
            yield printable(f"{len(lost)} instances of your classes are lost: {', '.join(names)}")
        if self.takes_all and self.alarms_left():
            yield f"{self.alarms_left()} alarms are lost: their objects have not come back"

    def notes_on_byte_code(self) -> Iterator[str]:
        codes = self.packer.byte_code
        listed = {id(self.packer.functions.get(id(one), one)): one for one in codes[:LISTED_MAX]}
        places = self.places_of(listed, self.entries) | self.places_of(
            listed, [one for one in self.entries if one[0][:1] == "/"])
        if codes:
            yield f"only Python {BYTE_CODE[1]} runs this code without source ({len(codes)} in all):"
        for key, code in listed.items():
            yield "  " + printable(f"{places.get(key, '....')[1:]}: {code.co_qualname}, "
                                   f"of {code.co_filename}")

    def alarms_left(self) -> int:
        count: int = getattr(self.packer, "alarms_left", 0)
        return count

    def notes_on_left_out(self) -> Iterator[str]:
        """By reason, so that many sockets do not hide one database."""
        if not self.left_out:
            return
        by_reason = collections.defaultdict(list)
        for key, (_, reason) in self.left_out.items():
            by_reason[reason].append(key)
        listed = [key for keys in [*by_reason.values()][:LISTED_MAX] for key in keys[:LISTED_MAX]]
        places = self.places_of(listed, self.entries)
        yield f"what cannot leave its interpreter becomes None ({len(self.left_out)} in all):"
        for key in listed:
            yield "  " + printable(f"{places.get(key, '....')[1:]}: {self.left_out[key][1]}")
        if len(self.left_out) > len(listed):
            yield f"  ... and {len(self.left_out) - len(listed)} more"


# --- In the present


def is_directory(above: Any, name: str) -> bool:
    return type(tree.look(above, name, False)) is tree.Directory


def try_each(file: Any, at_place: Callable[[Any], Any], byte_code: Any) -> dict[int, Entry]:
    """Returns the entries that fail, by index, each with the reason as its value."""
    failed = {}
    entries: Iterator[Any] = iter(lambda: pickle.load(file), None)
    for index, (place, name, reason, content) in enumerate(entries):
        try:
            if not reason:
                read_objects(io.BytesIO(content), at_place, byte_code, [])
        except MemoryError:
            raise
        except Exception as error:
            reason = repr(error)
        if reason:
            failed[index] = place, name, printable(reason)
    return failed


def set_permissions(path: str, inode: int, permissions: Permissions) -> None:
    """By descriptor, since the directory's owner could put a link there meanwhile."""
    user, group, mode, acl, _ = permissions
    descriptor = os.open(path, os.O_PATH | os.O_NOFOLLOW)
    try:
        if os.fstat(descriptor).st_ino != inode:
            raise FileExistsError("another file has taken its name")
        link = f"/proc/self/fd/{descriptor}"
        os.chown(link, user, group)
        if acl is not None:
            os.setxattr(link, ACL, acl)
        elif acl_of(link) is not None:
            os.removexattr(link, ACL)
        os.chmod(link, stat.S_IMODE(nodes.MARK) if mode is None else mode)
    finally:
        os.close(descriptor)


def add_quickly(directory: Any, name: str, value: Any) -> bool:
    """Assigns an ordinary object to a free name, with few system calls. False: it is otherwise."""
    if folders.copies is not None or type(value) is tree.Directory or tree.is_content(value):
        return False
    path = folders.place_of(directory, name)
    if not path or name in directory._objects or name in directory._folders or world.node_of(path):
        return False
    directory._objects[name] = value
    folders.set_mark(directory, name, path)
    return True


def socket_of(directory: Any, name: str) -> int:
    """Its inode number. It is created if the interpreter has left it out to save memory."""
    path = directory._path + name
    if name not in directory._marks and not os.path.lexists(path):
        os.mknod(path, nodes.MARK, getattr(nodes, "MARK_DEVICE", 0))
        folders.note_mark(directory, name, world.node_of(path))
    return int(directory._marks.get(name, 0))


def remove_old_names(permissions: dict[str, Permissions]) -> None:
    """Of a replaced Python: what it shared with control loops, and sockets of an earlier form."""
    for entry in nodes.entries_of(nodes.SHARED):
        if entry.is_file():
            nodes.remove(entry.path)
    for entry in [entry for entry in nodes.of_users() if not entry.is_file()]:
        try:
            facts = entry.stat(follow_symlinks=False)
        except FileNotFoundError:
            continue
        is_known = entry.path in permissions and permissions[entry.path][4] == facts.st_ino
        if is_known or nodes.is_mark(entry, of_any_release=True):
            nodes.remove(entry.path)


class Import:
    """Its last line of output is `sessions NAME...`, `again PLAN`, `complete` or `incomplete`.

    The interpreter remembers what has come back, so that the next command brings only the rest."""

    def __init__(self, number: int, time_ms: int, is_upgrade: bool, is_last_state: bool) -> None:
        self.number, self.time_ms, self.is_upgrade = number, time_ms, is_upgrade
        self.pieces = past.Pieces()
        self.sessions: dict[str, int] = eidolon._numbers_of_sessions()
        self.directories: dict[str, Any] = {}
        self.byte_code = BYTE_CODE
        # For each restore point: the outcome, and the indexes of the objects that are missing.
        self.results: dict[int, Any] = vars(jobs).setdefault("restore_results", {})
        if vars(jobs).get("restore_outcomes", {}).get(number) == "complete":  # an older command's
            self.results[number] = "complete", []
        outcome, self.only = self.results.get(number, ("", None))
        # Loaded objects outlive this session, so that the next command gives the rest their names.
        self.unfinished: dict[int, Any] = vars(jobs).setdefault("unfinished_restores", {})
        self.work = self.unfinished.get(number) or types.SimpleNamespace(
            entries=collections.deque(), permissions={}, created={}, messages=[],
            counts=collections.Counter(), outcome="complete")
        for name, value in dict(missing=[], arrived=[], is_lossy=outcome == "lossy",
                                replaces=is_last_state and not outcome).items():
            vars(self.work).setdefault(name, value)
        if number in self.unfinished:
            self.put_all()
        elif outcome == "complete":
            print(f"the objects of restore point {number} are already back; nothing was changed")
            print("complete")
        elif outcome and not self.only:
            print(f"no more can come back from restore point {number}; nothing was changed")
            print("incomplete")
        else:
            print("sessions", *self.sessions)

    def take(self, piece: str) -> None:
        self.pieces.waiting.append(binascii.a2b_base64(piece))

    def names_of(self, session: str) -> dict[str, Any]:
        """The interpreter may not have met that session yet."""
        context = world.enter(sessions_package.imports.first_context)
        try:
            number = self.sessions[session]
            own = jobs.sessions.get(number) or jobs.sessions.setdefault(
                number, sessions_package.session.Session())
        finally:
            world.enter(context)
        names: dict[str, Any] = own.names
        return names

    def directory_at(self, path: str) -> Any:
        """It is created again if it has been deleted since."""
        if path in self.directories:
            return self.directories[path]
        directory = tree.root
        for prefix in directories_to([path]):
            name = prefix.split("/")[-2]
            if directory is tree.root and nodes.is_of_system(name):
                name = "/" + name
                os.makedirs(name, exist_ok=True)
            while name in directory and not is_directory(directory, name):
                name += f"_at_{self.number}"
            if name not in directory:
                directory[name] = self.work.created[prefix] = tree.Directory()
            directory = directory[name]
        return self.directories.setdefault(path, directory)

    def at_place(self, place: tuple[str, str]) -> Any:
        return self.directory_at(place[1]) if place[0] == "directory" else self.names_of(place[1])

    def restore_permissions(self, old_path: str, path: str, inode: int) -> None:
        try:
            if old_path in self.work.permissions:
                set_permissions(path, inode, self.work.permissions[old_path])
        except OSError as error:
            self.work.messages.append(printable(f"{path} lacks its old permissions: {error}"))
            self.work.outcome = "incomplete"

    def put(self, place: str, name: str, value: Any) -> None:
        """Whatever has the name now keeps it."""
        is_variable = not place.startswith("/")
        into = self.names_of(place) if is_variable else self.directory_at(place)
        if (into if is_variable else into._objects).get(name, nodes.NOTHING) is value and (
                is_variable or self.is_upgrade):
            return
        free = name
        if is_variable or not add_quickly(into, name, value):
            while free in into:
                free += f"_at_{self.number}"
            into[free] = value
        if place + name in self.work.permissions and free in into._objects:
            self.restore_permissions(place + name, into._path + free, socket_of(into, free))
        if free != name:
            self.work.messages.append(
                f"{title_of(place, name)} exists, so the restored one is named {printable(free)}")

    def put_references(self, references: object) -> None:
        """Only once, since the interpreter that got them may have revoked some and then ended."""
        if calls is None or nodes.read(REFERENCES_RESTORED) == str(self.time_ms):
            self.work.outcome = "incomplete"
            self.work.messages.append("references are not restored again: some may be revoked")
            return
        with open(REFERENCES_RESTORED, "w") as file:
            file.write(str(self.time_ms))
        self.work.messages += calls.restore_references(references) or []

    def put_batch(self) -> None:
        for _ in range(min(BATCH, len(self.work.entries))):
            place, name, value = self.work.entries[0]
            if place == REFERENCES:
                self.put_references(value)
            elif place.startswith("/") or place in self.sessions:
                self.put(place, name, value)
                self.work.counts["/" if place.startswith("/") else place] += 1
            self.work.entries.popleft()

    def announce(self, session: str) -> None:
        """By an empty program the Linux layer learns that the session has variables."""
        request = bytearray(f"{session}\0pass".encode() + bytes(past.WORDS_MAX))
        world.ask(world.BEGIN, world.BEGIN_BESIDE, request)

    def put_all(self) -> None:
        work = self.work
        for place in {entry[0] for entry in work.entries if entry[0].startswith("/")}:
            self.directory_at(place)
        for path, directory in work.created.items():
            self.restore_permissions(path, str(directory._path), directory._number)
        while work.entries:
            folders.change(self.put_batch)
        for session in () if self.is_upgrade else work.counts.keys() - {"/"}:
            self.announce(session)
        work.messages += settle(work.arrived, work.replaces)
        is_lossy = work.is_lossy or work.outcome != "complete"
        outcome = "lossy" if is_lossy else "partial" if work.missing else "complete"
        self.results[self.number] = outcome, work.missing
        del self.unfinished[self.number]
        objects = work.counts.pop("/", 0)
        amount = f"{objects} objects below root, and {work.counts.total()} variables of sessions"
        print(f"moved {amount}" if self.is_upgrade else
              f"restored from restore point {self.number}: {amount}; files are unchanged")
        print(*work.messages, "complete" if outcome == "complete" else "incomplete", sep="\n")

    def finish(self, plan: Plan, is_first: bool, is_lossy: bool) -> None:
        """`is_lossy`: the copy has said `! incomplete`."""
        file, self.pieces = io.BufferedReader(self.pieces), past.Pieces()
        if plan is None:
            failed = try_each(file, self.at_place, self.byte_code)
            for index, (place, name, reason) in failed.items():
                self.work.messages.append(f"{title_of(place, name)} is not restored: {reason}")
                if place.startswith("/"):
                    self.work.missing.append(self.only[index] if self.only else index)
                self.work.is_lossy |= place == REFERENCES
            print("again", list(failed))
            return
        try:
            self.byte_code, self.work.permissions = pickle.load(file)
            if self.is_upgrade and is_first and not self.only:
                remove_old_names(self.work.permissions)
            self.work.entries = collections.deque(
                read_objects(file, self.at_place, self.byte_code, self.work.arrived))
        except Exception as error:
            if not is_first or isinstance(error, MemoryError):
                raise
            print("again None")
            return
        self.work.is_lossy |= is_lossy
        self.unfinished[self.number] = self.work
        self.put_all()
