"""The desktop of a world that has a system (objects/world/python/desktop.h). tests/world has what
it shares with that of other worlds."""

import io
import json
import os
import tarfile

import world
from browser_clients import BINARY, TEXT, Browser
from sets import slow
from test_live_update import Renewing
from port_client import Run
from with_python import DESKTOP_PORT, Client, PythonTest, new_world

PYTHON = "/usr/lib/eidolon/python/bin/python3"
LISTEN = """
import socket
server = socket.socket()
server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
server.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
server.bind(("127.0.0.1", 7080))
server.listen()
"""


def part_of_python(is_page):
    made = io.BytesIO()
    with tarfile.open(os.path.join(world.BUILD, world.PYTHON_TAR)) as whole, \
            tarfile.open(fileobj=made, mode="w", format=tarfile.GNU_FORMAT) as part:
        for member in whole:
            if ("/python/page/" in member.name) == is_page:
                part.addfile(member, whole.extractfile(member))
    return made.getvalue()


class DesktopTest(PythonTest):
    def setUp(self):
        super().setUp()
        self.client = Client(self.world, self.link())
        self.addCleanup(self.client.socket.close)

    def settle(self):
        self.world.pass_time(self.world.is_idle, "the world has no deadline")

    def start(self, source):
        program = Run(self.world, "/bin/sh", "-c", source, input=None)
        self.addCleanup(program.client.close)
        return program


class Files(DesktopTest):
    def test_what_a_program_writes_appears_by_itself(self):
        top = self.client.watch([])
        self.shell("mkdir logs")
        self.client.until(lambda: "logs" in top)
        logs = self.client.watch(["logs"])
        self.shell("printf one > logs/a")
        self.client.until(lambda: logs.get("a") == ["text", "one", 3, ""] and top["logs"][2] == 1)
        self.shell(r"printf '\377' >> logs/a")
        self.client.until(lambda: logs["a"] == ["bytes", "", 4, ""])
        self.shell("rm -r logs")
        self.client.until(lambda: not top)

    def test_programs_that_write_elsewhere_do_not_wake_the_desktop(self):
        self.client.watch([])
        self.client.watch("@sessions")
        self.world.value("import desktop.requests as r; look = r.Desktop.look; looks = []\n"
                         "r.Desktop.look = lambda self: (looks.append(1), look(self), "
                         "open('/etc/looks', 'w').write(str(len(looks))))")
        self.addCleanup(self.world.value, "r.Desktop.look = look")
        self.settle()
        before = self.shell("echo one > /etc/elsewhere; cat /etc/looks")
        self.settle()
        self.assertEqual(self.shell("cat /etc/looks"), before)

    def test_a_large_directory_follows_a_rename(self):
        self.value("root.many = many = Directory()\nfor n in range(3100): many[f'o{n}'] = n")
        many = self.client.watch(["many"])
        self.shell("mv many/o7 many/a")
        self.client.until(lambda: many.get("a") == ["number", "7", 0, ""] and "o7" not in many)

    def test_an_edit_goes_into_the_file_that_programs_have_open(self):
        self.shell("echo one three > a; chmod 755 a; ln a b")
        self.client.edit(["a"], 4, 0, "tw\u00f6 ")
        self.client.edit(["a"], 0, 3, "1")
        self.assertEqual(self.shell("cat b; stat -c %a a"), "1 tw\u00f6 three\n755")

    def test_what_is_moved_deleted_and_taken_back_is_the_same_file(self):
        self.shell("mkdir d; echo text > a; chmod 750 a; ln -s nowhere link")
        facts = "stat -c '%i %a %F' a link d"
        before = self.shell(facts)
        for name in "a", "link":
            self.client.value("move", path=[name], to=["d"])
        self.client.value("delete", paths=[["d"]])
        self.prints("list(root)", "['desktop']")
        for _ in range(3):
            self.client.value("undo")
        self.assertEqual(self.shell(facts), before)

    def test_undo_brings_a_replaced_text_back_and_spares_what_a_program_wrote_since(self):
        self.shell("echo old > a; ln -s a link")
        for name in "a", "link":
            self.client.value("set", path=[name], value="new")
            self.client.value("undo")
        self.client.value("copy", path=["a"], to=[])
        self.shell("echo more >> 'a 2'")
        self.assertIn("has changed since", self.client.answer("undo")["error"])
        self.assertEqual(self.shell("cat a 'a 2'"), "old\nold\nmore")

    def test_a_rename_is_undone_with_later_edits_and_a_copy_keeps_later_work(self):
        self.shell("mkdir -p d/e; echo one > d/e/a")
        self.client.value("move", path=["d", "e", "a"], to=[], name="b")
        self.client.edit(["b"], 3, 0, " two")
        self.client.value("undo")
        self.client.value("copy", path=["d"], to=[])
        self.client.value("undo")
        self.assertEqual(self.client.value("copy", path=["d"], to=[]), "d 2")
        self.shell("echo three >> 'd 2/e/a'")
        self.assertIn("a has changed since", self.client.answer("undo")["error"])
        self.assertEqual(self.shell("cat 'd 2/e/a'"), "one two\nthree")

    def test_the_birth_time_of_a_file_stays_when_it_is_edited(self):
        modified = int(self.shell("echo one > a; stat -c %Y a"))
        created = self.client.value("created", path=["a"])
        self.assertAlmostEqual(created, modified, delta=2)
        self.client.edit(["a"], 3, 0, " two")
        self.assertEqual(self.client.value("created", path=["a"]), created)

    def test_the_systems_folders_come_when_asked_for_and_stay_where_they_are(self):
        self.assertEqual(self.client.watch([]), {})
        self.assertEqual(self.client.watch("@system")["/etc"][0], "folder")
        for name in "/etc", "/dev", "/proc":
            self.assertTrue(self.client.watch([name]), name)
        self.shell("echo hello > /etc/motd")
        self.client.edit(["/etc", "motd"], 5, 0, " all")
        self.assertEqual(self.shell("cat /etc/motd"), "hello all")
        for answer in (self.client.answer("delete", paths=[["/etc"]]),
                       self.client.answer("move", path=["/etc"], to=[], name="other")):
            self.assertIn("is a system folder", answer["error"])


