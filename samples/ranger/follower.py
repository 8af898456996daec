"""Follows a chain through a node that it does not trust, and builds the proof of the first invalid block."""

from collections.abc import Callable, Iterator
from typing import Any

import proofs
from execution import Execution
from formats import (
    Certificate,
    Invalid,
    Seal,
    SealedBlock,
    SignedRecord,
    decode,
    encode,
    from_hex,
    parse,
    require,
)
from genesis import Genesis
from rules import Signers, check_body, check_header, check_succession, check_transaction
from state import ParentState, State
from tries import Store
from votes import Era

NEW_RECORDS_MAX: int = 10_000


class Follower:
    def __init__(self, genesis: Genesis, rpc: Callable[..., Any]) -> None:
        self.genesis: Genesis = genesis
        self.rpc: Callable[..., Any] = rpc
        # It keeps the nodes of all past states, so a rollback only shortens `blocks`.
        self.store: Store = Store(list(genesis.store.items.values()))
        self.blocks: list[SealedBlock] = [SealedBlock(genesis.block, Certificate(0, 0, genesis.hash, []))]
        self.eras: list[Era] = [Era(genesis)]

    @property
    def height(self) -> int:
        return len(self.blocks) - 1

    def era_at(self, height: int) -> Era:
        return next(era for era in reversed(self.eras) if era.first_height <= height)

    def follow_records(self) -> list[Era]:
        """Rolls back as the node's new recovery records demand, and returns their eras."""
        new: list[tuple[Era, list[Seal]]] = []
        height, latest = "pending", self.eras[-1]
        while answer := self.rpc("council_decision", height):
            record, seals = parse(SignedRecord, decode(from_hex(answer)))
            era = Era(self.genesis, record)
            if (era.number, era.identity) <= (latest.number, latest.identity):
                break
            require(not new or era.number < new[0][0].number, "the recovery records are out of order")
            require(len(new) < NEW_RECORDS_MAX, f"the node has more than {NEW_RECORDS_MAX} new recovery records")
            new.insert(0, (era, seals))
            height = hex(record.height)
        for era, seals in new:
            require(self.era_at(era.first_height).authorizes(era, seals), f"the record of era {era.number} is not authorized")
            self.eras = [*(one for one in self.eras if one.first_height < era.first_height), era]
            del self.blocks[era.first_height:]
        return [era for era, _ in new]

    def fetch(self, height: int) -> SealedBlock | None:
        answer = self.rpc("council_sealedBlock", hex(height))
        return parse(SealedBlock, decode(from_hex(answer))) if answer else None

    def check(self, sealed: SealedBlock) -> bytes | None:
        """Appends a valid next block, or returns a proof. Raises `Invalid` if the node could have made up the defect."""
        require(sealed.certificate.height == self.height + 1, "the certificate is for another height")
        refusal = None
        for era, form, evidence in self._suspicions(sealed):
            proof = encode([proofs.VERSION, form, evidence, era.record])
            try:
                proofs.verify(self.genesis, proof)
                return proof
            except Invalid as error:
                # A later form may still prove it, as it does for a wrong council hash.
                refusal = refusal or error
        if refusal:
            raise refusal
        self.blocks.append(sealed)
        return None

    def _suspicions(self, sealed: SealedBlock) -> Iterator[tuple[Era, int, list[object]]]:
        """Yields evidence for each group of rules that the block breaks."""
        (block, certificate), parent = sealed, self.blocks[-1].block
        header, extension, accusation = block.header, block.extension, [0, certificate]
        era = self.era_at(certificate.height)
        if header_rule := check_header(era, header, extension, Signers(certificate.commit, era.signers(header, certificate))):
            yield era, proofs.HEADER, [header, extension, accusation, [0]]
        if parent_rule := check_succession(era, header, extension, parent.header, parent.extension):
            yield era, proofs.HEADER, [header, extension, accusation, [1, parent.header, parent.extension]]
        if parent_rule == "parentHash" and self.height and (rival := self.fetch(self.height)):
            sides = sorted([rival, self.blocks[-1]], key=lambda side: side.certificate.block)
            yield self.era_at(self.height), proofs.FORK, [*([side.block.header, side.certificate] for side in sides), []]
        if body_rule := check_body(self.genesis, block):
            yield era, proofs.BODY, [block, accusation]
        if header_rule or parent_rule or body_rule:
            return
        for position, transaction in enumerate(block.transactions()):
            if check_transaction(self.genesis, header, transaction):
                branch = Store([])
                branch.get(branch.add_list(block.envelopes()), encode(position))
                yield era, proofs.TRANSACTION, [header, extension, accusation, position, branch.witness()]
                return
        self.store.used.clear()
        if Execution(self.genesis, header, State(ParentState(self.store, parent.header.state_root))).run_block(era, block):
            yield era, proofs.EXECUTION, [parent.header, parent.extension, block, accusation, self.store.witness()]
