"""The world's Python draws other random numbers in a new history (objects/python/entropy.c)."""

from test_control_process import IDLE, PlantTest

# A twin has the same state, and keeps it: it draws what the former history would have drawn.
TWINS = """
import copy, random
own, chosen = random.Random(), random.Random(7)
generators = random._inst, own, chosen
twins = list(map(copy.copy, generators))
def repeats():
    return [one.getrandbits(64) == twin.getrandbits(64) for one, twin in zip(generators, twins)]
"""
FORK = """
import os
go, told = os.pipe(), os.pipe()
if os.fork() == 0:
    random.seed(1)
    twins[0].setstate(random.getstate())
    os.write(told[1], b"!")
    os.read(go[0], 1)
    os.write(told[1], b"%r" % repeats())
    os._exit(0)
os.read(told[0], 1)
"""
# world_run cannot go back; tests/qemu/backup/test_random_numbers.py compares the bytes.
IS_STATELESS = """
import ctypes, _hashlib
crypto = ctypes.CDLL("libcrypto.so.3")
crypto.RAND_get_rand_method.restype = crypto.RAND_OpenSSL.restype = ctypes.c_void_p
print(crypto.RAND_get_rand_method() != crypto.RAND_OpenSSL())
"""


class EntropyTest(PlantTest):
    def assert_reseeds(self, name):
        self.assertEqual(self.world.value("repeats()", name), "[True, True, True]")
        self.world.command("history 7")
        self.assertEqual(self.world.value("repeats()", name), "[False, False, True]")

    def test_generators_are_reseeded_unless_their_seed_was_chosen(self):
        self.run_source(TWINS)
        self.assert_reseeds("main")

    def test_so_are_those_of_a_control_loop(self):
        self.plant(IDLE)
        self.assertTrue(self.has_parted())
        self.plant(TWINS)
        self.assert_reseeds("plant")

    def test_so_are_those_of_a_fork_even_with_a_chosen_seed_of_the_module(self):
        self.run_source(TWINS + FORK)
        self.world.command("history 7")
        self.run_source("os.write(go[1], b'!')")
        self.assertEqual(self.world.value("os.read(told[0], 99)"), "b'[False, False, True]'")

    def test_a_failover_reseeds_nothing(self):
        self.run_source(TWINS)
        self.world.command("resume")
        self.assertEqual(self.world.value("repeats()"), "[True, True, True]")

    def test_openssl_draws_from_the_node_even_before_ssl_is_imported(self):
        self.assertEqual(self.world.value(IS_STATELESS), "True")
        self.run_source("import ssl; ssl.RAND_add(b'x', 1.0); large = ssl.RAND_bytes(1 << 20)")
        self.assertEqual(self.world.value("ssl.RAND_status(), len(set(large[-9999:]))"),
                         "(True, 256)")
