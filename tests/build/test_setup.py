"""third-party/setup.sh and the sources of `--system debian`, with stand-ins for package tools."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TOOLS = ("awk", "chmod", "cat", "dirname", "env", "grep", "mktemp", "paste", "rm", "sed", "tail",
         "tr")


class MachineTest(unittest.TestCase):
    """PATH has basic tools only: no dpkg, and no package manager."""

    def setUp(self):
        directory = tempfile.TemporaryDirectory(prefix="setup.")
        self.addCleanup(directory.cleanup)
        self.top = Path(directory.name)
        for name in TOOLS:
            (self.top / name).symlink_to(shutil.which(name))

    def program(self, name, script):
        (self.top / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.top / name).chmod(0o755)

    def command(self, *command, status=0, **variables):
        done = subprocess.run(command, cwd=self.top, env={"PATH": str(self.top), **variables},
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, status, done.stdout)
        return done.stdout


class Setup(MachineTest):
    def setUp(self):
        super().setUp()
        shutil.copy(ROOT / "third-party/setup.sh", self.top)
        (self.top / "packages").write_text("# comment\nsed\ninclude more\nfiles /bin/s[h]\n")
        (self.top / "more").write_text("debian-name a-tool fedora-name\n")
        self.program("id", "echo 1000")
        self.program("sudo", 'echo "$*" >>calls; "$@"')

    def setup(self, status=0):
        return self.command("./setup.sh", status=status)

    def test_machine_with_all_tools_needs_no_package_manager(self):
        self.program("a-tool", "")
        self.assertEqual(self.setup(), "")

    def test_only_missing_tools_are_installed_by_their_distributions_names(self):
        for manager, name in (("dnf", "fedora-name"), ("apt-get", "debian-name")):
            with self.subTest(manager):
                self.program(manager, ": >a-tool; chmod +x a-tool")
                self.setup()
                calls = (self.top / "calls").read_text()
                self.assertRegex(calls, rf"{manager} install .*=\w+ {name}\n$")
                (self.top / "a-tool").unlink()

    def test_unknown_distribution_is_told_the_tools(self):
        self.assertIn("lacks a-tool, and has neither", self.setup(status=1))

    def test_failure_of_the_package_manager_is_shown(self):
        self.program("apt-get", "echo disk full; exit 100")
        self.assertIn("disk full", self.setup(status=1))

    def test_installation_without_effect_is_an_error(self):
        self.program("apt-get", "")
        self.assertIn("still lacks a-tool", self.setup(status=1))


class SourcesOfDebian(MachineTest):
    def sources(self, *known, status=0, **variables):
        """The sources.list of a world, if apt knows these codenames and addresses."""
        (self.top / "known").write_text("".join(f"{line}\n" for line in known))
        self.program("apt-get", "cat known")
        self.program("mmdebstrap", "cat")
        script = ROOT / "cluster-sim/command/rootfs/debian.sh"
        return self.command("/bin/sh", script, status=status, **variables).splitlines()

    def test_list_of_mirrors_becomes_its_first_network_address(self):
        (self.top / "list").write_text("# a\nfile:///srv\nhttp://a.test/d\tpriority:1\nhttp://b\n")
        self.assertEqual(self.sources(f"bookworm mirror+file:{self.top}/list/", "sid http://c/"),
                         ["deb http://a.test/d bookworm main"])

    def test_another_release_gives_updates_and_security_updates_too(self):
        known = ("trixie cdrom://[DVD 1]/", "trixie-security http://s.test/",
                 "trixie http://a.test/", "trixie-updates http://a.test/", "sid http://b.test/",
                 "trixie-backports http://a.test/")
        self.assertEqual(self.sources(*known), ["deb http://a.test/ bookworm main",
                                                "deb http://a.test/ bookworm-updates main",
                                                "deb http://s.test/ bookworm-security main"])

    def test_sources_that_only_this_machine_has_are_refused(self):
        self.sources("bookworm file:/srv/mirror/", status=91)

    def test_variable_names_the_mirror(self):
        self.assertEqual(self.sources(EIDOLON_DEBIAN_MIRROR="http://a.test http://b.test"),
                         ["deb http://a.test bookworm main"])
