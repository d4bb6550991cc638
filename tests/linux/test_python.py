"""The world's Python: what sessions share and have for themselves, and what no program can do to
the others. Sessions as such are tested in tests/world."""

from python_world import PythonTest, PythonWorld, ending_of
from session_client import begin_session
from sets import slow
from test_live_update import Renewing
from world import wait_until

WAITS = ("time.sleep(1000)", "threading.Event().wait()", "queue.Queue().get()",
         "socket.create_server(('127.0.0.1', 0)).accept()", "select.select([], [], [])",
         "asyncio.run(asyncio.sleep(1000))", "subprocess.run(['sleep', '1000'])",
         "while True: pass", "re.match('(a*)*b', 'a' * 99)", "7 ** 99999999")
STUBBORN = "print('begun')\nwhile True:\n try:\n  while True:\n   try: time.sleep(9)\n" \
           "   except BaseException: pass\n except BaseException: pass"


class Modules(PythonTest):
    def test_a_program_that_runs_anew_finds_its_modules_and_its_logging_anew(self):
        source = ("import helper, logging, queue\n"
                  "logging.basicConfig(level=logging.INFO, format=helper.FORM)\n"
                  "logging.info(hasattr(queue, 'Queue'))")
        for form in ("one %(message)s", "other %(message)s"):
            self.world.put({"/programs/p/helper.py": f"FORM = {form!r}"})
            self.prints(source, form % {"message": "True\n"})
        self.world.put({"/programs/p/queue.py": "", "/programs/p/textwrap.py": "OWN = 1"})
        self.prints(source + "\nimport textwrap; print(textwrap.OWN)", "other False\n1\n")
        self.assertEqual(self.world.value("__import__('queue').Queue.__name__"), "'Queue'")

    def test_sessions_share_the_librarys_classes_and_keep_their_own_surroundings(self):
        self.run_source("import decimal, io, os, sys\nroot.price = decimal.Decimal('1.10')\n"
                        "os.chdir('/tmp'); sys.path.append('/a'); sys.stdout = io.StringIO()", "a")
        self.assertEqual(self.run_source(
            "import decimal, os, sys\n"
            "print(type(root.price) is decimal.Decimal, os.getcwd(), '/a' in sys.path)", "b"),
            "True / False\n")
        self.assertEqual(self.run_source("print(1); os.system('pwd')", "a"), "/tmp\n")

    def test_the_default_timeout_of_sockets_is_each_sessions_own(self):
        tell = ("import socket\nserver = socket.create_server(('127.0.0.1', 0))\n"
                "client = socket.create_connection(server.getsockname())\n"
                "print(socket.getdefaulttimeout(), client.gettimeout(), "
                "server.accept()[0].gettimeout())")
        self.world.value("import socket; socket.setdefaulttimeout(60)", "one")
        self.assertEqual(self.world.value(tell, "one"), "60.0 60.0 60.0")
        self.assertEqual(self.world.value(tell, "other"), "None None None")

    def test_an_import_that_never_returns_holds_up_no_other_session(self):
        self.world.put({"/lib/loop.py": "import time\nprint('in')\ntime.sleep(1000)"})
        for name in ("a", "b"):
            self.world.start_exec("import loop", name).expect("in")

    def test_what_asyncio_logs_reaches_the_sessions_logging(self):
        self.run_source("import asyncio", "first")
        self.prints("import asyncio, logging\nlogging.basicConfig(format='mine: %(name)s')\n"
                    "asyncio.new_event_loop().call_exception_handler({'message': 'm'})",
                    "mine: asyncio\n")

    def test_the_library_with_its_extensions_is_there(self):
        self.prints("import bz2, ctypes, curses, dbm, hashlib, inspect, lzma, sqlite3, ssl, uuid\n"
                    "print(sqlite3.connect(':memory:').execute('select 6 * 7').fetchone(),\n"
                    "      ssl.create_default_context().verify_mode.name,\n"
                    "      ctypes.CDLL(None).abs(-3), inspect.getsource(uuid.uuid4)[:9])",
                    "(42,) CERT_REQUIRED 3 def uuid4\n")

    def test_venv(self):
        self.assertEqual(self.world.run("python3 -m venv --without-pip /srv/v"), "")
        self.assertEqual(self.world.run("/srv/v/bin/python -c 'import sys; print(sys.prefix)'"),
                         "/srv/v\n")


