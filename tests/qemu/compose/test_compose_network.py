"""Containers' DNS, isolated networks, network modes and --listen. Every server is the test's own.

tests/unit has the DNS server alone, and tests/linux/test_bridge.py the rules of the bridge."""

import json
import pathlib
import re
import socket
import tempfile

import lab
import system_files
from compose_project import Project, addresses, page, serve_on_loopback
from container_images import member
from lab import OK, USAGE, wait_until
from sets import release, slow

DNSMASQ = "/usr/sbin/dnsmasq"
PRIVATE = {"front": {}, "back": {"internal": True}}


@release
class Network(lab.TestCase):
    def setUp(self):
        self.project = Project(self.enterContext(tempfile.TemporaryDirectory(prefix="eidolon-")))
        self.app = lab.Cluster(str(self.project.directory / "c"), self.project.environment)
        self.addCleanup(self.remove_cluster, self.app)

    def up(self, services, *options, code=OK, says=()):
        file = self.project.describe(services, name="shop", networks=PRIVATE)
        result = self.app.try_command("up", file, "--nodes", 1, "--size", "256M", "--memory", 256,
                                      *options)
        self.assertExit(result, code, *says)
        return addresses(result)

    def sh(self, service, line):
        return self.app.command("shell", "--service", service, "--", "sh", "-c",
                                f"exec 2>&1; {line}; true").strip()

    def fetch(self, service, *hosts):
        """For each, the page or the reason."""
        text = self.sh(service, "; ".join(f"wget -qO- {host}" for host in hosts))
        return [re.sub(r".*: | '.*", "", line) for line in text.splitlines()]

    def hosts(self):
        listed = json.loads(self.app.command("ps", "-o", "json"))["services"]
        return {service["name"]: service["address"] for service in listed}

    def dnsmasq(self, answer):
        """A service on 0.0.0.0:53 that knows only far.test."""
        files = [member("opt/" + pathlib.Path(path).name, pathlib.Path(path).read_bytes(),
                        mode=0o755) for path in system_files.programs(DNSMASQ)]
        return {"image": self.project.save("dnsmasq", *files), "stop_signal": "SIGKILL",
                "healthcheck": {"test": "nslookup -type=a far.test 127.0.0.1"},
                "command": "/opt/ld-linux-x86-64.so.2 --library-path /opt /opt/dnsmasq -d "
                           f"--no-resolv --local=/#/ --host-record=far.test,{answer}"}

    def test_services_find_and_reach_only_those_on_their_networks(self):
        services = {"upstream": {**self.dnsmasq("10.77.1.1"), "network_mode": "host"},
                    "world": {"network_mode": "host"}}
        self.up(services, says=["forward"])
        self.assertEqual(page(self.app.forward(80)), "world")
        self.assertEqual(self.fetch("world", "127.0.0.1:7000"), ["Permission denied"])
        self.app.command("shell", "--", "sh", "-c",
                         "rm /etc/resolv.conf; echo nameserver 10.77.1.1 >/etc/resolv.conf")
        services |= {
            "proxy": {"networks": ["front"]},
            "app": {"networks": {"front": {"aliases": ["api"]}, "back": {"aliases": ["hidden"]}},
                    "container_name": "Main"},
            "db": {"networks": ["back"], "ports": ["80"], "cap_add": ["NET_ADMIN"]},
            "hole": {**self.dnsmasq("127.0.0.9"), "networks": ["front"], "dns": "127.0.0.1"},
            "alone": {"network_mode": "none"}}
        self.assertEqual(self.up(services, says=["NET_ADMIN is granted", "not published"]), {})
        hosts = self.hosts()
        self.assertEqual((hosts["world"], hosts["alone"]), (None, None))

        names = "app", "APP.", "api", "main", "shop-app-1", "app.shop_front"
        self.assertEqual(self.fetch("proxy", *names, "far.test"), ["app"] * 6 + ["world"])
        self.assertIn("name = app", self.sh("proxy", f"nslookup {hosts['app']}"))
        found = self.sh("hole", "nslookup -type=a far.test; nslookup -type=a app").split()
        self.assertLessEqual({"127.0.0.9", hosts["app"]}, set(found))

        unknown, barred, no_route = "bad address", "No route to host", "Network is unreachable"
        self.assertEqual(self.fetch("app", "db", "proxy", "far.test"), ["db", "proxy", "world"])
        self.assertEqual(self.fetch("proxy", "db", "hidden", hosts["db"]),
                         [unknown, unknown, barred])
        port = self.enterContext(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
        self.assertEqual(self.fetch("db", "hidden", "far.test", "10.77.1.1", f"10.77.0.2:{port}"),
                         ["app", unknown, barred, no_route])
        self.assertEqual(self.fetch("alone", "alone", hosts["app"]), ["alone", no_route])

        self.app.command("shell", "--", "killall", "-9", "container-dns")
        for service in "proxy", "app", "db", "hole":
            self.assertIn(hosts["app"], self.sh(service, "nslookup -type=a app 127.0.0.11").split())
        wait_until(lambda: "DNS server was killed by signal 9" in self.app.command(
            "log", "--service", "proxy"), "the restart is in the log")

        rights = self.app.command("shell", "--", "sh", "-c", "for p in $(pidof container-dns); do "
                                  "grep CapPrm /proc/$p/status; done")
        self.assertEqual(rights.split(), ["CapPrm:", "0" * 16] * 4)
        once = self.app.command("compose", "-f", self.project.file, "run", "--rm", "proxy", "sh",
                                "-c", f"wget -qO- {hosts['db']} 2>&1; wget -qO- app", stdin="")
        self.assertRegex(once, f"{barred}\napp")

        self.sh("proxy", "touch /dev/shm/same")
        services["app"]["networks"]["front"] = None
        services["next"] = {"networks": {"front": {"aliases": ["api"]}}}
        self.up(services)
        self.assertEqual(self.sh("proxy", "ls /dev/shm; wget -qO- api").split(), ["same", "next"])
        self.app.command("shell", "--", "systemctl", "restart", "compose-next")
        wait_until(lambda: self.fetch("proxy", "api") == ["next"], "its address to be taken again")
        self.app.command("down", "next")
        self.assertEqual(self.fetch("proxy", "api"), [unknown])

    @slow
    def test_only_a_service_that_names_host_gateway_reaches_the_loopback(self):
        def pages():
            return [self.fetch(name, target)[0] for name in ("one", "two")]

        target, barred = f"10.77.0.2:{serve_on_loopback(self)}", "Network is unreachable"
        asks = {"extra_hosts": ["workstation:host-gateway"]}
        published = self.up({"one": {"ports": ["80"]}, "two": asks})
        self.assertEqual(pages(), [barred, "private"])
        self.assertEqual(page(published["one"]), "one")
        once = self.app.command("compose", "-f", self.project.file, "run", "--rm", "one", "sh",
                                "-c", f"wget -qO- {target} 2>&1; true", stdin="")
        self.assertIn(barred, once)

        self.sh("two", "touch /dev/shm/same")
        self.up({"one": {"ports": ["80"], **asks}, "two": {}})
        self.assertEqual(pages(), ["private", barred])
        self.assertEqual(self.sh("two", "ls /dev/shm"), "same")
        self.app.command("compose", "-f", self.project.file, "restart", "two")
        self.assertEqual(pages(), ["private", barred])

    def test_the_address_of_published_ports_is_remembered(self):
        services = {"web": {"ports": ["80"]}, "private": {"ports": ["127.0.0.1::80"]}}
        self.up(services, "--listen", "lan", code=USAGE, says=["0.0.0.0"])
        first = self.up(services, "--listen", "127.0.0.2")
        self.assertEqual({page(address): address.split(":")[0] for address in first.values()},
                         {"web": "127.0.0.2", "private": "127.0.0.1"})
        self.assertEqual(self.up(services), first)
        self.app.command("compose", "-f", self.project.file, "up", "-d", "--listen", "127.0.0.3")
        self.assertEqual(page(first["web"].replace("127.0.0.2", "127.0.0.3")), "web")
        self.app.command("compose", "-f", self.project.file, "up", "-d", "--listen", "127.0.0.1",
                         "private")
        self.assertNotRegex(self.app.command("forward", "list"), r"127\.0\.0\.[23]")
