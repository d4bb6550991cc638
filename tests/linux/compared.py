"""Tests that run each program of programs/ in a world, and compare what it prints with Linux.

A world runs them as root. Where that changes the output, NAME.expected has what Linux prints for
root, so that an ordinary user can run the test; test_recorded.py checks those files.
"""

import errno
import os
import resource
import socket
import subprocess
from pathlib import Path

from linux_world import PROGRAMS
from waiting import wait_until

SOURCES = Path(__file__).resolve().parent / "programs"
# They need more than a machine and a moment: test_connections.py runs them.
ELSEWHERE = ("echo_server", "ipv6")
TIMEOUT_S = 100


def raise_file_limit():
    """Some programs open more than the 1,024 files that a login gets."""
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def try_lock(lock, name):
    """An abstract socket's name is common to all checkouts, and leaves no file."""
    try:
        lock.bind(f"\0eidolon-test-{name}")
    except OSError as error:
        if error.errno != errno.EADDRINUSE:
            raise
        return False
    return True


def output_on_linux(name):
    """Some programs use fixed names in /tmp, so each runs only once at a time."""
    with socket.socket(socket.AF_UNIX) as lock:
        wait_until(lambda: try_lock(lock, name), f"another run of {name} ends", 2 * TIMEOUT_S)
        return subprocess.run([os.path.join(PROGRAMS, name)], stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=TIMEOUT_S, check=True, preexec_fn=raise_file_limit).stdout


def comparison(name):
    def test(self):
        recorded = SOURCES / f"{name}.expected"
        expected = recorded.read_text() if recorded.exists() else output_on_linux(name)
        self.assertNotEqual(expected, "")
        world = self.world_with({"/tests/" + name: os.path.join(PROGRAMS, name)})
        self.assertEqual(world.run("/tests/" + name), expected)
    return test


def with_each_program(tests):
    """Decorates a TestCase whose `world_with(files)` returns a world that has these files."""
    tests.maxDiff = None
    for source in SOURCES.glob("*.c"):
        if source.stem not in ELSEWHERE:
            setattr(tests, "test_" + source.stem, comparison(source.stem))
    return tests
