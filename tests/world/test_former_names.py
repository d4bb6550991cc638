"""Names of MicroPython that programs of earlier releases use. STRUCTURES, TEXTS and STREAMS
print the same in its worlds."""

from world import WorldTest

PLAIN = ("array asyncio binascii collections errno hashlib heapq io json os platform random re "
         "select socket struct sys time").split()

STRUCTURES = """
import uctypes as u
PAIR = {'a': u.UINT8 | 0, 'b': u.INT16 | 2}
ALL = {'word': u.UINT16 | 0, 'signed': u.INT32 | 4, 'real': u.FLOAT32 | 8,
       'bits': u.BFUINT16 | 2 | 4 << u.BF_POS | 6 << u.BF_LEN,
       'raw': (u.ARRAY | 12, u.UINT8 | 2), 'words': (u.ARRAY | 14, u.UINT16 | 2),
       'pair': (18, PAIR), 'pairs': (u.ARRAY | 22, 2, PAIR)}
for layout in u.LITTLE_ENDIAN, u.BIG_ENDIAN:
    memory = bytearray(32)
    s = u.struct(u.addressof(memory), ALL, layout)
    s.word, s.signed, s.real, s.bits = 0x11234, -2, 1.5, 0x7f
    s.raw[1], s.words[1], s.pair.b, s.pairs[1].a = 7, 0x809, -3, 5
    print(memory.hex(), u.sizeof(s))
    print(s.word, s.signed, s.real, s.bits, list(s.raw), s.words[1], s.pair.b, s.pairs[1].a)
place = bytearray(u.addressof(memory).to_bytes(8, 'little'))
print(u.struct(u.addressof(place), {'to': (u.PTR | 0, u.UINT8)}).to[1], u.sizeof(ALL))
print(u.bytes_at(u.addressof(b'abc'), 2), u.FLOAT64, u.INT64, u.PTR, u.ARRAY)
"""
STRUCTURES_PRINT = """\
3412f003feffffff0000c03f0007000009080000fdff00000000050000000000 30
4660 -2 1.5 63 [0, 7] 2057 -3 5
123403f0fffffffe3fc000000007000008090000fffd00000000050000000000 30
4660 -2 1.5 63 [0, 7] 2057 -3 5
52 32
b'ab' -134217728 939524096 536870912 -1073741824
"""

TEXTS = """
import usocket
server = usocket.socket(); server.bind(('127.0.0.1', 9000)); server.listen()
near = usocket.socket(); near.connect(('127.0.0.1', 9000))
near.write('f\\xfcr'); near.close()
print(server.accept()[0].read())
"""

STREAMS = """
import uasyncio
async def serve(reader, writer):
    writer.write('a')
    await writer.awritestr('b')
    await writer.awrite(b'xcdx', 1, 2)
    writer.close()
    await writer.aclose()
async def main():
    await uasyncio.start_server(serve, '127.0.0.1', 9000)
    reader, writer = await uasyncio.open_connection('127.0.0.1', 9000)
    print(await reader.read(-1))
uasyncio.run(main())
"""


class FormerNamesTest(WorldTest):
    def test_second_names_are_the_modules_of_the_plain_ones_in_each_session(self):
        source = "".join(f"import u{name}, {name}; assert u{name} is {name}\n" for name in PLAIN)
        for session in "one", "other":
            self.run_source(source + "import lwip; assert lwip is socket", session)
        self.assertEqual(self.world.value("from utime import ticks_diff; print(ticks_diff(5, 3))"),
                         "2")
        self.raises("ModuleNotFoundError", "import umath")

    def test_module_of_ones_own_comes_first_and_may_add_to_one_by_its_second_name(self):
        self.run_source("root['utime.py'] = 'mine = 1'\n"
                        "root['json.py'] = 'from ujson import *\\nmore = 2'")
        source = "import utime, json; print(utime.mine, json.more, json.dumps([3]))"
        self.assertEqual(self.run_source(source, "new"), "1 2 [3]\n")

    def test_second_names_go_along_to_a_plants_process(self):
        before = self.world.value("import os, utime, urandom; print(os.getpid())")
        self.run_source("import control\n@control.task(60000)\ndef scan(t): pass")
        self.assertNotEqual(self.world.value("os.getpid()"), before)
        self.run_source("import time, random; assert (utime, urandom) == (time, random)")

    def test_sockets_and_streams_write_texts(self):
        self.assertEqual(self.run_source(TEXTS), "b'f\\xc3\\xbcr'\n")
        self.run_source("server.close()")
        self.assertEqual(self.run_source(STREAMS.replace("9000", "9001")), "b'abcd'\n")

    def test_structures_lie_over_memory(self):
        self.assertEqual(self.run_source(STRUCTURES), STRUCTURES_PRINT)

    def test_files_are_listed_and_executed(self):
        self.run_source("root.d = Directory(); root.d.sub = Directory(); root.d.f = 'x = 42'")
        source = "import os; execfile('d/f'); print(x, sorted(e[:2] for e in os.ilistdir('d')))"
        self.assertEqual(self.run_source(source), "42 [('f', 32768), ('sub', 16384)]\n")

    def test_memory_is_told_and_its_knobs_may_be_turned(self):
        source = ("import gc, micropython as m\nprint(gc.threshold(), m.opt_level())\n"
                  "gc.threshold(4096); m.opt_level(0); m.mem_info()")
        self.assertRegex(self.run_source(source), r"(?s)^-1 0\n.*GC: total: \d+, used: \d+, free")
