"""The module `control` and brokers that are slow, forget, or lie: the test is the broker."""

import socket
import struct

from world import DEADLINE_S, World, WorldTest

SITE = """
import control
site = control.mqtt("10.0.2.2", port=%d, keep_alive=3000)
level = site.value("tank/set", 500)
told = 0
@control.task(20)
def scan(t): pass
"""
CONNECT, PUBLISH, SUBSCRIBE = 0x10, 0x32, 0x82
CONNACK = b"\x20\2\0\0"
HUGE = 5 << 20


def publish(topic, message, first=0x30, number=b""):
    body = struct.pack(">H", len(topic)) + topic + number + message
    length, head = len(body), bytearray([first])
    while length > 127:
        head.append(length & 127 | 128)
        length >>= 7
    return bytes(head) + bytes([length]) + body


class Peer:
    """A connection, as its broker has it."""

    def __init__(self, listener):
        self.connection, _ = listener.accept()
        self.connection.settimeout(DEADLINE_S)

    def read(self, count):
        data = b""
        while len(data) < count:
            more = self.connection.recv(count - len(data))
            if not more:
                raise ConnectionError
            data += more
        return data

    def packet(self):
        """The next packet's first byte, and what follows its length."""
        first, length, shift = self.read(1)[0], 0, 0
        while True:
            byte = self.read(1)[0]
            length |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return first, self.read(length)

    def expect(self, first):
        found, body = self.packet()
        if found != first:
            raise AssertionError(f"waited for packet {first:#x}, got {found:#x} {body}")
        return body

    def send(self, data):
        self.connection.sendall(data)

    def accept(self):
        """All that an honest broker says first."""
        self.expect(CONNECT)
        self.send(CONNACK)
        number = self.expect(SUBSCRIBE)[:2]
        self.send(b"\x90\3" + number + b"\1")

    def wait_end(self):
        """Until the world ends the connection."""
        try:
            while True:
                self.packet()
        except ConnectionError:
            self.connection.close()


