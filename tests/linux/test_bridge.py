"""Network namespaces on the bridge (include/world/container_network.h), from inside and outside.

programs/net_namespaces.c compares those that have not joined with Linux."""

import shutil
import struct
import unittest

import system_files
from puppet import PuppetWorld
from wire import Tap, checksum, ip_frame, segment_of, tcp_frame, udp_frame
from world import DEADLINE_S

WORLD, PEER = "10.0.2.15", "10.0.2.77"
GATEWAY, A, B = "10.77.1.1", "10.77.1.2", "10.77.1.3"
WORKSTATION = "10.77.0.2"
ICMP, TCP, UDP = 1, 6, 17
IP = shutil.which("ip", path="/usr/bin:/usr/sbin")
CAT = "/usr/bin/cat"

# A namespace is an open file. Python closes it, like a socket, with its last reference.
PRELUDE = """
import ctypes, fcntl
libc = ctypes.CDLL(None, use_errno=True)
world = open('/proc/self/ns/net')
def inside(space, make=socket, *arguments):
    assert libc.setns(space.fileno(), 0) == 0
    try:
        return make(*arguments)
    finally:
        libc.setns(world.fileno(), 0)
def unshare():
    if libc.unshare(0x40000000) != 0:
        raise OSError(ctypes.get_errno(), '')
    return open('/proc/self/ns/net')
def join(host, space=None):
    space = space or inside(world, unshare)
    fcntl.ioctl(inside(space), 0x89e0, struct.pack('II', host, 0))
    return space
def publish(space, outer, inner, protocol=6, loopback_only=0):
    request = struct.pack('HHBBH', outer, inner, protocol, loopback_only, 0)
    fcntl.ioctl(inside(space), 0x89e1, request)
def isolate(space, *networks, internal=0):
    request = struct.pack(f'II{len(networks)}Q', len(networks), internal, *networks)
    fcntl.ioctl(inside(space), 0x89e2, request.ljust(264, bytes(1)))
    return space
def bar(host, is_barred=1):
    fcntl.ioctl(socket(), 0x89e3, struct.pack('II', host, is_barred))
def narrow(host, outer, address, protocol=6):
    fcntl.ioctl(socket(), 0x89e4, struct.pack('HBB4s', outer, protocol, host, inet_aton(address)))
def listen(space, port, host=''):
    s = inside(space, socket, AF_INET6 if ':' in host else AF_INET)
    s.setsockopt(SOL_SOCKET, SO_REUSEADDR, 1); s.bind((host, port)); s.listen()
    return s
def call(space, *address):
    s = inside(space); s.connect(address)
    return s
def udp(space, port=0, protocol=0):
    s = inside(space, socket, AF_INET, SOCK_DGRAM, protocol); s.bind(('', port))
    return s
def meet(client, listener):
    server, peer = listener.accept()
    client.send(b'?'); server.send(server.recv(1)); assert client.recv(1) == b'?'
    return peer[0], *server.getsockname()[:2]
def echo(server):
    data, peer = server.recvfrom(65536); server.sendto(data, peer)
    return peer
0"""


class Case(unittest.TestCase):
    def setUp(self):
        self.world = PuppetWorld({**system_files.python("ctypes", "fcntl", "subprocess"),
                                  **system_files.programs(IP, CAT)})
        self.addCleanup(self.world.stop)
        self.do = self.world.do
        self.check(PRELUDE, 0)
        self.tap = Tap(self.world.neighbour_path, PEER)
        self.addCleanup(self.tap.close)
        self.mac = self.tap.resolve(WORLD)

    def check(self, source, expected=None):
        self.assertEqual(self.do(source), expected, source)

    def next_frame(self, protocol):
        while frame := self.tap.receive(DEADLINE_S):
            if frame[12:14] == b"\x08\x00" and frame[23] == protocol:
                return frame
        self.fail("the world sends nothing")

    def send_tcp(self, port, *rest):
        self.tap.send(tcp_frame((self.tap.mac, PEER, 9), (self.mac, WORLD, port), *rest))

    def send_udp(self, port, data, source=(PEER, 9), target=WORLD):
        self.tap.send(udp_frame((self.tap.mac, *source), (self.mac, target, port), data))

    def ip(self, space, words):
        said = self.do(f"import subprocess\nr = inside({space}, lambda: subprocess.run("
                       f"{[IP, *words.split()]}, capture_output=True, text=True))\n"
                       "r.stdout + r.stderr")
        return " ".join(said.split())


