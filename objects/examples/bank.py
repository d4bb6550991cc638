"""A bank that records each transfer in ledger.c, which may run on another cluster."""
from typing import Any


class Bank:
    def __init__(self, ledger: Any, **balances: int) -> None:
        self.ledger = ledger
        self.balances = balances

    def transfer(self, payer: str, payee: str, amount: int) -> int:
        """Return the number of the ledger's entry."""
        if payee not in self.balances or not 0 < amount <= self.balances[payer]:
            raise ValueError(f"{payer} cannot pay {amount} to {payee}")
        self.balances[payer] -= amount
        self.balances[payee] += amount
        return int(self.ledger.record(payer, payee, amount))
