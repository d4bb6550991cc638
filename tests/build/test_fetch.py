"""third-party/fetch.sh and packaging/dist, against a mirror of the test's own."""

import shutil
import socket
import sys
import unittest
from pathlib import Path

from fetch import lock
from mock_mirror import ROOT, SUITE, Key, MirrorTest, deb, tar_xz

PINNED, NEWER = "lib_1.9+ds.orig.tar.xz", "lib_1.10.orig.tar.xz"
PATCH = "--- a/code\n+++ b/code\n@@ -1 +1 @@\n-theirs\n+ours\n"


def source(version, code="theirs\n"):
    return tar_xz({"lib/version": version, "lib/code": code})


class LibraryTest(MirrorTest):
    """The lock file pins `lib`, which has a patch."""

    def setUp(self):
        super().setUp()
        self.pin("lib", PINNED, source("pinned"))
        (self.tree / "owner").mkdir()
        (self.tree / "owner/lib-1.9.patch").write_text(PATCH)

    def assert_unpacked(self, version):
        found = [(self.unpacked / "lib" / name).read_text() for name in ("version", "code")]
        self.assertEqual(found, [version, "ours\n"])

    def assert_refused(self, cause):
        self.assertRegex(self.fetch(status=1), cause)
        left = [path.name for pattern in ("lib", "*.new", "*.stamp", "*.partial", "*.successor")
                for path in self.unpacked.rglob(pattern)]
        self.assertEqual(left, [])

    def use_curl(self):
        """A machine without apt and dpkg."""
        (self.top / "bin/python3").symlink_to(sys.executable)
        for name in ("curl", "dirname", "gpgv", "patch", "tar", "xz"):
            (self.top / "bin" / name).symlink_to(shutil.which(name))
        self.environment["PATH"] = str(self.top / "bin")


class Pins(LibraryTest):
    def test_exact_version_is_taken_beside_a_newer_one_without_any_index(self):
        self.offer(PINNED, source("pinned"))
        self.offer(NEWER, source("newer"))
        self.fetch()
        self.assert_unpacked("pinned")
        shutil.rmtree(self.mirror)
        self.assertEqual(self.fetch(), "")

    def test_other_content_under_the_pinned_name_is_refused(self):
        self.offer(PINNED, source("forged"))
        self.assert_refused("its SHA-256 is")

    def test_damaged_copy_in_the_cache_is_named(self):
        (self.unpacked / "cache").mkdir(parents=True)
        (self.unpacked / "cache" / PINNED).write_text("cut")
        self.assert_refused("cache/lib_.* is damaged")

    def test_packages_of_one_name_form_a_root_without_links_to_this_machine(self):
        packages = {"a_1-1_all.deb": deb({"usr/link": Path("/etc/passwd")}),
                    "b_1-1_all.deb": deb({"etc/passwd": "packaged"})}
        for file, content in packages.items():
            self.pin("root", file, content)
            self.offer(file, content)
        self.use_curl()
        self.fetch("root")
        self.assertEqual((self.unpacked / "root/usr/link").read_text(), "packaged")

    def test_only_the_needed_part_of_dpdk_is_unpacked(self):
        needed = ["drivers/net/e1000/base/a.c", "drivers/net/e1000/e1000_logs.h",
                  "drivers/net/igc/base/b.c", "drivers/net/igc/igc_logs.h",
                  "license/bsd-3-clause.txt"]
        content = tar_xz({f"dpdk/{path}": "" for path in [*needed, "drivers/net/igc/other.c"]})
        self.pin("dpdk", "dpdk_1.orig.tar.xz", content)
        self.offer("dpdk_1.orig.tar.xz", content)
        self.fetch("dpdk")
        top = self.unpacked / "dpdk"
        self.assertEqual(sorted(str(path.relative_to(top)) for path in top.rglob("*.*")), needed)

    def test_unknown_name_and_bad_line_are_errors(self):
        self.assertIn("has no lob", self.fetch("lob", status=1))
        (self.tree / "third-party/lock").write_text("# comment\nlib lib_1.orig.tar.xz\n")
        self.assert_refused("lock:2: expected")

    def test_program_comes_with_its_dependencies(self):
        self.offer("tool_1_all.deb", deb({"tool": ""}), "Depends: virtual | one (>= 1) | other\n")
        self.offer("one_1_all.deb", deb({"one": ""}), "Pre-Depends: two:any, tool\n")
        for name in ("two", "other"):
            self.offer(f"{name}_1_all.deb", deb({name: ""}))
        self.publish()
        self.fetch("--program", "tool")
        found = sorted(path.name for path in (self.unpacked / "programs/tool").iterdir())
        self.assertEqual(found, ["one", "tool", "two"])


