"""Files: what a client puts and gets, and the objects that programs see meanwhile."""

import os

from world import WorldTest, wait_until


class Files:
    """A connection that speaks of files (objects/session/port_files.c)."""

    def __init__(self, world):
        self.client = world.connect(first=b"exec /files 1\n")
        self.client.expect(r"(^|\x1e\n)files 1\n")

    def ask(self, verb, path, data=None):
        name = path.encode() if isinstance(path, str) else path
        head = f"{verb} {len(name)}" + ("" if data is None else f" {len(data)}")
        self.client.send(head.encode() + b"\n" + name + (data or b""))

    def end(self):
        """How the answer ends: `ok`, or the status."""
        return self.client.expect(r"(?:ok|no ([A-Z_]+))\n").group(1) or b"ok"

    def put(self, path, data):
        self.ask("put", path, data)
        return self.end().decode()

    def folder(self, path):
        self.ask("folder", path)
        return self.end().decode()

    def thing(self):
        """Where there is a system, rights follow, and folders have a size."""
        kind, size, name_bytes = self.client.expect(r"is (\w+) (\d+) (\d+)(?: \d+)?\n").groups()
        size = 0 if kind == b"folder" else int(size)
        return kind.decode(), size, self.take(int(name_bytes)).decode()

    def take(self, count):
        while len(self.client.received) < self.client.taken + count:
            if not self.client.receive():
                raise AssertionError("the answer is not whole")
        taken = self.client.received[self.client.taken :][:count]
        self.client.taken += count
        return taken

    def look(self, path):
        self.ask("look", path)
        thing = self.thing()
        assert self.end() == b"ok"
        return thing[:2]

    def get(self, path):
        self.ask("get", path)
        data = self.take(self.thing()[1])
        assert self.end() == b"ok"
        return data

    def refusal(self, verb, path):
        self.ask(verb, path)
        return self.end().decode()

    def list(self, path):
        self.ask("list", path)
        things = []
        while True:
            found = self.client.expect(r"(ok\n)|(?=is )")
            if found.group(1):
                return things
            things.append(self.thing())


