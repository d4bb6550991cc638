"""Long TCP segments within a world (objects/network/gso.h)."""

from network_world import NetworkTest

HELPERS = """
data = os.urandom(1 << 20)
def packets():
    with open('/proc/net/dev') as file:
        return int(file.read().split('lo:')[1].split()[1])
def transfer(a, b, written=65536, read=65536):
    before, got = packets(), bytearray()
    if os.fork() == 0:
        for at in range(0, len(data), written):
            a.sendall(data[at:at + written])
        a.shutdown(SHUT_WR)
        os._exit(0)
    while more := b.recv(read):
        got += more
    return got == data, packets() - before
def drop_all(s):
    code = ctypes.create_string_buffer(struct.pack('HBBI', BPF_RET, 0, 0, 0))
    s.setsockopt(SOL_SOCKET, SO_ATTACH_FILTER, struct.pack('HP', 1, ctypes.addressof(code)))
SO_ATTACH_FILTER, SO_DETACH_FILTER, BPF_RET = 26, 27, 6
"""


class LongSegments(NetworkTest):
    def setUp(self):
        super().setUp()
        self.assertIsNone(self.do(HELPERS))

    def packets_of(self, arguments):
        is_intact, packets = self.do(f"transfer({arguments})")
        self.assertTrue(is_intact, arguments)
        return packets

    def test_a_mebibyte_takes_few_packets(self):
        self.do("six = create_server(('::1', 8001), family=AF_INET6); c = socket(AF_INET6); "
                "c.connect(('::1', 8001))")
        for ends in ("*pair()", "*pair('10.0.2.15')", "c, six.accept()[0]"):
            self.assertLess(self.packets_of(ends), 300, ends)  # 719 segments of an MSS, and ACKs
        self.assertIsNone(self.do("unshare(); server = create_server(('', 8000))"))
        self.assertLess(self.packets_of("*pair()"), 300)

    def test_any_sizes_and_a_narrowed_window_pass(self):
        for written, read in (1461, 65536), (20001, 999), (1 << 20, 16061):
            self.packets_of(f"*pair(), {written}, {read}")
        self.do("a, b = pair(); b.setsockopt(IPPROTO_TCP, TCP_WINDOW_CLAMP, 3000)")
        self.assertGreater(self.packets_of("a, b"), 350)

    def test_a_long_write_does_not_wait_for_the_delayed_ack_of_a_short_one(self):
        self.assertEqual(self.do("a, b = pair(); exchange(a, b); a.send(b'x'); a.send(bytes(40000))"
                                 "\nlen(b.recv(65536))"), 40001)

    def test_lost_segments_are_sent_again_after_a_live_update(self):
        self.assertIsNone(self.do("a, b = pair(); drop_all(b); a.send(data[:50000]); a.close()"))
        self.pass_seconds(2)
        self.assertEqual(self.do("b.recv(1, MSG_DONTWAIT)"), "EAGAIN")
        self.world.renew()
        self.do("b.setsockopt(SOL_SOCKET, SO_DETACH_FILTER, 0)")
        self.pass_seconds(4)
        self.assertIs(self.do("b.recv(60000, MSG_WAITALL) == data[:50000]"), True)