class Networks(Case):
    def check_barred(self, space, address, error="EHOSTUNREACH"):
        for family, target in ("AF_INET", address), ("AF_INET6", f"::ffff:{address}"):
            self.check(f"inside({space}, socket, {family}).connect(('{target}', 80))", error)
            self.check(f"inside({space}, socket, {family}, SOCK_DGRAM)"
                       f".sendto(b'?', ('{target}', 80))", error)
        for kind in "SOCK_DGRAM", "SOCK_RAW":
            self.check(f"inside({space}, socket, AF_INET, {kind}, {ICMP})"
                       f".sendto(b'\\10' + bytes(7), ('{address}', 0))", error)

    def test_members_reach_each_other_only_on_a_shared_network(self):
        self.check("a, b, both = isolate(join(2), 7), isolate(join(3), 8), isolate(join(4), 8, 7)\n"
                   "older = join(5); la = listen(a, 80)")
        self.world.renew()
        self.check_barred("b", A)
        self.check_barred("a", B)
        for space in "both", "older", "world":
            self.check(f"meet(call({space}, '{A}', 80), la)[1]", A)
        self.check("isolate(b, 7)", "EEXIST")
        for arguments in "older", "older, *range(33)", "older, 1, internal=2", "world, 1":
            self.check(f"isolate({arguments})", "EINVAL")
        self.check(f"del b; b = join(3)\nmeet(call(b, '{A}', 80), la)[0]", B)

    def test_an_internal_member_reaches_only_its_network(self):
        self.check("a, b = isolate(join(2), 7, internal=1), isolate(join(3), 7)\n"
                   f"lb = listen(b, 80)\nmeet(call(a, '{B}', 80), lb)[0]", A)
        self.check_barred("a", GATEWAY)
        self.check_barred("world", A)
        for address in WORLD, PEER:
            self.check_barred("a", address, "ENETUNREACH")
        self.check("publish(a, 80, 80)", "EINVAL")
        self.assertNotIn("default", self.ip("a", "route"))

    def test_root_in_a_container_cannot_change_the_bridge(self):
        self.check("s = inside(join(2)); libc.unshare(0x20000000)\n"
                   "if os.fork() == 0:\n"
                   "    os._exit(sum(libc.ioctl(s.fileno(), 0x89e0 + i, bytes(264)) == -1 and\n"
                   "                 ctypes.get_errno() == 1 for i in range(5)))\n"
                   "os.wait()[1] >> 8", 5)

    def test_the_resolver_leaves_its_port_to_a_wildcard(self):
        self.check("a = isolate(join(2), 7); own = '127.0.0.11', 53; tcp = listen(a, 53, own[0])\n"
                   "u = inside(a, socket, AF_INET, SOCK_DGRAM); u.bind(own)\n"
                   "other, v, client = listen(a, 53, '::'), udp(a, 53), udp(a)\n"
                   f"meet(call(a, *own), tcp); meet(call(a, '{A}', 53), other)\n"
                   f"client.sendto(b'u', own); client.sendto(b'v', ('{A}', 53))\n"
                   "u.recv(1) + v.recv(1)", b"uv")
        self.check("del other; listen(a, 53, own[0])", "EADDRINUSE")


