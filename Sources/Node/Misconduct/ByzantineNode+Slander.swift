import Chain
import Consensus
import Crypto
import FaultCatalog
import FaultProofs
import Node
import Primitives
import Ranger

/// A false proof that a ranger tells everybody, and whom it has told.
struct Slander {
    let proof: FaultProof
    let ends: Duration
    var told: Set<PeerNumber> = []

    /// A well-formed vote that contradicts `genuine` and has its signature.
    static func forgery(of genuine: SignedVote, seed: UInt64) -> SignedVote {
        var other: Vote = genuine.vote
        other.block = keccak256(Bytes("forged \(seed)".utf8))
        // A round change names a block only together with the round in which that was prepared.
        if other.kind == .roundChange { other.preparedRound = other.preparedRound ?? 0 }
        return SignedVote(vote: other, validator: genuine.validator, signature: genuine.signature)
    }
}

// A ranger that accuses the honest.
extension ByzantineNode {
    /// Whoever connects within this time hears it too. Then the liar is quiet, or nobody would ever listen to it again.
    private static var slanderLasts: Duration { .seconds(10) }

    private var forgeable: SignedVote? {
        let archive = node.ranger.archive
        return archive.anyVote(at: node.followedHead) ?? archive.anyVote(at: node.tail.height)
    }

    /// Why this ranger cannot lie now, or nil.
    var reasonNotToLie: String? {
        if forgeable == nil { return "this ranger has not yet received a vote that it could forge" }
        return node.peers.isEmpty
            ? "this ranger has no peers: nodes ban it for a minute after a false report" : nil
    }

    /// Accuses an honest validator: a genuine vote beside a forged one. Returns whether there was one to begin with.
    mutating func lie(seed: UInt64) -> Bool {
        guard let genuine = forgeable else { return false }
        let forged: SignedVote = Slander.forgery(of: genuine, seed: seed)
        guard
            let proof = proveContradiction(genuine, forged)?.inEra(of: node.eras.recovery(at: genuine.vote.height))
        else { return false }
        slander = Slander(proof: proof, ends: now + Self.slanderLasts)
        spreadSlander()
        return true
    }

    /// Tells whoever is connected and has not heard it.
    mutating func spreadSlander() {
        guard let slander else { return }
        guard now < slander.ends else { return self.slander = nil }
        let numbers = node.peers.filter { $0.hello != nil && !slander.told.contains($0.number) }.map(\.number)
        guard !numbers.isEmpty else { return }
        self.slander?.told.formUnion(numbers)
        send(.fault(slander.proof), to: numbers)
    }
}
