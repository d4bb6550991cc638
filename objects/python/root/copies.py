"""`root` by value, while a plant has an interpreter of its own.

Texts, bytes and folders are files, and so everybody's. Each other object has a *record*: a file
that is named by the number of its mark, and replaced as a whole. Each interpreter has a copy of the
object, and reads the record when that is another one. So nobody waits for another interpreter, but
for an object that is large, the first time, and for one that cannot go by value (`remote`).

1. What is assigned is written at once, or within PUT_OFF_S if that happens all the time; at the
   latest when the scan, line, program or thread ends.
2. What was looked up in `root`, or has a name, is compared with its record at such ends. That takes
   a tenth of the time at most: a large one is sent later, by the thread of `channel`.
3. Who writes a record has its claim (`claims`). A scan does not wait for that: it sends later.
4. Once no plant is left, the records go whose objects the shared interpreter has read."""

from __future__ import annotations

import _thread
import itertools
import marshal
import os
import sys
import time

import _world

from _sessions import channel, folders, imports, merging, nodes, remote, session, values
from _sessions.claims import CLAIM_S, Busy, Claim
from _sessions.nodes import NOTHING

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable
    from typing import Any

    from _sessions.tree import Directory

    Key = int | str  # the number of a mark; a name in `root` that a folder of the system has

COPIES_MAX = 2000  # each takes a page for its record, and time in every scan
UNASKED_BYTES_MAX = 64 << 10  # of a record; a larger one is written once somebody wants it
SMALL_BYTES_MAX = 4 << 10  # the end of each scan or line compares such a one
CALM_TIMES = 10
RETRY_S = 0.001  # while another interpreter has the claim
NUDGE_S = 0.25  # so often scans let the shared interpreter look at what its programs hold
VALUE, LARGE, REMOTE = range(3)  # what a record has: the object; else words about it
UNREAD: Any = object()

known: dict[Key, Copy] = {}
assigned: list[Copy] = []  # amid a change of the tree
nudged = 0.0


class Copy:
    def __init__(self, key: Key, directory: Directory, name: str) -> None:
        self.key, self.directory, self.name = key, directory, name
        self.path = f"{nodes.SHARED}{key}"
        self.lock = _thread.RLock()
        self.version = 0  # the node of the record that was last read or written,
        self.token, self.owner, self.kind = b"", 0, REMOTE  # ... of which assignment it was, whose
        self.digest: object = None  # of the object as it was then,
        self.base: bytes | None = None  # ... and a small one itself
        self.is_assigned = self.is_used = self.is_wanted = False
        self.is_behind = False  # its record says that it is large
        self.due = 0.0

    def value(self) -> Any:
        return self.directory._objects.get(self.name, NOTHING)

    def may_change(self) -> bool:
        value = self.value()
        return (self.kind == VALUE and value is not NOTHING and not values.is_fixed(value)
                and not is_remote(value))

    def is_held(self) -> bool:
        """By more than `root`, and the call that counts."""
        return self.may_change() and sys.getrefcount(self.value()) > 2

    def is_small(self) -> bool:
        return self.base is not None and len(self.base) <= SMALL_BYTES_MAX

    def is_there(self) -> bool:
        """Follows its mark."""
        if key_of(self.directory, self.name) == self.key:
            return self.name in self.directory._objects
        directory = folders.owner_of(self.key) if isinstance(self.key, int) else None
        for name, number in list(directory._marks.items()) if directory else ():
            if directory and number == self.key:
                self.directory, self.name = directory, name
                return True
        return False


def key_of(directory: Directory, name: str) -> Key | None:
    if directory is folders.root and (name in nodes.SYSTEM or name == "lib"):
        return directory._marks.get(name, name)
    return directory._marks.get(name)


def copy_of(key: Key, directory: Directory, name: str) -> Copy:
    copy = known.get(key) or known.setdefault(key, Copy(key, directory, name))
    copy.directory, copy.name = directory, name
    return copy


def is_remote(value: object) -> bool:
    return issubclass(type(value), remote.Remote)


def has_plants() -> bool:
    return session.fact(_world.FACT_PLANTS) > 0


# --- Records


def read_record(path: str) -> tuple[int, Any]:
    """With its version; 0: there is none."""
    try:
        with open(path, "rb", buffering=0) as file:
            return os.fstat(file.fileno()).st_ino, marshal.loads(file.read())
    except FileNotFoundError:
        return 0, None


