"""Each command of `eidolon` does its job once, and its effect is checked.

The other modules have the options, the bad input and the faults. `@covers` names the commands that
a test checks; `Coverage` fails when the table of commands has one that no test names.
"""

import filecmp
import hashlib
import json
import os
import re
import shutil
import socket
import subprocess
import time
import unittest

import compose_project
import conversations
import lab
import programs
import test_calls
import test_fleet_drain
import test_fleet_keys
import test_fleet_list
import test_fleet_members
import test_fleet_migrate
import test_help
import test_links
import test_metal_check
import test_object_transfer
import test_open_ports_command
import test_python_loss
import test_readme
import test_screen_access
from lab import DEGRADED, EIDOLON, FAILED, NO_QUORUM, NOT_FOUND, OK, eidolon, wait_until
from processes import Process, wait_for
from scenario import Scenario, covers
from sets import on_qemu
from ssh_clients import Terminal
from test_releases import kernel_of
from test_time_server import AHEAD_S, TimeServer
from wire import Tap, capture_frames

WORLD_ADDRESS = "10.77.0.100"
SERVICE = "[Service]\nExecStart=/bin/sh -c 'echo the service runs; exec sleep 1000000'\n"
UDP_ECHO = """
import socket, threading
def echo(server):
    while True: server.sendto(*server.recvfrom(65536))
udp_server = socket.socket(type=socket.SOCK_DGRAM)
udp_server.bind(('', 5300))
threading.Thread(target=echo, args=[udp_server], daemon=True).start()
"""


class Commands(Scenario, lab.TestCase):
    """`cluster` is the shared one here, not lab's method."""

    def setUp(self):
        super().setUp()
        self.place = self.folder()

    def path(self, name):
        return os.path.join(self.place, name)

    def write(self, name, text):
        with open(self.path(name), "w") as file:
            file.write(text)
        return self.path(name)

    def shell(self, line):
        return self.cluster.command("shell", "--", "sh", "-c", line)

    def listing(self, *words):
        return json.loads(self.cluster.command(*words, "-o", "json"))


