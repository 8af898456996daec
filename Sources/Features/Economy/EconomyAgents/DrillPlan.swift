import Chain
import Crypto
import EconomyContracts
public import Primitives

/// A drill that a validator was asked to run, from the request until it is revealed.
public struct DrillPlan: Sendable {
    /// The head when the agent first worked on the request.
    var since: Height?
    /// Nil until an announcement is sent.
    var secret: DrillSecret?
    /// Whether the chain has the commitment: before that nothing may be circulated.
    var isAnnounced = false
    var isCirculated = false

    /// The invalid block that the node must send to the rangers; nil unless the drill is announced and not yet sent.
    public var dueBlock: (height: Height, stateRoot: Hash32)? {
        guard let secret, isAnnounced, !isCirculated else { return nil }
        return (secret.height, secret.stateRoot)
    }

    /// One of the next two heights at which the validator proposes in round 0, late enough to be announced and early
    /// enough to be revealed in time. Nil if its turn is further away.
    static func height(for key: NodeKey, after head: Height, in council: Council, _ economy: EconomyRules) -> Height? {
        // Two blocks may pass until the announcement is in one.
        let last = min(head + 3 + 2 * Height(council.members.count), head + 3 * economy.claimDelay)
        let turns = (head + 4...last).filter {
            council.whole.proposer(height: $0, round: 0).address == key.publicKey.address
        }
        let draw = keccak256(Bytes("firetower/drill-height".utf8) + key.secret.bytes + UInt256(head).bigEndianBytes)
        return turns.isEmpty ? nil : turns[Int(draw.word3 % UInt64(turns.count))]
    }
}

/// The secret of a drill. It is derived from the node's key, so it survives a restart and the loss of the data directory.
struct DrillSecret: Hashable, Sendable {
    /// Of the invalid block.
    let height: Height
    let value: Hash32
    private let validator: Address

    /// - Parameter era: The recovery record in force at `height`. A rollback repeats heights, but must not repeat a
    ///   secret that is public.
    init(of key: NodeKey, at height: Height, in era: RecoveryRecord?) {
        self.height = height
        value = keccak256(
            Bytes("firetower/drill-secret".utf8) + key.secret.bytes + UInt256(height).bigEndianBytes + (era?.rlp ?? []))
        validator = key.publicKey.address
    }

    var stateRoot: Hash32 { Drill.stateRoot(value) }

    func commitment(under rules: ChainRules) -> Hash32 {
        rules.hasSafeSlashing
            ? Drill.commitment(to: height, stateRoot: stateRoot, by: validator)
            : Drill.commitment(to: height, value, by: validator)
    }
}
