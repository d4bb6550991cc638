"""cluster-sim/qemu/build, with a source of three files and stand-ins for its build tools."""

import shutil

from mock_mirror import ROOT, MirrorTest, deb, tar_xz

PINNED, NEWER = "qemu_1.orig.tar.xz", "qemu_2.orig.tar.xz"


def source(second="slow\n"):
    files = dict.fromkeys(("LICENSE", "COPYING", "COPYING.LIB",
                           "configs/devices/x86_64-softmmu/default.mak"), "")
    files.update(configure="#!/bin/sh\n", fix="wrong\n", first="slow\n", second=second)
    return tar_xz({f"qemu/{name}": text for name, text in files.items()})


def patch(old, new, *files):
    return "".join(f"--- a/{file}\n+++ b/{file}\n@@ -1 +1 @@\n-{old}\n+{new}\n" for file in files)


class Patches(MirrorTest):
    def setUp(self):
        super().setUp()
        owner = self.tree / "cluster-sim"
        shutil.copytree(ROOT / "cluster-sim/qemu", owner / "qemu")
        (owner / "qemu-1.patch").write_text(patch("wrong", "right", "fix"))
        (owner / "qemu-1.speed.patch").write_text(patch("slow", "fast", "first", "second"))
        self.pin("meson", "meson_1_all.deb", deb({"meson": ""}))
        self.offer("meson_1_all.deb", deb({"meson": ""}))
        self.program("strip", 'cp "$3" "$2"')
        self.compile_if("true")

    def compile_if(self, condition):
        self.program("ninja", f'cd ../source; {condition} && cat fix first second >"../objects/$3"')

    def provide(self, file, **changes):
        self.pin("qemu", PINNED, source(**changes))
        self.offer(file, source(**changes))
        self.publish()

    def build(self, status=0):
        return self.command("cluster-sim/qemu/build", "build", status=status)

    def assert_built(self, *words):
        self.assertEqual((self.tree / "build/qemu-system-x86_64").read_text().split(), list(words))

    def test_successor_gets_both_patches_if_they_fit(self):
        self.provide(NEWER)
        self.build()
        self.assert_built("right", "fast", "fast")

    def test_second_build_takes_the_cached_result(self):
        self.provide(PINNED)
        self.build()
        shutil.rmtree(self.tree / "build")
        shutil.rmtree(self.mirror)
        self.build()
        self.assert_built("right", "fast", "fast")

    def test_patch_that_does_not_apply_to_a_successor_stops_and_names_make_dist(self):
        self.provide(NEWER, second="rewritten\n")
        self.assertRegex(self.build(status=1), "(?s)qemu-1.speed.patch does not apply.*make dist")

    def test_successor_that_does_not_compile_stops_and_names_make_dist(self):
        self.provide(NEWER)
        self.compile_if("false")
        self.assertRegex(self.build(status=1), "(?s)could not be built.*make dist")

    def test_patch_must_apply_to_the_pin(self):
        self.provide(PINNED, second="rewritten\n")
        self.assertIn("speed.patch does not apply to the pinned qemu", self.build(status=1))
