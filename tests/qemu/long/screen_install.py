"""`screen --install` in a running Debian. It takes long, as apt runs on an emulated node."""

import lab
from browser_clients import admitted
from compat import needs_compat, released_cluster
from screens import Desktop

INSTALL_S = 7200


class Install(lab.TestCase):
    def install(self, cluster):
        browser = admitted(cluster.command("screen", "--install", "--user", "ann",
                                           timeout_s=INSTALL_S))
        page = browser.page
        self.assertEqual([browser.get(path)[0] for path in (page, "/novnc.js")], [200, 200])
        socket = browser.open(page)
        self.addCleanup(socket.close)
        socket.expect(b"RFB 003.008")
        script = "pgrep -cxu ann lxpanel; sudo id -un"
        self.assertEqual(cluster.command("shell", "--", "su", "ann", "-c", script), "1\nroot\n")

    def test_a_debian_gets_the_desktop(self):
        cluster = self.enterContext(Desktop(1, system="debian"))
        cluster.start()
        self.install(cluster)

    @needs_compat
    def test_a_released_debian_without_systemd_gets_it_after_an_upgrade(self):
        cluster = released_cluster(self, "--nodes", "1", "--system", "debian")
        self.assertExit(cluster.try_command("screen", "--install"), lab.FAILED, "upgrade")
        cluster.command("upgrade", timeout_s=INSTALL_S)
        self.install(cluster)
