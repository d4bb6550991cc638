"""What `eidolon` does on the hosts of a cluster, and for them, where no node has to run: options,
bundles, services. QEMU, systemd's folder and ssh are stand-ins; all mounts are
private to a process of the test."""

import os
import shlex
import signal
import socket
import stat
import subprocess
import textwrap

import fakes
import hosts
import lab
from lab import eidolon, wait_until
from sets import slow

ADDRESS = ["--world-address", "192.168.70.100/24", "--gateway", "192.168.70.1"]


class Options(lab.TestCase):
    BESIDE_OTHERS = True

    def refuse(self, arguments, *words):
        place = os.path.join(self.folder(), "c")
        self.assertExit(eidolon("create", place, *arguments.split()), lab.USAGE, *words)
        self.assertFalse(os.path.exists(place))

    def test_impossible_hosts_are_refused_with_what_to_write(self):
        good = " ".join(ADDRESS)
        self.refuse(f"--hosts a,b {good}", "1, 3 or 5 hosts")
        self.refuse(f"--hosts a,b,b {good}", "b is named twice")
        self.refuse(f"--hosts a,b,x@b {good}", "b is named twice")
        self.refuse(f"--hosts a,b,-oProxyCommand=x {good}", "not a valid host")
        self.refuse(f"--hosts a,b,c;d {good}", "not a valid host")
        self.refuse(f"--hosts a,b,c --nodes 1 {good}", "--nodes 1")
        self.refuse(f"--hosts a,b,192.168.70.100 {good}", "192.168.70.100 is a host")
        self.refuse(f"--hosts a,b,c --ntp 127.0.0.1 {good}", "loopback address")

    def test_impossible_networks_are_refused_with_what_to_write(self):
        self.refuse("--hosts a,b,c", "--world-address ADDRESS/PREFIX")
        self.refuse("--hosts a,b,c --world-address 192.168.70.100/24", "--gateway")
        for address in (
            "192.168.70.100",
            "192.168.70.0/24",
            "192.168.70.255/24",
            "1.2.3/24",
            "127.0.0.1/8",
        ):
            self.refuse(f"--hosts a,b,c --world-address {address}", "not a valid address")
        for gateway in ("192.168.71.1", "192.168.70.100", "router"):
            self.refuse(
                f"--hosts a,b,c --world-address 192.168.70.100/24 --gateway {gateway}",
                "not a valid gateway",
            )
        self.refuse("--mtu 1400", "name them with --hosts")
        self.refuse(f"--hosts a,b,c {' '.join(ADDRESS)} --mtu 100", "576 to 9000")


class BundleCase(lab.TestCase):
    BESIDE_OTHERS = True

    def setUp(self):
        self.place = self.folder()
        self.directory = os.path.join(self.place, "plant")
        self.assertExit(
            eidolon("create", self.directory, "--hosts", "a,b,root@c", *ADDRESS), lab.OK
        )
        self.bundle = os.path.join(self.directory, "a.node")
        network = hosts.Network()
        self.addCleanup(network.remove)
        # `status` begins the cluster's background process.
        self.addCleanup(eidolon, "destroy", self.directory, "--leave-hosts")
        self.host = network.host("a")
        self.begun = 0

    def refused(self, bundle, folder):
        result = self.host.run(
            lab.EIDOLON, "node", "run", bundle, "--bridge", "br0", "--folder", folder
        )
        self.assertEqual(result.returncode, lab.FAILED, result.stderr)
        return result.stderr

    def begin(self, qemu=fakes.FAKE_QEMU):
        """The agent, with a stand-in for QEMU, which has started when this returns."""
        folder = os.path.join(self.place, "node")
        log = os.path.join(self.place, "log")
        self.host.run_node(self.bundle, folder, log, {"EIDOLON_QEMU": qemu})
        agent = self.host.agent
        self.begun += 1

        def runs():
            with open(log) as file:
                return file.read().count("node 1 runs") >= self.begun

        wait_until(lambda: runs() or agent.poll() is not None, "the node runs")
        self.host.check_agent()
        return agent

    def run_node(self):
        """Begin and end. Returns what was said."""
        agent = self.begin()
        agent.send_signal(signal.SIGTERM)
        self.assertEqual(agent.wait(60), 0)
        with open(os.path.join(self.place, "log")) as file:
            return file.read()

    def qemu(self):
        """The process of the node's QEMU; None while there is none."""
        try:
            with open(os.path.join(self.place, "node", "node1", "qemu.pid")) as file:
                pid = int(file.read().split()[0])
            os.kill(pid, 0)
            return pid
        except (FileNotFoundError, ProcessLookupError):
            return None

    def first_block(self):
        with open(os.path.join(self.place, "node", "node1", "disk.img"), "rb") as file:
            return file.read(4096)


