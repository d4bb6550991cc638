"""A cluster whose nodes have no virtio device, but NVMe, SATA and Intel's card (board_qemu), loses
nothing either. What is asked of it is what test_power_cut asks."""

import os

import programs
import test_half_dead
import test_power_cut
from clients import CounterClient
from recording import FOLDER, RecordedCluster
from sets import release
from throttle import ThrottledCluster

BOARD_QEMU = os.path.join(FOLDER, "board_qemu")


class BoardCluster(RecordedCluster):
    HARDWARE = BOARD_QEMU


class ThrottledBoard(ThrottledCluster):
    def __init__(self, nodes=3, **options):
        super().__init__(nodes, **options)
        self.environment = {**self.environment, "EIDOLON_NEXT_QEMU": BOARD_QEMU}


@release
class HalfDeadBoard(test_half_dead.HalfDead):
    CLUSTER = ThrottledBoard
    # Of the tests there one says all that depends on the driver.
    test_half_dead_world_leaves_a_disk_that_is_far_slower_than_the_others = None
    test_half_dead_follower_does_no_harm_and_is_named = None
    test_half_dead_two_slow_followers_are_both_named = None
    test_half_dead_world_leaves_a_disk_that_answers_nothing = None

    def test_board_disk_that_hangs_gives_the_world_away(self):
        for node in (1, 2):
            self.cluster.move(node)
            super().test_half_dead_world_leaves_a_disk_that_answers_nothing()


@release
class Board(test_power_cut.PowerCut):
    CLUSTER = BoardCluster
    CUTS_OF_A_NODE = 2
    CUTS_OF_ALL = 1

    def test_board_nodes_have_no_virtio_device(self):
        for node, disk in ((1, "NVMe"), (2, "SATA"), (3, "NVMe")):
            self.assertIn(f"disk: {disk}, 385 MiB", self.cluster.log(node))
            self.assertIn("card: 82574", self.cluster.log(node))

    def test_board_each_host_is_killed_and_the_client_goes_on(self):
        client = CounterClient(self.cluster.address(programs.COUNTER_PORT))
        self.addCleanup(client.close)
        for node in self.cluster.nodes:
            client.wait_more(10)
            self.cluster.move(node)
            client.wait(lambda node=node: client.node == node, f"a line of node {node}")
            self.cluster.kill(node)
            client.wait_other_host(node)
            client.wait_more(10)
            self.cluster.start_node(node)
            self.cluster.wait_ok()
