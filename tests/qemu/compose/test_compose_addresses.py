"""The addresses of published ports, when an application comes onto hosts.

tests/linux/test_bridge.py has the world's rules."""

import socket

import compat
import earlier_releases
import host_site
from compose_project import Project, page
from lab import FAILED, OK
from sets import release, slow

SIZES = "--nodes", 1, "--size", "256M", "--memory", 256


class Site(host_site.Site):
    def setUp(self):
        super().setUp()
        self.project = Project(self.place)
        self.environment |= self.project.environment
        self.host = self.add_host("a")

    def up(self, name, ports, *options):
        services = {service: {"ports": [port]} for service, port in ports.items()}
        return self.eidolon("up", name, self.project.describe(services, name="shop"), *options)

    def page(self, address, port):
        return self.client.inside(lambda: page(f"{address}:{port}"))

    def open_ports(self, name):
        def is_open(port):
            try:
                self.client.inside(lambda: socket.create_connection((address, port))).close()
            except ConnectionRefusedError:
                return False
            return True

        address = self.worlds[name]
        return list(filter(is_open, (5432, 6543, 8080)))


class Addresses(Site):
    def start_local(self):
        lan = self.client.address
        self.ports = {"web": "8080:80", "db": "127.0.0.1:5432:80", "lan": f"{lan}:6543:80",
                      "dns": "127.0.0.1:5353:53/udp"}
        self.assertExit(self.up("c", self.ports, *SIZES), FAILED, "--listen does not include")
        self.assertExit(self.up("c", self.ports, *SIZES, "--listen", lan), OK)
        self.assertEqual((self.page("127.0.0.1", 5432), self.page(lan, 6543)), ("db", "lan"))

    def assert_names_closed_ports(self, result):
        self.assertExit(result, OK, f"lan: the port {self.client.address}:6543/tcp stays closed",
                        "dns: the port 127.0.0.1:5353/udp stays closed")
        self.assertEqual(result.stderr.count("stays closed"), 2, result.stderr)

    @slow
    def test_migrate_keeps_private_ports_private_and_up_refuses_a_foreign_address(self):
        self.start_local()
        self.assert_names_closed_ports(
            self.eidolon("migrate", "c", *self.place_options("c", [self.host])))
        self.assertEqual(self.open_ports("c"), [8080])
        self.assertEqual(self.page("127.0.0.1", 5432), "db")
        self.assertRegex(self.done("ps", "c"), r"(?s)db .* 127.0.0.1:5432 .*lan .* \(closed\)")

        del self.ports["dns"]
        self.assertExit(self.up("c", self.ports), FAILED, "the world does not have that address")
        self.ports["lan"] = f"{self.worlds['c']}:6543:80"
        self.assertExit(self.up("c", self.ports), OK)
        self.assertEqual(self.open_ports("c"), [6543, 8080])

    @release
    def test_restore_keeps_private_ports_private(self):
        self.start_local()
        (self.place / "secret").write_text("a long passphrase\n")
        self.done("backup", "c", "saved", "--passphrase-file", "secret")
        self.assert_names_closed_ports(
            self.eidolon("restore", "saved", "d", "--passphrase-file", "secret",
                         *self.place_options("d", [self.host])))
        self.done("deploy", "d")
        self.wait_state("d")
        self.assertEqual(self.open_ports("d"), [8080])


@release
@earlier_releases.needs(compat.PREVIOUS)
class PreviousRelease(Site):
    def test_migrate_waits_for_an_up_that_records_the_addresses(self):
        ports = {"web": "8080:80", "db": "127.0.0.1:5432:80"}
        services = {name: {"ports": [port]} for name, port in ports.items()}
        file = self.project.describe(services, name="shop")
        old = compat.released_command(self.folder(), compat.PREVIOUS)
        self.assertExit(self.client.run(old, "up", "c", file, *SIZES, env=self.environment,
                                        cwd=self.place, timeout=400), OK)
        self.done("upgrade", "c")
        migrate = "migrate", "c", *self.place_options("c", [self.host])
        self.assertExit(self.eidolon(*migrate), FAILED, "run `up` first", "stays on this machine")
        self.assertNotIn("starting", self.up("c", ports).stderr)
        self.done(*migrate)
        self.assertEqual(self.open_ports("c"), [8080])