class LiesTest(WorldTest):
    def setUp(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.addCleanup(self.listener.close)
        self.listener.settimeout(DEADLINE_S)
        self.world = World()
        self.addCleanup(self.world.stop)
        self.run_source(SITE % self.listener.getsockname()[1])

    def connect(self):
        peer = Peer(self.listener)
        self.addCleanup(peer.connection.close)
        return peer

    def test_what_is_not_mqtt_ends_the_connection_and_no_scan(self):
        lies = {
            "another protocol": b"HTTP/1.1 400 Bad Request\r\n\r\n",
            "a length without an end": b"\x30\xff\xff\xff\xff\1",
            "a packet for brokers": b"\x82\2\0\1",
            "an unknown packet": b"\xf0\0",
            "a second acceptance": CONNACK,
            "a topic longer than its packet": b"\x30\4\0\x09ta",
            "a packet without a topic": b"\x30\0",
            "a message without its number": b"\x32\3\0\1t",
            "a message with number 0": b"\x32\5\0\1t\0\0",
            "quality of service 2": b"\x34\5\0\1t\0\1",
            "quality of service 3": b"\x36\5\0\1t\0\1",
            "an acknowledgement with more": b"\x40\3\0\1\0",
            "topics that nobody asked for": b"\x90\3\0\7\1",
            "an answer that nobody asked for": b"\xd0\0",
        }
        for name, lie in lies.items():
            with self.subTest(name):
                peer = self.connect()
                peer.accept()
                self.wait_value("site.quality, site.error", "('good', None)")
                peer.send(lie)
                peer.wait_end()
                self.wait_value("site.error", "'OSError: what the broker sends is not MQTT'")
                self.world.command("forward 1000")  # it connects again after a second
        self.assertEqual(self.world.value("control.status()['scan']['state']"), "'runs'")

    def test_refusal_is_told(self):
        self.connect().send(b"\x20\2\0\2")
        self.wait_value("site.error", "'OSError: the broker refuses: identifier rejected'")

    def test_topic_that_the_broker_refuses_is_told_and_the_others_go_on(self):
        self.run_source("other = site.value('other', 0)")
        peer = self.connect()
        peer.expect(CONNECT)
        peer.send(CONNACK)
        body = peer.expect(SUBSCRIBE)
        answers = b"\1\x80" if body.endswith(b"other\1") else b"\x80\1"
        peer.send(b"\x90\4" + body[:2] + answers)
        self.wait_value("site.quality, site.error",
                        "('bad', 'the broker refuses a subscription to other')")
        peer.send(publish(b"tank/set", b"5"))
        self.wait_value("level.value", "5")

    def test_silent_broker_is_given_up(self):
        peer = self.connect()
        self.run_source("control.mqtt('10.0.2.2', port=site.address[1], bad_ms=1500)")
        peer.wait_end()
        peer = self.connect()
        peer.wait_end()
        self.wait_value("site.error", "'OSError: the broker does not answer'")
        self.wait_value("site.quality", "'bad'")

    def test_huge_message_is_passed_over_in_bounded_memory(self):
        peer = self.connect()
        peer.accept()
        used = int(self.world.value("import eidolon as e, gc; gc.collect(); print(e.memory()[1])"))
        peer.send(publish(b"tank/set", b"7" * HUGE, 0x32, b"\0\7") + publish(b"tank/set", b"8"))
        self.assertEqual(peer.expect(0x40), b"\0\7")
        self.wait_value("level.value, len(site.dropped)", "(8, 1)")
        self.assertEqual(
            self.world.value("site.dropped['tank/set']"), "(1, 'longer than 4096 bytes')"
        )
        after = int(self.world.value("import eidolon as e, gc; gc.collect(); print(e.memory()[1])"))
        self.assertLess(after - used, HUGE // 10)

    def test_topics_that_nobody_reads_are_counted_as_others(self):
        peer = self.connect()
        peer.accept()
        peer.send(b"".join(publish(b"t%d" % number, b"x") for number in range(200)))
        self.wait_value("site.dropped.get('others', [0])[0], len(site.dropped)", "(200, 1)")

    def test_message_without_an_acknowledgement_is_repeated_with_a_mark(self):
        self.run_source("for i in range(3): site.publish('e', i)")
        peer = self.connect()
        peer.accept()
        sent = [peer.expect(PUBLISH) for _ in range(3)]
        self.assertEqual(sent, [b"\0\1e\0\1" + b"0", b"\0\1e\0\2" + b"1", b"\0\1e\0\3" + b"2"])
        peer.send(b"\x40\2\0\1")
        peer.connection.shutdown(socket.SHUT_WR)
        peer.wait_end()
        self.run_source("site.publish('e', 3)")
        peer = self.connect()
        peer.accept()
        self.assertEqual([peer.expect(PUBLISH | 8) for _ in range(2)], sent[1:])
        self.assertEqual(peer.expect(PUBLISH), b"\0\1e\0\4" + b"3")

    def test_number_of_a_message_under_way_is_no_other_packets(self):
        self.run_source("for i in range(3): site.publish('e', i)")
        peer = self.connect()
        peer.accept()
        numbers = [peer.expect(PUBLISH)[3:5] for _ in range(3)]
        self.run_source("for i in range(3): site.value('other%d' % i, 0)\nsite.publish('e', 3)")
        kinds = []
        while PUBLISH not in kinds:  # topics are asked for together or one by one
            kind, body = peer.packet()
            kinds.append(kind)
            numbers.append(body[:2] if kind == SUBSCRIBE else body[3:5])
        self.assertEqual((set(kinds), len(set(numbers))), ({SUBSCRIBE, PUBLISH}, len(numbers)))

    def test_broker_that_has_not_answered_yet_is_not_bad(self):
        self.run_source("seen = []\n@control.task(20)\ndef look(t): seen.append(site.quality)")
        peer = self.connect()
        self.wait_value("len(seen) > 2")
        peer.accept()
        self.wait_value("seen[-1]", "'good'")
        self.assertNotIn("bad", self.world.value("seen"))

    def test_messages_that_a_broker_does_not_take_are_dropped_and_told(self):
        self.run_source("for i in range(1010): site.publish('tank/events', i)")
        self.assertEqual(
            self.world.value("site.dropped"),
            "{'tank/events': (10, '1000 messages wait for the broker')}",
        )

    def test_bad_settings_are_refused(self):
        self.raises("a password needs a user", "control.mqtt('10.0.2.2', password='x')")
        self.raises("keep_alive is 3 to 65535", "control.mqtt('10.0.2.2', keep_alive=1)")
        self.raises("stale first, then bad", "control.mqtt('10.0.2.2', stale_ms=5, bad_ms=1)")
        self.raises("names no single topic", "site.value('tank/#', 1)")
        self.raises("at most once", "site.publish('tank/e', 1, qos=2)")
        self.raises("4096 bytes at most", "site.publish('tank/e', 'x' * 4097)")
        self.raises("a value is a number", "site.value('tank/set', None)")
