"""EIDOLON_MAX_OUTAGE (docs/control.md). The process `plain` has no limit, and shows what would
happen without one. tests/unit/replicate/test_node_outage.c has the cases with wrong clocks."""

import contextlib
import os
import pathlib
import re
import signal
import socketserver
import tempfile
import threading
import time

import lab
import large_files
from compose_project import Project
from container_images import member
from lab import OK, ROOT, wait_until
from scenario import Scenario
from sets import release
from throttle import NOTHING, WELL, ThrottledCluster
from wire import Tap

WRITER = pathlib.Path(ROOT, "build", "tests", "linux-alone", "outage_writer")
HOST = "10.77.0.2"
LIMIT, OUTAGE_S = "5s", 7


class Plant:
    """`lines` has all that the writers have sent."""

    def __init__(self, test):
        lines, connections = self.lines, self.connections = [], {}

        class Stream(socketserver.StreamRequestHandler):
            def handle(self):
                with contextlib.suppress(ConnectionError):
                    for line in self.rfile:
                        connections[line.decode().split()[0]] = self.connection
                        lines.append(line.decode().strip())

        tcp = socketserver.ThreadingTCPServer(("127.0.0.1", 0), Stream)
        tcp.daemon_threads = True
        udp = socketserver.UDPServer(tcp.server_address,
                                     lambda request, *_: lines.append(request[0].decode().strip()))
        self.address = f"{HOST} {tcp.server_address[1]}"
        for server in tcp, udp:
            threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
            test.addCleanup(server.server_close)
            test.addCleanup(server.shutdown)

    def wait_for(self, *lines):
        wait_until(lambda: set(lines) <= set(self.lines), f"the plant receives {lines}")

    def prompt(self, *names):
        self.lines.clear()
        for name in names:
            self.connections[name].sendall(b"?")

    def converse(self, *names):
        self.prompt(*names)
        self.wait_for(*(f"{name} {protocol}" for name in names for protocol in ("tcp", "udp")))


class Outages(Scenario):
    CLUSTER = ThrottledCluster

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.cluster.command("put", WRITER, "--to", "/usr/bin/")

    def setUp(self):
        super().setUp()
        self.plant = Plant(self)
        self.events_before = 0
        self.events_before = len(self.events())
        self.addCleanup(self.shell, "systemctl stop unit; killall outage_writer sleep; true")

    def shell(self, script):
        return self.cluster.command("shell", "--", "sh", "-c", script).strip()

    def spawn(self, command, limit):
        variable = f"EIDOLON_MAX_OUTAGE={limit}" if limit else ""
        return self.shell(f"{variable} setsid {command} >/dev/null 2>&1 & echo $!")

    def start(self, name, limit=None, mode="stay"):
        pid = self.spawn(f"outage_writer {mode} {name} {self.plant.address}", limit)
        self.plant.wait_for(name)
        return pid

    def start_unit(self):
        self.shell("mkdir -p /etc/systemd/system")
        self.shell(f"""printf '%s\\n' [Service] Environment=EIDOLON_MAX_OUTAGE={LIMIT} \
            'ExecStart=/usr/bin/outage_writer stay unit {self.plant.address}' Restart=on-failure \
            >/etc/systemd/system/unit.service; systemctl daemon-reload; systemctl start unit""")
        self.plant.wait_for("unit")

    def events(self):
        return re.findall(r"process \d+ .*", self.cluster.command("events"))[self.events_before:]

    def wait_events(self, count):
        wait_until(lambda: len(self.events()) >= count, f"{count} events")
        events = self.events()
        self.assertEqual(len(events), count, events)
        return events

    def pause(self, nodes, seconds):
        pids = self.cluster.pids()
        for node in nodes:
            os.kill(pids[node], signal.SIGSTOP)
        time.sleep(seconds)
        for node in nodes:
            os.kill(pids[node], signal.SIGCONT)

    def stall_with_writes(self, *names):
        """The world still gets its input, but the replies wait for a commit."""
        for node in self.cluster.nodes:
            self.cluster.throttle(node, NOTHING)
        time.sleep(1)  # QEMU lets one more write pass
        self.plant.prompt(*names)
        time.sleep(OUTAGE_S)
        self.assertEqual(self.plant.lines, [])
        for node in self.cluster.nodes:
            self.cluster.throttle(node, WELL)