@slow
class BundleRefusals(lab.Shared, BundleCase):
    def test_status_before_the_first_deploy_says_to_deploy(self):
        result = eidolon("status", self.directory)
        self.assertExit(result, lab.NO_QUORUM)
        self.assertIn(f"eidolon deploy {self.directory}", result.stdout)
        self.assertNotIn("quorum", result.stdout)

    def test_time_server_is_the_hosts_business(self):
        result = eidolon("ntp", self.directory, "192.168.70.1")
        self.assertExit(result, lab.USAGE, "hosts' clocks")

    def test_damaged_bundle_is_refused_and_leaves_nothing(self):
        with open(self.bundle, "rb") as file:
            content = file.read()
        damaged = {
            "cut short": content[:-1],
            "damaged": content[:5000] + bytes([content[5000] ^ 1]) + content[5001:],
            "later release": content.replace(b"eidolon-node 1", b"eidolon-node 2", 1),
            "not a bundle": b"#!/bin/sh\n",
        }
        for words, data in damaged.items():
            path = os.path.join(self.place, "damaged.node")
            with open(path, "wb") as file:
                file.write(data)
            folder = os.path.join(self.place, "new")
            self.assertIn(words, self.refused(path, folder))
            self.assertFalse(os.path.exists(folder))

    def test_any_byte_of_a_bundles_head_is_changed_it_is_refused(self):
        kernel = os.path.join(self.place, "kernel")
        with open(kernel, "w") as file:
            file.write("a short one")
        small = os.path.join(self.place, "small")
        environment = {"EIDOLON_KERNEL": kernel}
        result = eidolon("create", small, "--hosts", "a", *ADDRESS, environment=environment)
        self.assertExit(result, lab.OK)
        with open(os.path.join(small, "a.node"), "rb") as file:
            content = file.read()
        path = os.path.join(self.place, "changed.node")
        for at in range(content.index(b"\n\n") + 2):
            with open(path, "wb") as file:
                file.write(content[:at] + bytes([content[at] ^ 1]) + content[at + 1 :])
            self.assertExit(eidolon("node", "uninstall", path), lab.FAILED, "cannot take")

    def test_host_without_the_bridge_says_so_and_makes_nothing(self):
        folder = os.path.join(self.place, "node")
        result = self.host.run(
            lab.EIDOLON, "node", "run", self.bundle, "--bridge", "br7", "--folder", folder
        )
        self.assertEqual(result.returncode, lab.FAILED)
        self.assertIn("no bridge br7", result.stderr)
        self.assertFalse(os.path.exists(folder))


