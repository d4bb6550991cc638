"""Programs of Debian that are unpacked and not installed, as Debian starts a server that is."""

import os
import subprocess

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
BUILD = os.environ.get("BUILD", os.path.join(ROOT, "build"))


def programs(package):
    """Where the package's programs are, and what begins their command lines."""
    fetch = os.path.join(ROOT, "third-party", "fetch.sh")
    done = subprocess.run([fetch, BUILD, "--program", package], capture_output=True, text=True)
    if done.returncode != 0:
        raise AssertionError(done.stderr)
    usr = os.path.join(BUILD, "third-party", "programs", package, "usr")
    loader = os.path.join(usr, "lib64", "ld-linux-x86-64.so.2")
    return usr, [loader, "--library-path", os.path.join(usr, "lib", "x86_64-linux-gnu")]
