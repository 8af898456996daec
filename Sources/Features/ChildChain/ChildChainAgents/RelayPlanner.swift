import Chain
package import ChainAccess
import ChildChainContracts
import FaultProofs
import NativeCalls
package import Primitives

/// A transaction that a relayer should send.
package struct RelayAction: Sendable {
    let duty: Relayer.Duty
    /// How far the duty has come. It changes when any relayer's transaction has succeeded.
    let position: UInt64
    let call: ContractCall
    /// Nil to estimate it.
    let gasLimit: Gas?
    /// Logged when the transaction has succeeded.
    let logLine: String?

    package init(duty: Relayer.Duty, position: UInt64 = 0, call: ContractCall, gasLimit: Gas? = nil, logLine: String?) {
        (self.duty, self.position, self.call, self.gasLimit, self.logLine) = (duty, position, call, gasLimit, logLine)
    }
}

/// Works out the next transaction of each of a relayer's duties from the state of the chains. Nil means that there is
/// none.
struct RelayPlanner<View: ChainView> {
    let chains: ChainLineage<View>
    let genesis: LineageGenesis

    var parent: View { chains.parent }
    var child: View { chains.child }
    var id: UInt64 { child.chainID }

    // MARK: Checkpoints and fault proofs

    /// The next step in having the parent judge the invalid block at which the child's node has stopped.
    func refutation(by reporter: Address) async throws(ChainError) -> RelayAction? {
        guard let proof = try await child.haltProof(), let registration = try await parent.registration(of: id),
            !registration.isFrozen
        else { return nil }
        // Otherwise the parent has judged it already, and the child's nodes have yet to follow.
        guard genesis.childIdentity(in: proof.recovery) == registration.identity else { return nil }
        guard try await parent.finalizedHeight(of: id) < proof.height else {
            throw .failed(
                "invalid block \(proof.height) is finalized and can no longer be refuted",
                reason:
                    "the fault proof did not reach the parent chain within the challenge period. Recreate this chain")
        }
        let council = try await child.council(sealing: .height(proof.height))
        let staged = staged(proof, judging: council)
        let announced = staged?.id ?? proof.id
        let slot = RegistryCall.slot(ofAnnounced: announced, by: reporter)
        if try await parent.storage(of: SystemAddress.chainRegistry, [slot], at: .latest)[0].isZero {
            return RelayAction(
                duty: .refute, call: .registry(RegistryCall.announce(announced, by: reporter)), logLine: nil)
        }
        // The registry judges the council that a checkpoint names, so it must learn of each change before the fault.
        let last = try await parent.checkpointHeight(of: id)
        if last + 1 < proof.height, try await child.council(sealing: .height(last + 1)).hash != council.hash {
            return try await checkpoint(after: last, through: proof.height - 1)
        }
        return try await nextStep(inRefuting: proof, staged: staged, judging: council, by: reporter)
    }

    func checkpoint(every interval: Height) async throws(ChainError) -> RelayAction? {
        let (last, head) = (try await parent.checkpointHeight(of: id), try await child.height())
        guard head > last else { return nil }
        // Messages to the child's own children count too: they are delivered once their block is finalized.
        if head - last < interval, try await !child.hasSentMessages(in: last + 1...head) { return nil }
        // Another relayer's checkpoint may be pending.
        guard try await parent.checkpointHeight(of: id, at: .pending) == last else { return nil }
        return try await checkpoint(after: last, through: head)
    }

    func checkpoint(after last: Height, through head: Height) async throws(ChainError) -> RelayAction {
        let height = try await child.lastBlock(sealedByCouncilOf: last + 1, through: head)
        let (block, council) = try await (child.sealedBlock(at: height), child.council(sealing: .height(height)))
        return RelayAction(
            duty: .checkpoint, position: last, call: .registry(RegistryCall.commit(block, of: id, sealedBy: council)),
            logLine: "submitted a checkpoint for block \(height) of chain \(id)")
    }

    // MARK: Data availability

