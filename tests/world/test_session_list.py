"""Programs in sessions of their own, and what the world tells of its sessions."""

import re

from world import WorldTest, parse_exec, wait_until

SESSIONS_MAX = 32


class SessionListTest(WorldTest):
    def start_run(self, source, name="app"):
        """Run `source` in a session of its own; the client, and the session's name."""
        data = source.encode()
        client = self.world.connect(first=b"exec /run/%s %d\n" % (name.encode(), len(data)) + data)
        found = client.expect(r"^run 1\n(session (\S+)\n|(?=o ))")
        return client, found.group(2).decode() if found.group(2) else None

    def run_to_end(self, source, name="app"):
        client, _ = self.start_run(source, name)
        return parse_exec(client.read_to_end())

    def ask(self, what):
        """What the world answers: its output, and whether it refused."""
        answer = self.world.connect(first=f"exec /sessions/{what} 0\n".encode()).read_to_end()
        self.assertTrue(answer.startswith(b"sessions 1\n"), answer)
        return parse_exec(answer.removeprefix(b"sessions 1\n"))

    def items(self, what):
        """The answer's lines as words, each with the text behind it in place of its length."""
        output, refused = self.ask(what)
        self.assertFalse(refused, output)
        found, rest = [], output.encode()
        while rest:
            line, _, rest = rest.partition(b"\n")
            *words, count = line.decode().split(" ")
            text, rest = rest[: int(count)], rest[int(count) :]
            self.assertEqual(rest[:1], b"\n")
            found.append((*words, text.decode()))
            rest = rest[1:]
        return found

    def sessions(self):
        """For each session how many watch, how many threads it has besides, and what it runs."""
        return {
            words[1]: (int(words[2]), int(words[3]), words[-1])
            for words in self.items("list")
            if words[0] == "session"
        }

    def failures(self, name):
        return [words[-1] for words in self.items(f"show/{name}") if words[0] == "failure"]

    def output(self, name):
        return self.items(f"show/{name}")[-1][-1]

    def leave_running(self, source, name="app", sign="up\n"):
        client, session = self.start_run(source, name)
        client.expect(sign)
        client.close()
        return session

    # --- Programs in sessions of their own

    def test_program_prints_ends_and_takes_its_session_along(self):
        self.assertEqual(self.run_to_end("x = 6\nprint(x * 7)"), ("42\n", False))
        output, raised = self.run_to_end("print('a')\n1 / 0")
        self.assertTrue(raised and output.startswith("a\nTraceback") and "Zero" in output, output)
        self.assertEqual(list(self.sessions()), ["main"])

    def test_sockets_of_a_program_that_ended_are_closed(self):
        source = "import socket; s = socket.socket(); s.bind(('', 8001)); s.listen(1); print('up')"
        for _ in range(3):
            self.assertEqual(self.run_to_end(source), ("up\n", False))

    def test_threads_of_a_program_print_to_its_client(self):
        source = (
            "import _thread, time\ncounts = []\n"
            "def work(): print('thread'); counts.append(_thread._count()); 1 / 0\n"
            "_thread.start_new_thread(work, ())\n"
            "while not counts or _thread._count() >= counts[0]: time.sleep(0.01)"
        )
        output, raised = self.run_to_end(source)
        self.assertTrue(output.startswith("thread\n") and "ZeroDivisionError" in output, output)
        self.assertFalse(raised)

    def test_programs_of_one_name_get_sessions_of_their_own(self):
        names = [self.leave_running("print('up'); import time; time.sleep(1000)") for _ in range(3)]
        self.assertEqual(names, ["app", "app-2", "app-3"])

    def test_program_goes_on_without_its_client_and_its_output_is_kept(self):
        self.leave_running("import time\nprint('up')\ntime.sleep(5)\nprint('later')\n1 / 0")
        self.world.rest()
        self.world.pass_time(lambda: self.sessions()["app"][2] == "", "the program ends")
        expected = r"(?s)^up\r\nlater\r\nTraceback.*division by zero\r\n$"
        self.assertRegex(self.output("app"), expected)
        self.assertIn("line 5", self.failures("app")[0])
        # The next one of that name takes its place.
        self.assertEqual(self.leave_running("print('up'); 1 / 0"), "app")

    def test_output_of_an_exec_whose_client_left_is_its_sessions(self):
        client = self.world.start_exec("import time\nprint('up')\ntime.sleep(5)\nprint('later')")
        client.expect("up\n")
        client.close()
        self.world.rest()
        self.world.pass_time(lambda: self.sessions()["main"][1] == 0, "the program ends")
        self.assertIn("later", self.output("main"))

    def test_program_has_nobody_to_ask(self):
        output, raised = self.run_to_end("input('who? ')")
        self.assertTrue(raised and "EOFError" in output, output)

    def test_interrupt_of_a_program(self):
        client, _ = self.start_run("print('up')\nwhile True: pass")
        client.expect("up\n")
        client.send(b"\x03")
        self.assertIn(b"KeyboardInterrupt", client.read_to_end())

    def test_a_viewer_sees_the_program_and_may_interrupt_it(self):
        self.leave_running("import time\nprint('up')\ntime.sleep(1000)")
        viewer = self.world.connect(first=b"session app\n")
        viewer.expect("up\n")
        viewer.send(b"\x03")
        viewer.expect("KeyboardInterrupt.*>>> $")

    # --- As many as there may be

    def test_programs_in_all_sessions_leave_exec_and_files_free(self):
        serve = (
            "import socket; s = socket.socket(); s.bind(('', %d)); s.listen(1); "
            "print('up'); s.accept()"
        )
        for number in range(SESSIONS_MAX - 1):
            self.leave_running(serve % (9000 + number), f"server{number}")
        output, raised = self.run_to_end("1")
        self.assertTrue(raised)
        for word in ("session list", "session end", "as many as it may have"):
            self.assertIn(word, output)
        self.assertEqual(self.world.exec("6 * 7"), ("42\n", False))
        files = self.world.connect(first=b"exec /files 1\nput 1 3\naxyzget 1\na")
        files.expect(r"files 1\nok\nis (text 3 0|bytes 3 0 420)\nxyzok\n")
        self.assertEqual(self.ask("end/server7"), ("", False))
        self.assertEqual(self.run_to_end("1"), ("1\n", False))

    def test_sessions_without_names_give_way(self):
        for number in range(SESSIONS_MAX * 2):
            self.assertEqual(self.world.exec("print(1)", f"job-{number}"), ("1\n", False))
        names = list(self.sessions())
        self.assertEqual(len(names), SESSIONS_MAX)
        self.assertIn("main", names)
        self.assertIn(f"job-{SESSIONS_MAX * 2 - 1}", names)

    def test_sessions_with_names_threads_or_viewers_stay(self):
        self.world.exec("x = 1", "names")
        self.world.exec("import _thread, time; _thread.start_new_thread(time.sleep, (10**6,))", "t")
        self.world.exec("del _thread, time", "t")
        viewer = self.world.session("viewed")
        for number in range(SESSIONS_MAX * 2):
            self.assertEqual(self.world.exec("print(1)", f"job-{number}"), ("1\n", False))
        self.assertLessEqual({"names", "t", "viewed"}, set(self.sessions()))
        self.assertEqual(self.world.value("x", "names"), "1")
        viewer.send("6 * 7\n")
        viewer.expect("42\n")

    # --- What is told

    def test_list_tells_what_runs_who_watches_and_what_failed(self):
        busy = self.world.session("busy")
        busy.send("import time; time.sleep(1000)\n")
        wait_until(lambda: self.sessions()["busy"][2] != "", "the line runs")
        self.leave_running("print('up'); import time; time.sleep(1000)", "beside")
        self.world.exec("def f():\n    raise ValueError('why\\nso')\nf()", "failed")
        self.assertEqual(
            self.sessions(),
            {
                "main": (0, 0, ""),
                "busy": (1, 0, "import time; time.sleep(1000)"),
                "beside": (0, 0, "print('up'); import time; time.sleep(1000)"),
                "failed": (0, 0, ""),
            },
        )
        self.assertEqual(self.items("list")[-1][-1], "ValueError: why")

    def test_list_names_the_exception_of_a_file_and_not_its_source(self):
        self.world.exec("root['fails.py'] = 'raise ValueError(6 * 7)'")
        self.world.exec("__import__('eidolon').run('/fails.py')", "file")
        self.assertEqual(self.items("list")[-1][-1], "ValueError: 42")

    def test_show_has_the_last_exception_of_each_thread(self):
        source = (
            "import _thread\ndef fail(n): raise ValueError(n)\n"
            "for n in range(30): _thread.start_new_thread(fail, (n,))\n"
        )
        self.world.exec(source, "many")
        wait_until(lambda: self.sessions()["many"][1] == 0, "the threads end")
        told = self.failures("many")
        self.assertEqual(len({int(text.split("ValueError: ")[1]) for text in told}), 16)
        self.assertRegex(told[0], r'function fail at .*\n.*\n  File "<stdin>", line 2, in fail\n')

    def test_exceptions_of_modules_threads_and_tasks_are_kept(self):
        self.world.exec(
            "import asyncio, threading, time\n"
            "def fail(): raise ValueError('thread')\n"
            "(thread := threading.Thread(target=fail)).start(); thread.join()\n"
            "async def task(): raise ValueError('task')\n"
            "async def main():\n    asyncio.create_task(task())\n    await asyncio.sleep(0.01)\n"
            "asyncio.run(main())\n__import__('gc').collect(); time.sleep(0.1)",
            "both",
        )
        told = [text.strip().split("\n")[-1] for text in self.failures("both")]
        self.assertEqual(sorted(told), ["ValueError: task", "ValueError: thread"])

    def test_failures_of_one_session_leave_those_of_others(self):
        self.world.exec("1 / 0", "quiet")
        for name in ("loud1", "loud2", "loud3"):
            for _ in range(20):
                self.world.exec("nothing", name)
        self.assertIn("ZeroDivisionError", self.failures("quiet")[0])
        self.assertGreater(len(self.failures("loud1")), 5)

    def test_long_traceback_keeps_its_end(self):
        self.world.exec("def f(): g()\ndef g(): f()\nf()", "deep")
        text = self.failures("deep")[0]
        self.assertIn("RecursionError: maximum recursion depth exceeded", text)
        self.assertLessEqual(len(text), 1000)

    def test_output_is_as_it_was_printed_and_bounded(self):
        stay = "; __import__('time').sleep(10**6)"
        self.leave_running("print('x' * 50000); print('last'); print('up')" + stay)
        self.world.rest()
        output = self.output("app")
        self.assertLessEqual(len(output), 16384)
        self.assertIn("last\r\n", output)
        self.leave_running("print('\\x1b[31mred'); print('up')" + stay, "red")
        self.assertEqual(self.output("red"), "\x1b[31mred\r\nup\r\n")

    def test_all_that_may_be_told_of_a_session_fits(self):
        source = (
            "import _thread, time\ndef fail(n): raise ValueError('x' * 2000)\n"
            "for n in range(30): _thread.start_new_thread(fail, (n,))\n"
            "for n in range(48): _thread.start_new_thread(time.sleep, (10**6,))\n"
            "print('y' * 50000)\nprint('up')\ntime.sleep(10**6)"
        )
        self.leave_running(source)
        wait_until(lambda: self.sessions()["app"][1] == 48, "the failing threads end")
        threads = [words for words in self.items("show/app") if words[0] == "thread"]
        self.assertEqual(len(threads), 48)

    # --- Ends

    def test_end_ends_program_threads_and_sockets(self):
        source = (
            "import socket, _thread, time\n"
            "def spin():\n    while True:\n        try: time.sleep(1)\n        except: pass\n"
            "_thread.start_new_thread(spin, ())\n"
            "s = socket.socket(); s.bind(('', 8001)); s.listen(1); print('up')\n"
            "while True:\n    try: s.accept()\n    except BaseException: pass\n"
        )
        for _ in range(3):
            self.assertEqual(self.leave_running(source), "app")
            self.assertEqual(self.ask("end/app"), ("", False))
            self.assertEqual(list(self.sessions()), ["main"])

    def test_end_tells_viewers_and_takes_main_too(self):
        viewer = self.world.session("main")
        self.assertEqual(self.ask("end/main"), ("", False))
        self.assertIn(b"(session ended)", viewer.read_to_end())
        self.assertEqual(self.sessions(), {})
        self.assertEqual(self.world.exec("6 * 7"), ("42\n", False))

    def test_what_there_is_not_is_refused(self):
        for what in ("show/nobody", "end/nobody", "end/", "show/a/b"):
            self.assertEqual(self.ask(what), ("there is no such session\n", True))
        self.assertTrue(self.ask("rename/main")[1])
        client, name = self.start_run("1", "a/b")
        self.assertIsNone(name)
        self.assertTrue(re.search(rb"session's name.*x 1\n$", client.read_to_end(), re.S))

    def test_sessions_are_told_of_when_all_threads_are_taken(self):
        source = "print('up'); import time; time.sleep(1000)"
        running, output = 0, "up\n"
        while output == "up\n":
            client = self.world.start_exec(source, "hogs")
            output = client.expect("up\n|session end").group(0).decode()
            running += output == "up\n"
            client.close()
        self.assertGreaterEqual(running, 8)
        output, raised = self.world.exec("1")
        self.assertTrue(raised and "session end" in output, output)
        self.assertEqual(self.sessions()["hogs"][1], running)
        files = self.world.connect(first=b"exec /files 1\nput 1 3\naxyz")
        files.expect(r"files 1\nok\n")
        self.assertEqual(self.ask("end/hogs"), ("", False))
        self.assertEqual(self.world.exec("1"), ("1\n", False))
