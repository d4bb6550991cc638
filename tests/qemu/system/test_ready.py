"""Small systems begin from one world, whose Python has started, and share nothing."""

import json
import os
import subprocess
from concurrent.futures import ThreadPoolExecutor

from lab import NOT_FOUND, OK, ROOT, Cluster, TestCase, eidolon
from sets import on_qemu, release

LOOK = """
import ctypes, eidolon, json, os, random, socket, ssl, time
def word(at):
    return ctypes.c_uint64.from_address(at).value
def port(kind):
    with socket.socket(type=kind) as unbound:
        unbound.bind(("", 0))
        return unbound.getsockname()[1]
libc = ctypes.CDLL(None)
libc.getauxval.restype = libc.pthread_self.restype = ctypes.c_uint64
secrets = {
    "hash of a new text": hash(str(7 ** 7)), "hash of an old one": hash("append"),
    "hash of bytes": hash(b"x"), "random": random.random(), "urandom": os.urandom(8).hex(),
    "OpenSSL": ssl.RAND_bytes(8).hex(), "AT_RANDOM": word(libc.getauxval(25)),
    "guard of stacks": word(libc.pthread_self() + 0x28),
    "guard of pointers": word(libc.pthread_self() + 0x30), "the personality's": word(GUARD),
    "ports": [port(socket.SOCK_STREAM), port(socket.SOCK_DGRAM)],
    "machine": open("/etc/machine-id").read(),
    "boot": open("/proc/sys/kernel/random/boot_id").read()}
print(json.dumps([secrets, time.time(), os.getpid(), socket.gethostname(), time.tzname[0],
                  eidolon.restored(), open("/etc/eidolon/environment").read()]))
"""


def address_of(variable):
    listed = subprocess.check_output(["nm", os.path.join(ROOT, "build", "linux.elf")], text=True)
    return next(int(line.split()[0], 16) for line in listed.splitlines()
                if line.endswith(f" {variable}"))


@on_qemu
@release
class Ready(TestCase):
    def test_two_that_are_made_at_once_bear_one_world_and_share_no_secret(self):
        cache, place = self.folder(), self.folder()
        zones = {"one": "Asia/Tokyo", "two": "UTC"}

        def create(name):
            return eidolon("create", os.path.join(place, name), "--nodes", 1, "--system", "small",
                           "--env", f"NAME={name}",
                           environment={"XDG_CACHE_HOME": cache, "TZ": zones[name]})

        with ThreadPoolExecutor() as pool:
            results = list(pool.map(create, zones))
        clusters = [Cluster(os.path.join(place, name)) for name in zones]
        for cluster, result in zip(clusters, results):
            self.assertExit(result, OK)
            self.addCleanup(self.remove_cluster, cluster)
        self.assertEqual(sorted("starting its Python" in one.stderr for one in results),
                         [False, True])
        self.assertEqual(len(os.listdir(os.path.join(cache, "eidolon", "worlds"))), 1)

        source = LOOK.replace("GUARD", str(address_of("__stack_chk_guard")))
        drawn = []
        for cluster, name, zone in zip(clusters, zones, ("JST", "UTC")):
            cluster.start()
            cluster.command("world", "isolation", "off")  # it reads the Linux layer's secrets
            secrets, now, process, *own = json.loads(cluster.command("exec", source))
            self.assertEqual(own, [name, zone, None, f"NAME={name}\n"])
            self.assertGreater(now, os.path.getmtime(f"{cluster.directory}/cluster") - 1)
            self.assertEqual(process, 2, "it is not the one that started ahead")
            with open(os.path.join(cluster.directory, "ssh", "known_hosts")) as known:
                secrets["ssh"] = known.read().split()[-1]
            self.assertEqual(cluster.command("ssh", "other", "--", "6 * 7"), "42\n")
            drawn.append(secrets)
        self.assertEqual([name for name in drawn[0] if drawn[0][name] == drawn[1][name]], [])

        cluster.command("exec", "print('ann:x:7:7::/:/bin/sh', file=open('/etc/passwd', 'a'))")
        self.assertExit(cluster.try_command("ssh", "ann", "--", "true"), NOT_FOUND, "no session")
