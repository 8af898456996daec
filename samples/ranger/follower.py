"""Follows a chain through a node that it does not trust, and builds the proof of the first invalid block.

It keeps one block, the hashes of earlier ones, and no state. The node supplies each block's witness, which the parent's state root authenticates.
"""

from bisect import bisect_left, bisect_right
from collections import deque
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

import proofs
from execution import Execution
from formats import (
    Block,
    Certificate,
    Invalid,
    Seal,
    SealedBlock,
    SignedRecord,
    Transaction,
    Unverifiable,
    decode,
    encode,
    hash_of,
    parse,
    require,
)
from genesis import Genesis
from node import Refused, as_bytes
from rules import Signers, check_body, check_header, check_succession, check_transaction
from state import ParentState, State
from tries import Store
from votes import Era

NEW_RECORDS_MAX: int = 10_000
HEIGHT_MAX: int = 2**64 - 1
# After a deeper rollback, the ranger checks the chain again from its start.
CHECKED_BLOCKS_MAX: int = 100_000


class Verdict(NamedTuple):
    """A block is valid if it has neither a proof nor a reason why it is unverified."""

    proof: bytes | None = None
    unverified: str | None = None


class Checked(NamedTuple):
    """A sealed block. If it stands for a run of empty blocks, `last` and `last_hash` are those of the run's end."""

    height: int
    hash: bytes
    last: int
    last_hash: bytes