class Workstation(Case):
    """The tap is the gateway of a local cluster."""

    def setUp(self):
        super().setUp()
        self.tap.address = WORKSTATION
        self.world.command(f"gateway {WORKSTATION}")

    def test_a_barred_member_begins_nothing_with_it_but_answers(self):
        self.check(f"a, b = join(2), join(3); bar(2); u = udp(a, 53); publish(a, 53, 53, {UDP})")
        self.world.renew()
        for family, target in ("AF_INET", WORKSTATION), ("AF_INET6", f"::ffff:{WORKSTATION}"):
            self.check(f"inside(a, socket, {family}).connect(('{target}', 9))", "ENETUNREACH")
            self.check(f"inside(a, socket, {family}, SOCK_DGRAM).sendto(b'?', ('{target}', 9))",
                       "ENETUNREACH")
        self.send_udp(53, b"hello", (WORKSTATION, 9))
        self.check("echo(u)", (WORKSTATION, 9))
        self.assertEqual(self.next_frame(UDP)[42:47], b"hello")
        self.check(f"u.sendto(b'?', ('{WORKSTATION}', 10))", "ENETUNREACH")
        for space, target in ("a", "10.77.0.3"), ("b", WORKSTATION), ("world", WORKSTATION):
            self.check(f"udp({space}).sendto(b'?', ('{target}', 9))", 1)
        self.check(f"bar(2, 0)\nu.sendto(b'?', ('{WORKSTATION}', 10))", 1)
        for arguments, error in ("2, 2", "EINVAL"), ("4", "ENOENT"), ("258", "ENOENT"):
            self.check(f"bar({arguments})", error)

    def test_it_reaches_a_narrowed_port_only_as_the_gateway(self):
        self.check("a = join(2); la = listen(a, 80); publish(a, 80, 80)\n"
                   "narrow(2, 80, '127.0.0.1')")
        for gateway, port, flag in (WORKSTATION, 9, Tap.SYN), ("10.77.0.3", 10, Tap.RST):
            self.world.command(f"gateway {gateway}")
            self.tap.address = gateway
            self.tap.send(tcp_frame((self.tap.mac, WORKSTATION, port), (self.mac, WORLD, 80), 0, 0,
                                    Tap.SYN))
            while (answer := segment_of(self.next_frame(TCP))).destination_port != port:
                pass
            self.assertEqual(answer.flags, flag | Tap.ACK)

    def test_on_another_network_its_address_is_an_ordinary_one(self):
        self.world.command("gateway 10.0.2.77")
        self.check(f"a = join(2); bar(2)\nudp(a).sendto(b'?', ('{WORKSTATION}', 9))", 1)


