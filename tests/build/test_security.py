"""Pins of the security archive, Debian's patches, and `make outdated`."""

import re
import shutil
import socket

from mock_mirror import SECURITY, SUITE, Key, MirrorTest, deb, sha256, tar_xz

OLD, PINNED, NEW = (f"ssl_1-1+deb13u{number}_all.deb" for number in (1, 2, 3))


def package(file):
    return deb({"version": file})


def upstream(code="upstream"):
    return tar_xz({"lib/code": f"{code}\n"})


def patch(old, new, file="code"):
    return f"--- a/{file}\n+++ b/{file}\n@@ -1 +1 @@\n-{old}\n+{new}\n"


def patches(old="upstream", new="debian"):
    return tar_xz({"debian/patches/series": "# comment\nz/first -p1\n\nsecond # why\n#unused\n",
                   "debian/patches/z/first": patch(old, "between"),
                   "debian/patches/second": patch("between", new)})


class SecurityTest(MirrorTest):
    def setUp(self):
        super().setUp()
        self.pin("ssl", PINNED, package(PINNED), SECURITY)

    def provide(self, suite, *files):
        for file in files:
            self.offer(file, package(file), suite=suite)
        self.publish(suite=suite)

    def assert_taken(self, file):
        """Returns what the build says."""
        said = self.fetch()
        self.assertEqual((self.unpacked / "ssl/version").read_text(), file)
        return said

    def assert_refused(self, cause):
        self.assertRegex(self.fetch(status=1), cause)
        self.assertEqual([*self.unpacked.glob("ssl"), *self.unpacked.rglob(OLD)], [])


class Addresses(SecurityTest):
    def setUp(self):
        super().setUp()
        self.provide(SUITE, OLD)
        self.provide(SECURITY, PINNED)

    def move_archive(self):
        return self.archive(SECURITY).rename(self.top / "elsewhere")

    def test_archive_is_found_beside_the_mirror(self):
        self.assert_taken(PINNED)

    def test_archive_is_found_beside_the_default_of_debootstrap(self):
        del self.environment["EIDOLON_DEBIAN_MIRROR"]
        self.program("debootstrap", f'DEF_MIRROR="{self.serve(self.top)}/mirror"')
        self.assert_taken(PINNED)

    def test_apt_names_the_archive(self):
        address = self.serve(self.move_archive())
        (self.top / "apt/sources.list").write_text(f"deb {address} bookworm-security main\n")
        self.assert_taken(PINNED)

    def test_variable_names_the_archive(self):
        self.environment["EIDOLON_DEBIAN_SECURITY_MIRROR"] = str(self.move_archive())
        self.assert_taken(PINNED)

    def test_without_the_archive_the_older_point_release_is_refused(self):
        self.move_archive()
        self.assert_refused("set EIDOLON_DEBIAN_SECURITY_MIRROR")

    def test_unreachable_archive_is_named(self):
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            address = f"http://127.0.0.1:{closed.getsockname()[1]}"
            self.environment["EIDOLON_DEBIAN_SECURITY_MIRROR"] = address
            self.assert_refused(f"{address}: .*Connection refused")


class Replacements(SecurityTest):
    def test_successor_in_the_security_archive_is_taken(self):
        self.provide(SUITE, OLD)
        self.provide(SECURITY, NEW)
        self.assertIn(f"signed successor {NEW}", self.assert_taken(NEW))

    def test_successor_in_a_point_release_is_taken(self):
        self.provide(SUITE, NEW)
        self.provide(SECURITY, OLD)
        self.assert_taken(NEW)

    def test_pin_that_has_moved_into_a_point_release_is_no_successor(self):
        self.provide(SUITE, PINNED)
        self.provide(SECURITY)
        self.assertNotIn("successor", self.assert_taken(PINNED))

    def test_pin_that_has_left_does_not_give_way_to_an_older_package(self):
        self.provide(SUITE, OLD)
        self.provide(SECURITY)
        self.assert_refused(f"older {re.escape(OLD)}, which may lack security fixes.*SECURITY_MIR")

    def test_forged_pin_is_an_error(self):
        self.provide(SUITE, OLD)
        self.offer(PINNED, package("forged"), suite=SECURITY)
        self.assertIn("its SHA-256 is", self.fetch(status=1))

    def test_forged_index_is_an_error(self):
        self.provide(SUITE, OLD)
        self.key = Key()
        self.addCleanup(self.key.close)
        self.provide(SECURITY, NEW)
        self.assertIn("no valid signature", self.fetch(status=1))


