"""Commands are stopped, killed and combined, and the promises of promises.py must hold."""

import contextlib
import fcntl
import itertools
import os
import random
import time
import unittest

import test_help
from lab import OK
from operations import EXEMPT, OPERATIONS, READ_ONLY
from privileges import needs_root
from promises import HostsOperator, Operator
from sets import release, slow

MINUTES = float(os.environ.get("EIDOLON_OPERATOR_MINUTES", 3))
POINTS_DRAWN = 40
FILE_CALLS = "rename", "unlink"
# If a host died as well, acknowledged writes could be lost without any defect.
REDUCE_COPIES = "node add", "node remove", "node replace", "node lose-disk", "recover"
MOST_POINTS = "recover", "node_replace"  # their tests start first


def operations_for(operator):
    return [name for name, each in OPERATIONS.items()
            if each.on_hosts in (None, operator.has_hosts)]


def is_locked(directory):
    with open(directory / "lock", "a") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_SH | fcntl.LOCK_NB)
        except BlockingIOError:
            return True
    return False


class Coverage(unittest.TestCase):
    BESIDE_OTHERS = True

    def test_each_command_is_an_operation_or_read_only_or_exempt(self):
        drawn = {name.partition(" --")[0] for name in OPERATIONS}
        listed = [*drawn, *READ_ONLY, *itertools.chain(*EXEMPT.values())]
        self.assertCountEqual(listed, test_help.forms())


class Trials:
    """For an Operator. The first directory runs the command, and the last one looks on."""

    def prepare(self, name):
        change = OPERATIONS[name].prepare(self, self.directories[0])
        self.shape_before = self.shape()
        return change

    def conclude(self, change, command):
        """Once the cluster is `ok`, the command has had all of its effect or none. In that case it
        has not succeeded, and can be repeated."""
        code = command.process.returncode
        self.note(f"it ends with {code} after {len(command.points)} points"
                  + (f":\n{command.printed()}" if code > 0 else ""))
        self.settle(random.choice(self.directories))
        if code != OK and not change.is_done():
            self.assertEqual(self.shape(), self.shape_before, "ok, with half of a change")
            self.must(*change.words)
            self.settle()
        self.assertTrue(change.is_done(), f"{change.words} has had no effect")
        self.is_rewinding = False

    def observe_at(self, command):
        self.note(f"point {len(command.points)}: {command.points[-1][:60]}")
        self.observe(self.directories[-1])

    def stop_at(self, name, points):
        """False: it lacks one of them. It continues after each, and may fail for the lost time."""
        change, is_reached = self.prepare(name), True
        with self.stepped(*change.words) as command:
            for point in points:
                if not (is_reached := command.run_to(point)):
                    break
                if is_locked(self.place / self.directories[-1]):
                    continue  # others wait for that; kill_at covers the point
                self.observe_at(command)
                # Another directory cannot see a change of this one's files.
                if len(self.directories) == 1 or not command.points[-1].startswith(FILE_CALLS):
                    self.back_up(self.directories[-1])
            command.finish()
            self.conclude(change, command)
        return is_reached

    def kill_at(self, name, point, mishap=lambda: None):
        """False: the command lacks that point."""
        change = self.prepare(name)
        with self.stepped(*change.words) as command:
            if is_reached := command.run_to(point):
                command.kill()
                self.observe_at(command)
                mishap()
            else:
                self.assertEqual(command.process.returncode, OK, command.printed())
            self.conclude(change, command)
        return is_reached

    def stop_backup_at(self, name, point):
        """The operation runs while a backup is stopped. False: the backup lacks that point."""
        change, writes = self.prepare(name), set(self.acknowledged)
        with self.stepped(*self.backup_words(self.directories[-1])) as backup:
            is_reached = backup.run_to(point)
            with self.stepped(*change.words) as command:
                command.finish()
                if backup.finish() == OK:
                    self.keep_backup(backup.printed(), writes)
                self.conclude(change, command)
        return is_reached


