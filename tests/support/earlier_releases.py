#!/usr/bin/env python3
"""Files of the releases that tests/releases lists.

    tests/support/earlier_releases.py VERSION...     prints the path of each one's Debian package

A file comes from ../shared/compat/COMMIT/ if it is there. Otherwise it is built from the git
history, once for all clones, and kept in ~/.cache/eidolon/releases/COMMIT/.
"""

import collections
import fcntl
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from sets import on_qemu

ROOT = pathlib.Path(__file__).resolve().parents[2]
STORED = ROOT.parent / "shared" / "compat"
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache",
                     "eidolon", "releases")
PACKAGE = "eidolon.deb"
LOG_CHARACTERS_SHOWN = 3000


class Release(collections.namedtuple("Release", "version commit")):
    def __str__(self):
        return ".".join(map(str, self.version))


def table():
    """Oldest first. A version is a tuple of three numbers."""
    rows = [line.split() for line in (ROOT / "tests" / "releases").read_text().splitlines()
            if line and not line.startswith("#")]
    return [Release(tuple(map(int, version.split("."))), commit) for version, commit in rows]


def previous():
    return table()[-1]


def of_commit(commit):
    return next(release for release in table() if release.commit == commit)


def commits():
    """By version, as text."""
    return {str(release): release.commit for release in table()}


def is_in_history(commit):
    return (ROOT / ".git").exists() and subprocess.run(
        ["git", "-C", ROOT, "cat-file", "-e", commit + "^{commit}"],
        stderr=subprocess.DEVNULL).returncode == 0


def needs(commit):
    """Decorates a test. A source archive or a shallow clone cannot build the release, and only QEMU
    runs its kernel."""
    skip = unittest.skipUnless((STORED / commit).is_dir() or is_in_history(commit),
                               "earlier releases need the whole git history, or ../shared/compat")
    return lambda test: on_qemu(skip(test))


def cached(commit, name, create):
    """The path of a release's file. If there is none yet, `create(path)` writes it."""
    if (STORED / commit / name).exists():
        return STORED / commit / name
    path = CACHE / commit / name
    path.parent.mkdir(parents=True, exist_ok=True)
    with open(f"{path}.lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not path.exists():
            partial = pathlib.Path(f"{path}.partial")
            partial.unlink(missing_ok=True)
            create(partial)
            partial.rename(path)
    return path


def run(*command, **options):
    done = subprocess.run(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, errors="replace", **options)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(map(str, command))} exited with status {done.returncode}\n"
                             + done.stdout[-LOG_CHARACTERS_SHOWN:])


def build(commit, name, destination):
    print(f"building {name} of {commit} from the git history (some minutes, once)", file=sys.stderr)
    goal, product = ("deb", "build/eidolon_*.deb") if name == PACKAGE else (f"build/{name}",) * 2
    # The make that runs the tests must not pass on its options and variables.
    environment = {key: value for key, value in os.environ.items()
                   if key not in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL", "MAKEOVERRIDES", "BUILD")}
    environment.setdefault("EIDOLON_CACHE", str(ROOT / "build" / "third-party" / "cache"))
    with tempfile.TemporaryDirectory(prefix="eidolon-release-") as sources:
        run("git", "-C", ROOT, "archive", "-o", f"{sources}/sources.tar", commit)
        run("tar", "-xf", "sources.tar", cwd=sources)
        run("make", f"-j{len(os.sched_getaffinity(0))}", goal, cwd=sources, env=environment)
        (result,) = pathlib.Path(sources).glob(product)
        shutil.copy(result, destination)


def built(commit, name=PACKAGE):
    """The path of the release's package, or of its build/NAME."""
    return str(cached(commit, name, lambda path: build(commit, name, path)))


def main(versions):
    if not versions or not set(versions) <= set(commits()):
        sys.exit(f"{__doc__}\nVersions: {' '.join(commits())}")
    for version in versions:
        print(built(commits()[version]))


if __name__ == "__main__":
    main(sys.argv[1:])
