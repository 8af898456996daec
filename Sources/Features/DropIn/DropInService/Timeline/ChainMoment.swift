import Calls
import Chain
import Crypto
import EthRPC
import EthereumChain
import Governance
import NodeAPI
import Primitives
import RPCServer
import ToolProfiles

/// A moment of the chain. If nothing was pending, its id alone tells it, so no node has to keep anything.
struct ChainMoment {
    let height: Height
    /// The first bytes of the block's hash, or of the hash of the pending work.
    let prefix: UInt64
    /// Tells two snapshots of one block apart: clients keep lists of them.
    let serial: UInt64

    private static let (prefixBits, serialBits) = (UInt64(24), UInt64(16))
    /// The bit of the serial that marks pending work, on a chain with overrides.
    static let workFlag: UInt64 = 1 << (serialBits - 1)

    init(height: Height, hash: Hash32, serial: UInt64) {
        (self.height, prefix) = (height, hash.word0 >> (64 - Self.prefixBits))
        self.serial = serial & (1 << Self.serialBits - 1)
    }

    init?(id: UInt256) {
        guard let key = (id >> Int(Self.serialBits)).asUInt64 else { return nil }
        serial = (id & UInt256(1 << Self.serialBits - 1 as UInt64)).asUInt64 ?? 0
        (height, prefix) = (key >> Self.prefixBits, key & (1 << Self.prefixBits - 1))
    }

    /// The same for all snapshots of equal content.
    var key: UInt64 { height << Self.prefixBits | prefix }

    var id: UInt256 { UInt256(key) << Int(Self.serialBits) | UInt256(serial) }

    /// Turns an id into the one that clients see, and back.
    ///
    /// No node has a list of all issued ids. The prefix is therefore masked with a hash of the other fields, so that an id
    /// with another serial or height no longer matches its block.
    static func togglingMask(of id: UInt256) -> UInt256 {
        let prefixField: UInt256 = UInt256((1 << prefixBits - 1) << serialBits as UInt64)
        return id ^ (UInt256(keccak256((id & ~prefixField).hash)) & prefixField)
    }
}

extension DevelopmentChain {
    /// Keys that are tried if other work has the first.
    private static var snapshotKeysMax: Int { 4 }

    func takeSnapshot(serial: UInt64) async throws(RPCError) -> ChainMoment {
        guard let service = cheatCodes.overrides else {
            let head = try head()
            return ChainMoment(height: head.header.number, hash: head.hash, serial: serial)
        }
        let work = await service.pendingWork()
        guard !work.isEmpty, work.height <= chain.headHeight else {
            // After a fork, a node shows fewer blocks than it has.
            let height = min(work.height, chain.headHeight)
            guard let hash = try hash(at: height) else { throw .headerNotFound }
            return ChainMoment(height: height, hash: hash, serial: serial & ~ChainMoment.workFlag)
        }
        var hash = keccak256(work.rlp)
        for _ in 0..<Self.snapshotKeysMax {
            let moment = ChainMoment(height: work.height, hash: hash, serial: serial | ChainMoment.workFlag)
            if try service.save(work, as: moment.key).orRPCError() { return moment }
            hash = keccak256(hash)
        }
        throw .internalError("no snapshot id is free")
    }

    /// Whether the chain still has the snapshot's block, and some node its pending work.
    func has(_ snapshot: ChainMoment) async throws(RPCError) -> Bool {
        guard let work = try await work(of: snapshot) else { return false }
        return try block(of: snapshot, with: work) != nil
    }

    /// Returns false unless the chain `has` the snapshot.
    ///
    /// - Parameter prepare: Runs just before the rollback.
    func revert(
        to snapshot: ChainMoment, keepingMiningMode: Bool, by eras: any RollbackService,
        after prepare: @escaping @Sendable () async throws(RPCError) -> Void
    ) async throws(RPCError) -> Bool {
        guard let work = try await work(of: snapshot) else { return false }
        let result: RollbackReceipt? = try await eras.rollBack(
            { () throws(RPCError) in
                guard let block = try self.block(of: snapshot, with: work) else { return nil }
                var request: RollbackRequest = RollbackRequest(
                    height: snapshot.height, block: block, keepsTransactions: false)
                request.restoring = work?.changes ?? []
                if keepingMiningMode, self.cheatCodes.overrides != nil { try self.keepMiningMode(in: &request) }
                return request
            }, after: prepare)
        guard result != nil else { return false }
        if let work { try await restoreTransactions(of: work) }
        return true
    }

    /// The outer nil means that no node has it, and the inner one that nothing was pending.
    private func work(of snapshot: ChainMoment) async throws(RPCError) -> PendingWork?? {
        guard let service = cheatCodes.overrides, snapshot.serial & ChainMoment.workFlag != 0 else { return .some(nil) }
        guard let work = try await service.savedWork(snapshot.key, askingOthers: true).orRPCError() else { return nil }
        return work
    }

    /// Nil if the chain no longer has it.
    private func block(of snapshot: ChainMoment, with work: PendingWork?) throws(RPCError) -> Hash32? {
        guard let block = try hash(at: snapshot.height) else { return nil }
        if let work { return work.block == block ? block : nil }
        return ChainMoment(height: snapshot.height, hash: block, serial: 0).key == snapshot.key ? block : nil
    }

    private func keepMiningMode(in request: inout RollbackRequest) throws(RPCError) {
        let (height, slot): (Height, UInt256) = (request.height, DevelopmentOrder.rhythmSlot)
        let current: UInt64 = try clockWord(slot, at: chain.headHeight)
        // A pruned state is kept for the rollback but cannot be queried, so the mode is then set in any case.
        let sealed: UInt256? = try reading { () throws(ChainReadError) in
            guard height >= chain.oldestState else { return nil }
            return try chain.withoutOverrides.storage(SystemAddress.development, slot, at: height)
        }
        request.restoring.removeAll { if case .miningMode = $0 { true } else { false } }
        if sealed != UInt256(current) { request.restoring.append(.miningMode(ChainClock.Rhythm(current))) }
    }

    func hash(at height: Height) throws(RPCError) -> Hash32? {
        guard height <= chain.headHeight else { return nil }
        return try reading { () throws(ChainReadError) in try chain.hash(ofBlockAt: height) }
    }
}
