"""Values and containers keep what they share; texts and bytes of `root` are files."""
import _thread
import array
import collections
import os

lab = root.lab = Directory()  # noqa: F821
lab.inner = Directory()  # noqa: F821
lab.inner.up = lab
lab["notes.txt"] = "grün ☃\n"
lab.inner.bytes, lab.ascii = bytes(range(256)) * 300, b"plain"
lab.long = "0123456789abcdef" * 5000
lab.numbers = [0, -1, 2 ** 62, -2 ** 100, 0.1, -0.0, float("inf"), 3 + 4j, True, None, ...]
lab.many = list(range(20000))
lab.loop = [1, (2, [])]
lab.loop[1][1].append(lab.loop)
root.run = [lab.loop]  # noqa: F821
apart = Directory()  # noqa: F821
apart.text = "no file"
order = {"z": 1, "a": 2, (1, (2, "x")): 3, None: 4}
others = [collections.OrderedDict([("b", 1), ("a", 2)]), collections.deque((1, 2, 3), 5),
          array.array("d", [1.5, -2.0]), bytearray(b"abc"), range(2, 20, 3), {1, 2},
          frozenset([(1, frozenset([3]))]), "", b""]
lock, mark = _thread.allocate_lock(), object()
marks = {mark: mark}
chain = globals()[5] = None
for link in range(1500):
    chain = (link, chain)


def check():
    print(lab.inner.up is lab, lab.keys(), lab.numbers, lab.many == list(range(20000)), lab.ascii)
    print(open("/lab/notes.txt").read(), os.stat("/lab/inner/bytes").st_size, len(lab.long))
    print(lab.inner.bytes == bytes(range(256)) * 300, apart.text, order, others)
    print(lab.loop[1][1][0] is lab.loop is root.run[0], marks[mark] is mark)  # noqa: F821
    rest, count = chain, 0
    while rest:
        rest, count = rest[1], count + rest[0]
    print(lock.acquire(False), lock.locked(), count)
