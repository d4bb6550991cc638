"""Hosts (hosts.py) that `deploy` reaches, and a workstation beside them.

ssh and systemd are stand-ins. Each host has its own /var/lib, /run and units, and can hold the
nodes of several clusters. Commands run in `place`, so a cluster's name is its directory.
"""

import json
import os
import pathlib
import shutil
import socket
import subprocess
import sys
import tempfile

import fakes
import hosts
import lab

PATIENT = ("--heartbeat", 100, "--election-timeout", 1500)  # no elections on a busy machine
ECHO_PORT = 9001
MOUNTS = {"units": "/etc/systemd/system", "var": "/var/lib", "run": "/run"}


def write_script(path, text):
    path.write_text(f"#!/bin/sh\n{text}\n")
    path.chmod(0o755)


class Site(lab.TestCase):
    def setUp(self):
        self.place = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.network = hosts.Network()
        self.addCleanup(self.network.remove)
        self.client = self.network.machine("client")
        self.worlds = {}  # the address of each cluster
        tools = self.place / "bin"
        tools.mkdir()
        (tools / "eidolon").symlink_to(lab.EIDOLON)
        (tools / "python3").symlink_to(sys.executable)  # the one in PATH may be a slow wrapper
        for name in "systemctl", "journalctl":
            (tools / name).symlink_to(fakes.FAKE_SYSTEMD)
        write_script(tools / "ssh", f"""
            case $1 in -ToConnectTimeout=*) ;; *) exec {shutil.which("ssh")} "$@"; esac
            host={self.place}/${{2#*@}}
            [ -e "$host/on" ] || exit 255
            exec "$host/shell" "$3" """)
        self.environment = {**os.environ, "PATH": f"{tools}:{os.environ['PATH']}",
                            "XDG_STATE_HOME": str(self.place / "state"), "EIDOLON_NO_LIST": ""}

    # Hosts

    def add_host(self, name, bridge=True, address=None):
        host = self.network.machine(name, bridge, address)
        files = self.files(host)
        for part in "units", "var", "run/systemd/system":
            (files / part).mkdir(parents=True)
        mounts = "".join(f"mount -n --bind {files}/{part} {to}; " for part, to in MOUNTS.items())
        write_script(files / "shell", f"""
            export FAKE_SYSTEMD={files}/run
            cd /
            exec ip netns exec {host.space} unshare -m sh -ec '{mounts} exec sh -c "$0"' "$1" """)
        (files / "on").touch()
        return host

    def files(self, host):
        return self.place / host.address

    def on_host(self, host, line):
        return subprocess.run([self.files(host) / "shell", line], env=self.environment, input="",
                              capture_output=True, text=True, timeout=300)

    def power_off(self, host):
        (self.files(host) / "on").unlink()
        host.die()

    def power_on(self, host):
        (self.files(host) / "on").touch()
        self.assertExit(self.on_host(host, "systemctl start 'eidolon-*'"), lab.OK)

    # The workstation

    def eidolon(self, *words):
        return self.client.run(lab.EIDOLON, *words, env=self.environment, cwd=self.place, input="",
                               timeout=400)

    def done(self, *words):
        result = self.eidolon(*words)
        self.assertExit(result, lab.OK)
        return result.stdout

    def spawn(self, *words):
        """A command in the background, with both outputs in `stdout`."""
        process = self.enterContext(subprocess.Popen(
            self.client.command(lab.EIDOLON, *words), env=self.environment, cwd=self.place,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))
        self.addCleanup(process.kill)
        return process

    def place_options(self, name, machines):
        if name not in self.worlds:
            self.worlds[name] = self.network.address()
        return ("--hosts", ",".join(host.address for host in machines),
                "--world-address", f"{self.worlds[name]}/{hosts.WIRE_PREFIX}", "--gateway", "none")

    def create(self, name, machines, *options):
        self.done("create", name, "--system", "small", *self.place_options(name, machines),
                  *PATIENT, *options)

    def status(self, name):
        return json.loads(self.eidolon("status", name, "-o", "json").stdout)

    def wait_state(self, name, state="ok"):
        try:
            lab.wait_until(lambda: self.status(name)["state"] == state, f"{name} is {state}",
                           lab.START_S)
        except lab.DeadlineError as error:
            self.fail(f"{error}\n{self.eidolon('status', name).stdout}")

    def shell(self, name, script):
        return self.done("shell", name, "--", "sh", "-c", script)

    def serve_echo(self, name):
        self.shell(name, f"setsid nc -ll -p {ECHO_PORT} -e cat </dev/null >/dev/null 2>&1 & "
                         f"until nc 127.0.0.1 {ECHO_PORT} </dev/null; do sleep 0.1; done")

    def connect_echo(self, name):
        address = self.worlds[name], ECHO_PORT
        return self.enterContext(
            self.client.inside(lambda: socket.create_connection(address, lab.DEADLINE_S)))

    def assertEchoes(self, connection):
        connection.sendall(b"e")
        self.assertEqual(connection.recv(1), b"e")