@slow
class LocalSample(Trials, Operator):
    def setUp(self):
        super().setUp()
        random.seed(1)
        self.begin(1)

    @release
    def test_cold_reboot_stopped_and_killed_with_an_empty_world(self):
        self.assertTrue(self.stop_at("world reboot --cold", ["suspend", "reset", "moments drop"]))
        self.assertTrue(self.kill_at("world reboot --cold", "reset"))
        self.assert_backups_restore()

    def test_resize_beside_a_backup_and_killed(self):
        self.assertTrue(self.stop_backup_at("resize", 1))
        self.assertTrue(self.kill_at("resize", "rename cluster"))
        self.assertTrue(self.kill_at("resize", "boot.conf"))
        self.assert_backups_restore()

    @release
    def test_cold_reboot_and_recovery_beside_a_backup_that_follows(self):
        with self.following():
            self.assertTrue(self.kill_at("world reboot --cold", "reset"))
            self.stop_at("node add", [])
            self.stop_at("recover", [])

    @release
    def test_changes_of_the_roster_killed(self):
        self.assertTrue(self.kill_at("node replace", "fork"))
        self.assertTrue(self.kill_at("keys rotate --nodes", "leave", self.fail_power))
        self.assertTrue(self.kill_at("node add", "rename cluster"))


@slow
@needs_root
class HostsSample(Trials, HostsOperator):
    def setUp(self):
        super().setUp()
        random.seed(1)
        self.begin(3)

    @release
    def test_rolling_restart_killed_and_a_host_lost(self):
        self.assertTrue(self.kill_at("vlan", "agent leave"))
        self.lose_hosts([1])
        self.settle(self.directories[-1])
        self.assert_backups_restore()

    def test_rewind_and_recovery_seen_from_the_other_directory(self):
        self.assertTrue(self.kill_at("rewind", "rewind"))
        self.assertTrue(self.stop_at("recover", []))


class Enumeration(Trials):
    """Has two tests for each operation that works in its place."""

    def __init_subclass__(cls):
        for name in operations_for(cls):
            for check in cls.stopped_at_each_point, cls.killed_at_each_point:
                words = "_".join(name.replace("-", " ").split())
                setattr(cls, f"test_{words}_{check.__name__}",
                        lambda self, name=name, check=check: self.enumerate(name, check))

    @property
    def LONG(self):
        return any(f".test_{name}_killed" in self.id() for name in MOST_POINTS)

    def enumerate(self, name, check):
        self.begin(OPERATIONS[name].nodes)
        check(self, name)
        self.assert_backups_restore()

    def stopped_at_each_point(self, name):
        self.stop_at(name, itertools.count(1))
        self.assertTrue(self.stop_backup_at(name, 1))

    def killed_at_each_point(self, name):
        point = 1
        while self.kill_at(name, point):
            point += 1


@release
class LocalPoints(Enumeration, Operator):
    pass


@release
@needs_root
class HostsPoints(Enumeration, HostsOperator):
    pass


class Sequence(Trials):
    LONG = True

    def colleague(self):
        """Somebody who does not know of the killed command runs another, which may be refused."""
        directory = self.directories[-1]
        self.attempt(*random.choice([("keys", "rotate", directory), ("upgrade", directory),
                                     ("resize", directory, "--memory", random.randint(300, 400))]))

    def draw_step(self):
        random.shuffle(self.directories)
        name = random.choice(operations_for(self))
        voters = self.nodes(voter=True)
        if len(voters) < OPERATIONS[name].nodes:
            name = "node add"
        mishaps = [lambda: None, self.fail_power, self.colleague,
                   lambda: self.back_up(self.directories[-1])]
        if self.has_hosts and len(voters) > 1 and name not in REDUCE_COPIES:
            mishaps.append(lambda: self.lose_hosts([random.choice(voters)]))
        point = int(POINTS_DRAWN ** random.random())  # most commands have few
        with self.following() if random.random() < 0.4 else contextlib.nullcontext():
            random.choices([lambda: self.kill_at(name, point, random.choice(mishaps)),
                            lambda: self.stop_at(name, [point]),
                            lambda: self.stop_backup_at(name, point)], weights=[4, 1, 1])[0]()

    def test_random_operations_and_mishaps(self):
        seed = random.random()
        self.begin(3)
        end = time.monotonic() + 60 * MINUTES
        for step in itertools.count(1):
            self.note(f"step {step}")
            random.seed(f"{seed} {step}")  # timing does not shift the draws of later steps
            self.draw_step()
            if time.monotonic() > end:
                break
        self.assert_backups_restore()


@release
class LocalSequence(Sequence, Operator):
    pass


@release
@needs_root
class HostsSequence(Sequence, HostsOperator):
    pass
