"""The graphical desktop on three nodes, in Chromium. Needs this machine's Debian mirror.

EIDOLON_FAULTS is the number of kills. Screenshots go to the directory of the tests' results."""

import base64
import os
import random
import time
import unittest

import faults
from lab import FAILED, RESULTS, TestCase, wait_until
from scenario import Scenario
from screens import PROGRAM_S, Desktop, Screen
from transfers import counters

from chromium import Browser, find_browser  # screens has put it on the path
import firefox
from sets import release

KILLS = int(os.environ.get("EIDOLON_FAULTS", "2"))
RUSSIAN = "".join(map(chr, range(0x430, 0x450)))


def move(cluster, host):
    cluster.move(cluster.others(host)[0])
    yield


@release
@unittest.skipUnless(all(find_browser()), "no chromium and chromedriver here")
class Session(Scenario, TestCase):
    CLUSTER = Desktop
    OPTIONS = {"packages": ["galculator"]}

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.windows_at_start = cls.cluster.windows()
        cls.browser = Browser()
        cls.addClassCleanup(cls.browser.stop)

    def page(self, *command, **options):
        page = Screen(self.browser, self.cluster.command(*command), **options)
        self.addCleanup(page.close)
        os.makedirs(RESULTS, exist_ok=True)
        self.addCleanup(page.picture, os.path.join(RESULTS, self.id() + ".png"))
        return page

    def screen(self, *words, **options):
        page = self.page("screen", *words, **options)
        page.wait_state("open")
        return page

    def editor(self, name):
        """A screen with that file in the editor."""
        self.addCleanup(self.cluster.sh, "pkill -x mousepad || :")
        page = self.screen()
        page.devtools("Browser.grantPermissions",
                      permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
        self.cluster.launch(f"mousepad {name}", name)
        page.wait_still()
        return page

    def assert_file(self, name, text):
        """The program writes it in one piece."""
        self.assertEqual(wait_until(lambda: self.cluster.sh(f"cat ~user/{name} 2>/dev/null || :"),
                                    name, PROGRAM_S, 1), text)

    def assert_copies(self, page, text):
        page.js("return navigator.clipboard.writeText('')")
        page.type("Control+a")
        page.type("Control+c")
        copied = wait_until(lambda: page.js("return navigator.clipboard.readText()"), "the copy",
                            PROGRAM_S)
        self.assertEqual(copied, text)

    def test_it_is_ready_at_start_with_a_terminal_sudo_and_added_programs(self):
        self.assertIn("lxpanel", self.windows_at_start)
        page = self.screen()
        page.type("Control+Alt+t")
        self.cluster.wait_window("xterm")
        page.wait_still()
        page.click(".vnc canvas")
        page.line("echo $(id -un) $(sudo id -un) >who; exit")
        self.assert_file("who", "user root\n")
        self.assertIn("galculator", self.cluster.sh("cat ~user/.cache/menus/*"))
        self.assertEqual(self.cluster.sh("find ~user -path '*/fontconfig/*'"), "",
                         "the system's font caches are valid")
        self.assertEqual(page.errors(), [])

    @unittest.skipUnless(firefox.PROGRAM, "no Firefox here")
    def test_typing_in_firefox_survives_a_failover(self):
        browser = firefox.Browser()
        self.addCleanup(browser.stop)
        page = firefox.Page(browser, self.cluster.command("screen").strip())
        page.find(".vnc[data-state=open]")
        self.addCleanup(self.cluster.sh, "pkill -x mousepad || :")
        self.cluster.launch("mousepad firefox.txt", "firefox.txt")
        page.type("Before, ")
        self.cluster.kill(self.cluster.wait_host())
        page.type("after: äß€")
        page.type("Control+s")
        self.assert_file("firefox.txt", "Before, after: äß€")
        os.makedirs(RESULTS, exist_ok=True)
        page.picture(os.path.join(RESULTS, self.id() + ".png"))
        self.assertEqual(page.errors(), [])

    def test_typing_survives_every_fault_and_a_rewind_reopens_the_window(self):
        page, cluster = self.editor("lines.txt"), self.cluster

        def type_line(number):
            page.line(f"Line {number}")
            page.wait_still(0.7)  # a busy machine must not fall behind without end

        typist = faults.Client("typist", type_line, 0)
        try:
            kinds = [faults.kill] * KILLS + [faults.lose_disk, move]
            faults.strike(cluster, len(kinds), [typist], 2, kinds=kinds)
        finally:
            typist.close()
        self.assertEqual(page.js("return sockets"), 1)
        lines = "".join(f"Line {number + 1}\n" for number in range(typist.count))
        self.assert_copies(page, lines)

        cluster.kill_all()
        cluster.stop()
        page.wait_state("away")
        cluster.start()
        page.wait_state("open")
        cluster.command("history", "keep", "open")
        page.type("Control+s")
        self.assert_file("lines.txt", lines)
        page.type("Control+q")
        cluster.wait_window("lines.txt", is_open=False)
        before = page.js("return sockets")
        cluster.command("rewind", "open", "--yes")
        page.wait("sockets > arguments[0]", before)
        page.wait_state("open")
        page.type("Right")
        page.line("The end")
        page.type("Control+s")
        self.assert_file("lines.txt", lines + "The end\n")

    def test_other_layouts_dead_keys_and_the_clipboard(self):
        page = self.editor("keys.txt")
        page.key("z", "KeyY")
        page.key("/", "Digit7", shiftKey=True)
        page.key("1", "Digit1", shiftKey=True)
        page.key("Ö", "Semicolon", shiftKey=True)
        page.key("ß", "Minus")
        page.key("@", "KeyQ", modifierAltGraph=True)
        page.key("€", "KeyE", modifierAltGraph=True, ctrlKey=True, altKey=True)
        for begun, text in (("´", "é"), ("nihon", "日本")):
            page.devtools("Input.imeSetComposition", text=begun, selectionStart=1, selectionEnd=1)
            page.devtools("Input.insertText", text=text)
        for letter in RUSSIAN + "Я":
            page.key(letter, "KeyA", shiftKey=letter.isupper())
        page.js("return navigator.clipboard.writeText(arguments[0])", "\nGrüße, 世界\n")
        page.type("Control+v")
        text = f"z/1Öß@€é日本{RUSSIAN}Я\nGrüße, 世界\n"

        def is_pasted():  # the editor fetches the text while it takes further keys
            page.key("ы", "KeyS", ctrlKey=True)
            return "世界" in self.cluster.sh("cat ~user/keys.txt 2>/dev/null || :")

        wait_until(is_pasted, "the pasted text", PROGRAM_S, 1)
        self.assert_file("keys.txt", text)
        self.assert_copies(page, text)

    def test_a_large_paste_arrives_whole(self):
        """Compressed, it just overflows the third of noVNC's output buffers of 100 KiB."""
        self.cluster.in_session("touch large.txt")  # the editor shows a missing file as changed
        page = self.editor("large.txt")
        self.assertNotIn("*", self.cluster.windows())
        page.devtools("Emulation.setFocusEmulationEnabled", enabled=True)
        text = base64.encodebytes(random.Random(1).randbytes(290 << 10)).decode()
        page.js("return navigator.clipboard.writeText(arguments[0])", text)
        page.type("Control+v")
        self.cluster.wait_window("*")  # the title of a changed file
        page.type("Control+s")
        self.assert_file("large.txt", text)
        self.assertEqual(page.js("return sockets"), 1)

    def test_a_screen_that_is_not_in_use_cannot_write_the_clipboard(self):
        user = self.editor("copy.txt")
        watcher = self.screen()
        watcher.js("""window.writes = 0; document.activeElement.blur();
            navigator.clipboard.writeText = async () => { writes++; };""")
        user.devtools("Emulation.setFocusEmulationEnabled", enabled=True)
        watcher.devtools("Emulation.setFocusEmulationEnabled", enabled=True)
        user.type("copied")
        self.assert_copies(user, "copied")
        watcher.wait_still()
        self.assertEqual(watcher.js("return writes"), 0)

    def test_browsers_share_a_screen_whose_size_follows_the_one_in_use(self):
        first, second = self.screen(), self.screen(width=900, height=600)
        first.wait_size(900, 600)
        second.devtools("Emulation.setDeviceMetricsOverride", width=1000, height=700,
                        deviceScaleFactor=1, mobile=False)
        first.wait_size(1000, 700)
        first.pointer((640, 20), "Down", "Up")
        second.wait_size(1280, 800)

    def test_the_desktop_page_has_it_as_a_window(self):
        page = self.page("desktop")
        page.find(".window.welcome")
        page.click(".bar .new")
        page.click(".menu button", "Screen of user")
        page.wait_state("open")
        page.wait_size(*page.js("""const screen = document.querySelector('.vnc');
            return [screen.clientWidth, screen.clientHeight];"""))
        page.wait_still()

    def test_an_idle_session_makes_no_epoch(self):
        page = self.editor("idle.txt")
        page.line("idle")
        page.hide()

        def epochs():  # `status` would wake the world
            return [counters(self.cluster, node)["world_freezes"] for node in self.cluster.nodes]

        def is_quiet():
            before = epochs()
            time.sleep(15)
            return epochs() == before

        wait_until(is_quiet, "15 s without an epoch", PROGRAM_S)

    def test_a_second_user_has_a_session_and_no_access_to_the_first(self):
        cluster = self.cluster
        cluster.sh("useradd -m -s /bin/bash ann; useradd -m -s /bin/rbash guest")
        page = self.screen("--user", "ann")
        said = cluster.sh("""setpriv --reuid ann --regid ann --init-groups sh -c '
            export XAUTHORITY=/run/eidolon-screen/ann/Xauthority
            DISPLAY=:1 wmctrl -m; DISPLAY=:0 wmctrl -m; ls /run/eidolon-screen/user' 2>&1 || :""")
        self.assertRegex(said, "(?s)Openbox.*Cannot open display.*Permission denied")
        listeners = cluster.sh("cat /proc/net/tcp* | awk '$4 == \"0A\" && $8 != 0'")
        self.assertEqual(listeners, "")
        self.assertExit(cluster.try_command("screen", "--user", "guest"), FAILED, "session failed")
        cluster.sh("systemctl reset-failed; pkill -xu ann openbox")
        page.wait_state("ended")
        page.click(".vnc button", "Start a new session")
        page.wait_state("open")
        cluster.sh("systemctl stop eidolon-screen@ann")
        self.assertEqual(cluster.sh("pgrep -xu ann 'Xtigervnc|lxpanel|openbox' || :"), "")
        wait_until(lambda: cluster.sh("pgrep -u ann || systemctl is-system-running") == "running\n",
                   "logind has stopped the user's manager", PROGRAM_S, 1)
