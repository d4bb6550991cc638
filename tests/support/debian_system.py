"""A whole Debian with some packages, as the system of a world or the root of a Linux guest.

It is this machine's release, from this machine's sources of packages, made by mmdebstrap. That
takes a minute, so each is kept in the user's cache folder, for all clones.

    python3 tests/support/debian_system.py PACKAGE...      prints where its tar is"""

import fcntl
import fnmatch
import hashlib
import os
import re
import subprocess
import sys
import tarfile
import tempfile

TOP = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
CACHE = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"),
                     "eidolon", "systems")
# Nobody reads them, and a world keeps all files in its memory.
LEFT_OUT = ("/usr/share/doc/*", "/usr/share/man/*", "/usr/share/info/*", "/usr/share/locale/*")
# What any part of a system has: for scripts, and to start servers.
ALWAYS = ("./etc/*", "*/lib/locale/*", *(f"*/bin/{name}" for name in (
    "dash", "cat", "env", "install", "mkdir", "rm", "seq", "setpriv", "setsid", "sha256sum",
    "sleep")))
# The files of each server, besides its libraries.
FILES = {
    "postgres": ("*/15/bin/postgres", "*/15/bin/pg_basebackup", "*/15/lib/plpgsql.so",
                 "*/15/lib/libpqwalreceiver.so", "./usr/share/postgresql/*",
                 "./var/lib/postgresql/*", "*/zoneinfo/Etc/*"),
    "redis": ("*/bin/redis-check-rdb",),
    "stress-ng": ("*/libgcc_s.so.1", "*/libm.so.6", "*/libcap.so.*", "*/libstdbuf.so",
                  *(f"*/bin/{name}" for name in (
                      "stress-ng", "grep", "hostname", "mount", "stdbuf", "timeout", "true"))),
    "etcd": ("*/bin/etcd", "*/bin/h2load"),
    "nginx": ("*/sbin/nginx", "*/nginx/modules*/*"),
    "node": ("*/bin/node", "./usr/share/nodejs/*"),
    "java": ("*/bin/java", "*/lib/modules", "*/server/libjvm.so", "*/lib/tzdb.dat",
             *(f"*/jvm/*/lib{name}.so"
               for name in ("java", "jli", "jimage", "net", "extnet", "nio", "zip"))),
    "gcc": ("*/bin/make", "*-gcc-12", "*-gnu-as", "*-gnu-ld.bfd", "*/cc1", "*/collect2",
            "*/*crt*.o", "*/liblto_plugin.so", "*/lto-wrapper", "*/libgcc*", "*/libc.so",
            "*/libc_nonshared.a", "*/include/std*.h", "*/include/string*.h",
            "*/include/features*.h", "*/include/x86_64-linux-gnu/*"),
    "shell": ("*/perl-base/*", *(f"*/bin/{name}" for name in (
        "basename", "dirname", "expr", "grep", "ls", "md5sum", "perl*", "sed", "sync", "true",
        "uname"))),
    "tools": ("*/bin/python3*", "*/lib/python3*", "*/bin/sort", "*/bin/sqlite3", "*/bin/xz"),
    "libreoffice": ("*/libreoffice/*", "*/fonts/*", "*/fontconfig/*", "*/liblangtag/*",
                    "*/libexttextcat/*", "*/libsoftokn3.*", "*/libfreebl*"),
}
LIBRARIES = ("lib/x86_64-linux-gnu", "usr/lib/x86_64-linux-gnu")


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
         # Tests start the servers that they want: none does by itself in a world.
         '--customize-hook=ln -s /dev/null "$1"/etc/systemd/system/multi-user.target',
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


def libraries(files, whole):
    """The names of the members `files` of the tar `whole`, and of all that they load."""
    by_name = {os.path.basename(member.name): member for member in whole
               if os.path.dirname(member.name)[2:] in LIBRARIES}
    found, waiting = set(), list(files)
    while waiting:
        member = waiting.pop()
        if member.name in found:
            continue
        found.add(member.name)
        names = [os.path.basename(member.linkname)] if member.issym() else []
        if member.isreg() and (content := whole.extractfile(member).read()).startswith(b"\x7fELF"):
            with tempfile.NamedTemporaryFile(buffering=0) as file:
                file.write(content)
                told = subprocess.check_output(["readelf", "-d", file.name], text=True)
            names = re.findall(r"NEEDED.*\[(.*)\]", told)
        waiting += [by_name[name] for name in names if name in by_name]
    return found


def write_part(path, packages, servers, added):
    """A tar at `path` with a part of the system of these packages, as nodes read all of a world at
    each start: the FILES of `servers`, with the libraries that they load.
    `added`: files or folders of this machine by their names there."""
    wanted = ALWAYS + sum((FILES[server] for server in servers), ())
    pattern = re.compile("|".join(map(fnmatch.translate, wanted)))
    with tarfile.open(tar(*packages)) as whole, tarfile.open(path, "w") as made:
        names = libraries([member for member in whole if pattern.match(member.name)], whole)
        for member in whole:
            if member.isdir() or member.issym() or member.name in names:
                made.addfile(member, whole.extractfile(member) if member.isreg() else None)
        for name, here in added.items():
            made.add(here, name)


def listens(cluster, port):
    """Does a program in the world of `cluster` wait for clients at that port of TCP?"""
    table = cluster.command("shell", "--", "cat", "/proc/net/tcp", "/proc/net/tcp6")
    return re.search(f":{port:04X} 0+:0000 0A", table) is not None


def pgbench(system, folder):
    """That program of the tar `system`, in `folder`: its package would start a server here."""
    path = os.path.join(folder, "pgbench")
    with tarfile.open(system) as whole, open(path, "wb") as file:
        file.write(whole.extractfile("./usr/lib/postgresql/15/bin/pgbench").read())
    os.chmod(path, 0o755)
    return path


if __name__ == "__main__":
    print(tar(*sys.argv[1:]))
