"""Programs of several files: how modules are found, and what a program sees of itself."""

import os

from test_files import Files
from world import TOP, WorldTest

PROGRAMS = os.path.join(TOP, "tests", "programs")


class ProgramOfFiles(WorldTest):
    def setUp(self):
        super().setUp()
        self.files = Files(self.world)

    def put(self, **sources):
        """Each name is a path with __ for a slash; `.py` is added."""
        for name, source in sources.items():
            data = source if isinstance(source, bytes) else source.encode()
            self.assertEqual(self.files.put(name.replace("__", "/") + ".py", data), "ok")

    def run_program(self, path, *arguments, session="program"):
        call = "".join(f", {argument!r}" for argument in arguments)
        return self.world.exec(f"__import__('eidolon').run({path!r}{call})", session)

    def runs(self, path, *arguments, **options):
        output, raised = self.run_program(path, *arguments, **options)
        self.assertFalse(raised, output)
        return output


class ImportTest(ProgramOfFiles):
    def test_modules_stand_beside_the_program_then_in_lib(self):
        self.put(
            app__main="import helper, shared\nprint(helper.name, shared.name)",
            app__helper="name = 'own'",
            lib__helper="name = 'lib'",
            lib__shared="name = 'for all'",
        )
        self.assertEqual(self.runs("app/main.py"), "own for all\n")

    def test_packages_and_relative_imports(self):
        self.put(
            app__main="import kit.tools.saw\nfrom kit import name\nprint(name, "
            "kit.tools.saw.cut())",
            app__kit____init="",
        )
        self.files.put("app/kit/__init__.py", b"from .names import name\n")
        self.files.put("app/kit/names.py", b"name = 'kit'\n")
        self.files.put(
            "app/kit/tools/saw.py", b"from ..names import name\ndef cut(): return name * 2\n"
        )
        self.assertEqual(self.runs("app/main.py"), "kit kitkit\n")

    def test_what_a_program_sees_of_itself(self):
        self.put(
            app__main="import sys, other\nprint(__name__, __file__, sys.argv, sys.path[0], "
            "other.seen)",
            app__other="seen = __name__, __file__",
        )
        self.assertEqual(
            self.runs("app/main.py", "a", "b c"),
            "__main__ /app/main.py ['/app/main.py', 'a', 'b c'] /app ('other', '/app/other.py')\n",
        )

    def test_a_traceback_names_file_and_line(self):
        self.put(app__main="import other\n\nother.fail()", app__other="\ndef fail():\n    1 / 0")
        output, raised = self.run_program("app/main.py")
        self.assertTrue(raised)
        self.assertIn('File "/app/main.py", line 3, in <module>', output)
        self.assertIn('File "/app/other.py", line 3, in fail', output)

    def test_sessions_do_not_see_each_others_modules(self):
        for name in ("one", "two"):
            self.put(
                **{
                    f"{name}__main": "import own\nprint(own.name)",
                    f"{name}__own": f"name = {name!r}",
                }
            )
        for name in ("one", "two", "one"):
            self.assertEqual(self.runs(f"/{name}/main.py", session=name), f"{name}\n")
        self.assertEqual(self.world.value("__import__('sys').argv", "one"), "['/one/main.py']")

    def test_a_folder_without_sources_hides_no_module(self):
        self.world.exec(
            "root.json = Directory(); root.logging = Directory(); root.logging.level = 3"
        )
        self.assertEqual(self.world.value("__import__('logging').INFO"), "20")
        output, raised = self.world.exec("import data")
        self.assertTrue(raised and "ModuleNotFoundError" in output)

    def test_sources_in_the_forms_in_which_people_save_them(self):
        source = "name = 'größer'\nprint(len(name))\n"
        forms = {
            "plain": source.encode(),
            "mark": b"\xef\xbb\xbf" + source.encode(),
            "windows": source.replace("\n", "\r\n").encode(),
            "utf16": source.encode("utf-16"),
            "utf16be": b"\xfe\xff" + source.encode("utf-16-be"),
        }
        for name, data in forms.items():
            with self.subTest(form=name):
                self.put(**{name: data})
                self.assertEqual(self.runs(f"{name}.py"), "6\n")
        self.put(latin=b"one = 1\n" + source.encode("latin-1"))
        output, raised = self.run_program("latin.py")
        self.assertTrue(raised and 'latin.py", line 2' in output and "utf-8" in output, output)

    def test_a_program_finds_its_files(self):
        self.put(app__main="print(open('data.txt').read()); open('out.txt', 'w').write('done')")
        self.files.put("app/data.txt", b"data")
        self.assertEqual(self.runs("app/main.py"), "data\n")
        self.assertEqual(self.files.get("app/out.txt"), b"done")

    def test_a_stopped_session_leaves_no_thread_and_no_socket(self):
        self.put(
            server="import socket, _thread, time\n"
            "def spin():\n    while True:\n        try: time.sleep(1)\n        except: pass\n"
            "_thread.start_new_thread(spin, ())\n"
            "s = socket.socket(); s.bind(('0.0.0.0', 8001)); s.listen(1); print('up'); s.accept()"
        )
        for _ in range(3):
            client = self.world.start_exec("__import__('eidolon').run('server.py')", "server")
            client.expect("up\n")
            self.assertEqual(self.world.exec("__import__('eidolon').stop('server')"), ("", False))
            self.assertNotIn("server", self.world.value("__import__('eidolon').sessions()"))


