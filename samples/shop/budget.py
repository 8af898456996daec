"""The fees that a fee payer has reserved, by customer and day. They are stored in SQLite and survive a restart."""

import sqlite3
from collections.abc import Iterator
from contextlib import closing, contextmanager

# Amounts are text: SQLite's integers end at 9.2 KLAY.
SCHEMA = """
CREATE TABLE IF NOT EXISTS promises (hash TEXT PRIMARY KEY, customer BLOB NOT NULL, day TEXT NOT NULL, peb TEXT NOT NULL);
CREATE INDEX IF NOT EXISTS promises_by_day ON promises (day);
CREATE INDEX IF NOT EXISTS promises_by_customer ON promises (customer);
"""


class Exhausted(Exception):
    """The fee would exceed a daily limit."""


class Budget:
    """A daily limit in peb for each customer, and one for all customers together."""

    def __init__(self, file: str, per_customer: int, in_all: int) -> None:
        self.file, self.per_customer, self.in_all = file, per_customer, in_all
        with self._open() as database:
            database.executescript(SCHEMA)

    @contextmanager
    def _open(self) -> Iterator[sqlite3.Connection]:
        with closing(sqlite3.connect(self.file, timeout=30)) as database, database:
            yield database

    def reserve(self, hash: str, customer: bytes, day: str, peb: int) -> bool:
        """Reserves a fee, or raises Exhausted. Returns False if this transaction already has a reservation."""
        with self._open() as database:
            # Nobody else writes between the sums and the new row.
            database.execute("BEGIN IMMEDIATE")
            if database.execute("SELECT 1 FROM promises WHERE hash = ?", [hash]).fetchone():
                return False
            rows = database.execute("SELECT customer, peb FROM promises WHERE day = ?", [day]).fetchall()
            if peb + sum(int(amount) for who, amount in rows if who == customer) > self.per_customer:
                raise Exhausted("the fee exceeds what is left of this customer's daily budget")
            if peb + sum(int(amount) for _, amount in rows) > self.in_all:
                raise Exhausted("the fee exceeds what is left of the daily budget for all customers")
            database.execute("INSERT INTO promises VALUES (?, ?, ?, ?)", [hash, customer, day, str(peb)])
            return True

    def release(self, hash: str) -> None:
        with self._open() as database:
            database.execute("DELETE FROM promises WHERE hash = ?", [hash])

    def knows(self, customer: bytes) -> bool:
        with self._open() as database:
            return bool(database.execute("SELECT 1 FROM promises WHERE customer = ?", [customer]).fetchone())
