"""The small root file system with compilers and runtimes of this machine."""

import glob
import os
import shutil
import subprocess
import tarfile

from lab import ROOT

LIBRARIES = "/usr/lib/x86_64-linux-gnu"


def files(*patterns):
    """The files that match, and the libraries that they load."""
    found = {path for pattern in patterns for path in glob.glob(pattern, recursive=True)
             if os.path.isfile(path)}
    loaded = subprocess.run(["ldd", *(path for path in found
                                      if path.endswith(".so") or os.access(path, os.X_OK))],
                            capture_output=True, text=True).stdout  # it fails for scripts
    return found | {os.path.normpath(word) for word in loaded.split()
                    if word.startswith("/") and not word.endswith(":")}


def java(app):
    """Puts a runtime into app/java, and returns the other files that it needs."""
    subprocess.run(["jlink", "--add-modules", "java.base", "--output", f"{app}/java"], check=True)
    return {path for path in files(f"{app}/java/**/*.so") if not path.startswith(app)}


def gcc():
    """Without headers."""
    compiler = ("cc1", "collect2", "crt*.o", "liblto_plugin.so", "lto-wrapper", "libgcc*")
    libraries = ("*crt?.o", "libc.so", "libc_nonshared.a", "libgcc_s.so.1")
    return files(*(f"/usr/bin/{name}" for name in ("gcc", "as", "ld")),
                 *(f"/usr/lib*/gcc/x86_64-linux-gnu/*/{name}" for name in compiler),
                 *(f"{LIBRARIES}/{name}" for name in libraries))


def system(paths, app):
    """An archive for `create --system`, beside the directory `app`, which becomes /app."""
    made = shutil.copy(f"{ROOT}/build/small.tar", os.path.dirname(app))
    with tarfile.open(made, "a", dereference=True) as archive:
        for path in sorted(paths):
            archive.add(path)
        archive.add(app, "app")
    return made
