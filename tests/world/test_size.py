"""Beside many objects that are served, a command costs no more than beside few."""

import re

from projects import ProjectTest, application
from test_joining import SCRIPTS

COUNT = 150_000
COUNTER_PAGES = COUNT * 128 // 4096  # each lies beside its key
SHOP = application("""
    converted = []
    class Till:
        __version__ = 1
    class Counter:
        __version__ = 1
        def __init__(self):
            self.count = 0
    class Shop:
        def __init__(self):
            self.counters, self.till = {}, Till()
        def fill(self, count):
            self.counters.update((f"k{key}", Counter()) for key in range(count))
        def add(self):
            return 1
    """)
MAIN = "import shop\nif 'shop' not in root: root.shop = shop.Shop()\n"
WATCH = """
import eidolon, gc, shop
def wholes(): return gc.get_stats()[2]["collections"]
before = wholes()
"""
LISTEN = "import socket\ndef listen(port): return socket.create_server(('', port))\n"


def with_upgrade(name, body):
    return SHOP.replace(f"{name}:\n    __version__ = 1", f"{name}:\n    __version__ = 2\n"
                        f"    def __upgrade__(self): {body}")


class SizeTest(ProjectTest):
    def setUp(self):
        """Each test makes its own world."""

    def start(self, count=COUNT, source=SHOP, **options):
        self.new_world(memory_mib=160, **options)
        self.deploy({"shop.py": source, "main.py": MAIN})
        self.call("/shop", "fill", count)
        self.run_source(WATCH)

    def check_no_full_collection(self):
        self.world.rest()
        self.check("wholes() - before", 0)

    def test_commands_leave_the_pages_of_the_objects_alone(self):
        self.start(carriers=0)
        self.world.command("watch")
        self.deploy({})
        self.deploy({"shop.py": SHOP.replace("return 1", "return 2")})
        self.assertEqual(self.deploy({"shop.py": with_upgrade("Till", "self.open = True")})[-18:],
                         "Till: 1 converted\n")
        self.deploy({"keep.py": "class Own: pass\nroot.own, counters = Own(), root.shop.counters"},
                    main="keep.py")
        self.check_no_full_collection()
        self.assertLess(self.world.stats()["pages_written"], COUNTER_PAGES)

    def test_session_that_ends_frees_its_ports(self):
        self.start(60_000)
        self.run_source(LISTEN + """
class Item:
    def method(self): pass
items, port = [Item() for _ in range(60_000)], listen(8001)
lost = [listen(8002), Item()]
lost.append(lost)
__import__("gc").collect(1)
del lost
""", "other")
        self.run_source("eidolon.stop('other')")
        self.check_no_full_collection()
        self.run_source(LISTEN + "listen(8001), listen(8002)")

    def test_low_memory_causes_a_full_collection(self):
        self.start(60_000)
        self.run_source("""
for _ in range(2 * eidolon.memory()[0] >> 22):
    cycle = [bytes(4 << 20), *[None] * 10_000]  # too long for a slice
    cycle.append(cycle)
    gc.collect(1)
""")
        self.check("wholes() > before")

    def test_garbage_is_not_converted(self):
        self.start(60_000)
        source = with_upgrade("Till", "converted.append(self is root.shop.till)")
        self.run_source("lost = shop.Till(); lost.own = lost; gc.collect(1); del lost")
        self.deploy({"shop.py": source.replace("self is root.shop.till", "vars(self)")})
        self.check_no_full_collection()
        self.run_source("lost = [shop.Till(), *[None] * 10_000]; lost.append(lost)\n"
                        "gc.collect(1); del lost")
        self.deploy({"shop.py": source.replace("= 2", "= 3")})
        self.check("shop.converted", [{}, True])

    def test_conversion_of_all_is_announced_and_creates_no_dicts(self):
        self.start(60_000)
        told = self.deploy({"shop.py": with_upgrade("Counter", "self.count += 1")})
        self.assertRegex(told, r"^calls wait for this conversion \(instances: 60000, values "
                               r"recorded for its undo: 6000\d\)\ndeployed")
        self.check_no_full_collection()
        self.check("{one.count for one in root.shop.counters.values()}, "
                   "sum(type(one) is dict for one in gc.get_referents(*root.shop.counters.values()"
                   ")) < 10", ({1}, True))

    def test_conversion_that_fills_the_memory_is_undone(self):
        self.start(60_000)
        self.refused({"shop.py": with_upgrade("Counter", "self.count = 1; "
                                              "converted.append([*range(300, 400)])")},
                     "MemoryError", "Nothing was deployed")
        self.check("{one.count for one in root.shop.counters.values()}, shop.converted", ({0}, []))

    def test_import_converts_no_garbage_and_needs_no_full_collection(self):
        self.start(10, SHOP + "import gc\nlost = Till(); lost.own = lost; gc.collect(1); del lost")
        for script in SCRIPTS.values():
            self.run_source(script, "export")
        lines = self.run_source(f"write_archive('{b'/shop'.hex()}')", "export")
        self.start(60_000, with_upgrade("Till", "converted.append(vars(self))"))
        for source in (SCRIPTS["restore"], SCRIPTS["archive"],
                       f"coming = ArchiveImport('{b'/old'.hex()}')",
                       *(f"coming.take('{piece}')" for piece in re.findall("^p (.*)", lines, re.M)),
                       "coming.finish([])"):
            self.run_source(source, "import")
        self.run_source("eidolon.stop('import')")
        self.check_no_full_collection()
        self.check("{type(one) for one in root.old.counters.values()} == {shop.Counter}")
        self.check("shop.converted", [{}])
