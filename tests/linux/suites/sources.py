"""Tests that only Debian's source packages have. They are kept beside the systems, for all clones.

apt runs with a configuration of its own: this machine's lists of packages are not touched."""

import fcntl
import glob
import os
import re
import subprocess
import tarfile
import tempfile

import debian_system


def version_in(system, package):
    with tarfile.open(system) as tar:
        status = tar.extractfile("./var/lib/dpkg/status").read().decode()
    return re.search(rf"^Package: {re.escape(package)}\n(?:.+\n)*?Version: (.+)", status, re.M)[1]


def fetch(source, version, folder):
    """Unpack it there, with Debian's patches; where it stands."""
    os.makedirs(os.path.join(folder, "lists", "partial"))
    with open(os.path.join(folder, "sources.list"), "w") as file:
        file.writelines(f"deb-src{entry[len('deb'):]}\n" for entry in debian_system.sources())
    apt = ["apt-get", "-o", f"Dir::Etc::sourcelist={folder}/sources.list",
           "-o", "Dir::Etc::sourceparts=/nonexistent", "-o", f"Dir::State::lists={folder}/lists",
           "-o", f"Dir::Cache={folder}", "-o", "APT::Sandbox::User=root"]
    for command in ["update"], ["source", "--only-source", f"{source}={version}"]:
        done = subprocess.run(apt + command, cwd=folder, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True)
        if done.returncode != 0:
            raise RuntimeError(f"could not fetch the source {source} {version}. If Debian has a "
                               f"newer one, run apt-get update and empty {debian_system.CACHE}:\n"
                               + done.stdout[-2000:])
    return os.path.dirname(glob.glob(os.path.join(folder, "*", "debian"))[0])


def tar(system, package, source, parts, prepare=None):
    """The path of a tar with these parts of `source` below /source, in the version that `package`
    has in the tar `system`. `prepare(top)` may build something there first."""
    path = f"{system.removesuffix('.tar')}-{source}"
    with open(path + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(path + ".tar"):
            version = re.sub(r"\+b\d+$", "", version_in(system, package))
            with tempfile.TemporaryDirectory() as folder, tarfile.open(path + ".new", "w") as made:
                top = fetch(source, version, folder)
                if prepare:
                    prepare(top)
                for part in parts:
                    made.add(os.path.join(top, part), arcname="source/" + part)
            os.rename(path + ".new", path + ".tar")
    return path + ".tar"


def unpack_linux(package, parts, directory):
    """Unpack these paths of Debian's linux-source `package` there, without installing it."""
    script = """package=$1; shift
        apt-get -o APT::Sandbox::User=root download "$package"
        dpkg-deb --fsys-tarfile ./*.deb | tar -xO "./usr/src/$package.tar.xz" |
            tar -xJ --strip-components=1 "${@/#/$package/}" """
    done = subprocess.run(["bash", "-eo", "pipefail", "-c", script, "bash", package, *parts],
                          cwd=directory, capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(f"could not fetch {package}; run apt-get update and try again:\n"
                           + done.stderr[-2000:])