def content_of(copy: Copy, value: object) -> tuple[int, Any]:
    try:
        return VALUE, values.pack(value, 0 if copy.is_wanted else UNASKED_BYTES_MAX)
    except values.TooLarge:
        return LARGE, (f"a large {type(value).__name__}",)
    except Exception:
        return REMOTE, remote.facts_of(value)


def digest_of(content: tuple[int, Any]) -> object:
    return content[0], len(content[1]), hash(content[1])


def remember(copy: Copy, content: tuple[int, Any]) -> None:
    copy.digest = digest_of(content)
    copy.base = content[1] if content[0] == VALUE and len(content[1]) <= UNASKED_BYTES_MAX else None


def write(copy: Copy, content: tuple[int, Any], claim: Claim | None) -> None:
    if claim is None:
        return
    version = claim.replace(marshal.dumps((copy.token, session.PLANT, *content)))
    copy.version, copy.owner, copy.kind = version, session.PLANT, content[0]
    copy.is_behind = False
    remember(copy, content)


def receive(copy: Copy, value: Any, has_changed: bool, claim: Claim | None = None) -> None:
    version, record = read_record(copy.path)
    if record is None:
        if isinstance(copy.key, str):  # it has no mark that would tell
            copy.directory._objects.pop(copy.name, None)
        copy.version = 0
        return
    token, owner, kind, content = record
    is_same = token == copy.token and value is not UNREAD and not is_remote(value)
    copy.owner, copy.is_behind = owner, kind == LARGE
    if copy.is_behind and is_same:  # it has grown: ours stays until that has come
        channel.tell(owner, "send", copy.key)
        return
    try:
        new = (values.unpack(content) if kind == VALUE
               else remote.stand_in(owner, copy.key, *content))
    except MemoryError:
        raise
    except Exception as error:
        kind, new = REMOTE, remote.stand_in(owner, copy.key, f"an object raising {error!r} here")
    if kind == VALUE and is_same:
        base = values.unpack(copy.base) if has_changed and copy.base else value
        new = merging.merged(value, base, new, set())
    copy.directory._objects[copy.name] = new
    copy.version, copy.token, copy.kind = version, token, kind
    copy.is_wanted = True
    if kind == VALUE and is_same and has_changed:
        remember(copy, (VALUE, content))  # the base of the next merge, should the write fail
        write(copy, content_of(copy, new), claim)
    elif kind == VALUE:
        remember(copy, content_of(copy, new) if copy.may_change() else (VALUE, content))


def is_stale(copy: Copy) -> bool:
    return bool(_world.node_of(copy.path) != copy.version)


def send_assignment(copy: Copy, content: tuple[int, Any], claim: Claim | None) -> None:
    copy.token = os.urandom(8)
    write(copy, content, claim)


def send_change(copy: Copy, content: tuple[int, Any], claim: Claim | None) -> None:
    if is_stale(copy):
        receive(copy, copy.value(), True, claim)
    else:
        write(copy, content, claim)


def with_claim(sender: Callable[..., None], copy: Copy, content: tuple[int, Any]) -> None:
    if not folders.has_marks:  # a fork writes nothing
        return sender(copy, content, None)
    with Claim(copy.path) as claim:
        sender(copy, content, claim)


def compare(copy: Copy, is_forced: bool) -> None:
    value = copy.value()
    if copy.is_assigned and value is not NOTHING:
        content = content_of(copy, value)
        if is_stale(copy) or digest_of(content) != copy.digest or not values.is_fixed(value):
            with_claim(send_assignment, copy, content)
        return
    is_own = copy.kind == LARGE and copy.owner == session.PLANT and is_forced
    mine = content_of(copy, value) if copy.may_change() or is_own else None
    if mine is not None and digest_of(mine) != copy.digest:
        with_claim(send_change, copy, mine)
    elif is_stale(copy):
        receive(copy, value, False)


def try_exchange(copy: Copy, is_forced: bool) -> bool:
    """False: another interpreter has the claim."""
    with copy.lock:
        begun, copy.is_used = time.monotonic(), False
        try:
            _world.sheltered(compare, copy, is_forced)
            copy.is_assigned = False
        except Busy:
            copy.is_used = True
            return False
        except (OSError, MemoryError):
            if copy.value() is UNREAD:
                raise MemoryError("the world has no room for a copy of it") from None
        finally:
            now = time.monotonic()
            copy.due = now + CALM_TIMES * (now - begun)
    return True


