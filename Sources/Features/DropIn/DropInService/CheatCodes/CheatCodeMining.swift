import Calls
import Chain
import Coordination
import EthRPC
import EthereumChain
import NodeAPI
import Primitives
import RPCServer
import Validation

// How a request for blocks becomes sealed blocks and runs of derived ones.
extension DevelopmentChain {
    /// The most blocks of one call if each has to be sealed.
    private static var slowBlocksMax: UInt64 { 1 << 20 }
    /// Snapshot ids have room for heights below this.
    private static var heightMax: Height { 1 << 40 }

    /// Throws if one call cannot mine that many.
    func checkMining(_ blocks: UInt64, secondsBetween step: UInt64?) throws(RPCError) {
        let mayDerive = try blocks > Self.slowBlocksMax ? mayDeriveBlocks() : false
        let most = min(mayDerive ? EmptyRun.countMax : Self.slowBlocksMax, Self.heightMax - chain.headHeight)
        guard blocks <= most else { throw .server("one call can mine at most \(most.grouped) blocks") }
        guard step ?? 0 <= Override.secondsMax / max(blocks, 1) else { throw .server("that is too far ahead") }
    }

    /// Mines `blocks` blocks, and returns their heights once every running node has them.
    ///
    /// - Parameters:
    ///   - step: Seconds between the blocks. Nil for the usual timestamps.
    ///   - first: What applies to the first block.
    ///   - sealedTail: See `MiningSchedule.sealedTail`.
    @discardableResult
    func mine(
        _ blocks: UInt64, secondsBetween step: UInt64? = nil, after first: [Override.Change] = [],
        sealedTail: UInt64 = 0
    ) async throws(RPCError) -> Range<Height> {
        guard blocks > 0 else { return 0..<0 }
        guard let service = cheatCodes.overrides else {
            if !first.isEmpty { try await apply(first) }
            return try await mineByTransaction(blocks, secondsBetween: step ?? 0)
        }
        try checkMining(blocks, secondsBetween: step)
        try await calls.checkRequestsOfNextBlock()
        if first.contains(where: \.movesClock) { try await waitForUrgentTransactions() }
        let mode = try miningMode(at: chain.headHeight)
        var schedule: MiningSchedule = MiningSchedule(blocks: blocks, secondsBetween: step, after: first)
        schedule.sealedTail = sealedTail
        var (last, chainLimit): (Height, UInt64) = (0, MiningSchedule.sealedBlocksMax)
        var checked: Height = chain.headHeight
        var serviceLimit: UInt64? = try await cheatCodes.barrier?.waitForServices()
        while schedule.remaining > 0 {
            // With automine, the call that sent a transaction has waited for its block.
            if mode != .onDemand, last == 0 || serviceLimit != nil {
                try await cheatCodes.barrier?.waitForTransactions()
            }
            if last > 0 { chainLimit = try await runLengthMax(after: last) }
            if schedule.remaining > Self.slowBlocksMax, try !mayDeriveBlocks() {
                throw .server(
                    "mining has stopped at block \(chain.headHeight): with a claim in the court or a child chain, "
                        + "one call can mine at most \(Self.slowBlocksMax.grouped) blocks")
            }
            let runStep: UInt64 = await service.clock().timestampInterval ?? (mode.waits ? 1 : 0)
            var batch: ArraySlice<Override.Change> =
                schedule.nextBatch(chainLimit: chainLimit, serviceLimit: serviceLimit, runStep: runStep)[...]
            // Any transaction can start a deadline, so the services are asked again after a block that has one.
            let isWatched: Bool = serviceLimit != nil || cheatCodes.barrier?.hasRangers == true
            while !batch.isEmpty {
                let part: ArraySlice<Override.Change> = isWatched ? batch.throughFirstMining : batch
                let mined: (last: Height, omitted: UInt64) = try await mine(by: Array(part), service)
                last = mined.last
                batch.removeFirst(part.count)
                schedule.takeBack(blocks: mined.omitted)
                guard mined.omitted == 0 else { break }
                // The proposer of a whole run has found no deadline.
                if case .mine(_, run: 1...)? = part.last { continue }
                guard try areEmpty(after: checked, through: last) else { break }
                checked = last
            }
            // What is left of a batch consists of single blocks.
            schedule.takeBack(blocks: UInt64(batch.count))
            checked = chain.headHeight
            if serviceLimit != nil || schedule.remaining > 0 {
                serviceLimit = try await cheatCodes.barrier?.waitForServices()
            }
        }
        try await submit([], to: service)
        return last + 1 - min(blocks, last)..<last + 1
    }

