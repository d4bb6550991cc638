"""`forward`, `forward list` and `forward remove`: chosen ports, persistence and UDP."""
import json
import os
import random
import socket
import struct
import threading

import fakes
import lab
import wire
from lab import FAILED, NOT_FOUND, OK, USAGE
from test_lab import kill_switch
from test_port_forward import GATEWAY_MAC, WORLD


class Forwards(fakes.FakeTestCase):
    def socket(self, kind):
        opened = socket.socket(type=kind)
        self.addCleanup(opened.close)
        opened.settimeout(lab.DEADLINE_S)
        return opened

    def reserve(self):
        """A port below the ephemeral ones, which a forward can take but no other test picks."""
        for port in random.SystemRandom().sample(range(20000, 30000), 100):
            holder = self.socket(socket.SOCK_STREAM)
            try:
                holder.bind(("127.0.0.1", port))
                with socket.socket(type=socket.SOCK_DGRAM) as probe:
                    probe.bind(("127.0.0.1", port))
            except OSError:
                continue
            holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            return port
        self.fail("no port is free")

    def listed(self, cluster):
        rows = json.loads(cluster.command("forward", "list", "-o", "json"))["forwards"]
        return {f"{row['local'].partition(':')[2]}:{row['port']}/{row['protocol']}": row["state"]
                for row in rows if row["port"] not in (22, 7000)}

    def test_a_chosen_port_returns_at_start_until_it_is_removed(self):
        cluster, port = self.fake_cluster(nodes=1), self.reserve()
        tcp, udp = f"{port}:80/tcp", f"{port}:53/udp"
        for mapping in (tcp, udp, f"127.0.0.1:{port}:80"):
            self.assertEqual(cluster.forward(mapping), f"127.0.0.1:{port}")
        cluster.forward(81)
        cluster.stop()
        self.assertEqual(self.listed(cluster), {tcp: "closed", udp: "closed"})
        cluster.start()
        self.assertEqual(self.listed(cluster), {tcp: "open", udp: "open"})
        self.assertRegex(cluster.command("forward", "list"), rf":{port} +world:53 +udp +open +yes")
        cluster.command("forward", "remove", 80)
        self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", port))
        self.assertExit(cluster.try_command("forward", "remove", 53), NOT_FOUND, "forward list")
        kill_switch(cluster)
        cluster.command("forward", "remove", udp)
        cluster.start()
        self.assertEqual(self.listed(cluster), {})

    def test_a_taken_port_is_reported_and_never_replaced_by_another(self):
        cluster, port = self.fake_cluster(nodes=1), self.reserve()
        cluster.forward(f"{port}:80")
        self.assertExit(cluster.try_command("forward", f"{port}:81"), FAILED, f"{port}:80")
        kill_switch(cluster)
        with socket.create_server(("127.0.0.1", port)):
            self.assertExit(cluster.try_command("start"), OK, f"{port}:80 stays closed")
            self.assertEqual(self.listed(cluster), {f"{port}:80/tcp": "closed"})
            self.assertExit(cluster.try_command("forward", f"{port}:80"), FAILED, "is taken")
        cluster.forward(f"{port}:80")
        self.assertEqual(self.listed(cluster), {f"{port}:80/tcp": "open"})

    def test_removal_keeps_connections_and_one_forward_to_the_terminal(self):
        cluster, port = self.fake_cluster(nodes=1), self.reserve()
        client = self.connect(cluster.forward(f"{port}:7000"))
        client.send(b"one")
        client.wait_for(b"<one>")
        self.assertExit(cluster.try_command("forward", "remove", 7000), FAILED, "terminal")
        cluster.command("forward", "remove", f"{port}:7000")
        client.send(b"two")
        client.wait_for(b"<two>")

    def test_udp_replies_reach_their_clients_and_malformed_ones_do_not(self):
        cluster = self.fake_cluster(nodes=1, world=False, start=False)
        self.assertExit(cluster.try_command("start", "--timeout", 1), lab.TIMED_OUT)
        card = self.card(cluster, 1)
        address = ("127.0.0.1", int(cluster.forward("53/udp").partition(":")[2]))
        clients = [self.socket(socket.SOCK_DGRAM) for _ in range(2)]
        for client in clients:
            client.connect(address)
            client.send(b"ask")
            datagram = struct.pack(">4H", client.getsockname()[1], 53, 11, 0) + b"ask"
            lab.wait_until(lambda: datagram in (card.receive(1) or b""), "the request comes",
                           pause_s=0)
        for client in clients:
            port = client.getsockname()[1]
            reply = wire.udp_frame((*WORLD, 53), (GATEWAY_MAC, "10.77.0.2", port), b"%40d" % port)
            for frame in (reply[:-1], reply[:38] + b"\xff\xff" + reply[40:-1] + b"x", reply):
                card.send(frame)
            self.assertEqual(client.recv(100), b"%40d" % port)

    def test_udp_clients_with_one_port_number_get_their_own_replies(self):
        def request():
            frame = card.receive(1) or b""
            return frame[42:45] == b"ask" and frame

        cluster, port = self.fake_cluster(nodes=1, world=False, start=False), self.reserve()
        self.assertExit(cluster.try_command("start", "--timeout", 1), lab.TIMED_OUT)
        card, seen = self.card(cluster, 1), {}
        cluster.command("forward", f"{port}:53/udp", "--listen", "127.0.0.2")
        for host in "127.0.0.3", "127.0.0.4":
            client = self.socket(socket.SOCK_DGRAM)
            client.bind((host, port))
            client.connect(("127.0.0.2", port))
            client.send(b"ask")
            seen[client] = int.from_bytes(lab.wait_until(request, "it", pause_s=0)[34:36], "big")
        for client, its in seen.items():
            card.send(wire.udp_frame((*WORLD, 53), (GATEWAY_MAC, "10.77.0.2", its), b"%40d" % its))
            self.assertEqual(client.recv(100), b"%40d" % its)

    def test_a_chosen_address_stays_until_another_one_works(self):
        def forward(address, *words):
            return cluster.try_command("forward", "--listen", address, *words)

        cluster, port = self.fake_cluster(nodes=1), self.reserve()
        cluster.forward(f"{port}:80")
        self.assertEqual(forward("127.0.0.2", f"{port}:80").stdout, f"127.0.0.2:{port}\n")
        cluster.stop()
        cluster.start()
        with socket.create_server(("127.0.0.3", port)):
            self.assertExit(forward("127.0.0.3", f"{port}:80"), FAILED, "taken")
        socket.create_connection(("127.0.0.2", port)).close()
        self.assertRaises(ConnectionRefusedError, socket.create_connection, ("127.0.0.1", port))
        for words in [7000], [7080], ["--node", 1, 80]:
            self.assertExit(forward("127.0.0.2", *words), USAGE, "only on 127.0.0.1")
        for address in "::1", "localhost", "127.1":
            self.assertExit(forward(address, 80), USAGE, "IPv4")

    def test_an_older_background_process_is_named_as_the_reason(self):
        cluster = self.fake_cluster(nodes=1, start=False)

        def serve():
            with control.accept()[0] as client:
                client.recv(100)
                client.sendall(b"switch pid 1 frames 0\nrelease 0.16.0\nok\n")

        folder = os.open(cluster.directory, os.O_PATH)
        self.addCleanup(os.close, folder)
        with socket.create_server(f"/proc/self/fd/{folder}/control.sock",
                                  family=socket.AF_UNIX) as control:
            threading.Thread(target=serve, daemon=True).start()
            self.assertExit(cluster.try_command("forward", "53/udp"), FAILED,
                            "the background process", "is older than release", "upgrade")

    def test_a_malformed_mapping_is_a_usage_error(self):
        for text in ("", ":80", "80:", "0:80", "1:2:3", "80/", "80/sctp", "0.0.0.0:80:80",
                     "127.0.0.1:80", "80-90", "65536:1", "9" * 99):
            self.assertExit(lab.eidolon("forward", "x", text), USAGE, "8080:80")