def exchange(copy: Copy, is_forced: bool = False) -> None:
    """The copy and its record become the same. Without memory for that it is tried again later."""
    end = time.monotonic() + 2 * CLAIM_S
    while not try_exchange(copy, is_forced):
        if _thread.get_ident() in channel.scans or time.monotonic() > end:
            return channel.put_off()
        time.sleep(RETRY_S)


def forget_unless(copy: Copy, stays: Callable[[], bool]) -> None:
    if not stays() and known.pop(copy.key, None) is copy and folders.has_marks and (
            isinstance(copy.key, int) or _world.node_of(copy.path) == copy.version):
        nodes.remove(copy.path)


# --- For `tree` and `folders`


def current(directory: Directory, name: str, value: Any) -> Any:
    """What the entry has now, for who may change it. `value`: what it has here."""
    key = key_of(directory, name)
    if key is None or key not in known and (isinstance(key, int) or not has_record(key)):
        return value
    copy = copy_of(key, directory, name)
    if value is NOTHING and not has_record(key):
        return value
    if value is NOTHING or not copy.is_assigned and is_stale(copy):
        directory._objects.setdefault(name, UNREAD)
        exchange(copy)
    if copy.is_behind and not copy.is_assigned:
        fetch(copy)
    if copy.may_change():
        use(copy)
    return NOTHING if copy.value() is UNREAD else copy.value()


def has_record(key: Key) -> bool:
    return bool(_world.node_of(f"{nodes.SHARED}{key}"))


def fetch(copy: Copy) -> None:
    """A scan goes on with what it had, if it had it."""
    if _thread.get_ident() in channel.scans and not is_remote(copy.value()):
        return
    try:
        channel.ask(copy.owner, "send", copy.key)
    except channel.Gone:
        return
    exchange(copy)


def use(copy: Copy) -> None:
    """A scan's end comes soon enough."""
    copy.is_used = True
    if folders.has_marks and _thread.get_ident() not in channel.scans:
        channel.put_off()


def note_assigned(directory: Directory, name: str) -> None:
    """Amid a change of the tree; `send_assigned` follows."""
    key = key_of(directory, name)
    if key is not None and folders.has_marks and (
            key in known or len(known) < COPIES_MAX and has_plants()):
        copy = copy_of(key, directory, name)
        copy.is_assigned = True
        assigned.append(copy)
        use(copy)


def replace(directory: Directory, name: str, value: object) -> None:
    """The object of an entry. No record that comes meanwhile is put into it."""
    copy = known.get(key_of(directory, name) or 0)
    before = directory._objects.get(name)  # its end may run a user's code
    with copy.lock if copy else folders.changing:
        directory._objects[name] = value
        if copy is None or before is not value or not copy.may_change():
            note_assigned(directory, name)
        else:  # as by +=
            assigned.append(copy)
            use(copy)


def send_assigned() -> None:
    while assigned:
        for copy in assigned[-1:]:
            del assigned[-1:]
            if time.monotonic() >= copy.due:
                exchange(copy)


def drop(directory: Directory, name: str) -> None:
    """Its object is about to be deleted."""
    key = key_of(directory, name)
    if key is not None and folders.has_marks:
        known.pop(key, None)
        nodes.remove(f"{nodes.SHARED}{key}")


def adopt(place: str, number: int) -> bool:
    """A mark that none of our objects has. False: it is nobody's."""
    if not has_record(number):
        return has_plants()  # that is about to be written
    folder, name = os.path.split(place)
    directory = folders.at_path(folder)
    if name in directory._marks:
        folders.follow_marks(directory)
    directory._objects[name] = UNREAD
    folders.note_mark(directory, name, number)
    copy_of(number, directory, name)
    return True


def names_without_marks(directory: Directory) -> set[str]:
    """Those that other interpreters have deleted go meanwhile."""
    names = (*nodes.SYSTEM, "lib") if directory is folders.root else ()
    for name in names:
        if name in known and known[name].version and not has_record(name):
            known.pop(name)
            directory._objects.pop(name, None)
    return set(filter(has_record, names))


def is_safe(number: int) -> bool:
    """As `outlives`, by what this interpreter knows."""
    copy = known.get(number)
    return copy is not None and copy.version != 0 and (copy.owner != 0 or copy.kind == VALUE)