class Processes(PythonTest):
    def test_children_speak_to_the_client_of_their_program(self):
        self.prints("import multiprocessing as m, os, subprocess\n"
                    "def square(n): return n * n\n"
                    "if __name__ == '__main__':\n"
                    "    subprocess.run(['echo', 'child']); os.write(1, b'own\\n')\n"
                    "    with m.Pool(2) as pool: print(pool.map(square, range(4)))\n"
                    "    if os.fork() == 0: print('forked'); raise SystemExit(3)\n"
                    "    print(os.wait()[1] >> 8)",
                    "child\nown\n[0, 1, 4, 9]\nforked\n3\n")

    def test_another_user_needs_a_descriptor_to_write_to_the_session(self):
        self.prints("import ctypes, os\n"
                    "for closes in False, True:\n"
                    "    if os.fork() == 0:\n"
                    "        os.setuid(65534); closes and os.closerange(0, 3)\n"
                    "        os._exit(ctypes.CDLL(None).prctl(0x4549444f, 4, 1, b'hi\\n', 3))\n"
                    "    print(os.wait()[1] >> 8)",
                    "hi\n3\n255\n")

    def test_signals_and_the_end_of_a_process_concern_one_program(self):
        self.run_source("root.kept = [1]")
        self.prints("import atexit, os, signal\natexit.register(print, 'bye')\n"
                    "signal.signal(signal.SIGALRM, lambda *_: print('rings') or os._exit(4))\n"
                    "signal.setitimer(signal.ITIMER_REAL, 0.01); __import__('time').sleep(1000)",
                    "rings\nbye\n", status=4)
        self.prints("import os, time; os.kill(os.getpid(), 15); time.sleep(1000)", "", status=143)
        self.raises("--alone", "import os; os.execv('/bin/true', ['true'])")
        process = self.world.value("__import__('os').getpid()")
        self.world.run(f"sh -c 'kill {process}; kill -9 -1; kill -9 0'")
        self.assertEqual(self.world.value("root.kept"), "[1]")

    def test_alone_a_program_has_its_process(self):
        self.prints("import eidolon, os, sys\nprint(eidolon.node(), 'root' in dir(__builtins__))\n"
                    "os.execv('/bin/echo', ['echo', 'gone'])", "1 False\ngone\n", "run_alone")
        self.world.put({"/p.py": "import time\ntry: print('waits'); time.sleep(1000)\n"
                                 "except KeyboardInterrupt: print('caught')"})
        client = self.world.start_file("/p.py", "run_alone")
        client.expect("waits")
        client.send("\x03")
        self.assertEqual(ending_of(client), ("waits\ncaught\n", 0))

    def test_a_shell_may_have_the_name_main_unless_python_uses_it(self):
        self.run_source("used = 1", "other")
        for name, answer in ("main", "begun"), ("other", "found"):
            self.assertEqual(begin_session(self.world, name, "/bin/cat"), answer)
        self.raises("runs a Linux program", "1")
        self.prints("print(1)", "1\n")

    def test_an_interpreter_that_has_ended_is_told_of_and_starts_anew(self):
        prompt = self.world.session("other")
        self.run_source("root.note = 'stays'; root.number = 5; del root.number; variable = 1")
        self.raises("has ended with status 3", "import ctypes; ctypes.CDLL(None)._exit(3)")
        prompt.expect("has ended with status 3")
        prompt.send("root.keys()\n")
        prompt.expect(r"\['note'\]\n")


