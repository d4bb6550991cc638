"""Bounds of the object protocol. An *owner* is root or the user that the server runs as."""

import os

MESSAGE_BYTES = 4 << 20  # a small world has 32 MiB free, and holds a message about three times
UNOPENED_BYTES = 512  # every user can connect to the socket of references
NESTING = 64
VALUES = 500_000  # in a message: each takes up to 30 times the memory of its text
BUILDING_STEPS = 2 * VALUES  # for a request: nested unions can take exponential time
BATCH = 1000
DIGITS = 4300  # of a number; conversion takes quadratic time
KEYS_PER_HASH = 8  # in a mapping, for the same reason
ERROR_CHARACTERS = 2000
NAMES_BYTES = 2048  # of all names that a limited reference permits

DESCRIBED_NAMES = 200
DESCRIBED_BYTES = 2048  # of each value
ANNOTATION_CHARACTERS = 200

CONNECTIONS = 768  # of all users: below the usual RLIMIT_NOFILE
IDLE_CONNECTIONS = 8  # that a client keeps
KNOWN_OBJECTS = 256  # whose method names a client remembers
DELIVERY_ATTEMPTS = 8  # of a request that no server has started

THREADS = 64
THREADS_FOR_OTHERS = 48  # for all users together who are not owners
IDLE_THREADS = 2
THREAD_WAIT_S = 30  # then a call fails, which ends a cycle that is longer than THREADS
CALLBACK_S = 60  # for which a method waits at a reference of a user who is no owner
LOCK_LOOK_S, LOCK_LOOK_MAX_S = 0.002, 1.0  # between looks at a call that another waits for
PAUSE_S = 10  # for running methods to return
HANDOVER_S = 30

SLOW_S, SLOW_RUNS = 0.01, 4  # a method that lasts so long so often in a row is relieved at once

PLANS = 2000
PLANNED_LEVELS = 4  # of records in records
SERIES = 2000  # of methods with metrics

LOGGED_FAILURES, LOGGED_PERIOD_S = 20, 60  # of each user's calls, and of alarms and tasks
LOGGED_FRAMES, LOGGED_LINES, LOGGED_COLUMNS = 20, 80, 200  # of each
UNAWAITED_S = 0.2  # after which a task's failure counts as unhandled


class Quota:
    """What one user may hold at a server."""

    def __init__(self, references: int, connections: int, threads: int, buffered_bytes: int,
                 values: int) -> None:
        self.references, self.connections, self.threads = references, connections, threads
        self.buffered_bytes, self.values = buffered_bytes, values
        self.queued_calls = connections * 3 // 4  # at one object: a stuck one leaves the rest
        self.awaiting_calls = connections - 8  # the rest is for the calls that they wait for


OF_OWNER = Quota(200_000, connections=512, threads=THREADS, buffered_bytes=32 << 20, values=VALUES)
OF_OTHER = Quota(10_000, connections=64, threads=16, buffered_bytes=8 << 20, values=50_000)
OF_HTTP = Quota(10_000, connections=256, threads=16, buffered_bytes=8 << 20, values=50_000)
HTTP_USER = 0x6fffffff  # all callers by HTTP; the users of links follow it


def is_owner(user: int) -> bool:
    return user == 0 or user == os.geteuid()


def quota_of(user: int) -> Quota:
    return OF_OWNER if is_owner(user) else OF_HTTP if user == HTTP_USER else OF_OTHER