    /// Requests a block that this node lacks, publishes one that another node lacks, or freezes a child that withholds
    /// it.
    func blockPublication(
        noticing gap: inout MissingBlockDetector, isFrozen: Bool, at now: Duration
    ) async throws(ChainError) -> RelayAction? {
        let output = try await parent.call(SystemAddress.chainRegistry, RegistryCall.demanded(id))
        guard let demand = RegistryCall.demanded(in: output) else {
            guard !isFrozen, let height = try await gap.missingHeight(on: chains, at: now),
                try await child.haltProof() == nil,
                try await parent.publishedBlock(height, of: id) == nil
            else { return nil }
            // A finalized block can no longer be refuted, so there is time to get it from peers.
            guard try await parent.finalizedHeight(of: id) < height || gap.hasWaitedForPeers(at: now) else {
                return nil
            }
            return RelayAction(
                duty: .publishBlocks,
                call: .registry(RegistryCall.demand(height, of: id), value: RegistryCall.demandPrice),
                logLine: "chain \(id) is withholding checkpointed block \(height): requested it on the parent chain")
        }
        let subject = "block \(demand.height) of chain \(id)"
        if try await child.height() >= demand.height {
            return RelayAction(
                duty: .publishBlocks, position: demand.height, call: .registry(try await nextPart(of: demand)),
                logLine: "\(subject) was reported missing: published data for it on the parent chain")
        }
        let head = try await parent.height()
        guard head > demand.since, head - demand.since > RegistryCall.demandBlocks else { return nil }
        return RelayAction(
            duty: .publishBlocks, call: .registry(RegistryCall.freeze(id)),
            logLine: "\(subject) was not published in time: the parent chain froze the chain")
    }

    /// The registry expects the headers from the checkpoint down to the block, then the block, then its transactions.
    private func nextPart(of demand: RegistryCall.Demanded) async throws(ChainError) -> Bytes {
        let block = try await child.sealedBlock(at: demand.height)
        if demand.isBlockShown {
            return RegistryCall.showTransactions(of: block.block, from: demand.transactions, child: id)
        }
        if demand.awaited == block.block.hash {
            return RegistryCall.show(block, of: id, sealedBy: try await child.council(sealing: .height(demand.height)))
        }
        guard let top = try await child.summary(ofBlockWithHash: demand.awaited)?.height, top > demand.height else {
            throw .failed(
                "cannot publish block \(demand.height) of chain \(id)",
                reason: "the child chain's node does not have the checkpointed block")
        }
        let lowest = max(demand.height + 1, top - min(top, UInt64(RegistryCall.shownHeadersMax) - 1))
        var headers: [Header] = []
        for height in (lowest...top).reversed() { headers.append(try await child.sealedBlock(at: height).block.header) }
        return RegistryCall.show(headers, of: id)
    }

    // MARK: Messages

    /// Tells the child about the root's next council. The child accepts no messages under the seals of an unknown one.
    func councilUpdate() async throws(ChainError) -> RelayAction? {
        let root = chains.root
        if let record = try await root.recoveryRecord(at: .pending),
            record.recovery.identity(of: genesis.rootIdentity).genesis != genesis.terms.identity
        {
            guard genesis.tree != nil else {
                throw .failed(
                    "messages from chain \(parent.chainID) can no longer be delivered",
                    reason: "chain \(root.chainID) was rolled back, and this chain is too old to follow. Recreate it")
            }
            if let action = try await rootRecovery(record) { return action }
        }
        let (known, followed) = try await knownRootCouncil()
        guard try await root.council(sealing: .pending).hash != known else { return nil }
        let head = try await root.height()
        // After a failover, the root's node may be behind the one whose block the child has seen.
        guard followed < head else { return nil }
        let height = try await root.lastBlock(sealedByCouncilOf: followed + 1, through: head)
        let council = try await root.council(sealing: .height(height))
        guard council.hash == known else {
            throw .failed(
                "chain \(id) cannot verify the council of chain \(root.chainID)",
                reason: "block \(height) was sealed by a council that it does not know")
        }
        return RelayAction(
            duty: .updateCouncil, position: followed,
            call: .mailbox(MailboxCall.follow(try await root.sealedBlock(at: height), sealedBy: council)),
            logLine: "updated chain \(id) with the council of chain \(root.chainID) after block \(height)")
    }

