"""Releases of Debian, and the commands that docs/system.md gives for security fixes."""

import hashlib
import os
import re
import subprocess
import tarfile
import zipfile
from pathlib import Path

import lab
from lab import FAILED, OK, ROOT, wait_until
from sets import on_qemu, release

DEADLINE_S = 900
SERVER = """import sys, threading, eidolon
class Version:
    async def minor(self):
        return sys.version_info.minor
threading.Thread(target=eidolon.serve, args=("/version", Version()), daemon=True).start()
print(eidolon.root.caller.ask(), sys.version_info.minor, __import__("yaml").__name__)
"""
CALLER = """import eidolon, time
class Caller:
    def ask(self):
        while True:
            try:
                return eidolon.connect("/version").minor()
            except (FileNotFoundError, ConnectionRefusedError):
                time.sleep(0.1)
root.caller = Caller()
"""
EXTENSION = """#include <Python.h>
static PyModuleDef definition = {PyModuleDef_HEAD_INIT, "built"};
PyMODINIT_FUNC PyInit_built(void)
{
    PyObject *module = PyModule_Create(&definition);
    return PyModule_AddIntMacro(module, PY_MINOR_VERSION) == 0 ? module : NULL;
}
"""
USER = """import built, numpy
class Series:
    def total(self): return [int(numpy.arange(5).sum()), built.PY_MINOR_VERSION]
root.series = Series()
"""


def build_wheel(top):
    include = Path(ROOT, "build/third-party/python3.13/usr/include")
    name = "built.cpython-313-x86_64-linux-gnu.so"
    subprocess.run(["cc", "-shared", "-fPIC", f"-I{include}/python3.13", "-idirafter", include,
                    "-o", top / name, "-xc", "-"], input=EXTENSION, text=True, check=True)
    path = top / "built-1-cp313-cp313-linux_x86_64.whl"
    with zipfile.ZipFile(path, "w") as wheel:
        wheel.write(top / name, name)
        for file, text in (("METADATA", "Metadata-Version: 2.1\nName: built\nVersion: 1\n"),
                           ("WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: false\n"),
                           ("RECORD", "")):
            wheel.writestr(f"built-1.dist-info/{file}", text)
    return path


def follow_manual(word, cluster, directory):
    """Runs the section's example that has this word."""
    section = Path(ROOT, "docs/system.md").read_text().split("\n## Security fixes")[1]
    example = next(block for block in section.split("```")[1::2] if word in block)
    script = example.replace("eidolon shell d ", '"$0" shell "$1" ')
    return subprocess.run(["sh", "-c", script, lab.EIDOLON, cluster.directory], cwd=directory,
                          stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=DEADLINE_S)


class Keywords(lab.TestCase):
    def test_each_keyword_asks_mmdebstrap_for_its_release(self):
        top = self.folder()
        for name, script in (("mmdebstrap", "cat >&2; exit 1"), ("apt-get", "")):
            Path(top, name).write_text(f"#!/bin/sh\n{script}\n")
            Path(top, name).chmod(0o755)
        environment = {"PATH": f"{top}:{os.environ['PATH']}", "EIDOLON_DEBIAN_MIRROR": "file:/a",
                       "EIDOLON_DEBIAN_SECURITY_MIRROR": "file:/b"}
        for system, suite in (("debian", "trixie"), ("debian12", "bookworm"),
                              ("desktop", "trixie"), ("debian13", "trixie")):
            result = lab.eidolon("create", f"{top}/c", "--system", system, "--package", "less",
                                 environment=environment)
            self.assertExit(result, FAILED, f"file:/a {suite} main", f"file:/b {suite}-security")


class BusyBox(lab.TestCase):
    def test_it_is_replaced_while_it_runs_but_not_from_a_cut_archive(self):
        cluster, top = self.cluster(1), Path(self.folder())
        with tarfile.open(Path(ROOT, "build/small.tar")) as small:
            newer = small.extractfile("./usr/bin/busybox").read() + b"newer"
        (top / "busybox").write_bytes(newer)
        (top / "build").mkdir()
        archive = top / "build/small.tar"
        with tarfile.open(archive, "w") as small:
            small.add(top / "busybox", "./usr/bin/busybox")
        self.assertExit(follow_manual("busybox.new", cluster, top), OK)
        os.truncate(archive, len(newer) // 2)
        self.assertExit(follow_manual("busybox.new", cluster, top), FAILED, "short read")
        self.assertIn(hashlib.sha256(newer).hexdigest(),
                      cluster.command("shell", "--", "sha256sum", "/proc/self/exe"))


@on_qemu
@release
class Debian13(lab.TestCase):
    """Needs the Debian mirror of this machine."""

    def test_it_boots_with_all_security_fixes_and_shares_its_packages_with_objects(self):
        subprocess.run([Path(ROOT, "third-party/setup.sh"), "packages-systems"], check=True)
        top = Path(self.folder())
        cluster = lab.Cluster(str(top / "d"))
        cluster.command("create", "--nodes", 1, "--system", "debian", "--package", "python3-yaml",
                        "--package", "python3-numpy", "--package", "python3-pip",
                        timeout_s=DEADLINE_S)
        self.addCleanup(self.remove_cluster, cluster)
        cluster.start(DEADLINE_S)
        ask = "shell", "--", "systemctl", "is-system-running"
        wait_until(lambda: cluster.try_command(*ask).stdout == "running\n", "systemd has booted",
                   DEADLINE_S, pause_s=2)
        updated = follow_manual("apt-get", cluster, top)
        self.assertExit(updated, OK)
        self.assertRegex(updated.stdout, re.compile(r"trixie-security.*^0 upgraded", re.M | re.S))
        cluster.execute(CALLER)
        self.assertEqual(cluster.command("shell", "--", "python3", stdin=SERVER), "13 13 yaml\n")
        wheel = build_wheel(top)
        cluster.command("put", wheel, "--to", "/tmp/")
        cluster.command("shell", "--", "pip", "install", "--break-system-packages", "--no-index",
                        f"/tmp/{wheel.name}", timeout_s=DEADLINE_S)
        cluster.execute(USER, timeout_s=DEADLINE_S)
        self.assertEqual(cluster.command("call", "/series", "total"), "[10,13]\n")
