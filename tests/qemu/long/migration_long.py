"""For `make test-long`: `world renew --system small` of three nodes of each earlier release, of
one on hosts, and where it fails."""

import os

import compat
import old_world
import test_migration
import test_migration_hosts
from compat import StoredCluster
from lab import FAILED, OK, USAGE
from test_migration_system import CHECK, SMALL


class Stored(test_migration.Renewal):
    STORED = "three", 3, compat.RELEASE_0_2

    def make_cluster(self):
        cluster = StoredCluster(*self.STORED)
        cluster.start()
        return cluster

    def assertNoLeftovers(self):
        self.assertEqual([name for name in os.listdir(self.cluster.directory)
                          if name.startswith(("renewal-", ".creating"))], [])


@compat.needs_compat
class FirstRelease(Stored):
    STORED = "three", 3, compat.RELEASE_0_1

    def test_there_and_back(self):
        self.cluster.execute(test_migration.MAKE.replace("root.lab", "root.more")
                             .replace("class Place(Point)", "class Place(object)")
                             .replace("Place(1, 2)", "Place()"))
        self.renew(*SMALL, "--memory", 40, "--yes", words=("128 MiB", "not 40"))
        self.cluster.wait_ok()
        self.cluster.kill(self.cluster.host())
        self.assertAllThere(CHECK)
        said = self.cluster.execute("print(root.more.square.area(), list(steps(4)), count(1, 3))")
        self.assertEqual(said.strip(), "9 [0, 1, -2, 3] 15")
        self.assertEqual(self.cluster.command("ssh", "--", "print(6 * 7)").strip(), "42")
        self.renew("--back")
        self.assertIn("micropython", self.cluster.execute("import sys; print(sys.implementation)"))


@compat.needs_compat
class SecondRelease(Stored):
    def test_what_cannot_come_is_listed_first_and_a_plant_can_start_anew(self):
        self.cluster.execute("import uctypes")
        ticks = int(self.cluster.execute("print(root.lab.ticks)"))
        self.renew("--system", "debian", code=USAGE, words=("small",))
        self.renew(*SMALL, code=FAILED, words=("session main: ['uctypes']", "plant", "--yes"))
        self.assertNoLeftovers()
        self.assertGreater(int(self.cluster.execute("print(root.lab.ticks)")), ticks)
        self.renew(*SMALL, "--yes")
        self.cluster.wait_ok()
        self.assertAllThere(CHECK)
        self.assertEqual(self.cluster.command("ssh", "--", "print(6 * 7)").strip(), "42")
        self.cluster.execute("import control, threading\nscanned = threading.Event()\n"
                             "control.task(100)(lambda _: scanned.set())\nscanned.wait()", "plant")
        self.renew(*SMALL, "--yes", code=FAILED, words=("upgrade",))


@compat.needs_compat
class OneNode(Stored):
    STORED = "one", 1, compat.RELEASE_0_2

    def test_the_programs_of_the_quick_tests_come_from_the_release_itself(self):
        old_world.type_programs(lambda source, session: self.cluster.execute(source, session))
        self.renew(*SMALL, "--yes")
        for file in old_world.TYPED:
            if file.stem != "hindered":
                self.cluster.execute("check()", file.stem)
        documented = self.cluster.execute("print(tool.plain.__doc__, is_small.__doc__)", "modules")
        self.assertEqual(documented.strip(), "From its source. None")

    def test_what_does_not_fit_leaves_the_old_world_and_fits_a_world_that_grows(self):
        self.cluster.execute("root.many = [list(range(at, at + 1000)) for at in range(700)]")
        self.renew(*SMALL, "--memory", 128, "--yes", code=FAILED,
                   words=("MemoryError", "--memory", "the old world continues"))
        self.assertNoLeftovers()
        self.assertIn("micropython", self.cluster.execute("import sys; print(sys.implementation)"))
        self.renew(*SMALL, "--yes")
        self.assertEqual(self.cluster.execute("print(root.many[-1][-1])").strip(), "1698")


class OnHosts(test_migration_hosts.RenewalOnHosts):
    def test_there_and_back(self):
        self.assertExit(self.renew(*SMALL, "--yes"), OK, "root.socket", "128 MiB")
        self.wait_state("ok")
        self.assertEqual(self.text_of(test_migration_hosts.CHECK), "True None")
        self.assertEqual(self.text_of("import sys; print(sys.implementation.name)"), "cpython")
        self.assertEqual(self.leftovers(), [])
        self.assertExit(self.renew("--back"), OK)
        self.wait_state("ok")
        self.assertIn("True <socket", self.text_of(test_migration_hosts.CHECK))
        old = os.path.join(self.directory, "old-world")
        self.done("start", old)
        self.assertEqual(self.done("exec", old, test_migration_hosts.CHECK).strip(), "True None")
        self.done("destroy", old)
