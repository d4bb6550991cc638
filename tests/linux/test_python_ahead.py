"""An interpreter that has started ahead of its world has another seed of hashes there."""

from linux_world import LinuxWorld
from python_world import PythonTest, PythonWorld

# Whatever can be reached is looked up by a copy that has no hash yet.
ALL_ARE_FOUND = """
import gc, sys, types
gc.unfreeze()
def copy(key):
    if type(key) in (str, bytes):
        return (key + key[:0].join([key, key]))[:len(key)]
    return tuple(map(copy, key)) if type(key) is tuple else key
seen, left, wrong, keys = {}, gc.get_objects(), [], 0
while left:
    one = left.pop()
    if id(one) in seen or one is seen or one is left:
        continue
    seen[id(one)] = one
    left += gc.get_referents(one)
    if type(one) is types.CodeType:
        left += [one.co_consts, one.co_names, one.co_name, one.co_filename]
    elif type(one) in (str, bytes, tuple, frozenset):
        try:
            same = frozenset(map(copy, one)) if type(one) is frozenset else copy(one)
            wrong += [one] * (hash(one) != hash(same))
        except TypeError:
            pass
    if isinstance(one, (dict, set, frozenset)):
        keys += len(one)
        left += one
        wrong += [key for key in list(one) if copy(key) not in one]
    elif hasattr(one, "__dict__"):
        left.append(one.__dict__)
print(wrong[:5], keys > 10000, sys.intern(copy("append")) is sys.intern("append"))
"""

# The C library calls at its exit what it has noted at the start, by guarded pointers.
ENDS_WELL = """
import ctypes, os
child = os.fork()
if child == 0:
    ctypes.CDLL(None).exit(7)
print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
"""


class AheadWorld(PythonWorld):
    """As `create` leads it: born with marks, Python starts ahead, then it has a cluster."""

    def __init__(self):
        LinuxWorld.__init__(self, None, memory_mib=128)
        self.start_ahead()
        self.waiting = self.look()
        self.command("history 2")


class Ahead(PythonTest):
    def setUp(self):
        self.world = AheadWorld()
        self.addCleanup(self.world.stop)

    def test_the_same_process_goes_on_and_finds_all_that_it_had_hashed(self):
        process = self.world.value("__import__('os').getpid()")
        self.assertRegex(self.world.waiting, rf"\nq {process} \d+ python3\n")
        self.prints(ALL_ARE_FOUND, "[] True True\n")
        self.prints(ENDS_WELL, "7\n")
        self.assertEqual(self.world.value("[__import__('eidolon').restored()]"), "[None]")