    /// The hash of the root's council as the child knows it, and the block after which that council seals.
    func knownRootCouncil() async throws(ChainError) -> (hash: Hash32, since: Height) {
        let slots = MailboxCall.councilSlots
        let stored = try await child.storage(of: SystemAddress.mailbox, [slots.council, slots.height], at: .latest)
        return (stored[0].isZero ? genesis.terms.council : stored[0].hash, stored[1].truncatedToUInt64)
    }

    func deliveryToChild() async throws(ChainError) -> RelayAction? {
        let heights = try await chains.finalHeights()
        guard let batch = try await undelivered(from: parent, through: heights[heights.count - 1], to: child) else {
            return nil
        }
        // The last block that a rollback has kept is sealed for the old era.
        guard try await chains.root.latestRecovery()?.height ?? 0 < heights[0] else { return nil }
        let top = try await chains.root.sealedBlock(at: heights[0])
        let sealed = CertifiedHeader(header: top.block.header, certificate: top.certificate)
        let council = try await chains.root.council(sealing: .height(heights[0]))
        // Each further ancestor's header is proven by its parent chain's registry.
        var (headers, witness): ([Header], [Bytes]) = ([], [])
        for (index, lower) in chains.ancestors.enumerated().dropFirst() {
            let header = try await lower.sealedBlock(at: heights[index]).block.header
            headers.append(header)
            witness += try await chains.ancestors[index - 1].checkpointWitness(
                for: header.hash, of: lower.chainID, at: heights[index - 1])
        }
        let header = headers.isEmpty ? sealed.rlp : HeaderLine(top: sealed, below: headers).rlp
        return batch.delivery(.deliverToChild, header: header, council: council.rlp, ancestry: witness)
    }

    func deliveryToParent() async throws(ChainError) -> RelayAction? {
        // The delivery will be in the next block, where a later checkpoint may be final.
        let final = try await parent.finalizedHeight(of: id, at: .pending)
        guard final > 0, let batch = try await undelivered(from: child, through: final, to: parent) else { return nil }
        let header = try await child.sealedBlock(at: final).block.header
        return batch.delivery(.deliverToParent, header: header.rlp, council: [], ancestry: [])
    }

    /// As many of the next messages as one transaction can deliver.
    private func undelivered(
        from source: View, through height: Height, to target: View
    ) async throws(ChainError) -> MessageBatch? {
        let sent = try await source.messageCounts(with: target.chainID, at: .height(height)).sent
        let received = try await target.messageCounts(with: source.chainID).received
        guard sent > received else { return nil }
        let waiting: [Letter] = try await source.messages(
            to: target.chainID, from: received + 1, countMax: MailboxCall.lettersMax, through: height)
        let isIsolated: Bool =
            target.chainID == id ? genesis.child.rules.hasIsolatedMessages : genesis.parentHasIsolatedMessages
        let messages: [Letter] = try await BatchLimits(of: target, isIsolated: isIsolated).batch(
            of: waiting, frameGas: MailboxCall.frameGasMax, on: target
        ).messages
        guard !messages.isEmpty else { return nil }
        let slot = Lane(to: target.chainID).slot(ofLetter: received + UInt64(messages.count))
        return MessageBatch(
            source: source.chainID, target: target.chainID, first: received + 1, messages: messages,
            witness: try await source.witness(of: SystemAddress.mailbox, [slot], at: height))
    }
}

/// Consecutive messages, and the trie nodes that prove the hash of the last one.
private struct MessageBatch {
    let source, target, first: UInt64
    let messages: [Letter]
    let witness: [Bytes]

    func delivery(_ duty: Relayer.Duty, header: Bytes, council: Bytes, ancestry: [Bytes]) -> RelayAction {
        let data = MailboxCall.deliver(
            messages, from: source, first: first, header: header, council: council, witness: ancestry + witness)
        let last = first + UInt64(messages.count) - 1
        let what = messages.count == 1 ? "message \(last)" : "messages \(first) to \(last)"
        return RelayAction(
            duty: duty, position: first, call: .mailbox(data),
            logLine: "relayed \(what) from chain \(source) to chain \(target)")
    }
}

extension ChainLineage {
    /// The call that delivers the child's next final messages to its parent. Nil if there are none.
    package func nextWithdrawals(_ genesis: LineageGenesis) async throws(ChainError) -> ContractCall? {
        try await RelayPlanner(chains: self, genesis: genesis).deliveryToParent()?.call
    }
}
