"""Who reaches which screen, and how the relay carries bytes. The sessions are mocks."""

import json
import os
import struct
import threading

import lab
import mock_screen
from browser_clients import BINARY, Browser, admitted
from lab import FAILED, USAGE
from privileges import needs_root
from scenario import Scenario, covers
from sets import release
from ssh_clients import make_key, public_text
from test_port_forward import NOBODY, REFUSED, answer_to

STRANGER, NO_SCREEN = 4401, 4404


class WithoutDesktop(lab.TestCase):
    def test_the_command_says_what_is_missing(self):
        cluster = self.cluster(1, system="small")
        self.assertExit(cluster.try_command("screen"), FAILED, "--install")
        self.assertExit(cluster.try_command("screen", "--install"), FAILED, "no Debian")
        self.assertExit(cluster.try_command("screen", "--vnc", "--open"), USAGE, "--vnc")
        for name in ("", "../root", "a b", "0", "a\nb", "x" * 33):
            self.assertExit(cluster.try_command("screen", "--user", name), USAGE, "32 letters")


class MockScreens(Scenario, lab.TestCase):
    OPTIONS = {"nodes": 1, "system": "small", "world_memory": 192}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.sh(mock_screen.INSTALL)

    @classmethod
    def sh(cls, script):
        return cls.cluster.command("shell", "--", "sh", "-ec", script)

    def address(self, user="ann"):
        return self.cluster.command("screen", "--vnc", "--user", user).split()[-1]

    def viewer(self, user="ann"):
        connection = self.connect(self.address(user))
        self.assertEqual(connection.wait_for("\n"), f"RFB of {user}\n".encode())
        return connection