@release
class OneNode(Outages):
    OPTIONS = {"system": "small", "nodes": 1}

    def test_values(self):
        for value in "500ms", "5s", "2min", "24h", "infinity":
            self.shell(f"EIDOLON_MAX_OUTAGE={value} /bin/true")
        bad = ("", "5", "s", "0s", "499ms", "25h", "-5s", "1.5s", "5 s", "5sec", f"{2**64 + 5}s")
        for value in bad:
            output = self.shell(f"EIDOLON_MAX_OUTAGE='{value}' /bin/true 2>&1 || dmesg | tail -1")
            self.assertRegex(output, f"(?s)Invalid argument.*OUTAGE={value[:20]} is invalid")
        self.shell("/bin/true EIDOLON_MAX_OUTAGE=argument")
        self.shell("mkdir -p /etc/eidolon; echo EIDOLON_MAX_OUTAGE=x >>/etc/eidolon/environment")
        self.shell("sed -i /OUTAGE/d /etc/eidolon/environment")  # the owner is not locked out

    def test_stalled_disk_delivers_only_the_writes_without_an_exceeded_limit(self):
        project = Project(self.enterContext(tempfile.TemporaryDirectory()))
        image = project.save("plc", member("writer", WRITER.read_bytes(), mode=0o755),
                             Cmd=["/writer", "stay", "container", *self.plant.address.split()])
        file = project.describe({"plc": {"image": image, "restart": "always",
                                         "stop_signal": "SIGKILL",
                                         "environment": {"EIDOLON_MAX_OUTAGE": LIMIT}}})
        result = lab.eidolon("up", self.cluster.directory, file, environment=project.environment)
        self.assertEqual(result.returncode, OK, result.stderr)
        self.addCleanup(self.cluster.command, "down")
        self.plant.wait_for("container")
        self.start_unit()
        self.start("exited", LIMIT, "exit")
        self.start("shared", LIMIT, "share")
        self.start("patient", "1h")
        self.start("plain")
        self.plant.converse("container", "unit", "shared")
        self.stall_with_writes(*self.plant.connections)
        expected = ["container", "unit", "patient tcp", "plain tcp"]
        self.plant.wait_for(*expected)
        self.wait_events(3)
        self.assertCountEqual(self.plant.lines, expected)
        self.plant.converse("container", "unit", "patient", "plain")

    def test_computing_process_does_not_run_after_a_power_failure(self):
        for limit, mark in (LIMIT, "0"), (None, "1"):
            self.spawn(f"outage_writer spin /tmp/mark{mark} - {OUTAGE_S - 1}", limit)
            self.shell(f"until grep -qs 0 /tmp/mark{mark}; do sleep 0.1; done")
            time.sleep(2)  # for an epoch that ends in the midst of the program
            self.cluster.kill_all()
            time.sleep(OUTAGE_S)
            self.cluster.start()
            self.shell("while pidof outage_writer; do sleep 0.1; done")
            self.assertEqual(self.shell(f"cat /tmp/mark{mark}"), mark)
        self.wait_events(1)

    def test_pause_kills_forked_and_stopped_processes_but_none_executed_without_a_limit(self):
        pid = self.spawn("sh -c '(env -i /bin/sleep 1000; true) & kill -STOP $$'", LIMIT)
        self.shell(f"until pidof sleep && grep stopped /proc/{pid}/status; do usleep 99999; done")
        self.pause([1], OUTAGE_S)
        self.assertRegex("\n".join(self.wait_events(2)), rf"process {pid} \(sh\) was killed after "
                         r"an outage of \d+\.\d+ s; its limit is 5 s")
        self.shell(f"while test -e /proc/{pid}; do usleep 99999; done; pidof sleep")

    def test_datagram_that_waits_for_arp_is_dropped(self):
        port = self.cluster.command("port").strip()
        for limit, address in ("500ms", "10.77.0.77"), ("infinity", "10.77.0.78"):
            tap = self.enterContext(contextlib.closing(Tap(port, address)))
            self.shell(f"EIDOLON_MAX_OUTAGE={limit} outage_writer datagram old {address} 9")
            self.pause([1], 1)
            self.shell(f"outage_writer datagram new {address} 9")
            frames = []

            def has_second():
                frames.append(tap.receive(1) or b"")  # only now is the ARP request answered
                return b"new udp" in frames[-1]
            wait_until(has_second, "the second datagram", pause_s=0)
            self.assertEqual(b"old udp" in b"".join(frames), limit == "infinity")

    def test_rewind_exceeds_every_limit(self):
        self.start("patient", "24h")
        large_files.keep(self.cluster, "before")
        self.cluster.command("rewind", "before", "--yes")
        self.assertIn("after a rewind", self.wait_events(1)[0])


@release
class ThreeNodes(Outages):
    OPTIONS = {"system": "small"}

    def setUp(self):
        super().setUp()
        self.start_unit()
        self.start("plain")

    def test_idle_time_failover_move_and_a_paused_leader_restart_nothing(self):
        def epoch():  # `eidolon status` would wake the world
            status = self.cluster.command("node", "manage", 1, "status")
            return re.search(r"committed (\d+)", status)[1]

        def is_idle():
            before = epoch()
            time.sleep(OUTAGE_S)
            return epoch() == before
        connection = self.plant.connections["unit"]
        leader = self.cluster.wait_host()
        wait_until(is_idle, "no epoch for longer than the limit")
        self.cluster.kill(leader)
        self.plant.converse("unit")
        self.cluster.start_node(leader)
        self.cluster.wait_ok()
        self.cluster.move(leader)
        self.pause([leader], OUTAGE_S)  # often with an announcement of the address still due
        self.cluster.wait_ok()
        self.plant.converse("unit")
        self.assertIs(self.plant.connections["unit"], connection)
        self.assertEqual(self.events(), [])

    def assert_restart_without_old_write(self):
        self.plant.wait_for("unit", "plain tcp")
        self.wait_events(1)
        self.assertCountEqual(set(self.plant.lines) - {"plain udp"}, ["unit", "plain tcp"])

    def test_stalled_disks(self):
        self.stall_with_writes("unit", "plain")
        self.assert_restart_without_old_write()

    def test_lost_quorum(self):
        for node in self.cluster.others(self.cluster.wait_host()):
            self.cluster.isolate(node)
        self.plant.prompt("unit", "plain")
        time.sleep(OUTAGE_S)
        self.cluster.heal()
        self.assert_restart_without_old_write()

    def test_stop_and_start(self):
        self.cluster.stop()
        self.plant.lines.clear()
        time.sleep(OUTAGE_S)
        self.cluster.start()
        self.plant.wait_for("unit")
        self.wait_events(1)
