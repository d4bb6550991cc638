"""What ends the keys of browsers, and what does not (docs/desktop.md, Access)."""

import os
import time
from urllib.parse import parse_qs, urlsplit

import compat
import earlier_releases
import lab
from browser_clients import BINARY, Browser, admitted
from sets import release, slow
from ssh_clients import make_key
from transfers import counters

STRANGER = 4401
IDLE_S = 3
TERMINAL = "/terminal?session=main"
RELEASE_0_17 = earlier_releases.commits()["0.17.0"]


def is_idle(cluster):
    before = counters(cluster, 1)["world_freezes"]
    time.sleep(IDLE_S)
    return before == counters(cluster, 1)["world_freezes"]


class BrowserCase(lab.TestCase):
    def open(self, browser, **fields):
        socket = browser.open(TERMINAL, **fields)
        self.addCleanup(socket.close)
        return socket

    def assert_works(self, socket):
        word = os.urandom(8).hex().encode()
        socket.send(BINARY, b"'%s'[::-1]\r" % word)
        socket.expect(word[::-1])
        return socket

    def enter(self, cluster):
        """A new browser, and its open terminal."""
        browser = admitted(cluster.command("desktop"))
        return browser, self.assert_works(self.open(browser))

    def assert_ended(self, browser, socket):
        self.assertEqual(socket.close_code(), STRANGER)
        self.assertEqual(self.open(browser).close_code(), STRANGER)

    def returning(self, browser, cluster):
        """That browser's keys at the port that the cluster has now."""
        other = Browser(urlsplit(cluster.command("desktop").strip()).port)
        other.keys = browser.keys
        return other


@slow
class Revocation(BrowserCase):
    def test_a_rotation_ends_keys_links_and_sockets_also_after_a_rewind(self):
        cluster = self.cluster(1, system="small")
        browser, socket = self.enter(cluster)
        unused, = parse_qs(urlsplit(cluster.command("desktop").strip()).query)["link"]
        cluster.command("history", "keep", "before")
        lab.wait_until(lambda: is_idle(cluster), "only the new keys can wake the world")
        cluster.command("keys", "rotate")
        self.assert_ended(browser, socket)
        self.assertFalse(browser.redeem(unused))
        cluster.command("rewind", "before", "--yes")
        self.assertEqual(self.open(browser).close_code(), STRANGER)
        self.assertFalse(browser.redeem(unused))
        self.enter(cluster)

    def test_a_new_administrator_and_a_restart_keep_keys_and_a_removal_ends_them(self):
        cluster = self.cluster(1, system="small")
        cluster.command("keys", "rotate")
        browser, socket = self.enter(cluster)
        key = make_key(os.path.join(self.folder(), "ann"))
        cluster.command("admin", "add", "ann", key + ".pub")
        self.assert_works(socket)
        cluster.stop()
        cluster.start()
        browser = self.returning(browser, cluster)
        socket = self.assert_works(self.open(browser))
        cluster.command("admin", "remove", "ann")
        self.assert_ended(browser, socket)

    def test_a_clone_knows_no_key_of_its_original(self):
        cluster = self.cluster(1, system="small")
        browser, socket = self.enter(cluster)
        cluster.command("history", "keep", "entered")
        clone = lab.Cluster(os.path.join(self.folder(), "clone"))
        self.assertExit(lab.eidolon("restore", cluster.directory, clone.directory,
                                    "--at", "entered"), lab.OK)
        self.addCleanup(self.remove_cluster, clone)
        clone.start()
        self.assertEqual(self.open(self.returning(browser, clone)).close_code(), STRANGER)
        self.enter(clone)
        self.assert_works(socket)


@release
@earlier_releases.needs(RELEASE_0_17)
class Cookies(BrowserCase):
    def test_an_upgrade_ends_the_keys_that_were_cookies(self):
        cluster = compat.released_cluster(self, "--system", "small", "--nodes", 1,
                                          release=RELEASE_0_17)
        link = urlsplit(cluster.old.command("desktop").strip())
        browser = Browser(link.port)
        cookie = browser.get(f"/?{link.query}")[1]["set-cookie"].partition(";")[0]
        socket = self.assert_works(self.open(browser, Cookie=cookie))
        cluster.command("upgrade", timeout_s=600)
        self.assertEqual(socket.close_code(), STRANGER)
        browser.keys[""] = cookie.partition("=")[2]
        self.assertEqual(self.open(browser, Cookie=cookie).close_code(), STRANGER)
        self.enter(cluster)
