"""Which areas a change selects, and which programs the runner of unit tests then runs."""

import os
import runpy
import unittest

import areas
from scratch_clone import ScratchClone

ALL = "core disks network"


class Stages(unittest.TestCase):
    def test_run_areas_has_a_stage_for_each_kind_of_test_in_an_area(self):
        runner = runpy.run_path(os.path.join(os.path.dirname(areas.__file__), "run-areas"))
        kinds = set().union(*map(areas.kinds_of, areas.table()))
        self.assertEqual(kinds, {*runner["WAITING"], *runner["COMPUTING"]})


class Changed(unittest.TestCase):
    def setUp(self):
        self.clone = ScratchClone(self)
        self.clone.write("network/tcp.c", "int tcp;\n")
        self.first = self.clone.commit()
        self.record(disks=self.first, network=self.first)

    def record(self, **commits):
        lines = [f"{area} {commit}\n" for area, commit in commits.items()]
        self.clone.write("tests/last-full-run", "".join(lines))
        self.clone.commit()

    def changed(self):
        status, output = self.clone.run("tests/runners/areas.py", "changed")
        self.assertEqual(0, status, output)
        return output.strip()

    def test_without_a_change_only_the_core_runs(self):
        self.assertEqual("core", self.changed())

    def test_a_file_selects_the_areas_that_name_it_and_an_unnamed_one_selects_all(self):
        for path, selected in (("drivers/disk/nvme.c", "core disks"), ("drivers/net/net.c", ALL),
                               ("docs/guide.md", "core"), ("drivers/README.md", "core"),
                               ("docs/disks.md", "core disks"), ("tests/qemu/test_new.py", "core"),
                               ("tests/qemu/test_module.py", "core disks"),
                               ("tests/qemu/subject/test_module.py", "core disks"),
                               ("tests/qemu/support/lab.py", ALL),
                               ("tests/unit/subject/test_network.c", "core network"),
                               ("drivers/version.h", "core network"), ("Makefile", ALL)):
            with self.subTest(path):
                self.clone.write(path, "new\n")
                found = self.changed()
                os.unlink(self.clone.path(path))
                self.assertEqual(selected, found)

    def test_a_module_selects_the_areas_whose_tests_import_it_also_through_another(self):
        self.clone.write("tests/qemu/test_disks.py", "import os\nfrom middle import x\n")
        self.clone.write("tests/qemu/support/middle.py", "import bottom\n")
        commit = self.clone.commit()
        self.record(disks=commit, network=commit)
        self.clone.write("tests/support/bottom.py", "new\n")
        self.assertEqual("core disks", self.changed())

    def test_a_committed_move_selects_the_areas_of_both_paths(self):
        os.renames(self.clone.path("network/tcp.c"), self.clone.path("drivers/tcp.c"))
        self.clone.commit()
        self.assertEqual(ALL, self.changed())

    def test_each_area_is_compared_with_its_own_commit(self):
        self.clone.write("drivers/net/net.c", "new\n")
        self.record(disks=self.clone.commit(), network=self.first)
        self.assertEqual("core network", self.changed())

    def test_an_area_without_a_commit_that_the_clone_has_is_selected(self):
        self.record(disks="1" * 40)
        self.assertEqual(ALL, self.changed())


class OurTable(unittest.TestCase):
    """tests/areas itself."""

    def test_a_file_selects_the_areas_that_test_it(self):
        for path, needed in (("objects/linux/paging/paging.c", "backup"),
                             ("replicate/world/image_paging.c", "backup system debian"),
                             ("objects/linux/sockets/tcp.c", "exhaustive"),
                             ("objects/linux/memory/mmap.c", "exhaustive"),
                             ("objects/network/stream/stream.c", "exhaustive"),
                             ("tests/qemu/support/compat.py", "releases backup hardware"),
                             ("tests/qemu/hosts/test_hosts.py", "hosts releases"),
                             ("tests/support/waiting.py", "failover hosts root screen"),
                             ("objects/root/tree.py", "backup clients releases system"),
                             ("tests/releases", "releases")):
            with self.subTest(path):
                self.assertLessEqual(set(needed.split()), areas.affected_by(path))

    def test_a_file_with_few_users_selects_no_other_areas(self):
        for path, selected in (("objects/desktop/page/bar.css", "clients screen"),
                               ("include/screen.h", "hosts root screen"),
                               ("tests/qemu/support/screens.py", "screen"),
                               ("Makefile", "hardware releases exhaustive")):
            with self.subTest(path):
                self.assertEqual(set(selected.split()), areas.affected_by(path) - {"core"})


class UnitRunner(unittest.TestCase):
    def test_it_runs_the_programs_of_the_selected_areas(self):
        clone = ScratchClone(self)
        for name, count in (("network", 10), ("log", 1)):
            clone.write(f"build/test_{name}", f"#!/bin/sh\necho '[  PASSED  ] {count} test(s).'\n",
                        0o755)
        for names, passed in (("core", 1), ("disks", 1), ("network", 11), ("all", 11)):
            with self.subTest(names):
                status, output = clone.run("tests/unit/run", "build/results", "build/test_network",
                                           "build/test_log", EIDOLON_TEST_AREAS=names)
                self.assertEqual((0, f"{passed} passed, 0 failed"),
                                 (status, output.splitlines()[-1]))