class Successors(LibraryTest):
    def replace(self, file=NEWER, code="theirs\n", codename=SUITE):
        self.offer(file, source("newer", code))
        self.publish(codename)

    def test_successor_is_taken_named_and_kept_for_builds_without_a_network(self):
        self.environment["EIDOLON_DEBIAN_MIRROR"] = self.serve()
        self.replace()
        self.assertIn(f"replaced {PINNED}: taking its signed successor {NEWER}", self.fetch())
        shutil.rmtree(self.mirror)
        shutil.rmtree(self.unpacked / "lib")
        self.assertIn("signed successor", self.fetch())
        self.assert_unpacked("newer")

    def test_successor_is_taken_by_curl(self):
        self.environment["EIDOLON_DEBIAN_MIRROR"] = self.serve()
        self.replace()
        self.use_curl()
        self.fetch()
        self.assert_unpacked("newer")

    def test_successor_of_a_binary_package_is_taken(self):
        self.pin("box", "box_1.0-6+b9_amd64.deb", b"gone")
        self.offer("box_1.0-6+b10_amd64.deb", deb({"box": "newer"}))
        self.publish()
        self.fetch("box")
        self.assertEqual((self.unpacked / "box/box").read_text(), "newer")

    def test_patch_that_does_not_apply_is_named(self):
        self.replace(code="rewritten\n")
        self.assert_refused(f"(?s)with {NEWER}, to which lib-1.9.patch does not apply.*make dist")

    def test_signature_of_another_key_is_refused(self):
        self.key = Key()
        self.addCleanup(self.key.close)
        self.replace()
        self.assert_refused("no valid signature")

    def test_altered_release_file_is_refused(self):
        self.replace()
        release = self.mirror / "dists" / SUITE / "InRelease"
        release.write_text(release.read_text().replace("Codename:", "Label: x\nCodename:"))
        self.assert_refused("no valid signature")

    def test_altered_index_is_refused(self):
        self.replace()
        (self.mirror / "dists" / SUITE / "main/source/Sources.xz").write_text("forged")
        self.assert_refused(r"Sources.xz:\n.*its SHA-256 is")

    def test_altered_successor_is_refused(self):
        self.replace()
        (self.mirror / "pool/main" / NEWER).write_bytes(source("forged"))
        self.assert_refused(f"{NEWER}:\n.*its SHA-256 is")

    def test_release_file_of_another_suite_is_refused(self):
        self.replace(codename="sid")
        self.assert_refused("release file of sid")

    def test_older_version_is_refused(self):
        self.replace("lib_1.9~rc1.orig.tar.xz")
        self.assert_refused("mirror is out of date")

    def test_removed_package_is_named(self):
        self.publish()
        self.assert_refused("no longer has the package lib")

    def test_incomplete_mirror_is_named(self):
        self.replace(PINNED)
        (self.mirror / "pool/main" / PINNED).unlink()
        self.assert_refused("mirror is incomplete")

    def test_missing_keyring_is_named(self):
        self.replace()
        self.environment["EIDOLON_DEBIAN_KEYRING"] = str(self.top / "none")
        self.assert_refused("none is missing")


class Addresses(LibraryTest):
    def test_apt_names_the_mirror_by_a_list_whose_first_one_lacks_the_file(self):
        self.offer(PINNED, source("pinned"))
        address = self.serve()
        (self.top / "mirrors").write_text(f"# comment\n{address}/empty\n{address}\tpriority:1\n")
        (self.top / "apt/sources.list").write_text(f"deb mirror+file://{self.top}/mirrors sid main")
        del self.environment["EIDOLON_DEBIAN_MIRROR"]
        self.fetch()
        self.assert_unpacked("pinned")

    def test_mirror_that_refuses_connections_is_named_without_its_password(self):
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            place = f"127.0.0.1:{closed.getsockname()[1]}"
            self.environment["EIDOLON_DEBIAN_MIRROR"] = f"http://user:secret@{place}"
            said = self.fetch(status=1)
        self.assertRegex(said, f"http://{place}: .*Connection refused")
        self.assertNotRegex(said, "secret|successor")


