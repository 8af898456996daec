import Chain
import Consensus
import Primitives
import Ranger
import Validation

/// A ranger builds a sealed block again with the omitted transactions at its end. Those that get in were valid, paid
/// enough and had room, by the very code that an honest proposer runs.
struct InclusionTrials: Sendable {
    /// Marks the build, and is above every real round.
    static let round: UInt64 = 1 << 63
    /// A proposer of a larger block may have been too busy to take in new transactions.
    static let transactionsMax: Int = 1_024
    /// A transaction that did not get in is not tried again for this many blocks.
    static let pause: Height = 16

    struct Trial: Sendable {
        let height: Height
        let proposer: Address
        let included: Int
        let omitted: [PooledTransaction]
        let time: Duration
    }

    var current: Trial?
    /// The height of each failure. There are at most `CensorshipWatch.accountsMax` for each block of the pause.
    var failures: [Hash32: Height] = [:]
}

extension Node {
    /// Call this before the block is appended, while the pool and the state are still those of its parent.
    mutating func checkInclusion(in sealed: ValidatedBlock, round: UInt64) {
        guard isRanger, pool.pendingCount > 0 || !ranger.censorship.accounts.isEmpty else { return }
        let (block, height, ancestry): (Block, Height, Ancestry) = (sealed.block, sealed.number, ancestry)
        ranger.censorship.sealed(
            sealed.hash, at: height, round: round, by: ancestry.committee, senders: sealed.senders,
            validators: council(at: height).members.count)
        if round > 0 { watchDelayed(in: sealed) }
        inclusion.failures = inclusion.failures.filter { height - $0.value < InclusionTrials.pause }
        guard inclusion.current == nil, takesWholePool(block), let start = ranger.participation.votingStart(at: height),
            case let omitted = omitted(from: sealed, votedOnSince: start), !omitted.isEmpty
        else { return }
        inclusion.current = .init(
            height: height, proposer: ancestry.committee.proposer(height: height, round: round).address,
            included: block.transactions.count, omitted: omitted, time: now)
        // A quarter of a proposer's time, because that one's machine may be slower.
        var request: BuildRequest = .init(
            ancestry: ancestry, beneficiary: block.header.beneficiary,
            timestampMilliseconds: block.extension.timestampMilliseconds,
            candidates: zip(block.transactions, sealed.senders).map { SentTransaction($0, from: $1) }
                + omitted.map(\.sent),
            timeMax: settings.timeouts.base / 4)
        (request.overrides, request.clockOffset) = (
            block.extension.cheats.overrides, block.extension.cheats.clockOffset
        )
        emit(.build(request, round: InclusionTrials.round, by: RuleExecutor()))
    }

    /// False if an honest proposer may leave pending transactions out of such a block: see `buildRequest`.
    func takesWholePool(_ block: Block) -> Bool {
        let limit: Int = min(
            InclusionTrials.transactionsMax, clock.rhythm == .onDemand ? pool.limits.autominedMax : .max)
        return !isNetworkReplaying && block.transactions.count < limit && block.lastHeight == block.number
            && (block.header.gasUsed < GasBudget.gasMin || clock.rhythm.waits)
            && block.extension.cheats.overrides.allSatisfy(\.isMining)
            && !block.transactions.contains { $0.to == SystemAddress.development }
    }

    /// The next transaction of each sender that the block lacks.
    private func omitted(from sealed: ValidatedBlock, votedOnSince time: Duration) -> [PooledTransaction] {
        let (senders, watched): (Set<Address>, [Address]) = (Set(sealed.senders), ranger.censorship.accounts)
        let (header, baseFee): (Header, UInt256) = (sealed.block.header, nextBaseFee)
        // A validator may have admitted a blob transaction and lost its blobs.
        let waiting: [PooledTransaction] = pool.senders.values.compactMap(\.pending.first).filter {
            ($0.arrival + CensorshipWatch.margin <= time
                || watched.contains($0.sender) && ranger.censorship.isClaimed($0.transaction.hash, for: sealed.hash))
                && !senders.contains($0.sender) && $0.blobCount == 0
                && $0.transaction.maxFeePerGas >= baseFee && $0.transaction.gasLimit <= header.gasLimit - header.gasUsed
                && inclusion.failures[$0.transaction.hash] == nil
        }
        return mostRelevant(of: waiting)
    }

    /// Those of watched accounts first, then the oldest.
    private func mostRelevant(of waiting: [PooledTransaction]) -> [PooledTransaction] {
        let (watched, sorted): ([Address], [PooledTransaction]) = (
            ranger.censorship.accounts, waiting.sorted { $0.order < $1.order }
        )
        let ordered: [PooledTransaction] =
            sorted.filter { watched.contains($0.sender) } + sorted.filter { !watched.contains($0.sender) }
        return Array(ordered.prefix(CensorshipWatch.accountsMax))
    }

    mutating func endInclusionTrial(with built: ValidatedBlock?, at height: Height) {
        guard let trial = inclusion.current.take(), trial.height == height, let built else { return }
        let hashes: Set<Hash32> = Set(built.block.transactions.map(\.hash))
        let added: [PooledTransaction] = trial.omitted.filter { hashes.contains($0.transaction.hash) }
        // Without all of the block's own transactions, it says nothing about the room that was left.
        guard hashes.count == trial.included + added.count else { return }
        guard !added.isEmpty else {
            for pooled in trial.omitted { inclusion.failures[pooled.transaction.hash] = height }
            return
        }
        let new: [PooledTransaction] = added.filter { pooled in
            ranger.censorship.add(
                .init(of: pooled.transaction.hash, from: pooled.sender, waited: trial.time - pooled.arrival), at: height
            )
        }
        // Each validator gets an omitted transaction once, and again after each block from which it was missing.
        for peer in requestReports(at: height) {
            tell((peer.address == trial.proposer ? added : new).map(\.transaction.envelope), to: peer.number)
        }
    }

    /// Watches the senders whose next transaction was waiting in a failed round, and got into a later one.
    private mutating func watchDelayed(in sealed: ValidatedBlock) {
        guard let start = ranger.participation.votingStart(at: sealed.number) else { return }
        let (included, watched): (Set<Hash32>, [Address]) = (
            Set(sealed.block.transactions.map(\.hash)), ranger.censorship.accounts
        )
        let delayed: [PooledTransaction] = pool.senders.values.compactMap(\.pending.first).filter {
            included.contains($0.transaction.hash) && ($0.arrival <= start || watched.contains($0.sender))
        }
        for pooled in mostRelevant(of: delayed) {
            ranger.censorship.addDelayed(
                pooled.transaction.hash, from: pooled.sender, waited: now - pooled.arrival, at: sealed.number)
        }
        if !delayed.isEmpty { _ = requestReports(at: sealed.number) }
    }

    /// Returns the validators that were asked directly.
    private mutating func requestReports(at height: Height) -> [Peer] {
        let validators: [Peer] = table.peers.filter { $0.isCouncil && $0.hello != nil && isOfOurEra($0) }
        let unreached: [Address] = council(at: height).members.map(\.address).filter { member in
            !validators.contains { $0.address == member }
        }
        send(
            .admission(.request(accounts: ranger.censorship.accounts, unreached: unreached)),
            to: validators.map(\.number))
        return validators
    }
}