@slow
class Bundles(BundleCase):
    def test_bundles_are_the_owners_alone_and_go_with_the_cluster(self):
        for name in ("a.node", "b.node", "c.node"):
            self.assertEqual(
                stat.S_IMODE(os.stat(os.path.join(self.directory, name)).st_mode), 0o600
            )
        self.assertExit(eidolon("destroy", self.directory), lab.OK)
        self.assertFalse(os.path.exists(self.directory))

    def test_install_that_fails_or_is_killed_in_a_write_is_completed_and_keeps_the_disk(self):
        def cut_short():
            for action, code in ("''", lab.FAILED), ("-", -signal.SIGXFSZ):
                result = self.host.run(
                    "sh", "-c", f'trap {action} XFSZ; ulimit -c 0; ulimit -f 64; exec "$@"', "sh",
                    lab.EIDOLON, "node", "run", self.bundle, "--bridge", "br0", "--force",
                    "--folder", os.path.join(self.place, "node"))
                self.assertExit(result, code)

        cut_short()
        self.run_node()
        disk = self.first_block()
        self.assertTrue(disk.startswith(b"EIDNDISK"))
        kernel = os.path.join(self.place, "node", "node1", "kernel.elf")
        size = os.path.getsize(kernel)
        os.truncate(kernel, size + 1)  # so the bundle has another one
        cut_short()
        self.assertEqual(os.path.getsize(kernel), size + 1)
        os.truncate(kernel, size)
        self.run_node()
        self.assertEqual(self.first_block(), disk)

    def test_status_without_the_owners_key_does_not_say_that_the_nodes_are_down(self):
        self.begin()
        for node in (1, 2, 3):  # as if they had been seen
            os.unlink(os.path.join(self.directory, f"node{node}", "first-disk"))
        with open(os.path.join(self.directory, "ssh", "owner"), "w") as file:
            file.write("damaged")
        result = eidolon("status", self.directory)
        self.assertExit(result, lab.NO_QUORUM, "owner")
        self.assertNotIn("stopped", result.stdout)
        self.assertIn("was not asked", result.stdout)

    def test_first_disk_that_is_lost_comes_back_blank(self):
        """NO-AMNESIA: the bundle still has what the first disk began with."""
        self.run_node()
        self.assertTrue(any(self.first_block()))
        os.unlink(os.path.join(self.place, "node", "node1", "disk.img"))
        self.assertIn("lost its disk", self.run_node())
        self.assertFalse(any(self.first_block()))

    def test_node_that_runs_again_keeps_its_disk(self):
        self.run_node()
        before = self.first_block()
        self.assertNotIn("lost", self.run_node())
        self.assertEqual(self.first_block(), before)

    def test_node_that_dies_is_started_again(self):
        self.begin()
        first = self.qemu()
        os.kill(first, signal.SIGKILL)
        wait_until(lambda: self.qemu() not in (None, first), "it runs again")

    def test_node_that_is_slow_to_open_its_sockets_is_not_started_twice(self):
        slow, starts = os.path.join(self.place, "slow"), os.path.join(self.place, "starts")
        with open(slow, "w") as file:
            file.write(f'#!/bin/sh\ncase "$*" in *-kernel*) echo >>{starts}; esac\n'
                       f'sleep 12\nexec {fakes.FAKE_QEMU} "$@"\n')
        os.chmod(slow, 0o755)
        self.begin(slow)
        socket = os.path.join(self.place, "node", "node1", "mgmt.sock")
        wait_until(lambda: os.path.exists(socket), "the node opens its sockets")
        self.assertEqual(os.path.getsize(starts), 1)
        with open(os.path.join(self.place, "log")) as file:
            said = file.read()
        self.assertIn("it keeps running", said)
        self.assertNotIn("node kill", said)  # which would take a cluster's folder; here is none

    def test_node_outlives_its_agent_and_the_next_one_finds_it(self):
        agent = self.begin()
        node = self.qemu()
        agent.kill()
        agent.wait()
        agent = self.begin()
        self.assertEqual(self.qemu(), node)
        agent.send_signal(signal.SIGTERM)
        self.assertEqual(agent.wait(60), 0)
        self.assertIsNone(self.qemu())

    def test_folder_of_another_node_is_refused(self):
        self.run_node()
        other = os.path.join(self.directory, "b.node")
        self.assertIn("holds another node", self.refused(other, os.path.join(self.place, "node")))


class HostOfTest(lab.TestCase):
    def setUp(self):
        self.place = self.folder()
        self.network = hosts.Network()
        self.addCleanup(self.network.remove)
        self.host = self.network.host("a")
        self.directory = os.path.join(self.place, "plant")
        self.assertExit(eidolon("create", self.directory, "--hosts", "a,b,c", *ADDRESS), lab.OK)

    def with_ssh(self, ssh, *words):
        """A command with a stand-in for ssh: it has the host's name in $2 and the line in $3."""
        tools = os.path.join(self.place, "tools")
        os.makedirs(tools, exist_ok=True)
        path = os.path.join(tools, "ssh")
        with open(path, "w") as file:
            file.write("#!/bin/sh\n" + textwrap.dedent(ssh))
        os.chmod(path, 0o755)
        return eidolon(
            *words,
            environment={"PATH": f"{tools}:{os.path.dirname(lab.EIDOLON)}:{os.environ['PATH']}"},
        )


