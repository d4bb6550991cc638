"""For `make test-long`: many kills during keep and rewind, three nodes of each older release."""

import os
import unittest

import compat
from lab import FAILED, OK, Cluster, eidolon
from test_past import WholeWorld  # noqa: F401
from test_past_releases import Mixed


@compat.needs_compat
class ThreeOfSecondRelease(Mixed, unittest.TestCase):
    RELEASE = compat.RELEASE_0_2


@compat.needs_compat
class ThreeOfFirstRelease(Mixed, unittest.TestCase):
    RELEASE = compat.RELEASE_0_1

    def go_back(self, cluster, moment):
        """Its world knows no histories: it goes back as a new cluster."""
        self.assertExit(cluster.try_command("rewind", moment, "--yes"), FAILED, "0.1", "restore")
        clone = Cluster(os.path.join(cluster.parent, "clone"))
        self.assertExit(eidolon("restore", cluster.directory, clone.directory, "--at", moment), OK)
        try:
            clone.start()
            self.assertWhole(clone)
        finally:
            clone.command("destroy")
        cluster.execute("root.lab.text = 'gr\\u00fcn \\u2603'")
