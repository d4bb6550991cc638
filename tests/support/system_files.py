"""Parts of this machine as the system of a world that runs Linux programs."""

import io
import os
import subprocess
import tarfile

USUAL = ("/bin/sh", "/usr/bin/cat", "/usr/bin/sleep", "/usr/bin/env", "/usr/bin/true")
PYTHON = "/usr/bin/python3"


def said(*command):
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def programs(*paths):
    """Programs with the libraries that they load: where each stands there, and here."""
    paths = paths or USUAL
    loaded = [word for word in said("ldd", *paths).split() if word.startswith("/")]
    return {path: path for path in (*paths, *loaded) if not path.endswith(":")}


def python(*modules):
    """Debian's own Python with these modules and all that they need."""
    source = f"import {', '.join(('site', *modules))}, sys\n" \
             "for module in list(sys.modules.values()):\n" \
             "    for fact in '__file__', '__cached__':\n" \
             "        print(getattr(module, fact, None) or '')"
    files = programs(PYTHON)
    for path in filter(os.path.exists, said(PYTHON, "-I", "-c", source).split()):
        files.update(programs(path) if path.endswith(".so") else {path: path})
    return files


def archive(files):
    """A tar of files by their paths in the world: bytes, or the path of one of this machine."""
    made = io.BytesIO()
    with tarfile.open(fileobj=made, mode="w", format=tarfile.GNU_FORMAT) as tar:
        for path, content in files.items():
            if isinstance(content, str):
                tar.add(os.path.realpath(content), arcname=path.lstrip("/"))
            else:
                entry = tarfile.TarInfo(path.lstrip("/"))
                entry.size, entry.mode = len(content), 0o755
                tar.addfile(entry, io.BytesIO(content))
    return made.getvalue()
