"""The examples of objects/examples call and serve in a world, on this machine's runtimes."""

import json
import os
import shutil
import subprocess
import tempfile

import c_objects
import lab
import runtimes
import system_files
from c_objects import EXAMPLES
from lab import FAILED, ROOT
from runtimes import LIBRARIES, files
from sets import release

GSON = "/usr/share/java/gson.jar"
TALLY = """
class Tally:
    def add(self, amount): return 40 + amount
root.tally = Tally()
"""


@release
class Languages(lab.TestCase):
    @classmethod
    def setUpClass(cls):
        subprocess.run([f"{ROOT}/third-party/setup.sh", "packages-languages"], check=True)

    def setUp(self):
        self.place = tempfile.mkdtemp(prefix="eidolon-")
        self.addCleanup(shutil.rmtree, self.place)
        self.app = f"{self.place}/app"
        os.mkdir(self.app)

    def start(self, paths):
        cluster = self.cluster(nodes=1, system=runtimes.system(paths, self.app))
        cluster.execute(TALLY)
        return cluster

    def check_serves(self, cluster, command):
        c_objects.serve(cluster, command, "/counter", deadline_s=300, pause_s=5)
        self.assertEqual(cluster.command("shell", "--", "stat", "-c", "%a", "/counter"), "600\n")
        self.assertEqual(cluster.command("call", "/counter", "add", 5), "5\n")
        for words in ["add", "five"], ["fly"]:
            self.assertExit(cluster.try_command("call", "/counter", *words), FAILED)
        self.assertEqual(cluster.execute("print(root.counter.add(1), root.counter.count)"), "6 6\n")
        shown = json.loads(cluster.command("object", "show", "/counter", "-o", "json"))
        self.assertEqual((shown["class"], shown["values"]), ("Counter", {"count": 6}))
        cluster.stop()
        cluster.start()
        self.assertEqual(cluster.command("call", "/counter", "add", 1), "7\n")

    def check(self, command, paths):
        cluster = self.start(paths)
        call = ["shell", "--", *command.split(), "/tally", "add"]
        self.assertEqual(cluster.command(*call, "[2]"), "42\n")
        self.assertExit(cluster.try_command(*call, '["two"]'), 1, "unsupported operand")
        self.check_serves(cluster, command)

    def test_python_of_the_distribution(self):
        shutil.copy(f"{EXAMPLES}/counter.py", self.app)
        loaded = system_files.said(
            "/usr/bin/python3", "-ISc", "import collections.abc, contextlib, json, opcode, sys, "
            "importlib.util, importlib.machinery, queue, select, binascii, math, __future__\n"
            "import bisect\n"
            "print(*(getattr(module, name, None) for module in sys.modules.values()"
            " for name in ('__file__', '__cached__')))")
        program = os.path.realpath("/usr/bin/python3")
        self.check(f"{program} /app/counter.py", files(program, *loaded.split()))

    def test_ruby(self):
        shutil.copy(f"{EXAMPLES}/counter.rb", self.app)
        loaded = system_files.said("/usr/bin/ruby", "--disable-gems", "-rjson", "-rsocket", "-e",
                                   "puts $LOADED_FEATURES")
        self.check("ruby --disable-gems /app/counter.rb", files("/usr/bin/ruby", *loaded.split()))

    def test_java(self):
        subprocess.run(["javac", "-cp", GSON, "-d", self.app, f"{EXAMPLES}/Counter.java"],
                       check=True)
        self.check(f"/app/java/bin/java -Xint -Xmx32m -cp {GSON}:/app Counter",
                   files(GSON) | runtimes.java(self.app))

    def test_c_sharp(self):
        subprocess.run(["mcs", "-r:System.Json", f"-out:{self.app}/Counter.exe",
                        f"{EXAMPLES}/Counter.cs"], check=True)
        assemblies = ("System", "System.Core", "System.Json", "System.Configuration", "System.Xml")
        self.check("mono /app/Counter.exe", files(
            "/usr/bin/mono", "/etc/mono/**", "/usr/lib/libmono-native.so",
            "/usr/lib/mono/4.5/mscorlib.dll*",
            *(f"/usr/lib/mono/gac/{name}/*/*.dll" for name in assemblies)))

    def test_c_is_compiled_inside_the_world(self):
        """With the files of Debian's gcc, pkgconf and libjansson-dev."""
        for source in c_objects.COUNTER, c_objects.CALLER:
            shutil.copy(source, self.app)
        headers = system_files.said("/usr/bin/gcc", "-M",
                                    f"{ROOT}/objects/programs/libeidolon/eidolon.h")
        cluster = self.start(runtimes.gcc() | files(
            "/usr/bin/pkg-config", *(word for word in headers.split() if word.startswith("/usr/")),
            f"{LIBRARIES}/libjansson.so*", f"{LIBRARIES}/pkgconfig/jansson.pc"))
        for name in "counter", "caller":
            cluster.command("shell", "--", "sh", "-c", f"gcc /app/{name}.c -o /app/{name} "
                            "$(pkg-config --cflags --libs eidolon)")
        self.assertEqual(cluster.command("shell", "--", "/app/caller", "/tally"), "41\n")
        self.check_serves(cluster, "/app/counter")
