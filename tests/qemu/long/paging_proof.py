"""Three nodes of 256 MiB hold 4 GiB of files and a PostgreSQL database larger than their RAM,
through kills, lost disks, power failures and a rewind: a part of `make test-long`.

    EIDOLON_FILES_MIB   the files (4096); each disk takes about 1.5 GiB more on this machine
    EIDOLON_SCALE       pgbench's scale, 15 MiB each (20)
    EIDOLON_KILLS       of the leader (50); a lost disk follows every 25, a power failure every 10
    EIDOLON_NODE_MIB    the nodes' memory (256)
"""

import os
import time

import faults
import large_files
from servers_faults import ANSWERS, PAUSE_S, ServersCase

FILES_MIB = int(os.environ.get("EIDOLON_FILES_MIB", "4096"))
SCALE = int(os.environ.get("EIDOLON_SCALE", "20"))
KILLS = int(os.environ.get("EIDOLON_KILLS", "50"))
NODE_MIB = int(os.environ.get("EIDOLON_NODE_MIB", "256"))
PACKAGES = ("postgresql", "redis-server")  # the Debian that the benchmarks cache, too
FILES = {f"/data-{at}": min(256, FILES_MIB - at) for at in range(0, FILES_MIB, 256)}


def schedule():
    for number in range(KILLS):
        yield faults.kill
        if number % 25 == 0:
            yield faults.lose_disk
        if number % 10 == 0:
            yield faults.lose_power


class PagingProof(ServersCase):
    def note(self, text):
        print(f"    {time.monotonic() - self.began:.0f} s: {text}", flush=True)

    def strike_all(self, insert, bank):
        """Returns how many inserts were acknowledged."""
        client = faults.Client("PostgreSQL", insert, PAUSE_S)
        crowd = faults.Client("pgbench", bank, PAUSE_S)
        kinds = list(schedule())
        try:
            faults.strike(self.servers, len(kinds), [client], ANSWERS, [crowd], kinds,
                          recovery_s=large_files.patience_s(FILES_MIB + 1024))
        finally:
            client.close()
            crowd.close()
        client.check()
        crowd.check()
        return client.count

    def verify_database(self, inserts):
        self.assertEqual(int(self.query("select count(*) from told")), inserts)
        self.assertEqual(int(self.query("select count(*) from pgbench_history")), self.transactions)
        self.assertEqual(
            self.query("select count(*) || ' ' || sum(abalance) from pgbench_accounts"),
            f"{SCALE * 100_000} " + self.query("select sum(delta) from pgbench_history"))

    def test_nothing_is_lost(self):
        self.began = time.monotonic()
        self.start_servers("postgres", packages=PACKAGES, memory=NODE_MIB,
                           size=f"{2 * FILES_MIB + 8192}M")
        cluster = self.servers
        self.query = self.database()
        insert, bank = self.postgres(), self.bank(SCALE, seconds=10)
        database_mib = int(self.query("select pg_database_size('postgres')")) >> 20
        self.assertGreater(database_mib, 14 * SCALE)
        self.note(f"a database of {database_mib} MiB on nodes of {NODE_MIB}")
        for path, mib in FILES.items():
            large_files.write(cluster, path, mib)
            self.note(f"{path} is written")
        cluster.wait_ok(large_files.patience_s(FILES_MIB))

        inserts = self.strike_all(insert, bank)
        self.verify_database(inserts)
        self.note(f"{inserts} inserts and {self.transactions} transactions of pgbench are there")

        cluster.command("history", "keep", "whole")
        self.query("drop table told, pgbench_accounts")
        self.shell("rm", "/data-0")
        cluster.command("rewind", "whole", "--yes")
        self.query = self.database()
        self.verify_database(inserts)
        for path, mib in FILES.items():
            large_files.verify(cluster, path, mib)
        self.note(f"after a rewind, the database and {FILES_MIB} MiB of files are intact")
        cluster.wait_ok()
        scrubbed = cluster.command("scrub", timeout_s=large_files.patience_s(FILES_MIB + 1024))
        self.assertEqual(scrubbed.count("repaired: 0, lost: 0"), 3, scrubbed)
        self.note("all disks are whole")