class Inside(Case):
    def test_members_and_the_world_share_a_port_and_reach_each_other_through_an_update(self):
        self.check("a, b = join(2), join(3)\n"
                   "la, lb, lw = listen(a, 80), listen(b, 80, '::'), listen(world, 80)\n"
                   f"early = call(b, '{A}', 80); publish(a, 53, 53, {UDP})")
        self.world.renew()
        self.check("meet(early, la)", (B, A, 80))
        self.check(f"meet(call(a, '{B}', 80), lb)", (f"::ffff:{A}", f"::ffff:{B}", 80))
        self.check(f"meet(call(world, '{A}', 80), la)", (GATEWAY, A, 80))
        for address in GATEWAY, WORLD:
            self.check(f"meet(call(a, '{address}', 80), lw)", (A, address, 80))
        for address in A, "127.0.0.1":
            self.check(f"meet(call(a, '{address}', 80), la)", (address, address, 80))
        self.check("private = listen(a, 81, '127.0.0.1'); other = listen(world, 81)\n"
                   f"call(b, '{A}', 81)", "ECONNREFUSED")
        for space in "a", "world":
            self.check(f"call({space}, '10.77.1.9', 80)", "EHOSTUNREACH")

    def test_datagrams_and_pings_pass_between_members_and_the_world(self):
        self.check("a, b = join(2), join(3); server = udp(a, 53)")
        for space, address in ("b", B), ("world", GATEWAY):
            self.check(f"u = udp({space}, 53); u.sendto(bytes(60000), ('{A}', 53))\n"
                       "echo(server), len(u.recv(65536))", ((address, 53), 60000))
            self.check(f"u.connect(('{A}', 54)); u.send(b'?'); u.recv(1)", "ECONNREFUSED")
        for space, address in ("a", B), ("a", GATEWAY), ("a", "127.0.0.1"), ("world", A):
            self.check(f"p = udp({space}, 0, {ICMP})\n"
                       f"p.sendto(b'\\10' + bytes(7), ('{address}', 0))\n"
                       "p.recvfrom(99)[1]", (address, 0))

    def test_the_worlds_terminal_is_closed_to_root_in_a_member_and_to_users_on_the_bridge(self):
        self.check("a = join(2); own = listen(a, 7000); s, t, low = socket(), socket(), inside(a)")
        for address in GATEWAY, WORLD:
            self.check(f"call(a, '{address}', 7000)", "EACCES")
        self.check("meet(call(a, '0.0.0.0', 7000), own)", ("127.0.0.1", "127.0.0.1", 7000))
        self.check(f"os.setuid(1000); s.connect(('{GATEWAY}', 7000))", "EACCES")
        self.check(f"t.connect(('{A}', 7000)); low.bind(('', 22))")
        self.check("fcntl.ioctl(low, 0x89e1, struct.pack('4H', 80, 80, 6, 0))", "EPERM")

    def test_a_socket_keeps_its_namespace_when_it_begins_again(self):
        self.check("a = join(2); la, lw = listen(a, 80), listen(world, 80)\n"
                   "s = inside(a); s.connect(('127.0.0.1', 81))", "ECONNREFUSED")
        self.check("la.shutdown(SHUT_RD); la.listen(); s.connect(('127.0.0.1', 80))\n"
                   "meet(s, la)[2]", 80)
        self.check(f"u, v = udp(a, 53), udp(a, 54); u.connect(('{A}', 9))\n"
                   "libc.connect(u.fileno(), bytes(16), 16); u.sendto(b'?', ('127.0.0.1', 54))\n"
                   "v.recv(1)", b"?")

    def test_a_member_that_ends_delivers_its_data_and_can_be_replaced_at_once(self):
        start = f"a = join(2); publish(a, 8080, 80); publish(a, 53, 53, {UDP}); la = listen(a, 80)"
        self.check(f"b = join(3); {start}")
        for _ in range(2):
            self.check(f"c, d = call(b, '{A}', 80), call(b, '{A}', 80)\n"
                       f"e = call(b, '{WORLD}', 8080)\n"
                       "la.accept()[0].sendall(bytes(100000)); la.accept(); la.accept()\n"
                       "del a, la\nlen(c.makefile('rb').read())", 100000)
            self.check(f"call(b, '{A}', 80)", "EHOSTUNREACH")
            self.check(f"{start}\nmeet(call(world, '127.0.0.1', 8080), la)", (GATEWAY, A, 80))
            self.check("d.send(b'?'); d.send(b'?')", "EPIPE")

    def test_a_process_that_ends_frees_its_address_although_its_unix_peer_stays(self):
        self.check("log = socket(AF_UNIX); log.bind('/log'); log.listen(); child = os.fork()\n"
                   "if child == 0:\n"
                   "    a = join(2); libc.setns(a.fileno(), 0)\n"
                   "    socket(AF_UNIX).connect('/log'); os._exit(0)\n"
                   "os.waitid(os.P_PID, child, os.WEXITED | os.WNOWAIT); a = join(2)")

    def test_a_connection_between_members_survives_a_new_address_of_the_world(self):
        self.check(f"a, b = join(2), join(3); la = listen(a, 80); c = call(b, '{A}', 80)\n"
                   "os.mkfifo('/result')\n"
                   "if os.fork() == 0:\n"
                   "    os.setsid(); result = open('/result', 'w')\n"
                   "    print(meet(c, la), file=result, flush=True); os._exit(0)\n"
                   "None")
        for address in "10.0.2.16", WORLD:
            self.world.command("rest")
            self.world.command(f"place {address}")
        self.assertEqual(self.world.run(f"{CAT} /result"), f"{B, A, 80}\n")

    def test_a_move_into_the_subnet_resets_the_worlds_connection_to_a_member(self):
        self.check(f"a = join(2); la = listen(a, 80); c = call(world, '{A}', 80)\n"
                   "os.mkfifo('/result')\n"
                   "if os.fork() == 0:\n"
                   "    os.setsid(); read = libc.read(c.fileno(), bytes(8), 1); u = udp(world)\n"
                   "    u.connect(('10.77.1.99', 9)); own = u.getsockname()[0]\n"
                   "    print(read, own, file=open('/result', 'w'), flush=True); os._exit(0)\n"
                   "None")
        for address in "10.77.1.16", WORLD:
            self.world.command("rest")
            self.world.command(f"place {address}")
        self.assertEqual(self.world.run(f"{CAT} /result"), "-1 10.77.1.16\n")  # at the first move

    def test_a_udp_client_alternates_between_a_published_port_and_the_member(self):
        self.check(f"a, b = join(2), join(3); u = udp(a, 53); publish(a, 54, 53, {UDP})")
        for space, host in ("world", "127.0.0.1"), ("b", WORLD):
            self.check(f"c = udp({space})")
            for target in (host, 54), (A, 53), (host, 54):
                self.check(f"c.sendto(b'?', {target}); echo(u)\nc.recvfrom(1)[1]", target)

    def test_what_cannot_be_done_is_refused(self):
        self.check("a, alone = join(2), inside(world, unshare); publish(a, 80, 80)\n"
                   f"publish(a, 80, 80, {UDP})")
        for error, sources in {
            "EINVAL": ("join(1)", "join(255)", "join(3, world)", "publish(alone, 81, 80)",
                       "publish(a, 0, 80)", "publish(a, 81, 80, 1)"),
            "EEXIST": ("join(3, a)",),
            "EADDRINUSE": ("join(2)", "publish(a, 22, 22)", "publish(a, 7000, 80, 6, 1)",
                           "publish(join(3), 80, 80)", f"publish(a, 80, 81, {UDP})",
                           "listen(world, 80)", "udp(world, 80)"),
            "EADDRNOTAVAIL": (f"listen(a, 81, '{WORLD}')", f"listen(world, 81, '{A}')"),
            "ENETUNREACH": (f"call(alone, '{A}', 80)", f"call(alone, '{WORLD}', 22)",
                            "udp(a).sendto(b'', ('224.0.0.251', 9))",
                            f"udp(a, 0, {ICMP}).sendto(b'\\10' + bytes(7), ('{PEER}', 0))"),
            "ENODEV": ("udp(a).setsockopt(0, IP_ADD_MEMBERSHIP, b'\\xef' + bytes(7))",),
            "ENOTSUP": ("udp(a).setsockopt(SOL_SOCKET, SO_BINDTODEVICE, b'eth0')",),
            "ENOSPC": ("[publish(a, 1000 + i, 80) for i in range(255)]",
                       "[inside(world, unshare) for _ in range(222)]"),
        }.items():
            for source in sources:
                self.check(source, error)
        self.check("len([inside(world, unshare) for _ in range(221)])", 221)

    def test_ip_sets_lo_up_and_shows_the_namespace(self):
        self.check("a = inside(world, unshare)")
        self.assertEqual(self.ip("a", "-br address"), "lo DOWN")
        self.assertEqual(self.ip("a", "address add 127.0.0.1/8 dev lo"), "")
        self.assertEqual(self.ip("a", "link set lo up"), "")
        loopback = "lo UNKNOWN 127.0.0.1/8 ::1/128"
        self.assertEqual(self.ip("a", "-br address"), loopback)
        for space, words in (("a", "link set lo mtu 2000"), ("a", "address add 10.1.1.1/8 dev lo"),
                             ("a", "link add type veth"), ("world", "link set lo down")):
            self.assertIn("not permitted", self.ip(space, words))
        self.check("a = join(2, a)")
        self.assertEqual(self.ip("a", "-br address"), f"{loopback} eth0 UP {A}/24")
        self.assertEqual(self.ip("a", "route"), "10.77.1.0/24 dev eth0 proto kernel scope link "
                         f"src {A} default via {GATEWAY} dev eth0")


