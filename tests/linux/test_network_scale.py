"""Connections do not suffer from other connections, nor from the world's age."""

import time

import system_files
from network_world import NetworkTest, Tap
from sets import slow
from world import wait_until

SEGMENT_BYTES = 1460
SCALE_OPTION = bytes([1, 3, 3, 7])
YEAR_MS = 365 * 86400 * 1000

ROUND_TRIPS = """
for _ in range(50):  # the sleep lets the network plan its timers
    a.send(b'?'); watch.poll(); b.recv(1); time.sleep(1e-6); b.send(b'!'); a.recv(1)
pass
"""

TRANSFER = """
a, b = pair()
if os.fork() == 0:
    a.sendall(bytes(range(256)) * 1024)
    os._exit(0)
b.recv(1 << 18, MSG_WAITALL) == bytes(range(256)) * 1024
"""


class Keepalive(NetworkTest):
    def test_a_dead_peer_is_found_beside_a_poller_while_the_clock_wraps(self):
        self.forward(295000)
        self.sysctl("ipv4", tcp_keepalive_time=8, tcp_keepalive_intvl=1, tcp_keepalive_probes=2)
        self.do("a, b = pair(); began = time.monotonic()")
        self.connect(40000)
        self.do("dead = server.accept()[0]; dead.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1)")
        for _ in range(120):
            self.forward(100)
            if self.do("exchange(a, b)\nlen(select.select([dead], [], [], 0)[0])"):
                break
        self.assertEqual(self.do("dead.recv(1, MSG_DONTWAIT)"), "ETIMEDOUT")
        self.assertGreater(self.do("time.monotonic() - began"), 9)

    def test_a_vanished_client_of_the_port_ends_and_a_live_one_survives_outages(self):
        sequence = self.connect(40000, 7000).sequence + 1
        processes = "sum(name.isdigit() for name in os.listdir('/proc'))"
        before = self.do(processes)
        self.send(40000, 7000, 1, sequence, Tap.ACK, f"run {system_files.PYTHON}\n".encode())
        wait_until(lambda: self.do(processes) > before, "the command runs")
        seen = []
        for _ in range(12):
            self.world.command(f"stand {YEAR_MS}")
            self.world.rest()
            self.pass_seconds(1)
            seen += self.segments()
        self.assertEqual(sum(segment.sequence == sequence - 1 for segment in seen), 9)
        self.assertTrue(seen[-1].flags & Tap.RST)
        wait_until(lambda: self.do(processes) == before, "the command has ended")


class SlowStart(NetworkTest):
    def test_ten_segments_leave_before_the_first_acknowledgement(self):
        self.connect(40000, options=bytes([2, 4]) + SEGMENT_BYTES.to_bytes(2, "big"))
        self.do("peer = server.accept()[0]; peer.send(bytes(40000))")
        sent = {one.sequence: len(one.payload) for one in self.segments() if one.payload}
        self.assertEqual(list(sent.values()), [SEGMENT_BYTES] * 10)


