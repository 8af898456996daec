"""What a fee payer has promised, for whom and on which day. It is kept in SQLite, so a restart forgets nothing."""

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
    """A limit of the day does not allow it."""


class Budget:
    """So many peb a day for each customer, and so many for all."""

    def __init__(self, file: str, per_customer: int, in_all: int) -> None:
        self.file, self.per_customer, self.in_all = file, per_customer, in_all
        with self._open() as database:
            database.executescript(SCHEMA)

    @contextmanager
    def _open(self) -> Iterator[sqlite3.Connection]:
        with closing(sqlite3.connect(self.file, timeout=30)) as database, database:
            yield database

    def reserve(self, hash: str, customer: bytes, day: str, peb: int) -> bool:
        """Sets a fee aside, or raises Exhausted. False where that was done before."""
        with self._open() as database:
            # Nobody else writes between the sums and the new row.
            database.execute("BEGIN IMMEDIATE")
            if database.execute("SELECT 1 FROM promises WHERE hash = ?", [hash]).fetchone():
                return False
            rows = database.execute("SELECT customer, peb FROM promises WHERE day = ?", [day]).fetchall()
            if peb + sum(int(amount) for who, amount in rows if who == customer) > self.per_customer:
                raise Exhausted("the fee is more than this customer has left today")
            if peb + sum(int(amount) for _, amount in rows) > self.in_all:
                raise Exhausted("the fee is more than is left for all customers today")
            database.execute("INSERT INTO promises VALUES (?, ?, ?, ?)", [hash, customer, day, str(peb)])
            return True

    def release(self, hash: str) -> None:
        with self._open() as database:
            database.execute("DELETE FROM promises WHERE hash = ?", [hash])

    def knows(self, customer: bytes) -> bool:
        with self._open() as database:
            return bool(database.execute("SELECT 1 FROM promises WHERE customer = ?", [customer]).fetchone())
