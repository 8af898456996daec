import Chain
import Consensus
import Primitives
import Validation

// Who gets which consensus message (consensus.md). Only the committee counts prepares and commits. The other validators
// follow the rounds by proposals and round changes, and get the certificate from the members.
extension Node {
    /// The committee of the next height. Nil if that is the whole council.
    var drawnCommittee: Committee? { drawsCommittee(at: tail.height + 1) ? ancestry.committee : nil }

    func drawsCommittee(at height: Height) -> Bool {
        !council(at: height).isItsOwnCommittee(sizeMax: rules.committeeSizeMax)
    }

    /// Whether this node is a validator that follows the next height without being in its committee.
    var isOutsideCommittee: Bool { takesPart && consensus.height == tail.height + 1 && !consensus.isMember }

    /// Without a ranger, only the validators can notice who is silent, so they all need the votes.
    private var isWatchedByRanger: Bool { table.peers.contains { !$0.isCouncil } }

    /// The validators that get a message of this one about the current height. Rangers get its vote by `relay`.
    func audience(of message: ConsensusMessage) -> [PeerNumber] {
        guard case .vote = message, drawsCommittee(at: consensus.height), isWatchedByRanger else {
            return table.councilNumbers
        }
        return table.peers.filter { $0.isCouncil && consensus.committee.contains($0.address) }.map(\.number)
    }

    /// Whether this node can expect the prepares and commits of `committee`, so that their absence means something.
    func expectsVotes(of committee: Committee) -> Bool {
        if committee.contains(address) { return true }
        // Members relay each other's votes to rangers.
        return isRanger ? table.peers.contains { committee.contains($0.address) } : !isWatchedByRanger
    }

    /// Sends a validator that has come late what this one has said in the current round.
    mutating func repeatRound(to number: PeerNumber) {
        for message in consensus.said where audience(of: message).contains(number) {
            send(wire(message), to: [number])
        }
    }
}
