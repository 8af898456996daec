import ABI
import Chain
package import ChainAccess
import OffChain
package import Primitives

/// Reads the chain for a channel node, and sends its transactions. It stores nothing, and may be killed at any time.
package struct ChannelChainAgent: Sendable {
    /// What its transactions have cost since it started.
    package var gasSpent: UInt256 { scheduler.gasSpent }

    private let account: Address
    private let contracts: ChannelContracts
    private var scheduler: CallScheduler<ChannelPurpose>
    private var facts = ChainFacts()
    /// Its head is the block that `facts` are from.
    private var cursor: ChainCursor = .init()

    package init(_ settings: ChannelSettings) {
        (account, contracts) = (settings.account, settings.contracts)
        scheduler = CallScheduler(key: settings.key, proxy: contracts.proxy)
    }

    package var problems: [InclusionObstacle] { scheduler.problems }
    package var isSending: Bool { scheduler.isSending }

    /// How many blocks may pass before the node must read the chain again. Nil if only a transaction can give it a deadline.
    package func blocksAllowed(locks: [HashLock]) -> UInt64? {
        guard !isSending else { return 1 }
        let now: Height = facts.now.block
        return locks.filter { $0.expiration.block > now }.map {
            max(now + 1, $0.expiration.moved(backBy: contracts.margin).block) - now
        }.min()
    }

    // MARK: Reading

    /// - Parameter locks: The node's `heldLocks`.
    package mutating func read(on chain: some ChainView, locks: [HashLock]) async throws(ChainError) -> ChainFacts {
        try await scheduler.update(on: chain)
        let update: ChainUpdate? = try await cursor.next(on: chain)
        let latest: BlockSummary? = update?.head ?? cursor.head
        var new: ChainFacts = facts
        if let update {
            if update.isFromStart {
                new = ChainFacts()
                scheduler.noteRollback()
            }
            try await readBlocks(from: update.committed.lowerBound, through: update.head, into: &new, on: chain)
        }
        if let latest { new.balance = try await scheduler.readBalance(after: latest, on: chain) }
        new.canPayGas = scheduler.shortage == nil
        guard
            update != nil
                || locks.contains(where: { facts.secrets[$0.secrethash] == nil && facts.now.hasReached($0.expiration) })
        else { return new }
        try await readSecrets(of: locks, into: &new, on: chain)
        if let latest { try await chain.confirm(latest) }
        facts = new
        if let update { cursor.advance(by: update) }
        return new
    }

    private func readBlocks(
        from first: Height, through last: BlockSummary, into facts: inout ChainFacts, on chain: some ChainView
    ) async throws(ChainError) {
        let block = BlockID.height(last.height)
        facts.now = ChainInstant(block: last.height, second: last.timestamp)
        facts.secretsPerCall = last.capacity(
            gasEach: Self.secretGas.limit(after: last), countMax: ChannelLimits.locksMax)
        for contract in [contracts.registry, contracts.token, contracts.network].dropFirst(facts.deployedCount) {
            guard try await !chain.code(of: contract, at: block).isEmpty else { return }
            facts.deployedCount += 1
        }
        let logs = try await chain.allLogs(
            matching: LogQuery(contract: contracts.network, topics: []), in: first...last.height)
        for log in logs {
            do throws(ABIError) { try apply(log, to: &facts.channels) } catch {
                throw .malformed("cannot decode an event of the token network: \(error)")
            }
        }
        let changed = Set(logs.compactMap { $0.topics.dropFirst().first.map { ChannelID(UInt256($0)) } })
        for id in changed.sorted() { try await complete(id, in: &facts, on: chain) }
        facts.wrapped = try await chain.read(ChannelABI.balanceOf, account, of: contracts.token, at: block)
    }

    private func apply(_ log: ChainLog, to channels: inout [ChannelID: ChannelFacts]) throws(ABIError) {
        let (topics, data) = (log.topics, log.data)
        if let (id, one, other) = try ChannelABI.opened.decode(topics: topics, data: data) {
            channels[ChannelID(id)] = ChannelFacts(
                first: ChannelFacts.Side(account: one), second: ChannelFacts.Side(account: other))
        } else if let (id, participant, total) = try ChannelABI.deposited.decode(topics: topics, data: data) {
            channels[ChannelID(id)]?[participant].deposit = total
        } else if let (id, participant, total) = try ChannelABI.withdrawn.decode(topics: topics, data: data) {
            channels[ChannelID(id)]?[participant].withdrawn = total
            channels[ChannelID(id)]?[participant].payout = total
        } else if let (id, closer, nonce, _) = try ChannelABI.closed.decode(topics: topics, data: data),
            let partner = channels[ChannelID(id)]?.partner(of: closer)
        {
            channels[ChannelID(id)]?.state = .closed
            channels[ChannelID(id)]?.closer = closer
            channels[ChannelID(id)]?[partner].nonce = nonce.asUInt64 ?? .max
        } else if let (id, closer, nonce, _) = try ChannelABI.updated.decode(topics: topics, data: data) {
            channels[ChannelID(id)]?[closer].nonce = nonce.asUInt64 ?? .max
        } else if let (id, one, first, _, other, second, _) = try ChannelABI.settled.decode(topics: topics, data: data)
        {
            // A cooperative settlement repeats the totals of its withdrawals.
            let wasClosed = channels[ChannelID(id)]?.state == .closed
            channels[ChannelID(id)]?.state = .settled
            if wasClosed { pay([(one, first), (other, second)], from: &channels[ChannelID(id)]) }
            if one != account, other != account { channels[ChannelID(id)] = nil }
        } else if let (id, receiver, sender, _, earned, rest) = try ChannelABI.unlocked.decode(
            topics: topics, data: data)
        {
            pay([(receiver, earned), (sender, rest)], from: &channels[ChannelID(id)])
        }
    }

    private func pay(_ payouts: [(Address, UInt256)], from channel: inout ChannelFacts?) {
        for (participant, amount) in payouts { channel?[participant].payout += amount }
    }

    /// Reads what the events do not say.
    private func complete(_ id: ChannelID, in facts: inout ChainFacts, on chain: some ChainView)
        async throws(ChainError)
    {
        guard var channel = facts.channels[id], let partner = channel.partner(of: account) else { return }
        let block = BlockID.height(facts.now.block)
        if channel.state == .closed {
            let deadline = try await chain.read(ChannelABI.settleableAfter, id.number, of: contracts.network, at: block)
            channel.settleableAt = ChainInstant(packed: deadline).advanced(by: 1)
        } else if channel.state == .settled {
            let sides = try await chain.read(
                ChannelABI.participantInfo, each: [(id.number, account, partner), (id.number, partner, account)],
                of: contracts.network, at: block)
            (channel[account].escrow, channel[partner].escrow) = (sides[0].6, sides[1].6)
        }
        facts.channels[id] = channel
    }

    private func readSecrets(
        of locks: [HashLock], into facts: inout ChainFacts, on chain: some ChainView
    ) async throws(ChainError) {
        var secrets: [Hash32: ChainFacts.Registration] = [:]
        for lock in locks { secrets[lock.secrethash] = facts.secrets[lock.secrethash] ?? .absent }
        let unknown: [Hash32] = facts.deployedCount == 0 ? [] : secrets.filter { $0.value == .absent }.keys.sorted()
        for start in stride(from: 0, to: unknown.count, by: Self.callsPerRequestMax) {
            let hashes = Array(unknown[start...].prefix(Self.callsPerRequestMax))
            let moments = try await chain.read(
                ChannelABI.revealMoment, each: hashes, of: contracts.registry, at: .height(facts.now.block))
            for (hash, packed) in zip(hashes, moments) where !packed.isZero {
                let moment = ChainInstant(packed: packed)
                let query = LogQuery(contract: contracts.registry, topics: [[ChannelABI.revealed.topic], [hash]])
                guard let log = try await chain.logs(matching: query, in: moment.block...moment.block).first,
                    log.data.count == 32
                else { throw .malformed("block \(moment.block) does not have the secret of \(hash)") }
                secrets[hash] = .present(secret: Hash32(log.data), at: moment)
            }
        }
        facts.secrets = secrets
    }

    private static let secretGas: GasAllowance = GasAllowance(28_000, newSlots: 1)
    private static let callsPerRequestMax = 100

    // MARK: Sending

    /// Submits those of the node's `dueCalls` that are not pending already.
    ///
    /// - Returns: The calls that keep failing, and why.
    package mutating func submit(
        _ calls: [DueCall], on chain: some ChainView
    ) async throws(ChainError) -> [(purpose: ChannelPurpose, reason: String)] {
        try await scheduler.submit(calls, asOf: facts.now.block, on: chain)
    }
}