    /// False also if they are too many to read. Another client or the block time may have added some to those requested.
    private func areEmpty(after height: Height, through last: Height) throws(RPCError) -> Bool {
        guard height < last, last - height <= MiningSchedule.sealedBlocksMax else { return false }
        for next in height + 1...last where try hasTransactions(at: next) { return false }
        return true
    }

    private func hasTransactions(at height: Height) throws(RPCError) -> Bool {
        try blocks.block(at: height)?.block.transactions.isEmpty == false
    }

    /// How many blocks may be mined at once after block `last`. Only more than `sealedBlocksMax` become a run.
    private func runLengthMax(after last: Height) async throws(RPCError) -> UInt64 {
        // As in Hardhat, blocks are sealed for as long as they find transactions.
        if try hasTransactions(at: last), await node.poolCount().pending > 0 {
            return 1
        }
        guard try mayDeriveBlocks() else { return MiningSchedule.sealedBlocksMax }
        // The margin is for blocks that others cause meanwhile.
        let head = chain.headHeight
        let stops: [Height?] = try await [nextVotedChange(after: head), cheatCodes.overrides?.nextFaultHeight()]
        let room = stops.compactMap(\.self).filter { $0 > head }.min().map {
            $0 - head - min($0 - head, MiningSchedule.sealedBlocksMax)
        }
        return max(room ?? .max, MiningSchedule.sealedBlocksMax)
    }

    private func nextVotedChange(after head: Height) throws(RPCError) -> Height? {
        guard case .own(let spec) = profile.rules else { return nil }
        return try spec.nextVotedChange(after: head) { (contract, slot) throws(RPCError) in
            try word(slot, of: contract, at: head)
        }
    }

    /// The proposer of a run decides by the state of its parent. This only avoids requests that it would shorten.
    private func mayDeriveBlocks() throws(RPCError) -> Bool {
        guard case .own(let spec) = profile.rules else { return false }
        return try spec.mayDeriveBlocks { (contract, slot) throws(RPCError) in
            try word(slot, of: contract, at: chain.headHeight)
        }
    }

    /// - Returns: The height of the block that applies the last change, and how many blocks of a run its proposer has
    ///   omitted.
    private func mine(
        by changes: [Override.Change], _ service: any OverrideService
    ) async throws(RPCError) -> (last: Height, omitted: UInt64) {
        let rollbackCount = chain.rollbacks.count
        let ids: [UInt64] = try await submit(changes, to: service)
        func waitForHeight(of id: UInt64) async throws(RPCError) -> Height {
            while true {
                let head = chain.headHeight
                if let height = await service.height(ofOverride: id), height <= head { return height }
                guard chain.rollbacks.count == rollbackCount else {
                    throw .server("the chain was rolled back while mining")
                }
                try await waitForBlock(head + 1)
            }
        }
        var omitted: UInt64 = 0
        for case (let id, .mine(_, let run)) in zip(ids, changes) where run > 0 {
            let height: Height = try await waitForHeight(of: id)
            let sealed: [Override] = try reading { () throws(ChainReadError) in try chain.overrides(at: height) }
            if case .mine(_, let derived)? = sealed.last?.change { omitted += run - min(run, derived) }
        }
        guard let id = ids.last else { throw .internalError("nothing to mine") }
        return (try await waitForHeight(of: id), omitted)
    }
}

extension ArraySlice<Override.Change> {
    fileprivate var throughFirstMining: ArraySlice<Override.Change> {
        let end: Index? = firstIndex { if case .mine = $0 { true } else { false } }
        return end.map { self[...$0] } ?? self
    }
}
