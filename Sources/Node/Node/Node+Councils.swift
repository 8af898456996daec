public import Chain
import Consensus
import FaultProofs
public import Primitives
import Ranger
import Validation

// Who is in the council at which height, and what follows from that for this node and its peers.
//
// The council of a height is known once the block below is sealed. Others may be ahead of this node: on a chain whose
// council changes they speak of heights, and for members, that it cannot check yet.
extension Node {
    /// Whether this node has no seat in the council of the next height: it watches, and does not vote.
    public var isRanger: Bool { councils.council(at: tail.height + 1).member(address) == nil }

    /// Whether members may come and go.
    var mayCouncilChange: Bool { settings.chain.succession != nil }

    /// The council that seals `height`. Sealed blocks that wait to be executed name those of the heights above them.
    public func council(at height: Height) -> Council {
        // What was decided holds against what blocks before have named.
        let first = eras.recovery(at: height).map { $0.height + 1 } ?? 0
        return sync.latestCouncil(namedIn: first..<max(first, height)) ?? councils.council(at: height)
    }

    /// The same; nil where blocks yet to come may change it.
    func knownCouncil(at height: Height) -> Council? {
        let isKnown = !mayCouncilChange || height <= max(followedHeight + 1, sync.wanted(after: tail.height))
        return isKnown ? council(at: height) : nil
    }

    package func committee(at height: Height, parent: Hash32) -> Committee {
        council(at: height).committee(at: height, parent: parent, sizeMax: rules.committeeSizeMax)
    }

    /// What the block after the head is checked against.
    var ancestry: Ancestry {
        Ancestry(after: tail.header, tail.extension, council: councils.council(at: tail.height + 1), under: rules)
    }

    /// A block is sealed: it may hand over to another council.
    mutating func heedCouncil(after head: ChainHead) {
        councils.follow(head)
        let height: Height = head.header.number + 1
        // A node that catches up can pass the block after which a recovery record names the council.
        guard head.extension.nextCouncil != nil || eras.recovery(beginningAt: height) != nil else { return }
        let next: Council = councils.council(at: height)
        let seated = Set(table.councilNumbers)
        table.seat { next.member($0) != nil }
        for peer in table.peers where peer.isCouncil && !seated.contains(peer.number) { tellLocals(to: peer) }
    }

    /// Whether `peer` may take part in agreeing on `height`, as far as is known.
    func maySpeak(_ peer: Peer, of height: Height) -> Bool {
        knownCouncil(at: height).map { $0.member(peer.address) != nil } ?? true
    }

    /// Whether nobody is to blame for a vote by somebody who had no seat at its height.
    ///
    /// Who passed it on may know of a council that is still to come here; then the vote is kept until it has come. Or he
    /// did not know yet that its author had left.
    mutating func excuses(_ signed: SignedVote) -> Bool {
        guard mayCouncilChange else { return false }
        let height = signed.vote.height
        guard knownCouncil(at: height) != nil else {
            voteQueue.holdEarly(signed)
            return true
        }
        let reach = min(height, VoteArchive.heightsAheadMax)
        return councils.hasSeated(signed.validator, in: height - reach...height)
    }

    /// Whether the council is not known yet by which a proof is verified. Then the proof is kept until it is.
    mutating func comesEarly(_ proof: FaultProof, from number: PeerNumber?) -> Bool {
        guard isEarly(proof) else { return false }
        proofQueue.holdEarly(proof, from: number)
        return true
    }

    /// Looks again at votes and proofs whose council is known by now.
    mutating func placeEarlyComers() {
        let (votes, proofs) = (voteQueue.takeEarly(), proofQueue.takeEarly())
        hear(votes, from: nil)
        for (proof, number) in proofs {
            if let number { receive(proof, from: number) } else { verifyOwn(proof) }
        }
    }
}
