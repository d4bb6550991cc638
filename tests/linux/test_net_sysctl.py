"""Each setting of /proc/sys/net that accepts a value also applies it."""

from network_world import NetworkTest, Tap


class NetSysctl(NetworkTest):
    def test_bad_values_and_other_namespaces_change_nothing(self):
        ports = "ipv4/ip_local_port_range"
        for name, value, error in [
                ("core/somaxconn", "-1", "EINVAL"), ("core/somaxconn", "5 x", "EINVAL"),
                ("core/somaxconn", "9" * 30, "EINVAL"), ("core/rmem_max", "1" * 99, "EINVAL"),
                (ports, "3000 2000", "EINVAL"), (ports, "80 2000", "EINVAL"),
                (ports, "2000 65536", "EINVAL"), ("ipv4/tcp_keepalive_time", "0", "EINVAL"),
                ("ipv4/tcp_congestion_control", "bbr", "ENOENT"),
                ("ipv4/tcp_syncookies", "1", "EPERM")]:
            before = self.do(f"open('/proc/sys/net/{name}').read()")
            self.assertEqual(self.do(f"sysctl({name!r}, {value!r})"), error, name)
            self.assertEqual(self.do(f"open('/proc/sys/net/{name}').read()"), before)
        self.assertEqual(self.do("unshare(); sysctl('core/somaxconn', 5)"), "EPERM")

    def test_defaults_and_limits_of_options(self):
        self.do("old, own = socket(), socket(); own.setsockopt(IPPROTO_TCP, TCP_KEEPIDLE, 5)")
        self.sysctl("ipv4", tcp_keepalive_time=600, tcp_syn_retries=2, ip_nonlocal_bind=1,
                    tcp_congestion_control="cubic", ip_unprivileged_port_start=80)
        self.sysctl("core", rmem_max=1 << 24, wmem_max=8192, rmem_default=4096)
        self.do("new = socket()")
        self.assertEqual(self.do("[s.getsockopt(6, TCP_KEEPIDLE) for s in (old, own, new)]"),
                         [600, 5, 600])
        self.assertEqual(self.do("new.getsockopt(6, TCP_SYNCNT)"), 2)
        self.assertEqual(self.do("new.getsockopt(6, TCP_CONGESTION, 5)"), b"cubic")
        for option, most in ("SO_RCVBUF", 1 << 25), ("SO_SNDBUF", 16384):
            self.do(f"new.setsockopt(SOL_SOCKET, {option}, 1 << 30)")
            self.assertEqual(self.do(f"new.getsockopt(SOL_SOCKET, {option})"), most)
        self.do("u = udp(); [u.sendto(bytes(5000), u.getsockname()) for _ in 'ab']; u.recv(1)")
        self.assertEqual(self.do("u.recv(1, MSG_DONTWAIT)"), "EAGAIN")
        self.assertEqual(self.do("os.seteuid(1000); socket().bind(('', 79))"), "EACCES")
        self.assertIsNone(self.do("socket().bind(('10.0.2.99', 80))"))

    def test_port_range_and_time_wait(self):
        self.sysctl("ipv4", ip_local_port_range="2000 2002", tcp_tw_reuse=0)
        self.assertIn(self.do("udp().getsockname()[1]"), range(2000, 2003))
        self.do("pairs = [pair() for _ in range(3)]")
        self.assertEqual(self.do("{a.getsockname()[1] for a, _ in pairs}"), {2000, 2001, 2002})
        self.do("for a, b in pairs: a.close(); b.close()")
        self.assertEqual(self.do("a, b = pair()"), "EADDRNOTAVAIL")
        self.assertEqual(self.do("exchange(*pair('127.0.0.2'))"), b"!")
        self.sysctl("ipv4", tcp_tw_reuse=1)
        self.assertIsNone(self.do("a, b = pair()"))
        self.sysctl("ipv4", tcp_max_tw_buckets=0)
        self.assertIn(" tw 0 ", self.do("open('/proc/net/sockstat').read()"))

    def test_backlogs(self):
        self.sysctl("ipv4", tcp_max_syn_backlog=2)
        for port in range(40000, 40005):
            self.send(port, 8000, 0, 0, Tap.SYN)
        self.assertEqual({segment.destination_port for segment in self.segments()}, {40000, 40001})
        self.sysctl("core", somaxconn=2)
        self.do("clients = [socket() for _ in range(5)]")
        self.do("other = create_server(('', 8001), backlog=100)")
        self.do("for c in clients: c.setblocking(False); c.connect_ex(('127.0.0.1', 8001))")
        self.assertEqual(self.do("len(select.select([], clients, [], 0)[1])"), 3)

    def test_fin_timeout(self):
        self.sysctl("ipv4", tcp_fin_timeout=2)
        sequence = self.connect(40000).sequence + 2
        self.do("server.accept()[0].close()")
        self.send(40000, 8000, 1, sequence, Tap.ACK)
        self.segments()
        self.pass_seconds(4)
        self.send(40000, 8000, 1, sequence, Tap.ACK)
        self.assertTrue(self.segments()[-1].flags & Tap.RST)
