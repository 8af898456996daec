import Chain
import Consensus
import Crypto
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
        let omissions: [CensorshipWatch.Omission]
    }

    var current: Trial?
    /// The height of each failure. There are at most `CensorshipWatch.accountsMax` for each block of the pause.
    var failures: [Hash32: Height] = [:]
    var deliveries: UInt64 = 0
}

extension Node {
    /// Call this before the block is appended, while the pool and the state are still those of its parent.
    mutating func checkInclusion(in sealed: ValidatedBlock, round: UInt64) {
        guard isRanger, pool.pendingCount > 0 || !ranger.censorship.accounts.isEmpty else { return }
        let (block, height, ancestry): (Block, Height, Ancestry) = (sealed.block, sealed.number, ancestry)
        // The proposer of a later round may have had to repeat another's block.
        let proposer: Address? = round == 0 ? ancestry.committee.proposer(height: height, round: 0).address : nil
        ranger.censorship.sealed(
            height, by: proposer, senders: sealed.senders, validators: council(at: height).members.count)
        inclusion.failures = inclusion.failures.filter { height - $0.value < InclusionTrials.pause }
        guard let proposer, inclusion.current == nil, takesWholePool(block),
            let proposed = ranger.participation.proposalTime(of: proposer, at: height),
            case let omitted = omitted(from: sealed, proposedAt: proposed), !omitted.isEmpty
        else { return }
        let connection: PeerNumber? = table.peers.first { $0.address == proposer }?.number
        let omissions: [CensorshipWatch.Omission] = omitted.map { pooled in
            let hash: Hash32 = pooled.transaction.hash
            let isConfirmed: Bool = ranger.censorship.takeConfirmation(
                of: hash, from: pooled.sender, by: proposer, over: connection, before: proposed)
            return .init(of: hash, from: pooled.sender, waited: now - pooled.arrival, isConfirmed: isConfirmed)
        }
        inclusion.current = .init(
            height: height, proposer: proposer, included: block.transactions.count, omissions: omissions)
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
    private func takesWholePool(_ block: Block) -> Bool {
        let limit: Int = min(
            InclusionTrials.transactionsMax, clock.rhythm == .onDemand ? pool.limits.autominedMax : .max)
        return replay.isEmpty && block.transactions.count < limit && block.lastHeight == block.number
            && (block.header.gasUsed < GasBudget.gasMin || clock.rhythm.waits)
            && block.extension.cheats.overrides.allSatisfy(\.isMining)
            && !block.transactions.contains { $0.to == SystemAddress.development }
    }

    /// The next transaction of each sender that the block lacks: those of watched accounts first, then the oldest.
    private func omitted(from sealed: ValidatedBlock, proposedAt time: Duration) -> [PooledTransaction] {
        let (senders, watched): (Set<Address>, [Address]) = (Set(sealed.senders), ranger.censorship.accounts)
        let (header, baseFee): (Header, UInt256) = (sealed.block.header, nextBaseFee)
        // Confirming a blob transaction would not show that the validator has its blobs.
        let waiting: [PooledTransaction] = pool.senders.values.compactMap(\.pending.first).filter {
            $0.arrival + CensorshipWatch.margin <= time && !senders.contains($0.sender) && $0.blobCount == 0
                && $0.transaction.maxFeePerGas >= baseFee && $0.transaction.gasLimit <= header.gasLimit - header.gasUsed
                && inclusion.failures[$0.transaction.hash] == nil
        }.sorted { $0.order < $1.order }
        let ordered: [PooledTransaction] =
            waiting.filter { watched.contains($0.sender) } + waiting.filter { !watched.contains($0.sender) }
        return Array(ordered.prefix(CensorshipWatch.accountsMax))
    }

    mutating func endInclusionTrial(with built: ValidatedBlock?, at height: Height) {
        guard let trial = inclusion.current.take(), trial.height == height, let built else { return }
        let hashes: Set<Hash32> = Set(built.block.transactions.map(\.hash))
        let added: [CensorshipWatch.Omission] = trial.omissions.filter { hashes.contains($0.transaction) }
        // Without all of the block's own transactions, it says nothing about the room that was left.
        guard hashes.count == trial.included + added.count else { return }
        for omission in added { ranger.censorship.add(omission, by: trial.proposer, at: height) }
        for omission in trial.omissions where added.isEmpty { inclusion.failures[omission.transaction] = height }
        deliverWatchedTransactions()
    }

    /// Sends the next transaction of each watched account to the validators.
    ///
    /// A request for the access list of an unknown block at height 0 follows. Every release echoes that block's hash.
    mutating func deliverWatchedTransactions() {
        for account in ranger.censorship.accounts where runState.isRunning && isRanger {
            guard let next = pool.senders[account]?.pending.first, next.blobCount == 0,
                case let hash = next.transaction.hash, inclusion.failures[hash] == nil
            else { continue }
            inclusion.deliveries += 1
            for peer in table.peers where peer.isCouncil && peer.hello != nil && isOfOurEra(peer) {
                let token: Hash32? = ranger.censorship.beginDelivery(
                    of: hash, from: account, to: peer.address, over: peer.number, at: now
                ) { [serial = inclusion.deliveries] in
                    keccak256(hash.bytes + serial.rlp)
                }
                guard let token else { continue }
                send(.transactions([next.transaction.envelope]), to: [peer.number])
                send(.getAccessList(height: 0, block: token), to: [peer.number])
            }
        }
    }

    /// A validator that repeats discarded blocks takes nothing from its pool, which a ranger may not know.
    mutating func confirmDelivery(_ token: Hash32, to number: PeerNumber) {
        if replay.isEmpty { serve(accessListOf: token, to: number) }
    }
}
