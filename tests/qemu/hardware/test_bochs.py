"""A world moves from QEMU to Bochs and back. Bochs is an independent x86, and its serial port is as
slow as a physical one."""

import hashlib
import os
import pathlib
import re
import subprocess

from firmware import make_iso
from lab import DEGRADED, ROOT, TestCase, wait_until
from sets import release

BOCHS_S = 300
BURST_LINES = 100
CONFIGURATION = """
memory: guest=256, host=256
cpu: model=tigerlake, ips=50000000, reset_on_triple_fault=0
clock: sync=none, time0=utc
display_library: term
vga: extension=none
speaker: enabled=0
sound: driver=dummy
ata0-master: type=disk, path={cluster}/node1/disk.img, mode=flat
ata1-master: type=cdrom, path={iso}, status=inserted
boot: cdrom
com1: enabled=1, mode=file, dev=serial.log
log: bochs.log
panic: action=fatal
"""
# Each step hashes the previous one in other processes. Its state is only in the shell's memory.
CHAIN = f"""
n=0 sum=start
while :; do
    n=$((n + 1)) sum=$(echo $sum | sha256sum | cut -c1-64)
    echo "step $n $sum"
    if [ -z "$burst" ] && grep -q sha_ni /proc/cpuinfo; then
        burst=$(printf 'burst %060d\\n' $(seq {BURST_LINES}))
        echo "$burst"
    fi
    sleep 0.3
done > /dev/console
"""


def steps(log):
    return {int(number): digest for number, digest in re.findall(r"step (\d+) (\w+)\n", log)}


@release
class Bochs(TestCase):
    def run_bochs(self, cluster, is_done):
        """Run node 1 until its log `is_done`, then cut the power. Returns the log."""
        directory = pathlib.Path(cluster.directory).parent
        iso = make_iso(cluster, kernel=f"{ROOT}/build/tests/bochs_kernel.elf")
        (directory / "bochsrc").write_text(CONFIGURATION.format(iso=iso, cluster=cluster.directory))
        (directory / "debugger").write_text("continue\n")
        serial = directory / "serial.log"
        serial.touch()
        with open(directory / "output.log", "w") as output, subprocess.Popen(
                ["bochs-bin", "-q", "-f", "bochsrc", "-rc", "debugger"], cwd=directory,
                env={**os.environ, "TERM": "dumb"}, stdin=subprocess.PIPE, stdout=output,
                stderr=output) as bochs:
            try:
                wait_until(lambda: bochs.poll() is not None or is_done(serial.read_text()),
                           "the world computes on Bochs", BOCHS_S)
                self.assertIsNone(bochs.poll(), (directory / "output.log").read_text())
            finally:
                bochs.kill()
        os.remove(f"{cluster.directory}/node1/disk.img.lock")
        return serial.read_text()

    def test_bochs_continues_a_world_of_qemu_and_gives_it_back(self):
        cluster = self.cluster(nodes=1)
        cluster.execute(f"import subprocess; root.chain = subprocess.Popen({CHAIN!r}, shell=True)")
        wait_until(lambda: steps(cluster.log(1)), "the world computes on QEMU")
        cluster.stop()

        log = self.run_bochs(cluster, lambda log: len(steps(log.partition("burst")[2])) >= 6)
        on_bochs = steps(log)
        self.assertEqual([int(line) for line in re.findall(r"world: burst (\d+)\n", log)],
                         list(range(1, BURST_LINES + 1)))

        self.assertExit(cluster.try_command("start"), DEGRADED, "lacks")
        cluster.command("move", 1, "--force")
        wait_until(lambda: max(steps(cluster.log(1))) > max(on_bochs) + 2, "it computes again")
        on_qemu = steps(cluster.log(1))
        self.assertTrue(on_bochs.keys() - on_qemu.keys(), "QEMU repeated all steps of Bochs")
        chain = ["start"]
        for _ in range(max(on_qemu)):
            chain.append(hashlib.sha256(f"{chain[-1]}\n".encode()).hexdigest())
        for number, digest in {**on_qemu, **on_bochs}.items():
            self.assertEqual(digest, chain[number], number)
        self.assertEqual(cluster.execute("print(root.chain.poll())"), "None\n")
