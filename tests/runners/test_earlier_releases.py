"""tests/releases, and the cache of what is built from it."""

import pathlib
import re
import tempfile
import unittest
from unittest import mock

import earlier_releases
import history


def version_in(header):
    return tuple(map(int, re.findall(r"#define RELEASE_(?:MAJOR|MINOR|PATCH) (\d+)", header)))


class Table(unittest.TestCase):
    def test_it_is_in_order_and_ends_with_this_release_or_the_one_before(self):
        versions = [release.version for release in earlier_releases.table()]
        self.assertEqual(sorted(versions), versions)
        major, minor, patch = versions[-1]
        self.assertIn(version_in((earlier_releases.ROOT / "include/release.h").read_text()),
                      [(major, minor, patch), (major, minor, patch + 1), (major, minor + 1, 0),
                       (major + 1, 0, 0)], "add the previous release to tests/releases")

    def test_each_commit_that_the_clone_has_declares_its_version(self):
        for version, commit in earlier_releases.table()[1:]:  # the first had no number
            if earlier_releases.is_in_history(commit):
                header = history.git("show", f"{commit}:include/release.h")
                self.assertEqual(version, version_in(header), commit)


class Cache(unittest.TestCase):
    def setUp(self):
        self.top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.enterContext(mock.patch.multiple(earlier_releases, STORED=self.top / "stored",
                                              CACHE=self.top / "cache"))

    def content(self, create):
        return earlier_releases.cached("abc", "file", create).read_text()

    def test_a_stored_file_is_not_built(self):
        (self.top / "stored/abc").mkdir(parents=True)
        (self.top / "stored/abc/file").write_text("stored")
        self.assertEqual("stored", self.content(self.fail))

    def test_a_file_is_built_once_and_a_failed_build_does_not_count(self):
        def fails(path):
            path.write_text("half")
            earlier_releases.run("sh", "-c", "echo $((6 * 7)) errors; false")

        with self.assertRaisesRegex(AssertionError, "42 errors"):
            self.content(fails)
        self.assertEqual("whole", self.content(lambda path: path.write_text("whole")))
        self.assertEqual("whole", self.content(self.fail))
