"""Python's files change while its processes run (objects/world/python/installation.h)."""

import io
import os
import re
import tarfile

import world

PLACE = "usr/lib/eidolon/python"
LIBRARY = f"{PLACE}/lib/python{world.PYTHON}"
PROGRAM = f"{PLACE}/bin/python3"
NEW_PROCESS = "__import__('subprocess').getoutput('python3 -c \"import xmlrpc;print(xmlrpc.new)\"')"
# It answers each line with the value of that expression.
HELPER = """import subprocess
helper = subprocess.Popen([%r, "-uc", "while True: print(eval(input()))"], stdin=-1, stdout=-1,
                          text=True, bufsize=1)
def ask(text):
    print(text, file=helper.stdin)
    return helper.stdout.readline().strip()
ask(0)
"""
SEES_NEW = "hasattr(__import__('xmlrpc'), 'new')"
LOOP = """import control, os
@control.task(600000)
def scan(task): pass
"""
CRASH = "import ctypes; ctypes.CDLL(None)._exit(1)"


class Files(world.WorldTest):
    MEMORY_MIB = 192

    def request(self, word):
        client = self.world.connect(first=f"set {word}\n".encode())
        self.addCleanup(client.close)
        return client.read_to_end().decode()

    def install(self, with_program=True):
        self.assertEqual(self.request("python-retire"), "p 1\nx 0\n")
        files = {f"{LIBRARY}/xmlrpc/__init__.py": b"new = 'new'\n"}
        if with_program:
            with tarfile.open(os.path.join(world.BUILD, world.PYTHON_TAR)) as archive:
                files[PROGRAM] = archive.extractfile(PROGRAM).read()
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w", format=tarfile.GNU_FORMAT) as archive:
            for name, content in files.items():
                member = tarfile.TarInfo(name)
                member.size, member.mode = len(content), 0o755
                archive.addfile(member, io.BytesIO(content))
        self.world.bring(packed.getvalue())

    def report(self):
        """Whether the interpreters lack fixes, and how many other processes do."""
        minor, is_due, outdated = re.search(r"\nY (\d+) (\d) (\d+) ", self.world.look()).groups()
        self.assertEqual(f"3.{minor}", world.PYTHON)
        return is_due == "1", int(outdated)

    def freed_bytes(self, request):
        client = self.world.connect(first=request)
        self.addCleanup(client.close)
        return int(re.search(rb"\nY \d+ \d \d+ (\d+)\n", client.read_to_end())[1])

    def test_files_are_measured_only_on_request(self):
        self.assertEqual(self.freed_bytes(b"system 0\n"), 0)
        self.assertGreater(self.freed_bytes(b"system python\n"), 10 << 20)

    def count_retired(self):
        self.world.look()
        return int(self.world.value("len(__import__('os').listdir('/usr/lib/eidolon/retired'))"))

    def test_the_interpreter_keeps_its_files_and_a_new_process_gets_the_new_ones(self):
        self.assertEqual(self.report(), (False, 0))
        self.install()
        self.assertEqual(self.world.value(SEES_NEW), "False")
        self.assertEqual(self.world.value(NEW_PROCESS), "'new'")
        self.assertEqual(self.report(), (True, 0))

    def test_until_the_executable_is_replaced_a_new_process_gets_no_new_file(self):
        self.install(with_program=False)
        self.assertIn("AttributeError", self.world.value(NEW_PROCESS))
        self.install()
        self.assertEqual((self.world.value(NEW_PROCESS), self.count_retired()), ("'new'", 1))

    def test_a_control_loop_gets_an_interpreter_with_the_files_of_the_shared_one(self):
        self.install()
        self.run_source(LOOP, "loop")
        self.assertEqual(self.world.value(f"open('/proc/self/comm').read(), {SEES_NEW}", "loop"),
                         "('plant\\n', False)")

    def test_old_files_stay_for_a_process_through_two_changes_and_go_with_it(self):
        self.install()
        self.run_source(HELPER % "python3")
        self.install()
        self.assertEqual((self.report(), self.count_retired()), ((True, 1), 2))
        self.assertEqual(self.world.value(f"{SEES_NEW}, ask({SEES_NEW!r})"), "(False, 'True')")
        self.run_source("helper.kill(); helper.wait()")
        self.assertEqual((self.report(), self.count_retired()), ((True, 0), 1))

    def test_another_python_keeps_the_files_that_its_module_eidolon_imports(self):
        self.run_source(f"import shutil; shutil.copy('/{PROGRAM}', '/tmp/python3.99')\n"
                        + HELPER % "/tmp/python3.99")
        self.install()
        self.assertEqual(self.world.value(f"ask({SEES_NEW!r})"), "'False'")
        self.assertEqual(self.report(), (True, 0))

    def test_after_a_crash_the_interpreter_has_the_new_files_and_the_old_ones_are_gone(self):
        self.install()
        self.raises("has ended", CRASH)
        self.assertEqual(self.world.value(SEES_NEW), "True")
        self.assertEqual((self.report(), self.count_retired()), ((False, 0), 0))

    def test_no_file_is_removed_outside_an_upgrade(self):
        self.assertIn("no upgrade is under way", self.request("python-clear"))
        self.assertEqual(self.world.value(SEES_NEW), "False")