def outlives(number: int) -> bool:
    """Does the object of this mark, when the shared interpreter has ended?"""
    record = read_record(f"{nodes.SHARED}{number}")[1]
    if record is not None and (record[1] != 0 or record[2] == VALUE):
        return True
    nodes.remove(f"{nodes.SHARED}{number}")
    return False


# --- Beginnings and ends of what runs


def take_news() -> None:
    for copy in list(known.values()):
        if copy.is_held() and is_stale(copy):
            exchange(copy)


def send(hurries: Callable[[Copy], bool], looks_at_held: bool = True) -> bool:
    """Returns whether anything was compared that may change in place."""
    has_compared, is_over = False, bool(known) and not has_plants()
    for copy in list(known.values()) if folders.has_marks else ():
        if not copy.is_there():
            folders.change(forget_unless, copy, copy.is_there)
        elif is_over and copy.value() is not UNREAD:
            exchange(copy)
            folders.change(forget_unless, copy, has_plants)
        elif copy.is_assigned or copy.is_used or looks_at_held and copy.is_held():
            has_compared = has_compared or copy.may_change()
            if hurries(copy) or time.monotonic() >= copy.due:
                exchange(copy)
            else:
                copy.is_used = True
                channel.put_off()
    _world.sheltered(folders.announce_objects)
    return has_compared


def end_program() -> None:
    channel.scans.discard(_thread.get_ident())  # one that is ended by force cannot say so
    send(lambda copy: copy.is_assigned or copy.is_used or copy.is_small())


def call_scan(call: Callable[..., Any], *arguments: object) -> Any:
    global nudged
    channel.scans.add(_thread.get_ident())
    try:
        take_news()
        return call(*arguments)
    finally:
        has_compared = send(lambda copy: copy.is_assigned or copy.is_small())
        channel.scans.discard(_thread.get_ident())
        if has_compared and session.PLANT and time.monotonic() >= nudged + NUDGE_S:
            nudged = time.monotonic()
            channel.tell(0, "look")


def send_later() -> None:
    versions = [copy.version for copy in list(known.values())]
    send(lambda copy: False, False)
    if session.PLANT and versions != [copy.version for copy in list(known.values())]:
        try:
            _world.ask(_world.POKE)  # the desktop heeds only what sessions do
        except FileNotFoundError:
            pass


# --- For other interpreters


def share_all() -> list[Copy]:
    """A plant is about to begin. Returns the copies of the objects that are here."""
    with folders.changing:
        in_tree = set(folders.known_below(folders.root))
        oldest_first = ((folders.owner_of(key), name) for key, name in folders.marks.copy().items())
        unmarked = [(folders.root, name) for name in list(folders.root._objects)
                    if isinstance(key_of(folders.root, name), str)]
        for directory, name in itertools.chain(unmarked, oldest_first):
            if len(known) >= COPIES_MAX:
                break
            if directory and directory in in_tree and key_of(directory, name) not in known:
                note_assigned(directory, name)
    end_program()
    assigned.clear()
    return [copy for copy in list(known.values()) if copy.owner == session.PLANT and copy.version]


def send_whole(copy: Copy | None) -> bool:
    """However large it is. False: it cannot go by value."""
    if copy is not None:
        copy.is_wanted = True
        exchange(copy, True)
    return copy is not None and copy.kind == VALUE


def send_last() -> None:
    """This process is about to end."""
    end_program()
    for copy in list(known.values()):
        if copy.kind == LARGE and copy.owner == session.PLANT:
            send_whole(copy)


def do_for_other(key: Any, doing: str, packed: bytes) -> object:
    thing = known[key].value() if key in known else remote.lent.get(key, NOTHING)
    if thing is NOTHING or thing is UNREAD or is_remote(thing):
        raise ReferenceError("that object no longer exists: look it up in `root` again")
    return remote.answer(thing, doing, packed)


def install() -> None:
    with folders.changing:
        if folders.copies is not None:
            return
        channel.answers.update(later=send_later, look=lambda: send(lambda copy: False),
                               send=lambda key: send_whole(known.get(key)), do=do_for_other)
        channel.answers["uses_other_version"] = (
            lambda *asked: imports.own_part("update").uses_other_version(*asked))
        channel.slow.add("do")
        channel.install()
        folders.copies = imports.shared[__name__]
