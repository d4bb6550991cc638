"""The replies to requests that had an Idempotency-Key. Use a table with the server's lock.

1. A key is *pending* from before its method starts. Its reply is stored within the method's turn,
   so a snapshot or a move has both the change and the key, or neither.
2. A reply is stored only if a method may have run. After any other, the key is free again.
3. Only time removes a reply. A table that is full refuses new keys."""

from __future__ import annotations

import binascii
import collections
import sys
import time

from _rpc import errors, limits, references

from _sessions.statuses import Failure, failure_reply

TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

    from _sessions.statuses import Reply

    Name = tuple[str, str]  # a token, and a key
    # When it was stored, the request's checksum, the account that pays for it, and the Reply.
    Entry = tuple[float, int, str, bytes, int]

KEY_CHARACTERS = 255
REPEATERS_MAX = 8  # of one key: each holds a connection
ENTRY_BYTES = 400  # that Python needs besides the key and the body
EXPIRED_AT_ONCE = 100  # so no call pays for all that have expired since the last one
LOST = failure_reply(errors.Refusal(errors.LOST, "the call was cut off, and may have run in part"))


def account_of(token: str) -> str:
    """A caller can get further tokens by itself. They give it no further room."""
    reference = references.table.get(token)
    while reference is not None and reference.user == limits.HTTP_USER:
        reference = references.table.get(reference.parent)
    return sys.intern(references.server_of(token)) if reference is None else reference.token


class Pending:
    def __init__(self, name: Name, checksum: int, account: str, caller: Any) -> None:
        self.name, self.checksum, self.account = name, checksum, account
        self.caller = caller
        self.repeaters: list[Any] = []  # they wait for its reply

    def add(self, repeater: Any) -> None:
        """Requests of different connections come in any order, so the last may be an old one."""
        refusal = Failure(409, f"{REPEATERS_MAX} requests with this key wait for its reply already")
        if len(self.repeaters) >= REPEATERS_MAX:
            gone = next((one for one in self.repeaters if one.is_abandoned()), None)
            if gone is None:
                raise refusal
            self.repeaters.remove(gone)
            gone.send(failure_reply(refusal))
        self.repeaters.append(repeater)


class Table:
    def __init__(self, kept_s: float, bytes_max: int) -> None:
        self.kept_s, self.bytes_max = kept_s, bytes_max
        self.pending: dict[Name, Pending] = {}
        self.stored: dict[Name, Entry] = {}
        self.order: collections.deque[Name] = collections.deque()
        self.bytes = 0
        self.accounts: dict[str, int] = {}  # their bytes

    def begin(self, token: str, key: str, path: str, body: bytes, caller: Any) -> Pending | None:
        """None: `caller.send` gets the first request's reply, now or later. Raises Failure."""
        if len(key) > KEY_CHARACTERS:
            raise Failure(400, f"an Idempotency-Key has at most {KEY_CHARACTERS} characters")
        self.expire()
        name, account = (sys.intern(token), key), account_of(token)
        checksum = binascii.crc32(body, binascii.crc32(path.encode()))
        entry, pending = self.stored.get(name), self.pending.get(name)
        if checksum != (entry[1] if entry else pending.checksum if pending else checksum):
            raise Failure(422, "this Idempotency-Key was used with another path or body; "
                          "give each request a key of its own")
        if entry:
            caller.send(entry[3:])
        elif pending:
            pending.add(caller)
        elif self.bytes >= self.bytes_max or 2 * self.accounts.get(account, 0) >= self.bytes_max:
            raise Failure(429, f"the table of Idempotency-Keys is full, and keeps each for "
                          f"{self.kept_s:g} seconds; repeat the request later", errors.LIMIT)
        else:
            return self.pending.setdefault(name, Pending(name, checksum, account, caller))
        return None

    def end(self, pending: Pending, reply: Reply, has_run: bool) -> None:
        if has_run:
            self.store(pending.name, (time.monotonic(), pending.checksum, pending.account, *reply))
        del self.pending[pending.name]
        for repeater in pending.repeaters:
            repeater.send(reply)

    def store(self, name: Name, entry: Entry) -> None:
        self.stored[name] = entry
        self.order.append(name)
        self.charge(name, entry, 1)

    def charge(self, name: Name, entry: Entry, sign: int) -> None:
        change = sign * (ENTRY_BYTES + len(name[1]) + len(entry[3]))
        self.bytes += change
        if left := self.accounts.pop(entry[2], 0) + change:
            self.accounts[entry[2]] = left

    def expire(self) -> None:
        oldest = time.monotonic() - self.kept_s
        for _ in range(EXPIRED_AT_ONCE):
            if not self.order or self.stored[self.order[0]][0] > oldest:
                return
            name = self.order.popleft()
            self.charge(name, self.stored.pop(name), -1)

    def saved(self) -> list[tuple[Name, Entry]]:
        """Times are relative, since a cold reboot resets the clock. It needs no lock.

        A call that only waits for its turn has not run, so its key is free after the move."""
        now = time.monotonic()
        entries = {name: (now, one.checksum, one.account, *LOST)
                   for name, one in self.pending.items() if one.caller.has_begun()} | self.stored
        return sorted(((name, (entry[0] - now, *entry[1:])) for name, entry in entries.items()),
                      key=lambda pair: pair[1][0])

    def restore(self, saved: list[tuple[Name, Entry]]) -> None:
        now = time.monotonic()
        for name, entry in saved:
            if name not in self.stored and name not in self.pending:
                self.store(name, (now + entry[0], *entry[1:]))