@slow
class Services(HostOfTest):
    """On a host whose systemd does not run yet, as while it is installed."""

    def on_host(self, script):
        """Run `script` where /etc/systemd/system and /var/lib are empty and nobody else's."""
        mounts = "mount -t tmpfs none /etc/systemd/system && mount -t tmpfs none /var/lib && "
        return self.host.run(
            "unshare",
            "-m",
            "sh",
            "-c",
            f"{mounts}{script}",
            "sh",
            lab.EIDOLON,
            os.path.join(self.directory, "a.node"),
        )

    def test_node_is_installed_twice_and_taken_away(self):
        result = self.on_host(
            """
            set -e
            "$1" node install "$2" --bridge br0
            "$1" node install "$2" --bridge br0
            cd /etc/systemd/system
            systemd-analyze verify --man=no ./eidolon-*.service
            echo units: $(ls) wanted: $(ls multi-user.target.wants)
            cat eidolon-*.service
            "$1" node uninstall "$2" --erase
            echo left: $(find . ! -type d) $(ls /var/lib/eidolon/*/ | grep node1)
            "$1" node install "$2" --bridge br0
            echo disk: $(head -c 4096 /var/lib/eidolon/*/node1/disk.img | tr -d '\\0' | wc -c)"""
        )
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)
        self.assertRegex(
            result.stdout,
            r"units: (eidolon-\w+-node1\.service) multi-user\.target\.wants wanted: \1\n",
        )
        self.assertIn("Restart=always", result.stdout)
        self.assertIn("left:\n", result.stdout)
        self.assertIn("disk: 0\n", result.stdout)
        self.assertNotRegex(result.stderr, r"(?i)unknown|ignoring|invalid")

    def test_uninstall_of_another_node_or_of_a_copy_leaves_the_node(self):
        result = self.on_host(
            """
            set -e
            "$1" node install "$2" --bridge br0 --folder '/var/lib/10%'
            cp -a '/var/lib/10%' /var/lib/copy
            "$1" node uninstall "${2%a.node}b.node" --folder '/var/lib/10%' --erase && exit 9
            "$1" node uninstall /var/lib/copy --erase
            ls /etc/systemd/system/eidolon-*.service '/var/lib/10%/node1/disk.img'"""
        )
        self.assertExit(result, lab.OK, "holds another node", "runs in /var/lib/10%, not in")

    def test_deploy_installs_and_the_bundle_makes_no_first_disk_again(self):
        size = os.path.getsize(os.path.join(self.directory, "a.node"))
        mounts = "mount -t tmpfs none /etc/systemd/system && mount -t tmpfs none /var/lib"
        result = self.with_ssh(
            f"""
            [ "$2" = a ] || exit 9
            exec ip netns exec {self.host.space} unshare -m sh -c '{mounts} && eval "$1"' sh "$3"
            """,
            "deploy",
            self.directory,
            "a",
        )
        self.assertExit(result, lab.OK, "node 1 is installed in /var/lib/eidolon/")
        smaller = os.path.getsize(os.path.join(self.directory, "a.node"))
        self.assertLess(smaller, size - 4000)

    def test_host_that_lacks_something_is_told_of(self):
        for end, words in (
            (91, ("no command `eidolon`", "make deb")),
            (92, ("no QEMU", "apt-get install")),
            (255, ("ssh does not reach a",)),
        ):
            result = self.with_ssh(f"exit {end}", "deploy", self.directory, "a")
            self.assertExit(result, lab.FAILED, *words)