class FilesTest(WorldTest):
    def setUp(self):
        super().setUp()
        self.files = Files(self.world)

    def test_files_come_back_byte_for_byte(self):
        contents = [b"", b"a", "größer\r\n".encode(), bytes(range(256)) * 20, os.urandom(3_000_001)]
        for number, data in enumerate(contents):
            self.assertEqual(self.files.put(f"a/b/{number}", data), "ok")
        for number, data in enumerate(contents):
            self.assertEqual(self.files.get(f"a/b/{number}"), data)

    def test_text_is_a_str_and_anything_else_is_bytes(self):
        self.files.put("text", "größer".encode())
        self.files.put("latin", "größer".encode("latin-1"))
        self.files.put("zeros", b"\0\0")
        self.assertEqual(self.world.value("root.text == 'größer'"), "True")
        self.assertEqual(self.world.value("root.latin == b'gr\\xf6\\xdfer'"), "True")
        self.assertEqual(self.world.value("root.zeros == bytes(2)"), "True")

    def test_folders_are_directories(self):
        self.files.put("a/b/c.txt", b"1")
        self.assertEqual(self.world.value("root['a'].b['c.txt']"), "'1'")
        self.world.exec("root.a.n = 5; root.a.d = Directory(); root.a.t = 'four'")
        self.assertEqual(
            sorted(self.files.list("a"), key=lambda thing: thing[2]),
            [("folder", 0, "b"), ("folder", 0, "d"), ("other", 0, "n"),
             ("bytes", 4, "t")],
        )

    def test_what_is_no_file_is_not_replaced(self):
        self.world.exec("root.number = 5; root.folder = Directory(); root.text = 'x'")
        self.assertEqual(self.files.put("number", b"1"), "EXISTS")
        self.assertEqual(self.files.put("folder", b"1"), "FOLDER")
        self.assertEqual(self.files.put("text/below", b"1"), "NOT_FOLDER")
        self.assertEqual(self.files.put("n" * 300, b"1"), "INVALID")
        self.assertEqual(self.files.folder("text"), "EXISTS")
        self.assertEqual(self.files.refusal("get", "nothing"), "NOT_FOUND")
        self.assertEqual(self.files.refusal("get", "number"), "EXISTS")
        self.assertEqual(self.world.value("(root.number, root.text)"), "(5, 'x')")

    def test_paths_do_not_leave_root(self):
        self.files.put("../../a/./b//../c", b"1")
        self.assertEqual(self.files.get("/a/c"), b"1")
        self.assertEqual(self.files.look("a/b"), ("folder", 0))

    def test_a_file_that_does_not_come_whole_is_not_there(self):
        self.files.put("kept", b"old")
        for path in ("kept", "new"):
            broken = Files(self.world)
            broken.client.send(f"put {len(path)} 100000\n{path}".encode() + b"x" * 50000)
            broken.client.close()
        # Each has a process, beside init and the interpreter.
        kinds = "import os; print(sum(map(str.isdecimal, os.listdir('/proc'))))"
        wait_until(lambda: self.world.value(kinds) == "3", "their connections have ended")
        self.assertEqual(self.files.get("kept"), b"old")
        self.assertEqual(self.files.refusal("get", "new"), "NOT_FOUND")

    def test_a_full_world_says_so_and_goes_on(self):
        fill = "root.kept = []\ntry:\n    while True: root.kept.append(bytearray(500_000))\n"
        self.world.exec(fill + "except MemoryError: pass")
        more_than_the_reserve = b"x" * 16_000_000
        self.assertEqual(self.files.put("big", more_than_the_reserve), "NO_MEMORY")
        self.assertEqual(self.files.refusal("get", "big"), "NOT_FOUND")
        self.world.exec("del root.kept")
        self.assertEqual(self.files.put("small", b"x"), "ok")

    def test_nonsense_ends_the_connection_only(self):
        for line in (
            b"steal 3\nabc",
            b"put 3\nabc",
            b"put 99999 1\n",
            b"x" * 100,
            b"put -1 0\n",
            b"look 1 2\na",
        ):
            broken = Files(self.world)
            broken.client.send(line)
            broken.client.wait_end()
        self.assertEqual(self.files.put("a", b"1"), "ok")

    def test_many_requests_may_be_sent_at_once(self):
        for number in range(300):
            self.files.ask("put", f"many/{number}", b"%d" % number)
        self.assertEqual([self.files.end() for _ in range(300)], [b"ok"] * 300)
        self.assertEqual(self.world.value("len(root.many)"), "300")