class Follower:
    def __init__(self, genesis: Genesis, rpc: Callable[..., Any]) -> None:
        self.genesis: Genesis = genesis
        self.rpc: Callable[..., Any] = rpc
        self.height: int = 0
        # None at the start and after a rollback. The next block then names its parent.
        self.head: SealedBlock | None = None
        self.eras: list[Era] = [Era(genesis)]
        # The latest era that the node has reported, and its seals. It may start above `height`.
        self.announced: tuple[Era, list[Seal]] = (self.eras[0], [])
        # The blocks up to this height were taken on trust.
        self.start: int = 0
        self.checked: deque[Checked] = deque(maxlen=CHECKED_BLOCKS_MAX)
        self.first_unverified: int | None = None

    def era_at(self, height: int) -> Era:
        return next(era for era in reversed(self.eras) if era.first_height <= height)

    def skip_to_latest(self) -> None:
        """Makes the node's last block the next one. The node could conceal a later change of the council."""
        latest = int(self.rpc("eth_blockNumber"), 16)
        for era, seals in self._new_records(latest + 1, self.eras[-1]):
            self.announced = (self._enter(era, seals), seals)
        if self.height < latest:
            self.height = latest - 1 if self.fetch(latest) else latest
        self.start = self.height
        for change in parse(list[proofs.CouncilChange], decode(as_bytes(self.rpc("council_history", hex(self.height + 1))))):
            change.apply(self.eras[-1])

    def follow_record(self) -> Era | None:
        """Rolls back for the oldest new recovery record. A later record waits until the blocks before it are checked."""
        new = self._new_records(self.height + 1, self.eras[-1])
        # This comes second, so that it sees every record in `new`.
        self.announced = (self._new_records(HEIGHT_MAX, self.announced[0]) or [self.announced])[-1]
        if new or self.announced[0].number > self.eras[-1].number:
            self._leave_other_branch(*(new[0] if new else self.announced))
        return self._enter(*new[0]) if new and new[0][0].first_height <= self.height + 1 else None

    def _leave_other_branch(self, era: Era, seals: list[Seal]) -> None:
        """Rolls back to the last checked block that leads to the era's record. The others may be on a discarded branch."""
        kept_height = era.first_height - 1

        def is_discarded(index: int) -> bool:
            block = self.checked[index]
            if era.record and block.last == kept_height:
                return block.last_hash != era.record.block
            served = self.fetch(block.height)
            return not served or served.certificate.block != block.hash

        count = bisect_right(self.checked, kept_height, key=lambda block: block.last)
        if count and not is_discarded(count - 1):
            return
        kept = bisect_left(range(count), True, key=is_discarded)
        common = self.checked[kept - 1].last if kept else self.start
        if common < min(self.height, kept_height):
            require(self.era_at(era.first_height).authorizes(era, seals), f"the record of era {era.number} is not authorized")
            self.eras = [one.through(common) for one in self.eras if one.first_height <= common + 1]
            self._continue_after(common)

    def _continue_after(self, height: int) -> None:
        self.height, self.head, self.start = height, None, min(self.start, height)
        while self.checked and self.checked[-1].last > height:
            self.checked.pop()
        if self.first_unverified and self.first_unverified > height:
            self.first_unverified = None

    def _new_records(self, height: int, latest: Era) -> list[tuple[Era, list[Seal]]]:
        """Those below `height` that supersede `latest`, the oldest first."""
        new: list[tuple[Era, list[Seal]]] = []
        while answer := self.rpc("council_decision", hex(height)):
            record, seals = parse(SignedRecord, decode(as_bytes(answer)))
            era = Era(self.genesis, record)
            if (era.number, era.identity) <= (latest.number, latest.identity):
                break
            require(record.height < height and (not new or era.number < new[0][0].number), "the recovery records are out of order")
            require(len(new) < NEW_RECORDS_MAX, f"the node has more than {NEW_RECORDS_MAX} new recovery records")
            new.insert(0, (era, seals))
            height = record.height
        return new

    def _enter(self, era: Era, seals: list[Seal]) -> Era:
        before = self.era_at(era.first_height)
        require(before.authorizes(era, seals), f"the record of era {era.number} is not authorized")
        if Era(self.genesis).authorizes(era, seals):
            era.authority = [[[], [era.record, seals]]]
        else:
            changes = before.history[:sum(before.first_height < start <= era.first_height for start in before.councils)]
            era.authority = [*before.authority, [changes, [era.record, seals]]]
        self.eras = [*(one for one in self.eras if one.first_height < era.first_height), era]
        self._continue_after(era.first_height - 1)
        return era

    def fetch(self, height: int) -> SealedBlock | None:
        answer = self.rpc("council_sealedBlock", hex(height))
        return parse(SealedBlock, decode(as_bytes(answer))) if answer else None

    def check(self, sealed: SealedBlock) -> Verdict:
        """Advances to the next block, unless it is invalid. Raises `Invalid` if the node could have made up the defect."""
        (block, certificate), era = sealed, self.era_at(self.height + 1)
        require(certificate.height == self.height + 1, "the certificate is for another height")
        signers = Signers(certificate.commit, era.signers(block.header, certificate))
        parent, skipped, refusal = self.head or self._fetch_parent(era, block), list[str](), None
        for judge, form, evidence in self._suspicions(sealed, signers, parent, skipped):
            proof = [proofs.VERSION, form, evidence, judge.record]
            if 0 < len(judge.authority) <= proofs.LINKS_MAX:
                file = encode([proofs.AUTHORIZED_BUNDLE_TAG, proof, [], judge.history, judge.authority])
            else:
                file = encode([proofs.BUNDLE_TAG, proof, [], judge.history] if judge.history else proof)
            try:
                proofs.verify(self.genesis, file)
                return Verdict(proof=file)
            except Invalid as error:
                # A later form may still prove it, as it does for a wrong council hash.
                refusal = refusal or error
        if refusal:
            raise refusal
        # Even an unverified block must continue this chain.
        require(block.header.number == certificate.height and block.extension.is_bound_to(block.header), "the block is not the sealed one")
        proofs.require_parent(block.header, parent.block.header, parent.block.extension)
        if block.extension.next_council:
            proofs.CouncilChange(proofs.SealedHeader(block.header, certificate), block.extension).apply(era)
        self.height, self.head = certificate.height + block.extension.run_length, sealed
        self.checked.append(Checked(certificate.height, certificate.block, self.height, block.extension.last_hash(block.header)))
        if skipped:
            self.first_unverified = self.first_unverified or certificate.height
        return Verdict(unverified=skipped[0] if skipped else None)

    def _fetch_parent(self, era: Era, block: Block) -> SealedBlock:
        if self.height == 0:
            return SealedBlock(self.genesis.block, Certificate(0, 0, self.genesis.hash, []))
        record, run_start = era.record_starting(self.height + 1), max(self.height - block.extension.cheats.parent_run, 0)
        if not (parent := self.fetch(self.height) or self.fetch(run_start)):
            raise Invalid("the node does not serve the parent")
        header, extension = parent.block.header, parent.block.extension
        expected = record.block if record else self.checked[-1].last_hash if self.checked else block.header.parent_hash
        require(extension.is_bound_to(header) and extension.last_hash(header) == expected, "the node serves another parent")
        return parent

    def _suspicions(
        self, sealed: SealedBlock, signers: Signers, parent: SealedBlock, skipped: list[str]
    ) -> Iterator[tuple[Era, int, list[object]]]:
        """Yields evidence for each group of rules that the block breaks, and adds to `skipped` why it cannot check others."""

        def attempt(check: Callable[..., Any], *arguments: object) -> Any:
            try:
                return check(*arguments)
            except Unverifiable as reason:
                skipped.append(str(reason))
                return None

        block, era, accusation = sealed.block, self.era_at(self.height + 1), [0, sealed.certificate]
        header, extension, before = block.header, block.extension, (parent.block.header, parent.block.extension)
        if parent.block.extension.rules_version:
            skipped.append("the chain has changed its rules")
            return
        if header_rule := attempt(check_header, era, header, extension, signers):
            yield era, proofs.HEADER, [header, extension, accusation, [0]]
        if parent_rule := attempt(check_succession, era, header, extension, *before):
            yield era, proofs.HEADER, [header, extension, accusation, [1, *before]]
        if parent_rule == "parentHash" and self.height and (rival := self.fetch(self.height)):
            sides = sorted([rival, parent], key=lambda side: side.certificate.block)
            yield self.era_at(self.height), proofs.FORK, [*([side.block.header, side.certificate] for side in sides), []]
        if body_rule := attempt(check_body, self.genesis, block):
            yield era, proofs.BODY, [block, accusation]
        if header_rule or parent_rule or body_rule:
            return
        for position, envelope in enumerate(block.envelopes()):
            if (transaction := attempt(Transaction, envelope)) and attempt(check_transaction, self.genesis, header, transaction):
                branch = Store([])
                branch.get(branch.add_list(block.envelopes()), encode(position))
                yield era, proofs.TRANSACTION, [header, extension, accusation, position, branch.witness()]
                return
        if not skipped and (witness := attempt(self._refute, era, block, parent.block)):
            yield era, proofs.EXECUTION, [*before, block, accusation, witness]

    def _refute(self, era: Era, block: Block, parent: Block) -> list[bytes] | None:
        """Executes the block. If that breaks a rule, it returns the witness in the order that a proof needs."""
        store = Store([])
        execution = Execution(self.genesis, block.header, State(ParentState(store, parent.header.state_root)))
        try:
            answer = self.rpc("debug_executionWitness", "0x" + hash_of(block.header).hex())
            for key in ("state", "codes"):
                require(isinstance(answer, dict) and isinstance(answer.get(key), list), f"it has no list `{key}`")
                for item in answer[key]:
                    store.add(as_bytes(item))
            return store.witness() if execution.run_block(era, block, parent.extension) else None
        except (Refused, Invalid) as error:
            raise Unverifiable(f"the node has no usable witness: {error}") from error
