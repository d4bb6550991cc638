"""A bank in Python and a ledger in C, on two clusters, count each transfer once through faults."""
import os

import lab
from lab import ROOT, wait_until
from link_support import grant, start_ledger
from scenario import WatchedCluster
from sets import release

TRANSFERS = 2000
KILLS = 20
OPENING_BALANCE = 10**7

# Each amount is different. The test hands out permits, so that the transfers span all faults.
CUSTOMER = f"""
import bank, eidolon, socket, threading
root.bank = bank.Bank(root.ledger, ann={OPENING_BALANCE}, bob=0)
listener, receipts = socket.create_server(("", 8000)), []

def pay():
    with listener.accept()[0] as permits:
        while permits.recv(1):
            receipts.append(root.bank.transfer("ann", "bob", len(receipts) + 1))
            permits.sendall(b".")

threading.Thread(target=pay).start()
"""

UPDATE = """
@eidolon.update
class Bank:
    __module__ = "bank"
    __init__, _transfer = bank.Bank.__init__, bank.Bank.transfer

    def __upgrade__(self):
        self.audited = []

    def transfer(self, payer, payee, amount):
        self.audited.append(amount)
        return self._transfer(payer, payee, amount)
"""


@release
class Proof(lab.TestCase):
    def setUp(self):
        self.bank, self.ledger = WatchedCluster(3), WatchedCluster(3)
        for cluster in self.bank, self.ledger:
            self.addCleanup(cluster.remove)
            cluster.start()
        start_ledger(self.ledger)
        token, _ = grant(self.ledger, "/ledger", "--methods", "record")
        self.bank.command("object", "link", "/ledger", token)
        self.bank.command("put", os.path.join(ROOT, "objects", "examples", "bank.py"))
        self.bank.execute(CUSTOMER)
        self.customer = self.connect(self.bank.forward(8000))
        self.permitted = 0

    def begin_transfers(self, count):
        """Return when the first of them is done, so that a fault hits the others."""
        self.customer.send(b"." * count)
        self.customer.read_exactly(self.permitted + 1 - self.customer.taken)
        self.permitted += count

    def finish_transfers(self):
        self.customer.read_exactly(self.permitted - self.customer.taken)

    def kill(self, cluster, everything=False):
        """Kill the leader, or all nodes, during transfers. Return the leader."""
        cluster.wait_ok()
        leader, pids = cluster.wait_host(), cluster.pids()
        victims = set(pids) if everything else {leader}
        self.begin_transfers(80)
        for node in victims:
            os.kill(pids[node], 9)
        wait_until(lambda: not victims & set(cluster.pids()), "the nodes have ended")
        return leader

    def test_each_transfer_is_counted_once(self):
        for number in range(KILLS):
            cluster = (self.bank, self.ledger)[number % 2]
            leader = self.kill(cluster)
            self.finish_transfers()
            if number == 5:
                cluster.lose_disk(leader)
            cluster.start_node(leader)
            if number == 10:
                self.begin_transfers(80)
                self.bank.execute(UPDATE)
        for cluster in self.bank, self.ledger:
            self.kill(cluster, everything=True)
            cluster.start()
            self.finish_transfers()
        self.begin_transfers(TRANSFERS - self.permitted)
        self.finish_transfers()

        amounts = list(range(1, TRANSFERS + 1))
        self.assertEqual(self.ledger.evaluate("root.ledger.entries"),
                         [["ann", "bob", amount] for amount in amounts])
        self.assertEqual(self.bank.evaluate("receipts"), amounts)
        self.assertEqual(self.bank.evaluate("root.bank.balances"),
                         {"ann": OPENING_BALANCE - sum(amounts), "bob": sum(amounts)})
        self.assertEqual(self.bank.evaluate("root.bank.audited[-500:]"), amounts[-500:])
