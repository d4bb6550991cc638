"""Which tests run on native nodes (tests/native/README.md), and which on QEMU.

A test runs on QEMU if it has the mark `@sets.on_qemu`, needs an earlier release, shares its fixture
with such a test, or is in one of QEMU_DIRECTORIES. EIDOLON_TEST_NODES=qemu runs all tests there,
and so does a machine that cannot run native nodes.
"""

import functools
import os
import pathlib
import subprocess
import sys
from unittest import mock

import sets

NODE = str(pathlib.Path(__file__).resolve().parents[3] / "build" / "native-node")
# Their subjects are drivers, boot, cores, real-time behaviour and the kernels of other releases.
QEMU_DIRECTORIES = ("control", "cores", "hardware", "metal", "releases")


def needs_qemu(test):
    marked = (test, getattr(test, test._testMethodName))
    return (sets.directory_of(test) in QEMU_DIRECTORIES
            or any(hasattr(one, "needs_qemu") for one in marked))


@functools.cache
def why_unused():
    """None if tests use native nodes. A program that is missing or broken is an error."""
    wanted = os.environ.get("EIDOLON_TEST_NODES", "")
    if wanted not in ("", "qemu"):
        sys.exit(f"EIDOLON_TEST_NODES={wanted} is not known; set it to qemu, or unset it")
    if wanted or os.environ.get("EIDOLON_QEMU"):
        return f"{'EIDOLON_TEST_NODES' if wanted else 'EIDOLON_QEMU'} is set"
    if not os.path.exists(NODE):
        sys.exit(f"{NODE} is missing; run: make built-first")
    probe = subprocess.run([NODE, "--version"], capture_output=True, text=True)
    if probe.returncode != 0 and " lacks " not in probe.stderr:
        sys.exit(f"{NODE} --version ended with status {probe.returncode}: {probe.stderr}")
    return probe.stderr.strip() if probe.returncode != 0 else None


def is_used_by(tests):
    """`tests` share a fixture."""
    return not why_unused() and not any(map(needs_qemu, tests))


def nodes_for(tests):
    """A context in which the command starts the kind of node that these tests run on."""
    return mock.patch.dict(os.environ, {"EIDOLON_QEMU": NODE} if is_used_by(tests) else {})