class Buffers(NetworkTest):
    def test_local_clients_of_a_stuck_server_block_nobody(self):
        self.do("os.seteuid(1000); stuck = [pair() for _ in range(1000)]")
        sent = self.do("[fill(a) for a, _ in stuck]")
        self.assertGreater(sum(sent), 16 << 20)
        self.assertLess(sent[-1], 8192)
        self.assertIs(self.do(TRANSFER), True)
        self.assertEqual(self.do("u = udp(); u.sendto(b'x', u.getsockname())\nu.recv(1)"), b"x")
        self.world.renew()
        self.assertEqual(self.do(f"len(stuck[150][1].recv({sent[150]}, MSG_WAITALL))"), sent[150])
        self.do("del stuck")
        self.assertEqual(self.do("a, b = pair()\nfill(a)"), sent[0])

    def test_an_ordinary_user_with_all_ports_does_not_keep_root_from_connecting(self):
        self.sysctl("ipv4", ip_local_port_range="2000 2999")
        self.do("os.seteuid(1000); held = []")
        bind = "while True: held.append(socket()); held[-1].bind(('', 0))"
        self.assertEqual(self.do(bind), "EADDRINUSE")
        self.assertEqual(self.do("os.seteuid(0)\nexchange(*pair())"), b"!")

    def test_a_user_at_its_share_gets_no_clients_and_another_user_does(self):
        def is_answered(source_port, port):
            self.send(source_port, port, 0, 0, Tap.SYN)
            return any(one.destination_port == source_port for one in self.segments())

        self.do("os.seteuid(1001); other = create_server(('', 8002)); os.seteuid(0)")
        self.do("os.seteuid(1000); own = create_server(('', 8001)); held = []")
        # Two processes, as one gets only 8/9.
        self.do("if os.fork() == 0: held = [socket() for _ in range(3000)]; time.sleep(1e6)")
        self.world.rest()
        self.assertEqual(self.do("while True: held.append(socket())"), "ENOBUFS")
        self.do("del held[:10]")
        answered = 0
        while answered < 20 and is_answered(40000 + answered, 8001):
            answered += 1
        self.assertIn(answered, range(9, 13))
        self.assertTrue(is_answered(50000, 8002))

    @slow
    def test_remote_clients_of_a_stuck_server_block_nobody(self):
        self.do("server.listen(1000)")
        sequences = {port: self.connect(port).sequence + 1 for port in range(40000, 40400)}
        self.do("stuck = [server.accept() for _ in range(400)]")
        for port, sequence in sequences.items():
            for at in range(44):  # each takes a buffer
                self.send(port, 8000, 1 + at, sequence, Tap.ACK, b"x")
            self.segments()
        self.send(50000, 8000, 1, self.connect(50000).sequence + 1, Tap.ACK, b"request")
        self.segments()
        self.assertEqual(self.do("server.accept()[0].recv(9, MSG_DONTWAIT)"), b"request")

    def test_idle_connections_leave_wide_windows_to_a_busy_one(self):
        self.do("pool = []")
        for port in range(40000, 40020):
            sequence = self.connect(port, options=SCALE_OPTION).sequence + 1
            for at in range(1, 20 * SEGMENT_BYTES, SEGMENT_BYTES):
                self.send(port, 8000, at, sequence, Tap.ACK, bytes(SEGMENT_BYTES))
            self.segments()
            self.do("pool.append(server.accept()[0]); pool[-1].recv(65536)")
            self.assertGreater(self.segments()[-1].window << 3, 65535, port)
            self.forward(500)


class Loopback(NetworkTest):
    def test_every_address_is_local(self):
        self.do("addresses = [f'127.{n}.{255 - n}.{n}' for n in range(256)]")
        self.assertEqual(self.do("{exchange(*pair(one)) for one in addresses}"), {b"!"})
        self.do("u, v = udp('127.0.0.53'), udp('127.9.9.9'); v.sendto(b'x', u.getsockname())")
        self.assertEqual(self.do("u.recvfrom(1)[1][0]"), "127.9.9.9")

    def test_every_address_is_local_in_a_namespace(self):
        self.assertIsNone(self.do("unshare(); server = create_server(('', 8000))"))
        self.test_every_address_is_local()


class Many(NetworkTest):
    MEMORY_MIB = 512

    def cpu_ns(self):
        return time.clock_gettime_ns(~self.world.process.pid << 3 | 2)  # clock_getcpuclockid(3)

    def cost(self):
        """The median processor time of ROUND_TRIPS."""
        costs = []
        for _ in range(9):
            before = self.cpu_ns()
            self.assertIsNone(self.do(ROUND_TRIPS))
            self.world.rest()
            costs.append(self.cpu_ns() - before)
        return sorted(costs)[4]

    @slow
    def test_ten_thousand_idle_connections_do_not_slow_another(self):
        self.do("a, b = pair(); watch = select.epoll(); watch.register(b, select.EPOLLIN)")
        alone = self.cost()
        self.assertIsNone(self.do("os.seteuid(1000); idle = [pair() for _ in range(10000)]"))
        self.do("for _, s in idle: s.setsockopt(SOL_SOCKET, SO_KEEPALIVE, 1); "
                "watch.register(s, select.EPOLLIN)")
        self.assertLess(self.cost(), 4 * alone)  # 1 is usual; the rest is for a busy host
        self.world.renew()
        self.forward(7200 * 1000)
        self.pass_seconds(6)
        self.assertEqual(self.do("{exchange(*one) for one in idle[::10]}"), {b"!"})