class ProgramsTest(ProgramOfFiles):
    """The programs of tests/programs, as they are."""

    def put_program(self, name):
        folder = os.path.join(PROGRAMS, name)
        for path, _, names in os.walk(folder):
            for file_name in names:
                full = os.path.join(path, file_name)
                with open(full, "rb") as file:
                    self.files.put(os.path.relpath(full, PROGRAMS), file.read())

    def ask(self, data):
        client = self.world.connect(8001, data)
        return client.read_to_end().decode()

    def test_a_web_page(self):
        self.put_program("site")
        self.world.start_exec("__import__('eidolon').run('site/app.py')", "site").expect("serving")
        self.assertIn("visitor 1.", self.ask(b"GET / HTTP/1.0\r\n\r\n"))
        page = self.ask(b"GET / HTTP/1.0\r\n\r\n")
        self.assertIn("<title>Grüße</title>\n<p>You are visitor 2.</p>", page)
        self.assertIn("color: green", self.ask(b"GET /style.css HTTP/1.0\r\n\r\n"))
        self.assertIn(
            "\r\n\r\nINFO visit 1\nINFO visit 2\n", self.ask(b"GET /log HTTP/1.0\r\n\r\n")
        )

    def test_a_client_that_subscribes(self):
        self.put_program("topics")
        self.assertEqual(self.runs("topics/client.py", "heat", "--count", "2"), "heat 0\nheat 1\n")

    def test_a_server_of_registers(self):
        self.put_program("registers")
        self.world.start_exec(
            "__import__('eidolon').run('registers/main.py', '8001')", "plc"
        ).expect("serving")
        client = self.world.connect(8001)
        client.send(bytes.fromhex("0001 0000 0006 01 06 0008 0102"))
        client.expect(bytes.fromhex("0001 0000 0006 01 06 0008 0102"))
        client.send(bytes.fromhex("0002 0000 0006 01 03 0007 0002"))
        client.expect(bytes.fromhex("0002 0000 0007 01 03 04 04d2 0102"))

    def test_a_scheduler(self):
        self.put_program("scheduler")
        output = self.runs("scheduler/main.py")
        self.assertEqual(
            [line for line in output.split("\n") if "tick" in line],
            [f"tick {number}" for number in range(1, 6)],
        )
        self.assertEqual(output.count("since 2026-12-21"), 1)
