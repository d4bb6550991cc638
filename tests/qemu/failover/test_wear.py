"""What a node writes to its disk, and what `status` says of that."""

import lab
from host_site import ECHO_PORT
from sets import slow

POLLS = 20


@slow
class Wear(lab.TestCase):
    def test_wear_status_counts_a_flush_and_a_block_for_each_reply(self):
        plant = self.cluster(nodes=1, system="small")
        plant.command("shell", "--", "sh", "-c",
                      f"setsid nc -ll -p {ECHO_PORT} -e cat </dev/null >/dev/null 2>&1 & "
                      f"until nc 127.0.0.1 {ECHO_PORT} </dev/null; do sleep 0.1; done")
        client = self.connect(plant.forward(ECHO_PORT))
        before = plant.node(1)
        for _ in range(POLLS):
            client.send(b"e")
            client.read_exactly(1)
        after = plant.node(1)
        self.assertGreaterEqual(after["flushes"] - before["flushes"], POLLS)
        self.assertGreaterEqual(after["written_bytes"] - before["written_bytes"], POLLS * 4096)
        self.assertGreater(after["flushes_per_day"], after["flushes"])
        self.assertRegex(plant.command("status"), r"disk writes: .*iB and \d+ flushes a day")
        self.assertRegex(plant.command("status", "-o", "prometheus"),
                         r"eidolon_node_written_bytes_total\{.*\} [1-9]")
