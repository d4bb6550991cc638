"""A fatal signal in the world's Python costs only its program (objects/python/crashes.h).

tests/qemu/system/test_python_loss.py has the crashes that end the interpreter."""

import signal
import textwrap

from python_world import PythonTest

NULL = "import ctypes; ctypes.string_at(0)"
OVERFLOW = ("import itertools; parts = []; parts += [itertools.chain.from_iterable(parts)]; "
            "next(parts[0])")
ALLOCATING_OVERFLOW = "import json, sys; sys.setrecursionlimit(10**8); json.loads('[' * 10**6)"
TRUNCATED = ("import mmap; file = open('/tmp/m', 'w+b'); file.truncate(8192); "
             "view = mmap.mmap(file.fileno(), 8192); file.truncate(0); view[5000]")
CRASHES = ((NULL, signal.SIGSEGV), (OVERFLOW, signal.SIGSEGV), (TRUNCATED, signal.SIGBUS),
           ("import ctypes; ctypes.CDLL(None).abort()", signal.SIGABRT),
           ("import os; os.abort()", signal.SIGABRT),
           ("import ctypes; ctypes.CDLL(None).strlen(None)", signal.SIGSEGV),
           ("import faulthandler; faulthandler.enable(); faulthandler._sigfpe()", signal.SIGFPE),
           ("import os, time; os.kill(os.getpid(), 11); time.sleep(1000)", signal.SIGSEGV))


class Crashes(PythonTest):
    def setUp(self):
        super().setUp()
        self.run_source("root.kept = [1]; variable = 2")

    def crash(self, source, number=signal.SIGSEGV):
        """Returns what the program has printed."""
        self.world.put({"/programs/p/main.py": textwrap.dedent(source)})
        output, status = self.world.run_file("/programs/p/main.py")
        self.assertEqual(status, 128 + number, output)
        self.assertIn(f"(signal {int(number)})\n", output)
        self.assertEqual(self.world.value("root.kept, variable"), "([1], 2)")
        return output

    def test_each_ends_its_program_with_a_traceback(self):
        for source, number in CRASHES:
            with self.subTest(source):
                output = self.crash(f"def inner():\n    {source}\ninner()\nprint('after')", number)
                self.assertIn('File "/programs/p/main.py", line 2, in inner\n', output)
                self.assertNotIn("after", output)

    def test_one_in_a_thread_ends_all_threads_of_its_program(self):
        for source in NULL, OVERFLOW:
            with self.subTest(source):
                output = self.crash(f"""
                    import threading, time
                    def inner():
                        {source}
                    threading.Thread(target=time.sleep, args=[1000]).start()
                    thread = threading.Thread(target=inner)
                    thread.start(); thread.join(); print('after')""")
                self.assertEqual(output.count("Traceback"), 1, output)
                self.assertNotIn("after", output)
                self.wait_value("len(__import__('_sessions').session.jobs)", "1")

    def test_one_in_a_thread_of_an_extension_ends_its_program(self):
        self.crash("""
            import ctypes, time
            libc = ctypes.CDLL(None)
            libc.pthread_create(ctypes.byref(ctypes.c_long()), None, libc.strlen, None)
            time.sleep(1000)""")

    def test_a_prompt_keeps_its_variables_and_threads(self):
        prompt = self.world.session("other")
        prompt.send("import threading; go = threading.Event()\n"
                    "threading.Thread(target=lambda: go.wait() and print(6 * 7)).start()\n")
        prompt.send(f"fatal = type('A', (), {{'__str__': lambda _: exec({NULL!r})}})()\n")
        for _ in range(6):
            prompt.send("print('be' + 'gun', fatal)\n")
            prompt.expect(r"(?s)begun .*Segmentation fault")
        prompt.send("go.set()\n")
        prompt.expect("42")

    def test_a_module_that_crashes_can_be_imported_again(self):
        self.world.put({"/lib/fragile.py": f"if 'fixed' not in root: {NULL}\nword = 'whole'"})
        self.raises("Segmentation fault", "import fragile")
        self.run_source("root.fixed = True; import fragile")
        self.assertEqual(self.world.value("fragile.word"), "'whole'")

    def test_its_ports_become_free_but_its_classes_keep_their_globals(self):
        self.crash(f"import socket\nserver = socket.create_server(('', 8001))\n{NULL}")
        self.wait_value("__import__('socket').socket().connect_ex(('127.0.0.1', 8001)) != 0")
        self.crash(f"word = 'stays'\nroot.tell = lambda: word\n{NULL}")
        self.wait_value("len(__import__('_sessions').jobs.sessions)", "1")
        self.assertEqual(self.world.value("root.tell()"), "'stays'")

    def test_a_crash_loop_uses_up_neither_threads_nor_memory(self):
        used = "__import__('eidolon').memory()[1]"
        self.raises("Segmentation fault", OVERFLOW)
        before = int(self.world.value(used))
        for _ in range(60):
            self.raises("Segmentation fault", NULL)
        self.assertLess(int(self.world.value(used)) - before, 2 << 20)

    def test_an_overflow_is_contained_wherever_it_strikes(self):
        """With a collection at each step it would otherwise strike inside one."""
        self.crash(f"import gc, threading; gc.set_threshold(1); threading.stack_size(1 << 18)\n"
                   f"threading.Thread(target=exec, args=[{ALLOCATING_OVERFLOW!r}, {{}}]).start()\n"
                   "threading.Event().wait()")

    def test_a_child_process_dies_as_usual(self):
        self.prints(f"import os\nif not os.fork():\n    {NULL}\nprint(os.wait()[1] & 127)", "11\n")

    def test_execve_cannot_replace_the_interpreter(self):
        self.prints("import ctypes; print(ctypes.CDLL(None).execl(b'/bin/true', b'true', None))",
                    "-1\n")
