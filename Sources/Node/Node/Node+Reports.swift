public import Chain
public import Consensus
public import Primitives
public import Ranger
import Validation

// What people ask of a running node. Nothing here changes anything.
extension Node {
    public var pool: TransactionPool { mempool.pool }
    public var badBlocks: BadBlocks { investigations.badBlocks }
    /// Why this node takes no part any more: its disk fails, or the sealed chain is not valid.
    public var halted: String? { runState.haltReason }
    /// The latest rounds of the latest heights, for whoever asks why one failed.
    public var rounds: [RoundSummary] { buffer.rounds }

    /// The nonce a client should use next for `address`, where it has transactions waiting here.
    public func pendingNonce(of address: Address) -> UInt64? {
        mempool.pool.freeNonce(of: address, baseFee: nextBaseFee, gasLimit: nextGasLimit)
    }

    /// Who agrees on the block at `height`; nil above the head's successor.
    public func committee(at height: Height) -> Committee? {
        guard height > genesis.height, height <= tail.height + 1 else { return nil }
        // Below the whole council the draw depends on the parent, which only the disk knows for old heights.
        guard height == tail.height + 1 || council(at: height).isItsOwnCommittee(sizeMax: rules.committeeSizeMax) else {
            return ranger.seals[height].map { committee(at: height, parent: $0.header.parentHash) }
        }
        return committee(at: height, parent: tail.hash)
    }

    /// Of the block above the head, in peb per gas.
    public var nextBaseFee: UInt256 { overrides.settings.baseFee ?? chain.baseFee(after: tail.header) }

    package var allowsRollbacks: Bool { !settings.deciders.isEmpty }

    var nextGasLimit: Gas { overrides.settings.gasLimit ?? chain.gasLimit(after: tail.header.gasLimit) }

    /// What this validator saw of the rounds of `height`, in order; empty where it has forgotten or took no part.
    ///
    /// Votes that came when the height was over, or in a certificate alone, count as well.
    public func roundSummaries(at height: Height) -> [RoundSummary] {
        let votes = ranger.archive.votes(at: height)
        guard !isRanger, let committee = committee(at: height), !votes.isEmpty || height == consensus.height else {
            return rounds.filter { $0.height == height }
        }
        let sealed = height <= tail.height ? ranger.seals[height]?.certificate.round : nil
        let asked = votes.filter { $0.vote.kind != .roundChange }.map(\.vote.round).max() ?? 0
        let last = sealed ?? max(asked, height == consensus.height ? consensus.round : 0)
        return (0...min(last, Self.roundsToldMax)).map { round in
            var summary: RoundSummary = RoundSummary(
                height, round: round, votes, of: committee, isDecided: round == sealed)
            summary.expectsVotes = expectsVotes(of: committee)
            summary.rejection = rejection(of: summary.proposed)
            return summary
        }
    }

    /// Rounds of one height that are told of; more than the first have nothing new to say.
    private static var roundsToldMax: UInt64 { 63 }

    /// What this node says of one sealed height.
    public func verdict(of height: Height) -> BlockVerdict? {
        ranger.verdict(of: height, validatedHead: tail.height)
    }

    /// The newest sealed height it has seen, validated or not.
    public var followedHead: Height { followedHeight }

    /// How each member of the council of the next height has done its work lately, in the council's order.
    public var scores: [ValidatorScore] {
        var scores: [ValidatorScore] = ranger.scores(of: council(at: tail.height + 1).members.map(\.address), at: now) {
            committee(at: $0, parent: $1)
        }
        addUnrequestedOverrides(to: &scores)
        return scores
    }

    /// By the monotonic clock. Nil if this process has not seen the head being voted on, so that only its timestamp tells.
    public var millisecondsSinceHead: UInt64? {
        ranger.participation.votingStart(at: tail.header.number) != nil ? time.millisecondsSinceHead : nil
    }

    /// The time since the first round of the next block failed. Nil until a second one has failed too.
    package var failingMilliseconds: UInt64? {
        guard takesPart, consensus.height == tail.height + 1, consensus.round > 1 else { return nil }
        return time.firstRoundFailure.map { UInt64((time.now - $0).milliseconds) }
    }

    /// All that a late sealed block says of its reads and writes, where this node has it.
    public func accessList(of block: Hash32) -> BlockAccessList? { investigations.accessList(of: block) }

    /// The keys that two processes are using.
    public var keyClashes: [KeyClash] { table.keyBook.clashes(at: now) }

    /// The nodes it is connected to.
    public var peers: [Peer] { table.peers }

    /// Nodes that it keeps away from for a while, since they broke the protocol.
    public var banned: [Address] { table.banned(at: now) }
}
