"""`make install`: the command works from where it was put, alone."""
import filecmp
import gzip
import io
import os
import pathlib
import re
import shutil
import subprocess
import tarfile
import tempfile
import unittest
import zipfile

import c_objects
import lab
from lab import ROOT
from sets import on_qemu, release, slow

# What `make install` needs of a build folder.
BUILT = ("container", "cpython", "libeidolon", "musl", "relay",
         "desktop.deb", "eidolon", "guest", "host", "include", "kernel.elf", "linux",
         "linux.elf", "page", "python3.11.tar", "python3.13.tar",
         "qemu-licences", "qemu-system-x86_64", "setup.stamp",
         "small.tar", "third-party", "world")


def run(*command, folder=ROOT, **variables):
    """Its standard output. It must end well, and knows nothing of the make that runs the tests."""
    environment = {name: value for name, value in os.environ.items()
                   if name not in ("EIDOLON", "MAKEFLAGS", "MAKELEVEL", "MAKEOVERRIDES", "MFLAGS")}
    result = subprocess.run(command, cwd=folder, env={**environment, **variables},
                            stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if result.returncode != 0:
        raise AssertionError(f"{command}: {result.returncode}\n{result.stdout}{result.stderr}")
    return result.stdout


def clone_with_build(clone):
    """A clone of this repository by URL. What is built of files that both have alike is taken
    along, so that only the others are built anew."""
    run("git", "clone", "--quiet", f"file://{ROOT}", clone)
    for name in run("git", "ls-files", "-z", folder=clone).split("\0")[:-1]:
        ours, theirs = os.path.join(ROOT, name), os.path.join(clone, name)
        if os.path.isfile(ours) and filecmp.cmp(ours, theirs, shallow=False):
            shutil.copystat(ours, theirs)
    for folder, _, _ in os.walk(clone):  # make looks at the time of some
        ours = os.path.join(ROOT, os.path.relpath(folder, clone))
        if os.path.isdir(ours):
            shutil.copystat(ours, folder)
    os.mkdir(os.path.join(clone, "build"))
    run("cp", "-a", *(os.path.join(ROOT, "build", name) for name in BUILT),
        os.path.join(clone, "build"))


def unpacked(name, content):
    """Yields a file or, if it is an archive, all files in it. desktop.deb is not compressed."""
    if name.endswith(".tar"):
        with tarfile.open(fileobj=io.BytesIO(content)) as archive:
            for member in archive:
                data = archive.extractfile(member).read() if member.isfile() else member.tobuf()
                yield from unpacked(f"{name}/{member.name}", data)
    elif name.endswith(".zip"):
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            yield from ((f"{name}/{member}", archive.read(member)) for member in archive.namelist())
    else:
        yield name, gzip.decompress(content) if name.endswith(".gz") else content


@slow
@on_qemu
class TestPackage(lab.TestCase):
    """What is in the Debian package, unpacked to a folder."""

    @classmethod
    def setUpClass(cls):
        run("make", "deb")
        release = run(lab.EIDOLON, "--version").split()[1]
        cls.package = os.path.join(ROOT, "build", f"eidolon_{release}_amd64.deb")
        cls.place = tempfile.mkdtemp(prefix="eidolon-")
        cls.addClassCleanup(shutil.rmtree, cls.place)
        run("dpkg-deb", "--extract", cls.package, cls.place)
        cls.prefix = os.path.join(cls.place, "usr")

    def test_package_names_what_it_needs(self):
        needed = run("dpkg-deb", "--field", self.package, "Depends")
        for name in ("libc6", "libglib2.0-0", "libslirp0", "qemu-system-x86", "python3"):
            self.assertIn(name, needed)

    def test_no_file_contains_the_path_of_the_build_or_of_the_cache(self):
        cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")
        root, below = re.escape(ROOT), "|".join(map(re.escape, os.listdir(ROOT)))
        patterns = (rf"{root}(?<![\w.]{root})(\0|/({below})\b)",  # it may be as short as /src
                    re.escape(os.path.join(cache, "eidolon")),
                    "/qemu-build/")  # another clone may have built QEMU
        found = [(name, match[0])
                 for path in pathlib.Path(self.prefix).rglob("*") if path.is_file()
                 for name, content in unpacked(path.name, path.read_bytes())
                 for pattern in patterns if (match := re.search(os.fsencode(pattern), content))]
        self.assertEqual([], found)

    def test_the_installed_example_links_with_the_installed_library(self):
        caller = c_objects.build(f"{self.prefix}/share/doc/eidolon/examples/caller.c",
                                 self.place, self.prefix)
        self.assertExit(lab.eidolon(f"{self.place}/missing", program=caller), 1, "cannot connect")
        exported = run("nm", "-gj", "--defined-only", f"{self.prefix}/lib/libeidolon.a").split()
        self.assertEqual([name for name in exported if not name.startswith("eidolon")], [])

    def test_the_installed_example_passes_its_tests_with_the_installed_python_package(self):
        output = run("/usr/bin/python3", "-B", "-m", "pytest", "-pno:cacheprovider",
                     f"{self.prefix}/share/doc/eidolon/examples/booking",
                     PYTHONPATH=f"{self.prefix}/lib/python3/dist-packages")
        self.assertIn("3 passed", output)

    def test_node_runs_on_our_qemu_although_the_distributions_is_beside_the_command(self):
        beside = os.path.join(self.prefix, "bin", "qemu-system-x86_64")
        os.symlink(shutil.which("qemu-system-x86_64"), beside)
        self.addCleanup(os.unlink, beside)
        command = os.path.join(self.prefix, "bin", "eidolon")
        cluster = os.path.join(self.folder(), "cluster")
        run(command, "create", cluster, "--nodes", "1")
        self.addCleanup(run, command, "destroy", cluster, "--yes")
        run(command, "start", cluster)
        self.assertEqual(os.path.join(self.prefix, "lib", "eidolon", "qemu-system-x86_64"),
                         os.readlink(f"/proc/{lab.Cluster(cluster).node(1)['pid']}/exe"))

    def test_commands_of_the_manual_name_the_installed_examples(self):
        text = "".join(page.read_text()
                       for page in pathlib.Path(self.prefix, "share/doc/eidolon").glob("*.md"))
        paths = re.findall(r" (\S*/examples\b\S*)", "\n".join(re.findall(r"(?m)^\$ .*", text)))
        self.assertIn("/usr/share/doc/eidolon/examples/booking", paths)
        self.assertEqual([], [path for path in paths if not os.path.exists(self.place + path)])

    def test_installed_tank_example_names_its_packages_if_it_cannot_compile(self):
        result = lab.eidolon(self.folder(),
                             program=f"{self.prefix}/share/doc/eidolon/examples/tank/compile")
        if result.returncode != lab.OK:
            self.assertExit(result, 1, "apt install")

    def test_demo_finds_its_files_and_uses_this_command(self):
        """Without QEMU it ends at once; the whole of it takes too long for a test."""
        result = subprocess.run([os.path.join(self.prefix, "bin", "eidolon"), "demo"],
                                env={**os.environ, "EIDOLON_QEMU": "no-such-qemu"},
                                capture_output=True, text=True)
        self.assertEqual(1, result.returncode, result.stderr)
        self.assertIn("creating a cluster", result.stdout)
        self.assertIn("no-such-qemu is not installed", result.stdout)

    def test_manual_page_has_each_command_and_no_fault(self):
        page = os.path.join(self.prefix, "share", "man", "man1", "eidolon.1")
        run("gunzip", page)
        self.assertEqual("", run("groff", "-man", "-Tutf8", "-ww", "-z", page))
        shown = run("groff", "-man", "-Tascii", "-P-c", "-P-b", "-P-u", page)
        for line in run(os.path.join(self.prefix, "bin", "eidolon"), "help", "--all").splitlines():
            if line.startswith("usage: eidolon "):
                self.assertIn("\n   " + line.split()[2], shown)

    def complete(self, shell, *words):
        """What the shell offers for the last of `words`."""
        return run(shell, os.path.join(os.path.dirname(__file__), f"complete.{shell}"), self.prefix,
                   *words, folder=self.place).split()

    def test_shells_complete_commands_options_folders_and_nodes(self):
        self.assertExit(lab.eidolon("create", "cluster", folder=self.place,
                                    environment=lab.UNBORN), lab.OK)
        text = run(os.path.join(self.prefix, "bin", "eidolon"), "help", "--all")
        forms = text.split("usage: eidolon ")[1:]
        for shell in ("bash", "zsh"):
            for words, offered in (
                ([""], sorted({"help", *(form.split()[0] for form in forms)})),
                (["sta"], ["start", "status"]),
                (["forward", "r"], ["remove"]),
                (["world", ""], ["acknowledge", "isolation", "reboot", "reset", "resume"]),
                (["history", "k"], ["keep"]),
                (["history", "cl"], ["cluster/"]),
                (["history", "keep", "cl"], ["cluster/"]),
                (["status", "cl"], ["cluster/"]),
                (["status", "-o", ""], ["json", "prometheus", "table"]),
                (["create", "x", "--nodes"], ["--nodes"]),
                (["node", "kill", "cluster", ""], ["1", "2", "3", "leader"]),
                (["compose", "cluster", "up", "--force"], ["--force-recreate"]),
                (["node", "install", "cl"], ["cluster"]),
                (["attach", "--session", "a", "cl"], ["cluster/"]),
                (["fly", "x", ""], []),
            ):
                with self.subTest(shell=shell, words=words):
                    self.assertEqual(offered, self.complete(shell, *words))


@release
@on_qemu
class TestMainJob(lab.TestCase):
    @unittest.skipUnless(os.path.exists(os.path.join(ROOT, ".git")), "these sources are no clone")
    def test_installed_from_a_clone_a_world_outlives_its_node(self):
        folder = self.folder()
        clone, place = os.path.join(folder, "clone"), os.path.join(folder, "a place")
        clone_with_build(clone)
        run("make", "install", f"DESTDIR={place}", "PREFIX=/usr", folder=clone)
        shutil.rmtree(clone)
        command = os.path.join(place, "usr", "bin", "eidolon")
        cluster = os.path.join(folder, "cluster")
        run(command, "create", cluster)
        try:
            run(command, "start", cluster)
            node = lab.Cluster(cluster).node(1)
            self.assertEqual(os.path.join(place, "usr", "lib", "eidolon", "qemu-system-x86_64"),
                             os.readlink(f"/proc/{node['pid']}/exe"))
            run(command, "exec", cluster, "root.note = 'kept'; import eidolon")
            host = run(command, "exec", cluster, "print(eidolon.node())").strip()
            run(command, "node", "kill", cluster, host)
            said = run(command, "exec", cluster, "print(root.note, eidolon.node())").split()
            self.assertEqual("kept", said[0])
            self.assertNotEqual(host, said[1])
            run(command, "stop", cluster)
        finally:
            run(command, "destroy", cluster)
        self.assertFalse(os.path.exists(cluster))
        run("make", "uninstall", f"DESTDIR={place}", "PREFIX=/usr")
        self.assertEqual([], [names for _, _, names in os.walk(place) if names])