class Interrupts(PythonTest):
    def test_out_of_any_wait_while_others_are_answered(self):
        self.run_source("import asyncio, queue, re, select, socket, subprocess, threading, time")
        bystander = self.world.start_exec("time.sleep(1000)")
        for wait in WAITS:
            with self.subTest(wait):
                client = self.world.start_exec(f"print('begun')\n{wait}")
                client.expect("begun")
                self.assertEqual(self.world.value("6 * 7"), "42")
                client.send("\x03")
                self.assertRegex(ending_of(client)[0], r"KeyboardInterrupt\n$")
        self.assertEqual(bystander.nothing_comes(0), b"")
        self.assertNotIn("sleep 1000", self.world.run("ps"))

    def test_a_session_ends_whatever_it_catches_and_has_started(self):
        client = self.world.start_exec(
            "import subprocess, threading, time\nchild = subprocess.Popen(['sleep', '1000'])\n"
            f"threading.Thread(target=exec, args=({STUBBORN!r}, globals())).start()\n{STUBBORN}",
            "s")
        client.expect("begun")
        self.run_source("import eidolon; eidolon.stop('s')")
        self.assertEqual(self.world.value("eidolon.sessions()"), "['main']")
        self.assertNotIn("sleep 1000", self.world.run("ps"))


class Memory(PythonTest):
    def test_who_takes_all_gets_an_error_and_others_go_on(self):
        prompt = self.world.session("other")
        for piece in ("bytearray(1 << 20)", "[None] * 3", "bytes(1 << 16)", "str(len(all))"):
            with self.subTest(piece):
                self.raises("MemoryError", f"all = []\nwhile True: all.append({piece})", "greedy")
                prompt.send("sum([1] * 10000)\n")
                prompt.expect("10000\n")
                self.prints("import json; print(json.dumps([1]))", "[1]\n")
                self.assertEqual(self.world.run("echo shell"), "shell\n")
                self.run_source("del all", "greedy")
        self.assertEqual(self.world.value("len(bytearray(16 << 20))"), str(16 << 20))

    def test_sessions_that_have_ended_leave_nothing(self):
        def used():
            for _ in range(20):
                self.prints("import logging, random, threading; data = [0] * 10000", "")
            return int(self.world.value("(__import__('gc').collect(), "
                                        "__import__('sys').getallocatedblocks())[1]"))
        before = used()
        self.assertLess(used() - before, 200)

    @slow
    def test_a_larger_world_has_more_for_objects(self):
        free = []
        for mib in (128, 192, 256):
            other = PythonWorld(mib)
            self.addCleanup(other.stop)
            free.append(int(other.value("int.__sub__(*__import__('eidolon').memory()[:2])")))
        self.assertEqual(free, sorted(free))

    def test_a_world_at_rest_has_no_deadline(self):
        prompt = self.world.session()
        prompt.send("import asyncio, time; time.sleep(1000)\n\x03")
        prompt.expect("KeyboardInterrupt\n>>> $")
        wait_until(self.world.is_idle, "nothing is due")


class Renewal(Renewing, PythonTest):
    MEMORY_MIB = 512  # `world_run` looks through the state of such a one

    def test_prompts_and_programs_go_on_under_new_code(self):
        prompt = self.world.session("typed")
        prompt.send("x = 6\n")
        prompt.expect(">>> $")
        waiting = "import time\nprint('begun')\nwhile 'go' not in root: time.sleep(0.01)\nprint(1)"
        self.world.put({"/p.py": waiting})
        clients = [self.world.start_exec(waiting), self.world.start_file("/p.py")]
        left = self.world.start_file("/p.py")
        for client in (*clients, left):
            client.expect("begun")
        left.close()
        self.assert_state_points_to_no_code()
        self.run_source("root.go = True")
        for client in clients:
            self.assertEqual(ending_of(client), ("begun\n1\n", 0))
        prompt.send("x * 7\n")
        prompt.expect("42\n")
        self.world.connect(first=f"session {left.session}\n".encode()).expect("begun\n1\n>>> $")
