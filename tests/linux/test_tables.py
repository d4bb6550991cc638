"""Whoever fills a table of the Linux layer leaves room for other users, and for root.

Each row is a test, with the function of that name in alone/tables.c:
tests/linux/run test_tables.Tables.test_udp_sockets
"""

import unittest
from pathlib import Path
from typing import NamedTuple

import world
from linux_world import LinuxWorld
from sets import slow

PROGRAM = Path(world.BUILD) / "tests" / "linux-alone" / "tables"


class Table(NamedTuple):
    error: str          # of the refusal
    first_gets: int     # the first user, in the program's units; a few may be in use already
    setting: str = ""   # makes the table smaller
    outlives: bool = False  # its entries stay when their process exits
    is_slow: bool = False
    memory_mib: int = 128


TABLES = {
    "processes": Table("EAGAIN", 290, memory_mib=256),
    "threads": Table("EAGAIN", 744, memory_mib=256),
    "timers": Table("EAGAIN", 3584),
    "queued_signals": Table("EAGAIN", 28680),
    "seccomp_filters": Table("ENOMEM", 878),
    "tracees": Table("ENOMEM", 7168, is_slow=True),
    "open_files": Table("ENFILE", 3500, "fs/file-max 8000"),
    "pipes": Table("ENFILE", 1750, "fs/file-max 8000"),
    "terminals": Table("ENOSPC", 896),
    "hung_up_terminals": Table("ENOSPC", 896),
    "record_locks": Table("ENOLCK", 57344),
    "open_file_locks": Table("ENOLCK", 57344),
    "leases": Table("ENOLCK", 112),
    "inotify_instances": Table("EMFILE", 128),
    "inotify_watches": Table("ENOSPC", 2000, "fs/inotify/max_user_watches 2000"),
    "epoll_watches": Table("ENOSPC", 2000, "fs/epoll/max_user_watches 2000"),
    "aio_events": Table("EAGAIN", 224),
    "cgroups": Table("EAGAIN", 448, outlives=True),
    "mappings": Table("ENOMEM", 917504, is_slow=True, memory_mib=512),
    "locked_pages": Table("EAGAIN", 13),
    "shm_segments": Table("ENOSPC", 1792, outlives=True),
    "semaphore_sets": Table("ENOSPC", 14000, outlives=True),
    "semaphores": Table("ENOMEM", 229, outlives=True),
    "semaphore_undo": Table("ENOMEM", 114),
    "message_queues": Table("ENOSPC", 14000, outlives=True),
    "messages": Table("ENOMEM", 893, outlives=True),
    "posix_queues": Table("ENOSPC", 256, outlives=True),
    "unlinked_posix_queues": Table("ENOSPC", 256),
    "posix_messages": Table("ENOMEM", 893, outlives=True),
    "unix_sockets": Table("ENFILE", 57344, memory_mib=512),
    "udp_sockets": Table("ENOBUFS", 3584),
    "tcp_sockets": Table("ENOBUFS", 7198),
    "listeners": Table("ENOBUFS", 3584),
    "files_in_flight": Table("ETOOMANYREFS", 224),
    "socket_filters": Table("ENOMEM", 28),
    "memberships": Table("ENOBUFS", 112),
    "multicast_groups": Table("ENOBUFS", 28),
}


def table_test(name, table):
    def test(self):
        machine = LinuxWorld({"/tests/tables": str(PROGRAM)}, memory_mib=table.memory_mib)
        self.addCleanup(machine.stop)
        if name == "locked_pages":
            machine.command("cache 64 0")
        setting = f" /proc/sys/{table.setting}" if table.setting else ""
        output = machine.run(f"/tests/tables {name}{setting}")
        self.assertRegex(output, rf"^(\d+ {table.error}\n){{3}}1 -\n\d+ {table.error}\n$")
        first, second, third, _, again = (int(line.split()[0]) for line in output.splitlines())
        self.assertAlmostEqual(first, table.first_gets, delta=table.first_gets // 50)
        self.assertGreater(second, first // 20, output)
        self.assertGreater(third, first // 400, output)
        self.assertAlmostEqual(again, 0 if table.outlives else first, delta=first // 50)
    return slow(test) if table.is_slow else test


Tables = type("Tables", (unittest.TestCase,), {
    "__module__": __name__,
    **{f"test_{name}": table_test(name, table) for name, table in TABLES.items()}})