class Wire(Case):
    def test_only_published_tcp_ports_are_open_and_show_the_real_peer(self):
        self.check("a = join(2); la, private = listen(a, 80), listen(a, 81, '127.0.0.1')\n"
                   "publish(a, 8080, 80); publish(a, 8081, 81); publish(a, 8082, 80, 6, 1)")
        for port in 80, 8081, 8082:
            self.send_tcp(port, 0, 0, Tap.SYN)
            self.assertEqual(segment_of(self.next_frame(TCP)).flags, Tap.RST | Tap.ACK)
        self.send_tcp(8080, 0, 0, Tap.SYN)
        answer = segment_of(self.next_frame(TCP))
        self.assertEqual((answer.source_ip, answer.source_port), (WORLD, 8080))
        self.send_tcp(8080, 1, answer.sequence + 1, Tap.ACK, b"hello")
        self.check("s, peer = la.accept()\npeer, s.getsockname(), s.recv(9)",
                   ((PEER, 9), (A, 80), b"hello"))
        self.check("meet(call(world, '127.0.0.1', 8082), la)", (GATEWAY, A, 80))
        self.check(f"call(a, '{GATEWAY}', 8082)", "ECONNREFUSED")

    def test_a_narrowed_port_takes_clients_only_at_its_address(self):
        addresses = {81: "127.0.0.2", 82: "192.0.2.1", 83: WORLD, 84: "0.0.0.0"}
        self.check("a = join(2); la, u = listen(a, 80), udp(a, 80)")
        for port, address in addresses.items():
            for protocol in TCP, UDP:
                self.check(f"publish(a, {port}, 80, {protocol})\n"
                           f"narrow(2, {port}, '192.0.2.9', {protocol})\n"
                           f"narrow(2, {port}, '{address}', {protocol})")
        self.world.renew()
        for port in addresses:
            self.send_udp(port, b"%d" % port)
        self.check("u.recv(9), u.recv(9)", (b"83", b"84"))
        for port, flag in zip(addresses, (Tap.RST, Tap.RST, Tap.SYN, Tap.SYN)):
            self.send_tcp(port, 0, 0, Tap.SYN)
            while (answer := segment_of(self.next_frame(TCP))).source_port != port:
                pass
            self.assertEqual(answer.flags, flag | Tap.ACK)
        self.check("meet(call(world, '127.0.0.1', 81), la)", (GATEWAY, A, 80))
        for target in ("127.0.0.1", 82), ("127.0.0.1", 83), (GATEWAY, 81):
            self.check(f"call(world, *{target})", "ECONNREFUSED")
        for arguments in "3, 81", "2, 80":
            self.check(f"narrow({arguments}, '0.0.0.0')", "ENOENT")

    def test_a_published_udp_port_answers_from_where_it_was_asked(self):
        self.check(f"a = join(2); u = udp(a, 53)\n"
                   f"publish(a, 54, 53, {UDP}); publish(a, 55, 53, {UDP})")
        self.send_udp(53, b"not published")
        for port in 54, 55, 54:
            self.send_udp(port, b"hello")
            self.check("echo(u)", (PEER, 9))
            frame = self.next_frame(UDP)
            self.assertEqual((frame[34:36], frame[42:47]), (struct.pack("!H", port), b"hello"))
        self.check("c = udp(world, 99); c.connect(('127.0.0.1', 54)); c.send(b'own')\n"
                   "echo(u), c.recv(9)", ((GATEWAY, 99), b"own"))

    def test_a_member_connects_out_from_the_worlds_address(self):
        self.check("a = join(2); s = inside(a); s.bind(('', 22)); s.setblocking(False)\n"
                   f"s.connect(('{PEER}', 9))", "EINPROGRESS")
        syn = segment_of(self.next_frame(TCP))
        self.assertEqual(syn.source_ip, WORLD)
        self.assertNotEqual(syn.source_port, 22)
        self.send_tcp(syn.source_port, 0, syn.sequence + 1, Tap.SYN | Tap.ACK)
        self.send_tcp(syn.source_port, 1, syn.sequence + 1, Tap.ACK, b"hello")
        self.check("s.setblocking(True)\ns.recv(9), s.getsockname()", (b"hello", (A, 22)))

    def test_a_datagram_to_the_outside_admits_only_answers_and_errors(self):
        self.check(f"a = join(2); u = udp(a, 123)\nu.sendto(b'?', ('{PEER}', 9))", 1)
        frame = self.next_frame(UDP)
        self.assertEqual(frame[26:30], bytes([10, 0, 2, 15]))
        port, = struct.unpack("!H", frame[34:36])
        self.send_udp(port, b"unasked", (PEER, 10))
        self.send_udp(port, b"answer")
        self.check("u.recvfrom(9)", (b"answer", (PEER, 9)))
        self.check(f"u.connect(('{PEER}', 9))")
        rest = bytes(4) + frame[14:42]
        error = struct.pack("!BBH", 3, 3, checksum(b"\3\3" + rest)) + rest
        self.tap.send(ip_frame((self.tap.mac, PEER), (self.mac, WORLD), ICMP, error))
        self.check("u.recv(9)", "ECONNREFUSED")
        self.check(f"del u; u = udp(world, {port})")

    def test_the_subnet_is_barred_from_the_wire_only_after_a_join(self):
        self.check("alone = inside(world, unshare); u = udp(world, 53)")
        self.send_udp(53, b"before", (A, 9))
        self.check("u.recv(9)", b"before")
        self.check("a = join(2)")
        self.send_udp(53, b"from", (A, 9))
        self.send_udp(53, b"to", target=GATEWAY)
        self.send_udp(53, b"after")
        self.check("u.recv(9)", b"after")