@slow
class RunningServices(HostOfTest):
    """Where systemd runs, or what stands in for it (fake_systemd)."""

    def setUp(self):
        super().setUp()
        self.kept = os.path.join(self.place, "host")
        for name in ("units", "var", "run/systemd/system", "state", "bin"):
            os.makedirs(os.path.join(self.kept, name))
        for name in ("systemctl", "journalctl"):
            fake = fakes.FAKE_SYSTEMD
            os.symlink(fake, os.path.join(self.kept, "bin", name))

    def there(self):
        """The beginning of a shell's line that goes on on the host."""
        binds = {"units": "/etc/systemd/system", "var": "/var/lib", "run": "/run"}
        mounts = " && ".join(
            f"mount --bind {self.kept}/{name} {place}" for name, place in binds.items()
        )
        return f"""
            export FAKE_SYSTEMD={self.kept}/state
            export PATH={self.kept}/bin:{os.path.dirname(lab.EIDOLON)}:$PATH
            export EIDOLON_QEMU={fakes.FAKE_QEMU}
            exec ip netns exec {self.host.space} unshare -m sh -c '{mounts} && eval "$1"' sh """

    def on_hosts(self, *words):
        """A command whose ssh leads to host a, and to no other one."""
        return self.with_ssh(f'[ "$2" = a ] || exit 255{self.there()} "$3"', *words)

    def on_host(self, line):
        words = ["sh", "-c", self.there() + shlex.quote(line)]
        return subprocess.run(words, capture_output=True, text=True)

    def node_folder(self):
        """As it is called on the host."""
        (name,) = os.listdir(os.path.join(self.kept, "var", "eidolon"))
        return f"/var/lib/eidolon/{name}"

    def files(self):
        """What the host keeps of its node's disk and keys."""
        folder = os.path.join(self.kept, "var", self.node_folder()[len("/var/lib/") :], "node1")
        names = os.listdir(folder) if os.path.exists(folder) else []
        return [name for name in names if not name.startswith("fake-")]

    def test_deploy_says_that_a_node_runs_when_it_does(self):
        result = self.on_hosts("deploy", self.directory, "a")
        self.assertExit(result, lab.OK, "node 1 is installed in /var/lib/eidolon/")
        self.assertTrue(self.host.processes())

    def test_deploy_tells_why_a_node_does_not_stay_up(self):
        self.directory += "-7010"
        self.assertExit(eidolon("create", self.directory, "--hosts", "a", *ADDRESS,
                                "--agent-port", 7010), lab.OK)
        taken = self.host.inside(lambda: socket.create_server(("", 7010)))
        self.addCleanup(taken.close)
        result = self.on_hosts("deploy", self.directory, "a")
        self.assertExit(
            result,
            lab.DEGRADED,
            "node 1 does not stay up: port 7010 of this host is taken",
            "installed on a and does not run",
        )
        self.assertNotIn("the nodes are installed", result.stderr)

    def test_uninstall_deletes_the_disk_only_with_erase(self):
        self.assertExit(self.on_hosts("deploy", self.directory, "a"), lab.OK)
        for options in [], ["--erase"]:
            line = shlex.join(["eidolon", "node", "uninstall", self.node_folder(), *options])
            self.assertExit(self.on_host(line), lab.OK)
            self.assertEqual("disk.img" in self.files(), not options)

    def test_install_uses_its_bundle_and_folder_and_says_when_force_has_no_effect(self):
        def install(*words):
            line = shlex.join(["eidolon", "node", "install", *words, "--bridge", "br0"])
            return self.on_host(line)
        self.assertExit(install(f"{self.directory}/a.node", "--folder", "/var/lib/mine"), lab.OK)
        self.assertIn("disk.img", os.listdir(f"{self.kept}/var/mine/node1"))
        self.assertExit(install("/var/lib/mine", "--force"), lab.OK, "--force replaces nothing")

    def test_destroy_ends_the_service_and_removes_the_nodes_disk_and_keys(self):
        self.assertExit(self.on_hosts("deploy", self.directory, "a"), lab.OK)
        self.assertIn("disk.img", self.files())
        self.assertExit(self.on_hosts("destroy", self.directory), lab.OK, "a: node 1")
        self.assertEqual(self.files(), [])
        self.assertEqual(self.host.processes(), [])
        self.assertFalse(os.path.exists(self.directory))

    def test_destroy_keeps_the_keys_while_a_host_that_needs_them_does_not_answer(self):
        self.assertExit(self.on_hosts("deploy", self.directory, "a"), lab.OK)
        remedy = f"eidolon node uninstall {self.node_folder()} --erase"
        result = self.with_ssh("exit 255", "destroy", self.directory)
        self.assertExit(result, lab.DEGRADED, "a still has node 1", remedy, "--leave-hosts")
        self.assertTrue(os.path.exists(os.path.join(self.directory, "ssh", "owner")))
        self.assertIn("disk.img", self.files())
        result = self.with_ssh("exit 255", "destroy", self.directory, "--leave-hosts")
        self.assertExit(result, lab.OK, remedy)
        self.assertFalse(os.path.exists(self.directory))
        self.assertEqual(self.on_host(remedy).returncode, 0)
        self.assertEqual(self.files(), [])

    def test_status_on_the_host_tells_of_its_node_and_where_to_type_what(self):
        self.assertExit(self.on_hosts("deploy", self.directory, "a"), lab.OK)
        folder = self.node_folder()
        result = self.on_host(f"eidolon status {folder}")
        self.assertEqual(result.returncode, lab.NO_QUORUM, result.stderr)  # no world has begun
        for words in ("node 1 of 3 runs on this host", f"eidolon events {folder}", "status DIR"):
            self.assertIn(words, result.stdout)
        self.assertNotIn("stopped", result.stdout)
        self.assertEqual(self.on_host(f"eidolon events {folder}").returncode, 0)
        result = self.on_host(f"eidolon log {folder} 1")
        self.assertIn("fake node starts", result.stdout)
        for words in ("start", "stop", "destroy", "destroy --leave-hosts"):
            result = self.on_host(f"eidolon {words} {folder}")
            self.assertExit(result, lab.FAILED, "on the machine that made it")
        self.assertIn("disk.img", self.files())
        self.on_host("systemctl stop eidolon-*")
        result = self.on_host(f"eidolon status {folder}")
        self.assertIn("node 1 of 3 is down on this host", result.stdout)
        self.assertIn("systemctl start eidolon-", result.stdout)