@on_qemu
class OneNode(Commands):
    OPTIONS = {"nodes": 1}

    def sessions(self):
        return {each["name"]: each for each in self.listing("session", "list")["sessions"]}

    @covers("up", "ps", "down", "compose")
    def test_a_compose_service_answers_until_it_is_down(self):
        project = compose_project.Project(self.place)
        file = project.describe({"web": {"ports": ["80"]}})
        result = eidolon("up", self.cluster.directory, file, environment=project.environment)
        self.assertExit(result, OK)
        self.assertEqual(compose_project.page(compose_project.addresses(result)["web"]), "web")
        self.assertEqual([each["health"] for each in self.listing("ps")["services"]], ["healthy"])
        self.cluster.command("compose", "-f", file, "stop")
        self.assertEqual([each["state"] for each in self.listing("ps")["services"]], ["stopped"])
        self.cluster.command("down")
        self.assertEqual(self.listing("ps")["services"], [])

    @covers("status", "events", "log", "node manage", "--version")
    def test_reports_describe_the_running_node(self):
        node = self.cluster.node(1)
        self.assertEqual(os.readlink(f"/proc/{node['pid']}/exe"), os.path.realpath(lab.QEMU))
        self.assertIn(node["release"], eidolon("--version").stdout.split())
        self.assertRegex(self.cluster.command("status"), rf"\n1 +up +leader .* {node['pid']}")
        self.assertRegex(self.cluster.command("status", "-o", "prometheus"),
                         r'eidolon_node_up\{.*node="1"\} 1\n')
        self.assertIn("start", [event["kind"] for event in self.listing("events")["events"]])
        self.assertIn("node 1 of 1", self.cluster.log(1))
        self.assertIn("pong hello", self.cluster.command("node", "manage", 1, "ping hello"))

    def test_passive_status_leaves_out_what_only_the_world_knows(self):
        wait_until(lambda: self.cluster.world()["system"] == "there", "the world is asked")
        self.assertIsNone(self.listing("status", "--passive")["worlds"][0]["system"])

    @covers("log")
    def test_log_shows_the_output_of_a_service(self):
        self.cluster.command("put", self.write("talk.service", SERVICE),
                             "--to", "/etc/systemd/system/")
        self.shell("systemctl start talk")
        wait_until(lambda: "the service runs" in self.cluster.command("log", "--service", "talk"),
                   "the log has the line")
        self.shell("systemctl stop talk")

    @covers("shell", "exec")
    def test_shell_and_exec_have_input_output_and_exit_status_and_share_the_files(self):
        result = self.cluster.try_command(
            "shell", "--", "sh", "-c", "tee /tmp/shared; echo error >&2; exit 7", stdin="in\n")
        self.assertEqual((result.returncode, result.stdout, result.stderr), (7, "in\n", "error\n"))
        self.assertEqual(self.cluster.command("exec", "open('/tmp/shared').read()"), "'in\\n'\n")
        self.assertExit(self.cluster.try_command("exec", "1 / 0"), FAILED)

    @covers("shell")
    def test_shell_takes_bulk_input_and_loses_no_output_if_the_program_leaves_the_rest(self):
        text = os.urandom(2 << 20).hex()
        for script, read in ("md5sum", text), ("head -c 3000000 | md5sum", text[:3000000]):
            said = self.cluster.command("shell", "--", "sh", "-c", script, stdin=text)
            self.assertEqual(said, hashlib.md5(read.encode()).hexdigest() + "  -\n")

    @covers("attach")
    def test_attach_is_a_prompt_whose_session_outlives_it(self):
        terminal = Terminal([EIDOLON, "attach", self.cluster.directory, "--session", "typed"])
        self.addCleanup(terminal.close)
        terminal.expect(">>> ")
        terminal.send("(answer := 6 * 7)\r")
        terminal.expect("\r\n42\r\n")
        terminal.send("\x1d")
        self.assertEqual(terminal.wait_end(), OK)
        self.assertEqual(self.cluster.evaluate("answer", "typed"), 42)

    @covers("ssh")
    def test_ssh_runs_a_command_and_configures_scp(self):
        self.assertEqual(self.cluster.command("ssh", "--", "print(6 * 7)"), "42\n")
        subprocess.run(["scp", "-q", "-F", conversations.ssh_config(self.cluster),
                        self.write("copied", "by scp"), "eidolon:/tmp/"], check=True)
        self.assertEqual(self.shell("cat /tmp/copied"), "by scp")

    @covers("run", "session list", "session show", "session end")
    def test_run_leaves_a_session_that_is_listed_shown_and_ended(self):
        self.write("beside.py", "word = 'imported'\n")
        program = self.write("waits.py", "import beside, sys, time\n"
                             "print(beside.word, sys.argv[1])\ntime.sleep(10**6)\n")
        client = conversations.start(self, EIDOLON, "run", self.cluster.directory, program, "one")
        self.assertEqual(conversations.read_line(client), b"imported one\n")
        client.kill()
        self.assertIn("waits.py", self.sessions()["waits"]["runs"])
        self.assertIn("imported one", self.cluster.command("session", "show", "waits"))
        self.cluster.command("session", "end", "waits")
        self.assertNotIn("waits", self.sessions())

    def test_run_copies_long_names_that_are_not_utf8(self):
        directory = self.folder()
        files = {"show.sh": 'cd "$(dirname "$0")"; cat "$(printf "\\377%0200d" 0)"',
                 os.fsdecode(b"\xff" + b"0" * 200): "content" * 10000}
        for name, text in files.items():
            with open(os.path.join(directory, name), "w") as file:
                file.write(text)
        self.assertEqual(self.cluster.command("run", f"{directory}/show.sh"), "content" * 10000)

    @covers("put", "get")
    def test_put_and_get_copy_a_directory(self):
        os.mkdir(self.path("site"))
        self.write("site/page", "größer\n")
        self.cluster.command("put", self.path("site"), "--to", "/srv/")
        self.shell("echo more >>/srv/site/page")
        self.cluster.command("get", "/srv/site", self.path("back"))
        with open(self.path("back/page")) as file:
            self.assertEqual(file.read(), "größer\nmore\n")

    @covers("history keep", "history", "rewind", "history drop")
    def test_a_restore_point_is_kept_listed_returned_to_and_dropped(self):
        self.shell("echo before >/tmp/state")
        self.cluster.command("history", "keep", "good")
        self.assertIn("good", [moment["name"] for moment in self.cluster.moments()])
        self.shell("echo after >/tmp/state")
        self.cluster.command("rewind", "good", "--yes")
        self.assertEqual(self.shell("cat /tmp/state"), "before\n")
        self.cluster.command("history", "drop", "good")
        self.assertNotIn("good", [moment["name"] for moment in self.cluster.moments()])

    @covers("history retention")
    def test_the_retention_is_set_shown_and_reset(self):
        self.cluster.command("history", "retention", "--keep", "3d")
        self.assertEqual(json.loads(self.cluster.command("history", "retention", "-o", "json")),
                         {"schema": 1, "every_s": 600, "keep_s": 3 * 86400, "default": False})
        self.assertIn("14d (the default)", self.cluster.command("history", "retention", "--reset"))

    @covers("desktop")
    def test_desktop_prints_a_link_that_lets_a_browser_in(self):
        conversations.desktop(self, self.cluster)(1)

    @covers("forward", "capture")
    def test_forward_reaches_a_server_and_capture_records_the_traffic(self):
        self.cluster.execute(conversations.WEB_SERVER)
        self.cluster.command("capture", self.path("all.pcap"))
        ask = conversations.web(self, self.cluster)
        ask(1)
        self.cluster.command("capture", "--stop")
        ask(2)
        frames = b"".join(capture_frames(self.path("all.pcap")))
        self.assertEqual(re.findall(rb"GET /\d", frames)[-1:], [b"GET /1"])

    @covers("forward list", "forward remove")
    def test_forward_carries_udp_and_is_listed_until_it_is_removed(self):
        self.cluster.execute(UDP_ECHO)
        host, _, port = self.cluster.forward("5300/udp").partition(":")
        with socket.socket(type=socket.SOCK_DGRAM) as client:
            client.settimeout(lab.DEADLINE_S)
            client.connect((host, int(port)))
            for data in map(os.urandom, (0, 1472, 1473, 65507)):
                client.send(data)
                self.assertEqual(client.recv(65536), data)
        self.assertRegex(self.cluster.command("forward", "list"), rf":{port} +world:5300 +udp")
        self.cluster.command("forward", "remove", "5300/udp")
        self.assertNotIn("world:5300", self.cluster.command("forward", "list"))

    @covers("port")
    def test_port_is_a_socket_on_the_clusters_ethernet(self):
        tap = Tap(self.cluster.command("port").strip())
        self.addCleanup(tap.close)
        self.assertEqual(len(tap.resolve(WORLD_ADDRESS)), 6, "the world answers ARP")

    @covers("ntp")
    def test_ntp_names_the_server_whose_time_the_world_takes_on_request(self):
        server = TimeServer()
        self.addCleanup(server.close)
        self.cluster.command("ntp", server.address)
        self.assertEqual(self.cluster.command("ntp").strip(), server.address)

        def is_ahead():
            return int(self.shell("date +%s")) - time.time() > AHEAD_S / 2
        wait_until(lambda: "clock is refused" in self.cluster.command("events"), "the refusal")
        self.assertFalse(is_ahead())
        self.cluster.command("ntp", "--step")
        self.assertTrue(is_ahead())
        self.cluster.command("ntp", "none")
        wait_until(lambda: self.cluster.node(1)["time_source"] == "hardware", "it asks no more")
        self.cluster.command("ntp", "--step")
        self.assertFalse(is_ahead())

    @covers("stop", "start")
    def test_stop_ends_the_node_and_start_resumes_the_world(self):
        self.cluster.execute("before_stop = 42")
        pid = self.cluster.node(1)["pid"]
        self.cluster.stop()
        self.assertFalse(os.path.exists(f"/proc/{pid}/exe"))
        self.assertExit(self.cluster.try_command("status"), NO_QUORUM)
        self.cluster.start()
        self.assertEqual(self.cluster.evaluate("before_stop"), 42)

    @covers("upgrade")
    def test_upgrade_boots_another_kernel_under_an_open_connection(self):
        ask = conversations.shell(self, self.cluster)
        ask(1)
        kernel = shutil.copy(lab.UNBORN["EIDOLON_KERNEL"], self.place)
        with open(kernel, "ab") as file:
            file.write(b"another build")
        page = "/usr/lib/eidolon/python/page"
        checksums = ("shell", "--", "sh", "-c", f"md5sum {page}/*")
        current = self.cluster.command(*checksums)
        self.cluster.command("shell", "--", "sh", "-c", f"echo older >{page}/main.js.gz")
        self.cluster.command("upgrade", "--to", kernel)
        self.assertEqual(self.cluster.command(*checksums), current)
        self.assertTrue(kernel_of(self.cluster, 1).endswith(b"another build"))
        ask(2)

    @covers("resize")
    def test_resize_adds_memory_under_an_open_connection(self):
        ask = conversations.shell(self, self.cluster)
        ask(1)
        mib = (self.cluster.status()["worlds"][0]["memory"] >> 20) + 8
        self.cluster.command("resize", "--size", mib)
        self.assertEqual(self.cluster.status()["worlds"][0]["memory"], mib << 20)
        ask(2)

    @covers("scrub")
    def test_scrub_finds_whole_disks(self):
        self.assertIn("node 1: scrubbed; blocks repaired: 0, lost: 0",
                      self.cluster.command("scrub"))
        self.assertIsNotNone(self.cluster.node(1)["last_scrub"])

    @covers("backup --list", "backup --verify", "backup --prune")
    def test_a_repository_is_listed_verified_and_pruned(self):
        vault = self.path("vault"), "--passphrase-file", self.write("words", "four words of mine\n")
        self.cluster.command("backup", *vault, "--incremental")
        for verb, state in ("--list", "finished"), ("--verify", "intact"), ("--prune", "kept"):
            result = eidolon("backup", verb, *vault)
            self.assertExit(result, OK)
            self.assertIn(state, result.stdout)

    @covers("backup --follow", "backup --unfollow")
    def test_a_backup_follows_the_log_until_it_is_given_up(self):
        secret = "--passphrase-file", self.write("phrase", "four words of mine\n")
        with Process([lab.EIDOLON, "backup", self.cluster.directory, self.path("followed"),
                      "--follow", "--every", "1s", "--new-repository", *secret]) as service:
            wait_for(service, lambda: self.cluster.status()["far_copy_behind_ms"] is not None,
                     "it has a backup", pause_s=0.2)
        self.cluster.command("backup", "--unfollow")
        self.assertIsNone(self.cluster.status()["far_copy_behind_ms"])

    @covers("backup", "restore", "destroy")
    def test_a_backup_is_restored_as_a_clone_which_is_destroyed(self):
        secret = "--passphrase-file", self.write("passphrase", "four words of mine\n")
        self.shell("echo saved >/tmp/backed-up")
        self.cluster.command("backup", self.path("backup"), *secret)
        self.shell("echo later >/tmp/backed-up")
        clone = lab.Cluster(self.path("clone"))
        self.addCleanup(self.remove_cluster, clone)
        self.assertExit(
            eidolon("restore", self.path("backup"), clone.directory, "--clone", *secret), OK)
        clone.start()
        self.assertEqual(clone.command("shell", "--", "cat", "/tmp/backed-up"), "saved\n")
        pid = clone.node(1)["pid"]
        clone.command("destroy")
        self.assertFalse(os.path.exists(clone.directory) or os.path.exists(f"/proc/{pid}/exe"))
        self.assertExit(clone.try_command("status"), NOT_FOUND)

    @covers("image")
    def test_image_is_a_disc_from_which_the_node_boots(self):
        self.cluster.execute("before_disc = 42")
        self.cluster.command("image", 1, "--iso", self.path("node.iso"))
        self.cluster.stop_node(1)
        from_disc = lab.Cluster(self.cluster.directory, lab.altered_hardware(
            (r"\n-kernel\n[^\n]*\n-initrd\n[^\n]*\n", f"\n-cdrom\n{self.path('node.iso')}\n")))
        from_disc.start_node(1)
        self.cluster.wait_ok()
        self.assertEqual(self.cluster.evaluate("before_disc"), 42)

    @covers("world isolation")
    def test_isolation_is_on_until_it_is_switched_off_and_status_says_so(self):
        reads = "import ctypes; print(ctypes.string_at(0x10000000, 8))"
        for wanted in ("off", "on"):
            self.cluster.command("world", "isolation", wanted)
            self.assertEqual(self.cluster.status()["worlds"][0]["isolation"], wanted)
            self.assertEqual("isolation: off" in self.cluster.command("status"), wanted == "off")
            result = self.cluster.try_command("shell", "--", "python3", "-c", reads)
            self.assertEqual((result.returncode, result.stdout),
                             (OK, "b'1EIDOLON'\n") if wanted == "off" else (139, ""))
        self.assertExit(self.cluster.try_command("world", "isolation", "half"), 2, "takes on|off")

    @covers("world reboot")
    def test_reboot_ends_programs_and_keeps_files_and_objects(self):
        self.cluster.execute("before_reboot = 42")
        self.cluster.command("shell", "--", "sh", "-c", "echo kept >/tmp/kept; httpd -p 8046")
        self.assertIn("has rebooted", self.cluster.command("world", "reboot"))
        self.assertEqual(
            self.cluster.command("shell", "--", "sh", "-c", "pidof httpd; cat /tmp/kept"), "kept\n")
        self.assertEqual(self.cluster.evaluate("before_reboot"), 42)

    @covers("world acknowledge")
    def test_acknowledge_leaves_a_sound_world_as_it_is(self):
        """test_defects has a damaged one."""
        self.assertIn("no longer counts as damaged", self.cluster.command("world", "acknowledge"))
        self.assertIsNone(self.cluster.status()["worlds"][0]["damaged_ms"])

    @covers("world resume")
    def test_a_suspended_world_resumes_after_a_question(self):
        """test_take_over has the take-over."""
        self.assertExit(self.cluster.try_command("world", "resume", "--yes"), FAILED,
                        "no take-over")
        self.cluster.execute("before_take_over = 1")
        self.cluster.command("node", "manage", 1, "site taken")
        wait_until(lambda: "world resume" in self.cluster.try_command("status").stdout, "it stops")
        self.assertExit(self.cluster.try_command("world", "resume"), FAILED, "stays suspended")
        self.cluster.command("world", "resume", "--yes")
        self.assertEqual(self.cluster.evaluate("before_take_over"), 1)

    @covers("world reset")
    def test_world_that_corrupts_itself_leaves_its_node_running_and_is_reset(self):
        """RING."""
        self.cluster.execute("before_reset = 1")
        self.cluster.command("world", "isolation", "off")
        before = self.cluster.node(1)
        self.assertNotEqual(self.cluster.try_command("exec", programs.CORRUPT).returncode, OK)
        wait_until(lambda: self.cluster.status()["worlds"][0]["state"] == "stopped", "it stops")
        self.assertExit(self.cluster.try_command("status"), DEGRADED)
        after = self.cluster.node(1)
        self.assertEqual((after["pid"], after["boot"]), (before["pid"], before["boot"]))
        self.cluster.command("world", "reset")
        self.cluster.wait_ok()
        self.assertFalse(self.cluster.evaluate("'before_reset' in globals()"))