class OpenTest(WorldTest):
    """What libraries see that know only files."""

    def prints(self, source, *lines):
        output, raised = self.world.exec("import os\n" + source)
        self.assertFalse(raised, output)
        self.assertEqual(output, "".join(f"{line}\n" for line in lines))

    def test_text_and_bytes_are_read_as_they_are_asked_for(self):
        self.world.exec("root.a = 'één\\r\\ntwo\\rthree'; root.b = b'\\x00\\xff'")
        self.prints("print(open('/a').read() == 'één\\ntwo\\nthree')", True)
        self.prints("print([len(line) for line in open('a')])", [4, 4, 5])
        self.prints(
            "print(len(open('a', newline='').read()), len(open('a', 'rb').read()))", "14 16"
        )
        self.prints("print(open('b', 'rb').read())", "b'\\x00\\xff'")
        self.raises("UnicodeDecodeError", "open('b').read()")
        self.raises("can't decode byte 0xff in position 1", "open('b').read()")
        self.raises("LookupError", "open('a', encoding='klingon')")

    def test_what_is_written_is_an_ordinary_value(self):
        self.prints("with open('t', 'w') as f: f.write('one ')\nprint(repr(root.t))", "'one '")
        self.prints("with open('t', 'a') as f: f.write('two')\nprint({root.t: 1}['one two'])", 1)

    def test_a_value_that_somebody_has_does_not_change_with_its_file(self):
        self.prints(
            "root.t = 'old'; kept = root.t; f = open('t', 'a'); f.write(' new'); f.flush()\n"
            "again = root.t; f.write('er'); f.seek(0); g = open('t', 'r+'); g.write('X')\n"
            "g.flush(); print(kept, again, root.t, sep='|')",
            "old|old new|Xld newer",
        )

    def test_seek_tell_truncate_and_modes(self):
        self.prints(
            "f = open('x', 'w+b'); f.write(b'\\xff123456789'); f.seek(-3, 2); print(f.read(), "
            "f.tell())\n"
            "f.seek(12); f.write(b'!'); f.truncate(2); f.seek(0); print(f.read(), root.x)",
            "b'789' 10",
            "b'\\xff1' b'\\xff1'",
        )
        self.raises("FileExistsError", "open('x', 'x')")
        self.raises("FileNotFoundError", "open('nothing')")
        self.raises("FileNotFoundError", "open('no/folder', 'w')")
        self.raises("IsADirectoryError", "root.d = Directory(); open('d')")
        self.raises("not writable", "open('x').write('a')")
        self.raises("ValueError", "f = open('x'); f.close(); f.read()")
        self.raises("ValueError", "open('x', 'rw')")

    def test_who_reads_a_file_that_is_replaced_reads_it_to_its_end(self):
        self.prints(
            "root.t = 'first' * 99; f = open('t'); f.read(5); open('t', 'w').write('second')\n"
            "print(f.read() == 'first' * 98, root.t)",
            "True second",
        )

    def test_folders(self):
        self.prints(
            "os.makedirs('a/b'); open('a/b/c', 'w').write('x'); os.chdir('a'); "
            "print(os.getcwd(), os.listdir())\n"
            "os.rename('b/c', 'd'); print(os.path.isfile('d'), os.stat('d').st_size, "
            "os.path.exists('b/c'))\n"
            "os.remove('d'); os.rmdir('b'); print(os.listdir('/a'), os.path.abspath('x/../y'))",
            "/a ['b']",
            "True 1 False",
            "[] /a/y",
        )
        self.prints("print(list(os.walk('/a')), list(root))", "[('/a', [], [])] ['a']")
        for error, call in (
            ("FileExistsError", "os.mkdir('a')"),
            ("OSError", "os.mkdir('a/b'); os.rmdir('a')"),
            ("IsADirectoryError", "os.remove('a')"),
            ("FileNotFoundError", "os.remove('nothing')"),
            ("OSError", "os.rename('a', 'a/b/c')"),
        ):
            self.raises(error, "import os; os.chdir('/'); " + call)

    def test_a_full_world_raises_oserror_and_the_file_keeps_what_it_took(self):
        """Only what is flushed counts: Python keeps a small rest of a short write in its buffer."""
        self.prints(
            "f = open('log', 'w'); wrote = 0; line = 'x' * 100000\n"
            "try:\n"
            "    while True: f.write(line); f.flush(); wrote += len(line)\n"
            "except OSError as error: print(error.errno, os.stat('log').st_size >= wrote, "
            "wrote > 10**6)\n"
            "os.remove('log'); del f; open('log', 'w').write('room again'); print(root.log)",
            "28 True True",
            "room again",
        )

    def test_appending_writes_what_is_appended(self):
        """However long the file is: counted in pages that the world writes."""
        self.new_world(carriers=0)
        self.world.exec("f = open('log', 'w'); g = open('short', 'w')")
        self.world.exec("for _ in range(300): f.write('x' * 10000)")
        pages = {}
        for name in ("g", "f"):
            self.world.command("watch")
            self.world.exec(f"{name}.write('end'); {name}.flush()")
            pages[name] = self.world.stats()["pages_written"]
        self.assertLess(pages["f"], pages["g"] + 50, "the file has more than 700 pages")
        self.prints("print(root.log.endswith('xend'), len(root.log))", "True 3000003")
