"""Hosts of their own for the nodes of a cluster: network namespaces on this machine, on one wire.

    wire          a namespace with the switch that all cables lead to
    a, b, c ...   a host each: a bridge br0 with its cable on it. The node's tap is put there by
                  the agent that the test starts
    client        a machine beside them, without a bridge

Names have the test's process in them, so tests can run beside each other. All is removed at the
end, and what a killed test left behind at the beginning of the next one. It takes root.
"""

import ctypes
import ipaddress
import os
import re
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

from lab import EIDOLON, wait_until
from privileges import needs_root

NAMES = re.compile(r"^eidolon-(\d+)-\d+-\w+$")
WIRE_PREFIX = 24


def ip(*arguments):
    result = subprocess.run(["ip", *map(str, arguments)], capture_output=True, text=True)
    if result.returncode != 0:
        raise AssertionError(f"ip {' '.join(map(str, arguments))}: {result.stderr}")
    return result.stdout


def namespaces():
    return [line.split()[0] for line in ip("netns", "list").splitlines() if line]


def remove_leftovers():
    for name in namespaces():
        match = NAMES.match(name)
        if match and not os.path.exists(f"/proc/{match.group(1)}"):
            subprocess.run(["ip", "netns", "del", name], capture_output=True)


class Machine:
    """A namespace with an address on the wire."""

    def __init__(self, network, name, address, mtu, bridge):
        self.network = network
        self.name = name
        self.address = address
        self.space = network.space(name)
        self.device = "br0" if bridge else "eth0"
        self.agent = None
        ip("netns", "add", self.space)
        self.ip("link", "set", "lo", "up")
        if bridge:
            self.ip("link", "add", "br0", "type", "bridge")
        self.plug(mtu)
        if bridge:
            self.ip("link", "set", "dev", "eth0", "master", "br0")
            self.ip("link", "set", "dev", "br0", "mtu", mtu, "up")
        self.ip("address", "add", f"{address}/{WIRE_PREFIX}", "dev", self.device)

    def ip(self, *arguments):
        return ip("-n", self.space, *arguments)

    def plug(self, mtu=1500):
        """Lay a cable to the wire's switch."""
        wire = self.network.space("wire")
        self.ip(
            "link",
            "add",
            "eth0",
            "mtu",
            mtu,
            "type",
            "veth",
            "peer",
            "name",
            self.name,
            "netns",
            wire,
        )
        self.ip("link", "set", "dev", "eth0", "up")
        ip("-n", wire, "link", "set", "dev", self.name, "mtu", mtu, "master", "switch", "up")

    def pull_cable(self):
        ip("-n", self.network.space("wire"), "link", "set", "dev", self.name, "down")

    def push_cable(self):
        ip("-n", self.network.space("wire"), "link", "set", "dev", self.name, "up")

    def command(self, *words):
        """What runs `words` on this machine."""
        return ["ip", "netns", "exec", self.space, *map(str, words)]

    def run(self, *words, **options):
        options = {"capture_output": True, "text": True, "timeout": 120, **options}
        return subprocess.run(self.command(*words), **options)

    def inside(self, function):
        """Call `function` in this machine's network. A socket that it makes stays there."""

        def enter():
            with open(f"/run/netns/{self.space}") as space:
                if ctypes.CDLL(None, use_errno=True).setns(space.fileno(), 0) != 0:
                    raise OSError(ctypes.get_errno(), "setns")
            return function()

        with ThreadPoolExecutor(1) as other:  # a thread has a network of its own
            return other.submit(enter).result()

    # A host's node

    def run_node(self, bundle, folder, log, environment=None, command=EIDOLON):
        """The agent, as a service would run it. Its node's files are below `folder`."""
        self.agent_log = log
        with open(log, "ab") as output:
            self.agent = subprocess.Popen(
                self.command(command, "node", "run", bundle, "--bridge", "br0", "--folder", folder),
                stdout=output,
                stderr=output,
                stdin=subprocess.DEVNULL,
                env={**os.environ, **(environment or {})},
            )

    def check_agent(self):
        """Fails if the agent has exited with an error. Tests end it by signals."""
        if self.agent and (self.agent.poll() or 0) > 0:
            with open(self.agent_log, errors="replace") as log:
                raise AssertionError(f"the agent of {self.name} exited with status "
                                     f"{self.agent.returncode}\n{log.read()[-3000:]}")

    def processes(self):
        return [int(pid) for pid in ip("netns", "pids", self.space).split()]

    def kill_processes(self):
        """Returns those that were there. One of them may have forked in the meantime."""
        pids = self.processes()
        for pid in pids:
            try:
                os.kill(pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
        return pids

    def die(self):
        """As if its plug were pulled."""
        self.kill_processes()
        if self.agent:
            self.agent.wait()
            self.agent = None
        wait_until(lambda: not self.kill_processes(), f"all processes of {self.name} are gone")

    def remove(self):
        self.die()
        subprocess.run(["ip", "netns", "del", self.space], capture_output=True)
        self.network.machines.remove(self)


class Network:
    """The wire and all machines on it; `remove` takes away everything."""

    count = 0

    @needs_root
    def __init__(self, mtu=1500, network="192.168.70.0"):
        remove_leftovers()
        Network.count += 1
        self.number = Network.count
        self.mtu = mtu
        self.addresses = ipaddress.ip_network(f"{network}/{WIRE_PREFIX}").hosts()
        self.machines = []
        ip("netns", "add", self.space("wire"))
        ip("-n", self.space("wire"), "link", "add", "switch", "type", "bridge")
        ip("-n", self.space("wire"), "link", "set", "dev", "switch", "up")

    def space(self, name):
        return f"eidolon-{os.getpid()}-{self.number}-{name}"

    def address(self):
        """A free one."""
        return str(next(self.addresses))

    def machine(self, name, bridge=False, address=None):
        machine = Machine(self, name, address or self.address(), self.mtu, bridge)
        self.machines.append(machine)
        return machine

    def host(self, name):
        return self.machine(name, bridge=True)

    def remove(self):
        for machine in list(self.machines):
            machine.remove()
        subprocess.run(["ip", "netns", "del", self.space("wire")], capture_output=True)
