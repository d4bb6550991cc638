"""The references that this process has given out. Each keeps its object alive."""

from __future__ import annotations

import _thread
import collections
import os

from _rpc import errors, limits

TYPE_CHECKING = False
if TYPE_CHECKING:
    from collections.abc import Callable, Iterable


class Reference:
    """`object upgrade` pickles these, so the slots are a stored format."""

    __slots__ = ("token", "target", "user", "is_grant", "names", "parent")

    def __init__(self, target: object, user: int, is_grant: bool = False,
                 names: str | None = None, parent: str = "") -> None:
        self.token = f"{server_name()}.{os.urandom(16).hex()}"
        self.target, self.user, self.is_grant = target, user, is_grant
        self.names = names  # those that it permits, with spaces between; None: all
        self.parent = parent  # the token through which it was granted

    def permits(self, name: object) -> bool:
        return self.names is None or name in self.names.split()


lock = _thread.RLock()
table: dict[str, Reference] = {}
by_holder: dict[tuple[int, int], Reference] = {}  # by user and id() of the object; no grants
children: dict[str, set[str]] = {}
counts: collections.Counter[int] = collections.Counter()
server_names: list[str] = []  # more than one after `restore`
tested_mark = 0  # of _rpc.withdrawals, when the table was last tested
served: dict[str, object] = {}  # by path: the objects of `eidolon.serve`


def forget_in_child() -> None:
    global lock
    lock = _thread.RLock()
    for collection in (table, by_holder, children, counts, server_names, served):
        collection.clear()  # type: ignore[attr-defined]


os.register_at_fork(after_in_child=forget_in_child)


def server_of(token: str) -> str:
    return token.partition(".")[0]


def listen(name: str) -> None:
    from _rpc import server  # a process that only calls does not load it

    if name not in server_names:
        server.listen_for_references(name)
        server_names.append(name)


def server_name() -> str:
    if not server_names:
        listen(f"{os.geteuid()}-{os.urandom(8).hex()}")
    return server_names[0]


def catch_up() -> None:
    """Ends the references that a rewind has brought back. Call it before the table is used."""
    global tested_mark
    from _rpc import withdrawals  # a process without references does not load ctypes

    if (mark := withdrawals.mark()) != tested_mark:
        release(token for token in list(table) if withdrawals.must_end(token, tested_mark))
        tested_mark = mark


def lookup(token: str) -> Reference | None:
    if token in table:
        catch_up()
    return table.get(token)


def add(reference: Reference) -> Reference:
    limit = limits.quota_of(reference.user).references
    if counts[reference.user] >= limit:
        raise errors.Refusal(errors.LIMIT, f"user {reference.user} has {limit} references at this "
                             "server. End some with eidolon.revoke(), or all with "
                             f"eidolon.revoke(user={reference.user}) in the server. For results "
                             "that need none, return frozen dataclasses from code that has called "
                             "eidolon.application()")
    table[reference.token] = reference
    counts[reference.user] += 1
    if not reference.is_grant:
        by_holder[reference.user, id(reference.target)] = reference
    if reference.parent:
        children.setdefault(reference.parent, set()).add(reference.token)
    return reference


def find(token: str) -> Reference:
    reference = lookup(token)
    if reference is None:
        raise errors.Refusal(errors.GONE, "the reference is unknown, or has been revoked")
    return reference


def shared(target: object, user: int) -> Reference:
    catch_up()
    with lock:
        return by_holder.get((user, id(target))) or add(Reference(target, user))


def grant(target: object, user: int, names: object, parent: Reference | None = None) -> Reference:
    """`names` is a caller's input: a list of strings, or None for all that `parent` permits."""
    permitted = parent.names if parent else None
    if names is not None:
        if type(names) is not list or not all(
                type(name) is str and name.split() == [name] for name in names):
            raise errors.Refusal(errors.PARAMETERS, "a grant takes an array of names")
        permitted = " ".join(names)
        if len(permitted.encode("utf-8", "replace")) > limits.NAMES_BYTES:
            raise errors.Refusal(errors.LIMIT, f"the names exceed {limits.NAMES_BYTES} bytes")
        if parent and not all(map(parent.permits, names)):
            raise errors.Refusal(errors.DENIED, "a grant cannot permit more than its reference")
    catch_up()
    with lock:
        through = find(parent.token).token if parent else ""
        return add(Reference(target, user, True, permitted, through))


def of_item(item: object, user: int, parent: Reference) -> Reference:
    """It permits what the reference to its mapping does, and ends with that."""
    with lock:
        for known in map(table.__getitem__, children.get(parent.token, ())):
            if known.target is item and known.user == user:
                return known
        return grant(item, user, None, parent)


def release(tokens: Iterable[str]) -> int:
    """Ends these and all that were granted through them. Returns their number."""
    ended, waiting = [], list(tokens)  # destructors run after the lock is released
    with lock:
        while waiting:
            reference = table.pop(waiting.pop(), None)
            if reference is None:
                continue
            ended.append(reference)
            counts[reference.user] -= 1
            if by_holder.get(holder := (reference.user, id(reference.target))) is reference:
                del by_holder[holder]
            children.get(reference.parent, set()).discard(reference.token)
            waiting += children.pop(reference.token, ())
    return len(ended)


def tokens_of(matches: Callable[[Reference], bool]) -> list[str]:
    return [reference.token for reference in list(table.values()) if matches(reference)]


def revoke(tokens: list[str]) -> int:
    """As `release`, and no rewind brings them back."""
    from _rpc import withdrawals

    for token in tokens:
        withdrawals.add(token)
    return release(tokens)


def restore(saved: Iterable[Reference]) -> None:
    """Takes over the references of a process that has ended, except those revoked since."""
    from _rpc import withdrawals

    catch_up()
    with lock:
        for reference in (saved := list(saved)):
            if reference.token not in table and reference.target is not None:
                listen(server_of(reference.token))
                add(reference)
        release(one.token for one in saved if withdrawals.must_end(one.token, tested_mark))