class DefaultMirror(LibraryTest):
    def setUp(self):
        super().setUp()
        self.offer(PINNED, source("pinned"))
        self.address = self.serve()
        self.program("debootstrap", f'DEF_MIRROR="{self.address}"\nMIRRORS="$DEF_MIRROR"')
        del self.environment["EIDOLON_DEBIAN_MIRROR"]

    def configure_apt(self, *suites):
        (self.top / "apt/sources.list").write_text(
            "".join(f"deb {self.address}/{suite} {suite} main\n" for suite in suites))

    def test_ubuntu_needs_no_variable(self):
        self.configure_apt("noble")
        self.assertIn(f"default mirror, {self.address}", self.fetch())
        self.assert_unpacked("pinned")

    def test_vendors_suite_named_stable_does_not_hide_it(self):
        self.configure_apt("noble", "stable")
        self.fetch()
        self.assert_unpacked("pinned")

    def test_machine_without_apt_gets_a_successor_from_it(self):
        (self.mirror / "pool/main" / PINNED).unlink()
        self.offer(NEWER, source("newer"))
        self.publish()
        self.use_curl()
        self.fetch()
        self.assert_unpacked("newer")

    def test_installed_debootstrap_is_read_without_sbin_in_path(self):
        self.use_curl()
        self.program("curl", "echo stand-in >&2; exit 1")
        (self.top / "bin/debootstrap").unlink()
        self.assert_refused(r"https?://[\w.]+/debian: stand-in")

    def test_it_is_not_used_beside_a_mirror_of_apt(self):
        self.program("apt-get", f"echo {self.address}/empty trixie")
        self.assert_refused("/empty: 404")

    def test_it_is_not_used_beside_the_variable(self):
        self.environment["EIDOLON_DEBIAN_MIRROR"] = f"{self.address}/empty"
        self.assert_refused("/empty: 404")

    def test_machine_without_any_mirror_is_told_the_variable(self):
        self.configure_apt("noble")
        self.program("debootstrap", "")
        self.assert_refused("names no mirror of Debian.*debootstrap.*Set EIDOLON_DEBIAN_MIRROR")


class Dist(LibraryTest):
    def test_archive_has_pins_and_successors_and_needs_no_mirror(self):
        self.pin("qemu", "qemu_1_all.deb", deb({"qemu": "pinned"}))
        self.offer("qemu_1_all.deb", deb({"qemu": "pinned"}))
        self.offer(NEWER, source("newer"))
        self.publish()
        self.command("git", "init")
        self.command("git", "add", ".")
        self.command("git", "-c", "user.name=a", "-c", "user.email=a@localhost", "commit", "-m.")
        self.command(ROOT / "packaging/dist", "build", "1.2")
        self.command("tar", "-xf", "build/eidolon-1.2.tar.gz", "-C", self.top)
        shutil.rmtree(self.mirror)
        shutil.rmtree(self.tree)
        (self.top / "eidolon-1.2").rename(self.tree)
        self.fetch("lib", "qemu")
        self.assert_unpacked("newer")
        self.assertEqual((self.unpacked / "qemu/qemu").read_text(), "pinned")


class Versions(unittest.TestCase):
    def test_order_is_debians(self):
        versions = "1.0~rc1-1 1.0-1~deb12u1 1.0-1 1.0-1+b2 1.0-1+deb12u9 1.0-1+deb12u10 " \
                   "1.0-2 1.0a-1 1.0+ds-1 1.0.1-1 1.10-1".split()
        archives = [lock.Archive(SUITE, f"pool/a_{version}_all.deb", "") for version in versions]
        for at, archive in enumerate(archives):
            self.assertEqual([other for other in archives if archive.is_newer_than(other)],
                             archives[:at])
