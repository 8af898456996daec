package import Chain
import FaultProofs
import Primitives
import Ranger

// A node offers each proof to each peer until that confirms it, so no lost message, restart or rollback loses one.

extension Node {
    mutating func offerProofs(to numbers: [PeerNumber]) {
        guard !proofQueue.published.ids.isEmpty, !runState.isRollingBack else { return }
        proofQueue.published.keep(only: table.numbers)
        for peer in table.peers where numbers.contains(peer.number) && peer.hello != nil && isOfOurEra(peer) {
            let ids: [Hash32] = proofQueue.published.offer(to: peer.number)
            if !ids.isEmpty { send(.evidence(.offer(ids)), to: [peer.number]) }
        }
    }

    mutating func receive(_ message: EvidenceMessage, from peer: Peer) {
        switch message {
        case .offer(let ids):
            let held: [Hash32] = isFrozen ? [] : proofQueue.early.map(\.proof.id)
            let known: [Hash32] = ids.filter(ranger.desk.hasJudged)
            let wanted: [Hash32] = ids.filter {
                !known.contains($0) && !held.contains($0) && !ranger.desk.isVerifying($0)
            }
            send(
                .evidence(.request(wanted: Array(wanted.prefix(EvidenceMessage.wantedMax)), known: known)),
                to: [peer.number])
        case .request(let wanted, let known):
            for (proof, fault) in proofQueue.published.answer(peer.number, wanted: wanted, known: known) {
                send(.evidence(.proof(proof, fault.history)), to: [peer.number])
            }
        case .proof(let proof, let history): receive(proof, history: history, from: peer.number)
        case .attestation(let attestation):
            // Nobody may use up another validator's share of the memory.
            if peer.isCouncil, attestation.validator == peer.address { sidecars.watch.keep(attestation) }
        case .unannouncedOverride(let block):
            guard peer.isCouncil else { return }
            overrideReports.add(block, by: peer.address)
            noteUnrequestedOverrides()
        }
    }

    /// Call this before the pending overrides learn that the block is sealed.
    mutating func checkOverrides(of block: Block) {
        guard !isSettled(block.number), let entry = unknownOverrides(of: block).first else { return }
        if isRanger {
            overrideReports.suspect(
                entry, in: block, sealedBy: committee(at: block.number, parent: block.header.parentHash))
            noteUnrequestedOverrides()
        } else if buffer.executedBlock(block.hash) != nil || buffer.proposal(of: block.hash) != nil {
            send(.evidence(.unannouncedOverride(block: block.hash)), to: table.numbers)
        }
    }

    private func unknownOverrides(of block: Block) -> [Override] {
        block.extension.cheats.overrides.filter { !$0.isMining && !overrides.contains($0) }
    }

    /// The overrides of a block that this node has refused, and that no client has requested.
    ///
    /// - Returns: Nil until a validator confirms that it had not received one either. This node may have been away.
    package func forgedOverrides(of block: Block) -> [Override]? {
        let unknown: [Override] = unknownOverrides(of: block)
        return unknown.isEmpty || overrideReports.isReported(block.hash) ? unknown : nil
    }

    private mutating func noteUnrequestedOverrides() {
        for (height, entry) in overrideReports.takeConfirmed() {
            note(.unrequestedOverride(height: height, entry.change.text))
        }
    }
}