class Programs(Renewing, DesktopTest):
    def test_a_text_is_run_its_failure_is_told_and_a_users_desktop_py_is_not_in_the_way(self):
        self.value("root['desktop.py'] = 'root.ran = 1; 1 / 0'")
        self.value("__import__('eidolon').stop('desktop')")
        client = Client(self.world, self.link())
        self.addCleanup(client.socket.close)
        failures = client.watch("@failures")
        session = client.value("run", path=["desktop.py"])
        client.until(lambda: any(told[0] == session and "ZeroDivisionError" in told[2]
                                 for told in failures.values()))
        self.prints("root.ran", "1")

    def test_a_program_is_shown_with_what_it_uses_and_is_ended(self):
        rows = self.client.watch("@programs")
        self.start("trap '' TERM; while :; do :; done")
        found = lambda: [n for n, row in rows.items() if "while" in row[2] and row[4]]  # noqa: E731
        self.client.until(found)
        number, = found()
        self.assertEqual(rows[number][:2], ["program", "root"])
        self.assertGreater(rows[number][3], 0)
        self.client.value("end", process=number)
        self.shell(f"kill -0 {number}")
        self.client.value("end", process=number, force=True)
        self.client.until(lambda: number not in rows)
        python, = (number for number, row in rows.items() if row[0] == "python")
        for number in python, -1, 0, "1", None:
            self.assertIn("error", self.client.answer("end", process=number, force=True))

    def test_a_shell_is_begun_shown_with_what_it_runs_and_ended(self):
        rows = self.client.watch("@programs")
        name = self.client.value("shell")
        terminal = self.client.browser.open(f"/terminal?session={name}")
        self.addCleanup(terminal.close)
        terminal.send(BINARY, b"cat -u\r")
        self.client.until(lambda: rows.get(name, [])[:3] == ["shell", name, "cat -u"])
        self.assertGreater(rows[name][3], 0)
        self.client.value("end", session=name)
        self.client.until(lambda: name not in rows)

    def test_browsers_stay_while_new_code_takes_over(self):
        top = self.client.watch([])
        terminal = self.client.browser.open(f"/terminal?session={self.client.value('shell')}")
        self.addCleanup(terminal.close)
        terminal.expect(b"# ")
        self.assert_state_points_to_no_code()
        terminal.send(BINARY, b"echo text > /a; exit\r")
        self.client.until(lambda: "a" in top)
        self.value("root.n = 5")
        self.client.until(lambda: "n" in top)
        self.assertEqual(self.client.browser.get("/")[0], 200)

    def test_the_page_comes_back_after_the_interpreter_has_ended(self):
        self.client.watch([])
        self.raises("has ended", "root.t = 'text'; __import__('ctypes').CDLL(None)._exit(3)")
        self.assertEqual(self.client.socket.close_code(), 1012)
        socket = self.client.browser.open("/ws")
        self.addCleanup(socket.close)
        socket.send(TEXT, json.dumps({"id": 1, "op": "read", "path": ["t"]}).encode())
        socket.expect(b'"text": "text"')


class Port(PythonTest):
    def as_ann(self, source):
        return Run(self.world, PYTHON, "-c", source, more=["uann"]).end()[1]

    def test_another_user_gets_no_link_no_connection_and_not_the_port(self):
        self.assertIn("PermissionError", self.as_ann("import _world as w; w.ask(w.LINK)"))
        self.assertIn("PermissionError",
                      self.as_ann("import socket; socket.create_connection(('127.0.0.1', 7080))"))
        self.assertIn("Address already in use", self.as_ann(LISTEN))

    @slow
    def test_a_program_that_had_the_port_keeps_it_and_gets_no_link(self):
        own = new_world()
        self.addCleanup(own.stop)
        own.bring(part_of_python(is_page=False))
        own.value(LISTEN)
        own.bring(part_of_python(is_page=True))
        link = "__import__('_browser').link()"
        self.assertIn("a program of the world has the desktop's port", own.exec(link)[0])
        own.value(f"server.close(); {link}")
        self.assertEqual(Browser(own.forwards[DESKTOP_PORT]).get("/")[0], 200)
