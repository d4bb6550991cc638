"""third-party/setup.sh and the sources of `--system debian`, with stand-ins for package tools."""

import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TOOLS = ("awk", "chmod", "cat", "dirname", "env", "grep", "mktemp", "paste", "realpath", "rm",
         "sed", "tail", "tr")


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

    def test_fedora_gets_musls_static_library_if_the_compiler_lacks_it(self):
        lines = (ROOT / "third-party/packages").read_text().splitlines(keepends=True)
        (self.top / "packages").write_text("".join(line for line in lines if "musl" in line))
        self.program("musl-gcc", '[ "$1" != -static ] || [ -e libc.a ]')
        self.program("dnf", ": >libc.a")
        self.assertIn("missing on this machine: musl-libc-static\n", self.setup())

    def test_unknown_distribution_is_told_the_tools(self):
        self.assertIn("lacks a-tool, and has neither", self.setup(status=1))

    def test_failure_of_the_package_manager_is_shown(self):
        self.program("apt-get", "echo disk full; exit 100")
        self.assertIn("disk full", self.setup(status=1))

    def test_installation_without_effect_is_an_error(self):
        self.program("apt-get", "")
        self.assertIn("still lacks a-tool", self.setup(status=1))


class SourcesOfDebian(MachineTest):
    def setUp(self):
        super().setUp()
        self.program("mmdebstrap", "cat")
        self.program("debootstrap", 'DEF_MIRROR="http://default.test/debian"')
        self.program("apt-config", "echo trusted=.")
        self.program("apt-helper", "")
        self.trusted_key = self.top / "debian-archive-bookworm-stable.asc"
        self.trusted_key.touch()

    def sources(self, *known, status=0, **variables):
        """What is printed and given to mmdebstrap, if apt knows these codenames and addresses."""
        (self.top / "known").write_text("".join(f"{line}\n" for line in known))
        self.program("apt-get", "cat known")
        script = ROOT / "cluster-sim/command/rootfs/debian.sh"
        return self.command("/bin/sh", script, status=status, **variables).splitlines()

    def test_list_of_mirrors_becomes_its_first_network_address(self):
        (self.top / "list").write_text("# a\nfile:///srv\nhttp://a.test/d\tpriority:1\nhttp://b\n")
        self.assertEqual(self.sources(f"bookworm mirror+file:{self.top}/list/", "sid http://c/"),
                         ["deb http://a.test/d bookworm main",
                          "deb http://a.test/d-security bookworm-security main"])

    def test_another_release_gives_updates_and_security_updates_too(self):
        known = ("trixie cdrom://[DVD 1]/", "trixie-security http://s.test/",
                 "trixie http://a.test/", "trixie-updates http://a.test/", "sid http://b.test/",
                 "trixie-backports http://a.test/")
        self.assertEqual(self.sources(*known), ["deb http://a.test/ bookworm main",
                                                "deb http://a.test/ bookworm-updates main",
                                                "deb http://s.test/ bookworm-security main"])

    def test_sources_that_only_this_machine_has_are_refused(self):
        self.program("debootstrap", "")
        self.sources("bookworm file:/srv/mirror/", status=91)

    def test_ubuntu_gets_debootstraps_mirror_with_security_updates_and_debians_keys(self):
        self.trusted_key.unlink()
        notice, *entries = self.sources()
        self.assertIn("debootstrap's default, http://default.test/debian", notice)
        start = "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://default.test"
        self.assertEqual(entries, [f"{start}/debian bookworm main",
                                   f"{start}/debian bookworm-updates main",
                                   f"{start}/debian-security bookworm-security main"])

    def test_installed_debootstrap_is_read_without_sbin_in_path(self):
        (self.top / "debootstrap").unlink()
        self.assertRegex(self.sources()[1], r"^deb https?://[\w.]+/debian bookworm main$")

    def test_missing_keyring_is_an_error(self):
        self.sources(EIDOLON_DEBIAN_KEYRING="none.gpg", status=93)

    def test_world_does_not_refer_to_this_machines_keyring(self):
        (self.top / "etc/apt").mkdir(parents=True)
        (self.top / "own.gpg").touch()
        self.program("mmdebstrap", """cat >etc/apt/sources.list; cat etc/apt/sources.list
            for word; do case $word in --customize*) /bin/sh -c "${word#*=}" sh .;; esac; done
            cat etc/apt/sources.list""")
        given, _, kept, _ = self.sources("bookworm http://a.test", EIDOLON_DEBIAN_KEYRING="own.gpg")
        self.assertIn(f"[signed-by={self.top.resolve()}/own.gpg]", given)
        self.assertEqual(kept, "deb http://a.test bookworm main")

    def test_variable_names_the_mirror(self):
        self.assertEqual(self.sources(EIDOLON_DEBIAN_MIRROR="http://a.test http://b.test"),
                         ["deb http://a.test bookworm main",
                          "deb http://a.test-security bookworm-security main"])

    def test_mirror_of_the_variable_without_a_security_archive_gets_that_of_apt(self):
        self.program("apt-helper", "exit 100")
        self.assertEqual(self.sources("trixie-security http://s.test",
                                      EIDOLON_DEBIAN_MIRROR="http://a.test"),
                         ["deb http://a.test bookworm main",
                          "deb http://s.test bookworm-security main"])

    def test_variable_names_the_security_archive(self):
        found = self.sources("bookworm http://a.test", "bookworm-security http://s.test",
                             EIDOLON_DEBIAN_SECURITY_MIRROR="http://t.test")
        self.assertEqual(found[1:], ["deb http://t.test bookworm-security main"])

    def test_system_without_a_security_archive_is_made_with_a_warning(self):
        self.program("apt-helper", "exit 100")
        warning, *entries = self.sources("bookworm http://a.test")
        self.assertIn("gets no security fixes", warning)
        self.assertEqual(entries, ["deb http://a.test bookworm main"])

    def test_debian_13_is_made_from_the_sources_of_debian_12(self):
        found = self.sources("bookworm http://a.test", "bookworm-security http://s.test",
                             SUITE="trixie")
        self.assertEqual(found, ["deb http://a.test trixie main",
                                 "deb http://s.test trixie-security main"])