class Patches(MirrorTest):
    def provide(self, file, content):
        self.pin(file.split("_")[0], file, content)
        self.offer(file, content)

    def code(self):
        return (self.unpacked / "lib/code").read_text().strip()

    def test_debians_series_is_applied_in_order_before_our_patch(self):
        self.provide("lib_1.orig.tar.xz", upstream())
        self.provide("lib_1-1.debian.tar.xz", patches())
        (self.tree / "owner").mkdir()
        (self.tree / "owner/lib-1.patch").write_text(patch("debian", "ours"))
        self.fetch()
        self.assertEqual(self.code(), "ours")

    def test_patch_that_does_not_apply_is_named(self):
        self.provide("lib_1.orig.tar.xz", upstream("other"))
        self.provide("lib_1-1.debian.tar.xz", patches())
        self.assertIn("Debian's patch z/first of lib_1-1", self.fetch(status=1))

    def test_new_revision_keeps_the_upstream_archive(self):
        self.provide("lib_1.orig.tar.xz", upstream())
        self.pin("lib", "lib_1-1.debian.tar.xz", patches())
        self.offer("lib_1-1+deb13u1.debian.tar.xz", patches(new="fixed"))
        self.publish()
        self.assertEqual(self.fetch().count("signed successor"), 1)
        self.assertEqual(self.code(), "fixed")

    def test_patches_of_a_new_version_bring_their_upstream_archive_also_without_a_network(self):
        self.provide("lib_1.orig.tar.xz", upstream())
        self.pin("lib", "lib_1-1.debian.tar.xz", patches())
        self.offer("lib_2.orig.tar.xz", upstream("second"))
        self.offer("lib_2-1.debian.tar.xz", patches("second", "fixed"))
        self.publish()
        self.fetch()
        shutil.rmtree(self.mirror)
        shutil.rmtree(self.unpacked / "lib")
        self.fetch()
        self.assertEqual(self.code(), "fixed")


class Outdated(SecurityTest):
    def test_current_pins_pass(self):
        self.provide(SUITE, OLD)
        self.provide(SECURITY, PINNED)
        self.assertIn("pins are current", self.fetch("--outdated"))

    def test_pin_that_is_behind_is_named_with_its_new_line(self):
        self.provide(SUITE, OLD)
        self.provide(SECURITY, NEW)
        self.assertIn(f"ssl: {PINNED} is behind\n    {SECURITY} pool/updates/main/{NEW} "
                      f"{sha256(package(NEW))}\n", self.fetch("--outdated", status=1))

    def test_new_patches_are_named_also_for_a_source_that_pins_none(self):
        self.pin("lib", "lib_1-1.debian.tar.xz", b"")
        self.offer("lib_1-2.debian.tar.xz", b"")
        for name, version in (("qemu", "2"), ("tool", "1")):
            self.pin(name, f"{name}_2.orig.tar.xz", b"")
            self.offer(f"{name}_2.orig.tar.xz", b"")
            self.offer(f"{name}_{version}-0+deb13u2.debian.tar.xz", b"", suite=SECURITY)
        self.provide(SUITE)
        self.provide(SECURITY, PINNED)
        said = self.fetch("--outdated", status=1)
        self.assertIn("lib_1-1.debian.tar.xz is behind", said)
        self.assertIn("qemu: Debian's security patches are not pinned", said)
        self.assertNotIn("tool:", said)

    def test_missing_security_archive_is_an_error(self):
        self.provide(SUITE, PINNED)
        self.assertIn("set EIDOLON_DEBIAN_SECURITY_MIRROR", self.fetch("--outdated", status=1))

    def test_expired_index_is_named_and_proves_nothing(self):
        self.provide(SUITE, PINNED)
        self.publish(suite=SECURITY, fields="Valid-Until: Sat, 01 Jan 2000 00:00:00 UTC\n")
        self.assertIn(f"an expired index ({SECURITY})", self.fetch("--outdated", status=1))
