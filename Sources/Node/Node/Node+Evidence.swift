import Chain
import FaultProofs
import Primitives
import Ranger

// A node offers each proof to each peer until that confirms it, so no lost message, restart or rollback loses one.

extension Node {
    mutating func offerEvidence(to numbers: [PeerNumber]) {
        repeatUnrequestedOverrides(to: numbers)
        offerProofs(to: numbers)
    }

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
            if peer.isCouncil { overrideReports.addUnannounced(block, by: peer.address) }
        case .unrequestedOverride(let finding, let height):
            guard peer.isCouncil, isOfOurEra(peer), !hasUnrequestedOverride(at: height) else { return }
            overrideReports.add(finding, at: height, by: peer.address)
            recordUnrequestedOverrides()
        }
    }
}
