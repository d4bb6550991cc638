"""The recipes of docs/compose.md, used by Chromium while the leader is killed.

A part of `make test-long`. Building the images needs root. EIDOLON_FAULTS is the number of kills.
The test repeats no request: each must succeed, and be stored exactly once."""

import os
import re
import shutil
import socket
import subprocess
import time
from pathlib import Path
from unittest import mock

import chromium
import faults
from lab import ROOT, Cluster, TestCase

FAULTS = int(os.environ.get("EIDOLON_FAULTS", "10"))
EXAMPLES = Path(ROOT, "docs", "examples")
ANSWERS = 2  # during each fault: the second request began after the kill
DEADLINE_S = 1800
# WordPress's pages name avatars on the Internet.
FLAGS = [*chromium.FLAGS, "--no-proxy-server",
         "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"]


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return listener.getsockname()[1]


class Recipe(TestCase):
    def start(self, recipe, *images):
        folder = Path(self.folder())
        self.project = shutil.copytree(EXAMPLES / recipe, folder / recipe)
        subprocess.run([EXAMPLES / "build-images", *images], cwd=self.project, check=True)
        self.nodes = Cluster(str(folder / "c"),
                             {"WEB_PORT": str(free_port()), "XDG_CACHE_HOME": self.folder()})
        self.addCleanup(self.remove_cluster, self.nodes)
        self.up("first")
        self.enterContext(mock.patch.multiple(chromium, DEADLINE_S=DEADLINE_S, FLAGS=FLAGS))
        browser = chromium.Browser()
        self.addCleanup(browser.stop)
        browser.ask("POST", "/timeouts", dict.fromkeys(("pageLoad", "script"), DEADLINE_S * 1000))
        self.page = chromium.Page(browser, self.address)

    def up(self, occasion):
        began = time.monotonic()
        output = self.nodes.command("up", folder=self.project, timeout_s=DEADLINE_S)
        print(f"    up, {occasion}: {time.monotonic() - began:.1f} s", flush=True)
        self.address = "http://" + re.search(r"web: (127\.0\.0\.1:\d+) ->", output)[1]

    def shell(self, service, *command):
        return self.nodes.command("shell", "--service", service, "--", *command)

    def first_processes(self, services):
        """The name and start time of process 1 of each."""
        fields = {name: self.shell(name, "cat", "/proc/1/stat").split() for name in services}
        return {name: (stat[1].strip("()"), stat[21]) for name, stat in fields.items()}

    def texts(self, selector):
        return self.page.js("return [...document.querySelectorAll(arguments[0])]"
                            ".map((element) => element.textContent.trim())", selector)

    def submit(self, **values):
        """Fills in the form that has these fields, and waits for the next page."""
        self.page.js("""let field;
            for (const [name, value] of Object.entries(arguments[0])) {
                field = document.getElementsByName(name)[0];
                if (!field) throw Error(`no ${name}: ${JSON.stringify(document.body.innerText)}`);
                field.value = value;
            }
            window.submitted = true;
            HTMLFormElement.prototype.submit.call(field.form);""", values)
        self.page.wait("!window.submitted && document.readyState == 'complete'")

    def prove(self, programs, write, check):
        """`write(N)` adds entry N. `check(N)` loads the site, and expects the entries 1 to N."""
        before = self.first_processes(programs)
        self.assertEqual({service: name for service, (name, _) in before.items()}, programs)
        client = faults.Client("browser", write, pause_s=0)
        try:
            faults.strike(self.nodes, FAULTS, [client], ANSWERS, kinds=[faults.kill])
        finally:
            client.close()
        client.check()
        check(client.count)
        self.up("unchanged")
        self.assertEqual(self.first_processes(programs), before, "a service was restarted")
        self.nodes.command("down", timeout_s=DEADLINE_S)
        self.up("after down")
        check(client.count)
        write(client.count + 1)


def entries(count):
    return [f"Entry {number}" for number in range(1, count + 1)]


class Guestbook(Recipe):
    def expect(self, count):
        self.assertEqual(self.texts("li"), entries(count), self.texts("body"))
        self.assertEqual(self.texts("#count"), [str(count)])

    def write(self, number):
        self.submit(text=entries(number)[-1])
        self.expect(number)

    def check(self, count):
        self.page.go(self.address)
        self.expect(count)

    def test_entries_and_their_count_survive_kills(self):
        self.start("guestbook", "postgres", "redis", "guestbook")
        self.prove({"db": "postgres", "redis": "tini", "web": "s6-svscan"}, self.write, self.check)


class WordPress(Recipe):
    PASSWORD = "correct horse battery staple"

    def expect(self, count):
        self.assertEqual(self.texts(".bypostauthor .comment-content"), entries(count),
                         self.page.js("return document.body.innerText"))

    def write(self, number):
        self.submit(comment=entries(number)[-1])
        self.expect(number)

    def check(self, count):
        self.page.go(self.address + "/?p=1")
        self.expect(count)

    def test_login_and_comments_survive_kills(self):
        self.start("wordpress", "mariadb", "wordpress")
        self.submit(weblog_title="Proof", user_name="owner", admin_email="owner@example.org",
                    admin_password=self.PASSWORD, admin_password2=self.PASSWORD)
        self.assertEqual(self.texts("h1"), ["Success!"], self.texts("body"))
        self.page.go(self.address + "/wp-login.php")
        self.submit(log="owner", pwd=self.PASSWORD, redirect_to=self.address + "/?p=1")
        self.prove({"db": "mariadbd", "web": "apache2"}, self.write, self.check)
