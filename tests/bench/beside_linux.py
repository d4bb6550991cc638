"""The same programs in a world and in a Linux guest, or in an earlier release: `make bench-peers`.

Both sides run at once and take turns, so that a drift of the machine's speed affects them alike.
They must print the same. The first run is not counted, as QEMU translates the code during it.
"""

import contextlib
import statistics
import tempfile
from unittest import mock

from shells import Cost, in_guest, in_world, root_file_system  # first: it finds tests/qemu

import compat
import earlier_releases
import lab

SQL = """create table t(a, b); create index i on t(a);
    with recursive c(x) as (select 1 union all select x + 1 from c limit 50000)
    insert into t select x * 2654435761 % 1000003, printf('%080d', x) from c;
    select count(*), sum(a) from t"""
IMPORTS = "json, asyncio, logging, argparse, decimal, http.client, unittest"
PROGRAMS = {
    "150,000 random writes in 32 MiB": "microbench scatter 150000",
    "xz -6 of 0.4 MB": "microbench text 20000 | xz -6 | md5sum",
    "sort of 4 MB": "sort -S 32M text | md5sum",
    "Python with seven imports": f"python3 -c 'import {IMPORTS}'",
    "SQLite inserts 50,000 rows": f'sqlite3 db "{SQL}"; rm db',
    "... with a large cache": f'sqlite3 db "pragma cache_size = -65536; {SQL}"; rm db',
    "a script of 60 processes": "for i in $(seq 12); do echo $(basename /a/b$i) $(expr $i + 1) "
                                "| sed s/b/c/ | grep c; done | md5sum",
    "80 times fork and exec": "microbench spawn 80",
    "32,768 anonymous page faults": "microbench touch 4",
    "64 MiB by loopback TCP": "microbench loopback 64",
    "10,000 round trips by pipe": "microbench pipe 10000",
    "15,000 between threads": "microbench threads 15000",
    "400,000 null system calls": "microbench null 400000",
    "1,000 small files": "microbench files 1000",
}
PDF = ("microbench text 200 >page.txt; soffice --headless --convert-to pdf page.txt >log 2>&1; "
       "grep -c %%EOF page.pdf; rm page.pdf")
# LibreOffice tests its graphics at each start until the profile names its version, which a headless
# start never records. The test fills 16 bitmaps of 64 MiB.
SKIP_SELF_TEST = ("""sed -i '$i <item oor:path="/org.openoffice.Setup/Product">"""
                  """<prop oor:name="ooSetupLastVersion"><value>7.4</value></prop></item>' """
                  "~/.config/libreoffice/4/user/registrymodifications.xcu")
# A node that does not know that it is emulated isolates programs as it does under KVM.
AS_UNDER_KVM = lab.altered_hardware((r"(-cpu\n.*)", r"\1,tcg-cpuid=off"))
LARGE_FILE_MIB = 48
LARGE_FILE_RELEASE = "0.8.5"


def median_cost(costs):
    return Cost(*(None if None in values else statistics.median(values)
                  for values in zip(*costs, strict=True)))


def compare(peers, work, script, sides, runs):
    """Adds a row of medians. `sides` has two shells by their names, and ours is the second."""
    for shell in sides.values():
        shell.run(script)
    pairs = []
    for _ in range(runs):
        outputs, costs = zip(*(shell.measure(script) for shell in sides.values()), strict=True)
        if outputs[0] != outputs[1]:
            raise AssertionError(f"{work}: the outputs differ: {outputs}")
        pairs.append(costs)
    costs = dict(zip(sides, map(median_cost, zip(*pairs, strict=True)), strict=True))
    theirs, ours = costs.values()
    times = "  ".join(f"{name} {cost.processor_s:5.2f} s" for name, cost in costs.items())
    ratio = ours.processor_s / theirs.processor_s
    peers.add("programs",
              f"{work:<32} {times}  ratio {ratio:5.2f} "
              f"(elapsed {ours.elapsed_s / theirs.elapsed_s:5.2f})  {ours.epochs} epochs, "
              f"{ours.write_faults} write faults, {ours.delta_bytes / 2**20:.1f} MiB of deltas",
              work=work, runs=runs, ratio=ratio,
              costs={name: cost._asdict() for name, cost in costs.items()})


@contextlib.contextmanager
def linux_and_world(part, environment=None):
    with (root_file_system(part) as system, in_guest(system) as linux,
          in_world(system, environment=environment) as world):
        method = world.cluster.status()["worlds"][0]["isolation_method"]
        yield {"Linux": linux, f"world ({method})": world}


def measure_programs(peers, environment=None):
    with linux_and_world("tools", environment) as sides:
        for shell in sides.values():
            shell.run("microbench text 200000 >text")
        for work, script in PROGRAMS.items():
            compare(peers, work, script, sides, 1 if peers.quick else 3)


def measure_libreoffice(peers):
    with linux_and_world("libreoffice") as sides:
        compare(peers, "LibreOffice makes a PDF", PDF, sides, 1 if peers.quick else 3)
        for shell in sides.values():
            shell.run(SKIP_SELF_TEST)
        compare(peers, "... without its self-test", PDF, sides, 1 if peers.quick else 3)


def measure_large_file(peers):
    """The file grows with each run: rewriting the same bytes would make no delta."""
    with contextlib.ExitStack() as stack:
        system = stack.enter_context(root_file_system())
        command = compat.released_command(stack.enter_context(tempfile.TemporaryDirectory()),
                                          earlier_releases.commits()[LARGE_FILE_RELEASE])
        with mock.patch.object(lab.Cluster, "program", command):
            earlier = stack.enter_context(in_world(system, 3))
        earlier.cluster.program = command
        sides = {LARGE_FILE_RELEASE: earlier, "this": stack.enter_context(in_world(system, 3))}
        compare(peers, f"three nodes write {LARGE_FILE_MIB} MiB",
                f"microbench write {LARGE_FILE_MIB} >>large", sides, 1 if peers.quick else 5)


MEASUREMENTS = [("linux-programs", measure_programs),
                ("linux-roots", measure_programs, AS_UNDER_KVM),
                ("linux-libreoffice", measure_libreoffice), ("large-file", measure_large_file)]
