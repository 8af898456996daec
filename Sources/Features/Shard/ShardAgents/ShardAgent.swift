import ABI
import Chain
package import ChainAccess
package import ChildChainAgents
import ChildChainContracts
package import Crypto
package import Primitives
import ShardContracts

/// What a ranger of a shard can see.
package struct ShardSurroundings<View: ChainView>: Sendable {
    /// The root, and the ranger itself.
    let chains: ChainLineage<View>
    /// A node of each shard, in the order of their numbers. Nil if none is known.
    let shards: [View?]
    /// The slots that a contract may have on the ranger's own shard.
    let slots: @Sendable (Address) throws(ChainError) -> [UInt256]

    package init(
        chains: ChainLineage<View>, shards: [View?],
        slots: @escaping @Sendable (Address) throws(ChainError) -> [UInt256]
    ) {
        (self.chains, self.shards, self.slots) = (chains, shards, slots)
    }
}

/// The relayer in a shard's ranger. It also endorses the shard's checkpoints, fetches its messages from the other shards,
/// carries out moves, and calls the reserve if the committee stalls.
///
/// Like any relayer it reads all that it has to do from the chains, so it can be killed at any time.
package struct ShardAgent: Sendable {
    private let shard: ShardIdentity
    private var relayer: Relayer
    private var attestor = Attestor()
    private var lanes: [LaneRelayer]
    private var rangers: (list: [Address], readAt: Duration)?
    private var nextRelayerStep: Duration = .zero
    /// The shard's head, and when it was first seen.
    private var head: (height: Height, rootHeight: Height, time: Duration)?
    private var lastRootHeight: Height?
    private var failure: ChainError?
    /// Whether a fault, a rollback or a failure has kept it from its own duties.
    private var isUrgent: Bool = true

    private static let attest = Relayer.Duty.further(0, isOnParent: true)
    private static let callReserve = Relayer.Duty.further(1, isOnParent: true)
    private static let advanceMove = Relayer.Duty.further(2, isOnParent: false)
    private static let noteRootHeader = Relayer.Duty.further(3, isOnParent: false)
    private static func deliver(from number: UInt8) -> Relayer.Duty { .further(3 + Int(number), isOnParent: false) }

    /// Between two steps of the relayer's own duties, unless there is a fault to report.
    private static let relayerInterval: Duration = .milliseconds(900)
    /// For all rangers but the first. They would only repeat its transactions.
    private static let standbyRelayerInterval: Duration = .seconds(4)
    /// Block hashes of the root that one transaction proves.
    private static let hashesMax: Int = 48
    private static let rangersLifetime: Duration = .seconds(10)

    /// - Precondition: The child of `genesis` is a shard.
    package init(key: AccountKey, genesis: LineageGenesis) {
        guard let shard = genesis.shard else { preconditionFailure("a shard agent runs on a shard") }
        self.shard = shard
        relayer = Relayer(key: key, genesis: genesis, checkpointInterval: Attestor.idleBlocks, ownsAccount: true)
        lanes = shard.rules.numbers.map { LaneRelayer(from: $0, to: shard, duty: Self.deliver(from: $0)) }
    }

    package var problems: [ChainError] { relayer.problems + (failure.map { [$0] } ?? []) }

    /// Whether an empty block may give it work.
    package var isBusy: Bool {
        isUrgent || relayer.isBusy || attestor.foreignCheckpointSince != nil || lanes.contains(where: \.isBehind)
    }

    /// Worth calling whenever the root or the shard has a new block with transactions, and every few seconds.
    ///
    /// - Returns: A log line for each transaction that has succeeded.
    package mutating func step(in world: ShardSurroundings<some ChainView>, at now: Duration) async -> [String] {
        var lines: [String] = await relayer.collectResults(on: world.chains, at: now)
        isUrgent = true
        do throws(ChainError) {
            isUrgent = try await !performOwnDuties(in: world, at: now)
            failure = nil
        } catch {
            failure = error
        }
        guard isUrgent || now >= nextRelayerStep else { return lines }
        let isInCharge: Bool = isUrgent || rangers?.list.first == relayer.account
        nextRelayerStep = now + (isInCharge ? Self.relayerInterval : Self.standbyRelayerInterval)
        lines += await relayer.step(on: world.chains, at: now)
        return lines
    }

    /// - Returns: False if the relayer has to report a fault or a rollback first.
    private mutating func performOwnDuties(
        in world: ShardSurroundings<some ChainView>, at now: Duration
    ) async throws(ChainError) -> Bool {
        let (chains, root, own) = (world.chains, world.chains.root, world.chains.child)
        // Read before any block: those are then of this era or a later one.
        let recovery: RecoveryRecord? = try await root.latestRecovery()
        if let recovery, try await chains.followedRootEra() != recovery.era { return false }
        guard try await own.haltProof() == nil, let position = try await position(on: root, at: now) else {
            return false
        }
        let (rootHeight, height) = (try await root.height(), try await own.height())
        let isNewRootBlock: Bool = rootHeight != lastRootHeight
        lastRootHeight = rootHeight
        if head?.height != height { head = (height, rootHeight, now) }
        var attestor: Attestor = attestor
        await relayer.perform(Self.attest, on: chains, at: now) { () throws(ChainError) in
            try await attestor.plan(
                Self.attest, on: chains, heads: (rootHeight, height), rootEra: recovery?.era ?? 0, at: now)
        }
        self.attestor = attestor
        // The last block that a rollback has kept is sealed for the old era.
        guard recovery?.height ?? 0 < rootHeight else { return true }
        for index in lanes.indices {
            var lane: LaneRelayer = lanes[index]
            // Each lane has one ranger in charge, and the others step in one by one.
            let rank: Int = (position.index + index) % position.count
            await relayer.perform(lane.duty, on: chains, at: now) { () throws(ChainError) in
                try await lane.plan(on: chains, source: world.shards[index], rootHeight: rootHeight, rank: rank)
            }
            lanes[index] = lane
        }
        await relayer.perform(Self.advanceMove, on: chains, at: now) { () throws(ChainError) in
            try await MovePlanner(shard: own, slots: world.slots).plan(Self.advanceMove)
        }
        guard isNewRootBlock else { return attestor.isInEraOfRegistry }
        await relayer.perform(Self.noteRootHeader, on: chains, at: now) { [shard] () throws(ChainError) in
            try await Self.rootHeader(at: rootHeight, for: shard, on: chains, rank: position.index)
        }
        let isStalled: Bool = isStalled(at: now, rootHeight: rootHeight)
        await relayer.perform(Self.callReserve, on: chains, at: now) { () throws(ChainError) in
            isStalled ? try await Self.handover(on: chains, rootHeight: rootHeight) : nil
        }
        return attestor.isInEraOfRegistry
    }

    /// This ranger's place among the registered ones. Nil while the shard or the ranger is not registered.
    private mutating func position(
        on root: some ChainView, at now: Duration
    ) async throws(ChainError) -> (index: Int, count: Int)? {
        let id: UInt64 = shard.rules.chainID(ofShard: shard.number)
        if rangers.map({ now - $0.readAt >= Self.rangersLifetime || !$0.list.contains(relayer.account) }) ?? true {
            rangers = try await root.registration(of: id) == nil ? nil : (try await root.rangers(of: id), now)
        }
        guard let list = rangers?.list else { return nil }
        return list.firstIndex(of: relayer.account).map { ($0, list.count) }
    }

    /// Whether the committee is to blame: it gives this ranger no blocks, or has checkpointed another chain. If only
    /// endorsements are missing, a new committee would not help.
    private func isStalled(at now: Duration, rootHeight: Height) -> Bool {
        guard let head else { return false }
        let limit: Height = ShardRegistryABI.stallBlocks
        let isSilent: Bool = rootHeight > head.rootHeight + limit && now - head.time > .seconds(limit)
        return isSilent || attestor.foreignCheckpointSince.map { now - $0 > .seconds(limit) } == true
    }

    private static func handover(
        on chains: ChainLineage<some ChainView>, rootHeight: Height
    ) async throws(ChainError) -> RelayAction? {
        let id: UInt64 = chains.child.chainID
        let (_, progress, _, reserve) = try await chains.root.read(
            ShardRegistryABI.shard, id, of: SystemAddress.chainRegistry)
        guard reserve != .zero, rootHeight > progress + ShardRegistryABI.stallBlocks else { return nil }
        return RelayAction(
            duty: callReserve, position: progress, call: .registry(ShardRegistryABI.replaceCommittee.data(id)),
            logLine: "the committee of chain \(id) has stalled: handed the shard to its standby committee")
    }

    /// Keeps `block.number` current on a shard that receives no messages.
    private static func rootHeader(
        at height: Height, for shard: ShardIdentity, on chains: ChainLineage<some ChainView>, rank: Int
    ) async throws(ChainError) -> RelayAction? {
        let known: Height = try await chains.child.storage(
            of: SystemAddress.shards, [DirectoryEntry.rootHeightSlot], at: .latest)[0].truncatedToUInt64
        guard height >= known + LaneRelayer.takeoverBlocks * Height(rank + 1) else { return nil }
        let (header, council) = try await chains.root.certifiedHeader(at: height)
        var call: ContractCall = ContractCall(
            ShardABI.noteRootHeader, (header.rlp, council.rlp), to: SystemAddress.shards)
        if shard.hasIsolatedMessages {
            call.data = ShardABI.noteRootHashes.data(
                (header.rlp, council.rlp, try await chains.missingRootHashes(below: height, countMax: hashesMax)))
        }
        return RelayAction(
            duty: noteRootHeader, position: known, call: call,
            gasLimit: BatchLimits.proofGas + 40 * Gas(call.data.count), logLine: nil)
    }
}

extension ChainView {
    func certifiedHeader(at height: Height) async throws(ChainError) -> (CertifiedHeader, sealedBy: Council) {
        let sealed: CertifiedBlock = try await sealedBlock(at: height)
        let header = CertifiedHeader(header: sealed.block.header, certificate: sealed.certificate)
        return (header, try await council(sealing: .height(height)))
    }
}