class Access(MockScreens):
    def browser(self, *command):
        return admitted(self.cluster.command(*command))

    def open(self, browser, path, **fields):
        socket = browser.open(path, **fields)
        self.addCleanup(socket.close)
        return socket

    def by_ssh(self, login, target, options=""):
        key = make_key(os.path.join(self.folder(), "key"))
        self.sh(mock_screen.allow_key(login, public_text(key), options))
        stanza = self.cluster.command("ssh", "--config")
        return mock_screen.first_line(mock_screen.ssh_command(stanza, key, login, target))

    @covers("screen")
    def test_a_link_opens_its_screen_once_and_nothing_else(self):
        browser = self.browser("screen")
        self.assertEqual(browser.page, "/screen?user=ann")
        self.assertEqual(browser.get(browser.page)[0], 200)
        self.open(browser, browser.page).expect(b"RFB of ann")
        mixed_up = Browser(browser.port)
        mixed_up.keys = dict.fromkeys(("", "ann", "bob"), browser.keys["ann"])
        for path in ("/screen?user=bob", "/screen", "/ws?user=ann", "/terminal?session=a&user=ann"):
            self.assertEqual(self.open(mixed_up, path).close_code(), STRANGER, path)
        self.assertEqual(self.open(browser, browser.page, Origin="http://a.invalid").status, 403)
        second = Browser(browser.port)
        self.assertFalse(second.redeem(browser.link))
        self.assertEqual(self.open(second, browser.page).close_code(), STRANGER)

    def test_a_key_rotation_closes_a_screen_and_ends_its_key(self):
        browser = self.browser("screen")
        socket = self.open(browser, browser.page)
        socket.expect(b"RFB of ann")
        self.cluster.command("keys", "rotate")
        self.assertEqual(socket.close_code(), STRANGER)
        self.assertEqual(self.open(browser, browser.page).close_code(), STRANGER)

    def test_the_desktops_link_opens_every_screen(self):
        browser = self.browser("desktop")
        self.open(browser, "/screen?user=bob").expect(b"RFB of bob")
        self.open(browser, "/screen").expect(b"RFB of ann")
        for name in ("../ann", "carl", "nobody"):
            self.assertEqual(self.open(browser, f"/screen?user={name}").close_code(), NO_SCREEN)

    def test_a_users_key_opens_only_that_users_screen(self):
        self.sh("systemctl stop eidolon-screen@bob")
        self.assertEqual(self.by_ssh("bob", "screen:5900"), "RFB of bob\n")
        self.assertEqual(self.by_ssh("root", "bob.screen:5900"), "RFB of bob\n")
        self.assertIn("only your own", self.by_ssh("bob", "ann.screen:5900"))
        self.assertIn("only the port 5900", self.by_ssh("bob", "screen:5901"))
        self.assertIn("forced command", self.by_ssh("bob", "screen:5900", 'command="true"'))
        for options in ("restrict", 'permitopen="localhost:5900"'):
            self.assertIn("prohibited", self.by_ssh("bob", "screen:5900", options))

    def test_a_link_to_another_users_socket_is_not_followed(self):
        self.viewer("ann")
        self.viewer("bob")
        self.addCleanup(self.sh, "systemctl stop eidolon-screen@bob")
        self.sh("cd /run/eidolon-screen; ln -f ann/vnc bob/vnc")
        self.assertIn("session failed", self.by_ssh("bob", "screen:5900"))
        self.sh("cd /run/eidolon-screen; ln -sf ../ann/vnc bob/vnc")
        self.assertEqual(self.by_ssh("bob", "screen:5900"), "RFB of bob\n")

    def test_a_closed_account_and_a_failed_session_are_explained(self):
        address = self.address("bob")
        self.addCleanup(self.sh, "rm -f ~bob/broken /etc/nologin; systemctl reset-failed")
        self.sh("systemctl stop eidolon-screen@bob; touch ~bob/broken")
        self.assertExit(self.cluster.try_command("screen", "--user", "bob"), FAILED,
                        "--service eidolon-screen@bob")
        self.sh("touch /etc/nologin")
        viewer = self.connect(address)
        version, security, length = struct.unpack(">12sII", viewer.read_exactly(20))
        self.assertEqual((version, security), (b"RFB 003.003\n", 0))
        self.assertIn(b"nologin", viewer.read_exactly(length))

    def test_viewers_that_come_together_start_one_session_and_hear_of_its_end(self):
        browser = self.browser("screen", "--user", "bob")
        self.sh("systemctl stop eidolon-screen@bob; rm ~bob/starts")
        first, *others = [self.open(browser, browser.page) for _ in range(8)]
        first.close()
        for socket in others:
            socket.expect(b"RFB of bob")
        self.assertEqual(self.sh("cat ~bob/starts; systemctl stop eidolon-screen@bob"), "started\n")
        self.assertEqual({socket.close_code() for socket in others}, {1000})

    def test_bytes_arrive_whole_beside_a_viewer_that_never_reads(self):
        data, browser = os.urandom(1 << 20), self.browser("screen")
        stalled, viewer, socket = self.viewer(), self.viewer(), self.open(browser, browser.page)
        stalled.socket.settimeout(1)
        with self.assertRaises(TimeoutError):
            while True:
                stalled.socket.sendall(data)
        socket.expect(b"\n")
        pieces = [data[at:at + 50000] for at in range(0, len(data), 50000)]
        senders = [threading.Thread(target=viewer.socket.sendall, args=[data]),
                   threading.Thread(target=socket.send, args=[BINARY, *pieces])]
        for sender in senders:
            sender.start()
        self.assertTrue(socket.expect(data[-64:]) == data)
        self.assertTrue(viewer.read_exactly(len(data)) == data)
        for sender in senders:
            sender.join()

    def test_the_vnc_address_stays_until_it_is_removed(self):
        def screens():
            listed = json.loads(self.cluster.command("forward", "list", "-o", "json"))
            return {each["local"]: each.get("screen") for each in listed["forwards"]}

        address = self.address("bob")
        self.assertNotIn(address, (self.address("ann"), self.cluster.forward(5900)))
        self.cluster.stop()
        self.cluster.start()
        # Another test may have taken the port meanwhile.
        address, = [local for local, user in screens().items() if user == "bob"]
        self.connect(address).wait_for("RFB of bob")
        self.cluster.command("forward", "remove", f"{address}:5900")
        self.assertNotIn("bob", screens().values())
        self.assertIn("ann", screens().values())


@release
class Strangers(MockScreens):
    @needs_root
    def test_the_vnc_address_refuses_other_users_and_the_worlds_programs(self):
        address = self.address()
        self.assertEqual(answer_to(NOBODY, address, ""), REFUSED)
        self.assertIn("programs of a world may not",
                      self.sh(f"nc 10.77.0.2 {address.rpartition(':')[2]} </dev/null"))
