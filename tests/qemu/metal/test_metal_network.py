"""The network of a bare-metal node, and its maintenance mode."""

import contextlib
import os
import socket
import threading

import lab
import metal
from lab import wait_until
from sets import release
from test_time_server import TimeServer

AGENT = (metal.ADDRESSES[0], 7010)
ROUTER, BEHIND_ROUTER = "192.168.1.1", "192.168.2.1"
ETH_P_ALL = 3


def flood(stop, counts):
    """Connections that say nothing, and others with garbage, 30 at a time."""
    while not stop.is_set():
        with contextlib.ExitStack() as batch:
            for number in range(30):
                with contextlib.suppress(OSError):
                    connection = batch.enter_context(socket.create_connection(AGENT, 1))
                    counts.append(number)
                    connection.sendall(os.urandom(number % 3 * 2000))


@release
class Network(metal.TestCase):
    def sources_of(self, capture):
        """The source MAC addresses of the frames that have arrived."""
        sources = set()
        with contextlib.suppress(BlockingIOError):
            while True:
                frame, sender = capture.recvfrom(14, socket.MSG_DONTWAIT)
                if sender[2] != socket.PACKET_OUTGOING:
                    sources.add(frame[6:12].hex(":"))
        return sources

    def capture(self, machine):
        def open_socket():
            capture = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, 0)
            capture.bind((machine.name, ETH_P_ALL))
            return capture
        with open("/proc/thread-self/ns/net") as own, open(f"/run/netns/{machine.wire}") as wire:
            metal.enter_namespace(wire)
            try:
                return self.enterContext(open_socket())
            finally:
                metal.enter_namespace(own)

    def wait_time_source(self, cluster, source):
        wait_until(lambda: cluster.node(1)["time_source"] == source, f"the time is from {source}")

    def check_flood(self, cluster, stranger):
        stop, counts = threading.Event(), []
        thread = threading.Thread(target=stranger.inside, args=(lambda: flood(stop, counts),))
        monitor = f"{self.place}/monitor"
        cluster.command("monitor-key", monitor)
        thread.start()
        try:
            wait_until(lambda: len(counts) > 300, "the flood has begun")
            self.assertExit(lab.eidolon("status", monitor), lab.OK)  # by a new connection
            self.assertIn("address conflict", cluster.command("log", 1))
        finally:
            stop.set()
            thread.join()

    def test_conflict_time_server_flood_and_stop(self):
        router = self.network.machine("router", address=ROUTER)
        router.ip("address", "add", BEHIND_ROUTER, "dev", "lo")
        rival = self.network.machine("rival", address=AGENT[0])
        server = router.inside(lambda: TimeServer(BEHIND_ROUTER))
        self.addCleanup(server.close)
        cluster = self.create("--system", "small", "--ntp", server.address, gateway=ROUTER)
        machine = self.machine(memory_mib=256)
        iso = self.boot_own_iso(cluster, 1, machine)

        machine.wait_log(f"address conflict: {AGENT[0]} is in use")
        self.assertNotIn("the agent answers", machine.log())
        rival.pull_cable()
        machine.wait_log("the agent answers")
        cluster.start()
        self.wait_time_source(cluster, "server")
        cluster.command("ntp", "none")
        self.wait_time_source(cluster, "hardware")

        self.check_flood(cluster, router)

        socket.create_connection((metal.WORLD, 22), lab.DEADLINE_S).close()
        cluster.stop()
        self.workstation.ip("neighbour", "flush", "all")
        with self.assertRaisesRegex(OSError, "No route"):
            socket.create_connection((metal.WORLD, 22), lab.DEADLINE_S)
        machine.monitor("system_powerdown")
        self.assertEqual(machine.process.wait(lab.DEADLINE_S), 0)

        machine.power_on(iso)
        machine.wait_log("(?s)maintenance mode.*the agent answers")
        self.assertIn("the button was pressed", cluster.command("log", 1))

    def test_node_that_keeps_crashing_tells_its_owner_and_can_be_started(self):
        cluster, machine = self.create("--system", "small"), self.machine()
        self.boot_own_iso(cluster, 1, machine, first_start=False)
        for _ in range(5):
            self.assertNotIn("maintenance mode", machine.log())
            machine.forget_log()
            machine.monitor("nmi")
            machine.wait_log("(?s)the node restarts.*the agent answers")
            self.assertIn("last words of the previous boot: an NMI", machine.log())
        wait_until(lambda: "crashed 5 times" in cluster.try_command("status").stdout,
                   "status names the crashes")
        cluster.start()
        cluster.wait_ok()

    def test_mixed_cluster_with_node_macs_only_and_a_time_server(self):
        host, server = self.network.host("linux"), TimeServer(metal.WORKSTATION)
        self.addCleanup(server.close)
        cluster = self.create("--system", "small", "--node-macs-only", "--election-timeout", 2000,
                              "--ntp", server.address,
                              addresses=[*metal.ADDRESSES[:2], host.address])
        host.run_node(f"{cluster.directory}/{host.address}.node", f"{self.place}/linux",
                      f"{self.place}/linux.log")
        machines = self.machine(), self.machine(nic="virtio-net-pci")
        captures = [self.capture(machine) for machine in machines]
        seen = [set(), set()]
        for node, machine in enumerate(machines, 1):
            self.boot_own_iso(cluster, node, machine)

        def world_answers():
            with socket.socket() as connection:
                connection.settimeout(1)
                error = connection.connect_ex((metal.WORLD, 22))
            for sources, capture in zip(seen, captures):
                sources |= self.sources_of(capture)
            return error == 0
        wait_until(world_answers, "the world answers", metal.BOOT_S)
        self.assertEqual(seen, [{machine.mac} for machine in machines])

        wait_until(lambda: [node["time_source"] for node in cluster.status()["nodes"]]
                   == ["server", "server", "hardware"], "only bare metal has the server's time")
        self.assertNotIn("no answer from its time server", cluster.try_command("status").stdout)
        self.assertExit(cluster.try_command("ntp", "none"), lab.OK, "node 3", "its host's clock")
