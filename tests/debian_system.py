"""A whole Debian with some packages, as the system of a world or the root of a Linux guest.

It is this machine's release, from this machine's sources of packages, made by mmdebstrap. That
takes a minute, so each is kept in the user's cache folder, for all clones.

    python3 tests/debian_system.py PACKAGE...      prints where its tar is"""

import fcntl
import hashlib
import os
import subprocess
import sys

TOP = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
CACHE = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"),
                     "eidolon", "systems")
# Nobody reads them, and a world keeps all files in its memory.
LEFT_OUT = ("/usr/share/doc/*", "/usr/share/man/*", "/usr/share/info/*", "/usr/share/locale/*")


def sources():
    """This machine's own entries for Debian, as lines of a sources.list."""
    told = subprocess.check_output(
        ["apt-get", "indextargets", "--format", "deb $(REPO_URI) $(RELEASE) $(COMPONENT)",
         "Origin: Debian", "Identifier: Packages"], text=True)
    if not told:
        raise RuntimeError("this machine knows no packages of Debian: run apt-get update")
    return list(dict.fromkeys(told.splitlines()))


def make(packages, path):
    subprocess.run([os.path.join(TOP, "third-party", "setup.sh"), "packages-systems"], check=True,
                   stdout=sys.stderr)
    print(f"making a Debian with {' '.join(packages)}", file=sys.stderr)
    entries = sources()
    made = subprocess.run(
        ["mmdebstrap", "--variant=essential", "--format=tar", "--include=" + ",".join(packages),
         *(f"--dpkgopt=path-exclude={pattern}" for pattern in LEFT_OUT),
         "--dpkgopt=path-include=/usr/share/man/man[1-9]",  # packages put links there
         "--dpkgopt=force-unsafe-io", entries[0].split()[2], path + ".new", *entries],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    if made.returncode != 0:
        raise RuntimeError(f"mmdebstrap failed:\n{made.stdout[-2000:]}")
    os.rename(path + ".new", path)


def tar(*packages):
    """The path of a tar of Debian's essential packages, these, and all that they depend on."""
    packages = sorted(set(packages))
    os.makedirs(CACHE, exist_ok=True)
    path = os.path.join(CACHE, hashlib.sha256(" ".join(packages).encode()).hexdigest()[:16])
    with open(path + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(path + ".tar"):
            make(packages, path + ".tar")
    return path + ".tar"


if __name__ == "__main__":
    print(tar(*sys.argv[1:]))