class ThreeNodes(Commands):
    def running_node(self):
        return self.cluster.evaluate("__import__('eidolon').node()")

    @covers("create", "move", "node stop", "node start")
    def test_move_and_node_stop_hand_the_world_to_another_node(self):
        self.assertEqual([node["voter"] for node in self.cluster.status()["nodes"]], [True] * 3)
        target = self.cluster.others(self.cluster.wait_host())[0]
        self.cluster.move(target)
        self.assertEqual(self.running_node(), target)
        self.cluster.stop_node(target)
        self.assertIsNone(self.cluster.node(target)["pid"])
        self.assertNotEqual(self.running_node(), target)
        self.cluster.start_node(target)
        self.cluster.wait_ok()

    @covers("fault isolate", "fault cut", "fault heal")
    def test_faults_take_the_leader_and_then_the_majority_until_they_are_healed(self):
        leader = self.cluster.wait_host()
        self.cluster.isolate(leader)
        self.cluster.wait_host(other_than=leader)
        self.assertNotEqual(self.running_node(), leader)
        self.cluster.cut(*self.cluster.others(leader))
        self.cluster.wait_state("no-quorum")
        self.cluster.heal()
        self.cluster.wait_ok()

    @covers("node kill", "node lose-disk", "recover")
    def test_recover_continues_from_the_only_disk_that_is_left(self):
        self.cluster.execute("before_loss = 42")
        self.cluster.wait_equal_digests()
        for node in (1, 2):
            self.cluster.kill(node)
            self.assertIsNone(self.cluster.node(node)["pid"])
            self.cluster.lose_disk(node)
        self.cluster.wait_state("no-quorum")
        self.cluster.command("recover", "--yes")
        self.cluster.digests.clear()  # epochs are counted again
        self.cluster.wait_ok()
        self.assertEqual(self.cluster.evaluate("before_loss"), 42)


