"""cluster-sim/qemu/build, with a source of three files and stand-ins for its build tools."""

import shutil

from mock_mirror import ROOT, MirrorTest, deb, tar_xz

PINNED, NEWER = "qemu_1.orig.tar.xz", "qemu_2.orig.tar.xz"
NOTICE = "QEMU is built without qemu-1.speed.patch"


def source(fix="wrong\n", second="slow\n"):
    files = dict.fromkeys(("LICENSE", "COPYING", "COPYING.LIB",
                           "configs/devices/x86_64-softmmu/default.mak"), "")
    files.update(configure="#!/bin/sh\n", fix=fix, first="slow\n", second=second)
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
        self.assertNotIn("without", self.build())
        self.assert_built("right", "fast", "fast")

    def test_speed_patch_that_fits_in_part_is_left_out_whole_and_named_by_each_build(self):
        self.provide(NEWER, second="rewritten\n")
        self.assertIn(NOTICE, self.build())
        shutil.rmtree(self.tree / "build")
        shutil.rmtree(self.mirror)
        self.assertIn(NOTICE, self.build())
        self.assert_built("right", "slow", "rewritten")

    def test_speed_patch_that_does_not_compile_is_left_out(self):
        self.provide(NEWER)
        self.compile_if("grep slow first")
        self.assertIn(NOTICE, self.build())
        self.assert_built("right", "slow", "slow")

    def test_interrupt_does_not_drop_the_speed_patch(self):
        self.provide(NEWER)
        self.compile_if("trap 'exit 2' INT; kill -INT 0")
        said = self.command("setsid", "--wait", "env", "--default-signal=INT",
                            "cluster-sim/qemu/build", "build", status=130)
        self.assertNotIn("without", said)

    def test_fix_that_does_not_apply_stops_and_names_make_dist(self):
        self.provide(NEWER, fix="rewritten\n")
        self.assertRegex(self.build(status=1), "(?s)qemu-1.patch does not apply.*make dist")

    def test_fix_that_does_not_compile_stops_and_names_make_dist(self):
        self.provide(NEWER)
        self.compile_if("grep wrong fix")
        self.assertIn("make dist", self.build(status=1))

    def test_speed_patch_must_apply_to_the_pin(self):
        self.provide(PINNED, second="rewritten\n")
        self.assertIn("speed.patch does not apply to the pinned qemu", self.build(status=1))

    def test_speed_patch_must_compile_with_the_pin(self):
        self.provide(PINNED)
        self.compile_if("grep slow first")
        self.assertIn("could not be built", self.build(status=1))