class HostsWithoutRoot(lab.TestCase):
    """A node on a host needs a tap device, which only root can make, so none runs here: these
    tests go as far as an ordinary user can. test_host_command.py and test_hosts*.py have the rest.

    The host is a loopback port that refuses connections; its ssh only records what it is given."""

    BESIDE_OTHERS = True

    def setUp(self):
        self.place = self.folder()
        with open(os.path.join(self.place, "ssh"), "w") as file:
            file.write('#!/bin/sh\necho "$@" >"$0.arguments"\ncat >"$0.input"\n')
        os.chmod(file.name, 0o755)
        agent = socket.socket()
        self.addCleanup(agent.close)
        agent.bind(("127.0.0.1", 0))
        self.plant = lab.Cluster(os.path.join(self.place, "plant"),
                                 {"PATH": f"{self.place}:{os.environ['PATH']}", **lab.UNBORN})
        self.plant.command("create", "--hosts", "127.0.0.1", "--agent-port", agent.getsockname()[1],
                           "--world-address", "192.0.2.100/24", "--gateway", "none")
        self.addCleanup(self.plant.command, "destroy", "--leave-hosts")
        self.bundle = os.path.join(self.plant.directory, "127.0.0.1.node")

    def test_forward_of_udp_is_refused_with_the_worlds_address(self):
        self.assertExit(self.plant.try_command("forward", "53/udp"), FAILED, "192.0.2.100:53")

    @covers("network set")
    def test_network_that_is_invalid_is_refused(self):
        for option, value in (("--world-address", "192.0.2.0/24"), ("--gateway", "10.1.0.1"),
                              ("--resolver", "dns"), ("--mtu", "100")):
            self.assertExit(lab.eidolon("network", "set", self.plant.directory, option, value),
                            lab.USAGE, option, value)

    @covers("vlan")
    def test_vlan_that_is_invalid_or_for_a_stopped_cluster_changes_nothing(self):
        for setting, why in {"20": "as in 20:", "20:10.1.0.5": "prefix", "20:10.1.0.0/24": "free",
                             "0:10.1.0.5/24": "1 to 4094", "4095:10.1.0.5/24": "1 to 4094",
                             ":10.1.0.5/24": "1 to 4094", "20:192.0.2.201/30": "--world-address",
                             "20:192.0.3.1/16": "--world-address",
                             "20:10.1.0.5/8": "10.77.0.0/16"}.items():
            self.assertExit(self.plant.try_command("vlan", setting), lab.USAGE, why)
        self.assertExit(self.plant.try_command("vlan", "4094:10.1.0.5/24"), lab.NO_QUORUM,
                        "is stopped")
        self.assertEqual(self.plant.command("vlan"), "none\n")

    @covers("deploy")
    def test_deploy_sends_the_bundle_to_node_install_on_its_host(self):
        before = shutil.copy(self.bundle, self.place)
        self.plant.command("deploy", "--bridge", "br7")
        with open(os.path.join(self.place, "ssh.arguments")) as file:
            self.assertRegex(file.read(), r"127\.0\.0\.1 .* node install .* --bridge br7")
        self.assertTrue(filecmp.cmp(before, os.path.join(self.place, "ssh.input"), shallow=False))

    @covers("node install", "node run", "node uninstall")
    def test_node_without_its_tap_is_refused_and_leaves_nothing_to_uninstall(self):
        folder = os.path.join(self.place, "node")
        for verb in ("install", "run"):
            result = eidolon("node", verb, self.bundle, "--tap", "no-such-tap", "--folder", folder)
            self.assertExit(result, FAILED, "root", "tap")
            self.assertFalse(os.path.exists(folder))
        result = eidolon("node", "uninstall", self.bundle, "--folder", folder)
        self.assertExit(result, NOT_FOUND)

    @covers("monitor-key")
    def test_monitor_key_makes_a_directory_that_can_change_nothing(self):
        eyes = lab.Cluster(os.path.join(self.place, "eyes"), self.plant.environment)
        self.assertExit(self.plant.try_command("monitor-key", eyes.directory), DEGRADED)
        self.assertNotIn("ssh", os.listdir(eyes.directory))
        self.assertExit(eyes.try_command("node", "kill", 1), FAILED, "status")


class Coverage(unittest.TestCase):
    BESIDE_OTHERS = True

    def test_each_command_of_the_table_has_a_test(self):
        covered = {command
                   for tests in (OneNode, ThreeNodes, HostsWithoutRoot, test_readme.Make,
                                 test_calls.Calls, test_fleet_members.Brief,
                                 test_object_transfer.Archives, test_object_transfer.Upgrade,
                                 test_fleet_drain.Maintenance, test_fleet_list.Listing,
                                 test_fleet_migrate.Migration,
                                 test_fleet_keys.Local, test_fleet_keys.Hosts,
                                 test_links.Calls, test_metal_check.Check,
                                 test_open_ports_command.List,
                                 test_screen_access.Access, test_python_loss.PythonLoss)
                   for test in vars(tests).values() for command in getattr(test, "commands", ())}
        self.assertEqual(set(test_help.forms()), covered)
