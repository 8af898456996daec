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
            let runStep: UInt64 = await service.clock().timestampInterval ?? (mode.waits ? 1 : 0)
            var batch: ArraySlice<Override.Change> =
                schedule.nextBatch(chainLimit: chainLimit, serviceLimit: serviceLimit, runStep: runStep)[...]
            // Any transaction can start a deadline, so the services are asked again after a block that has one.
            let isWatched: Bool = serviceLimit != nil || cheatCodes.barrier?.hasRangers == true
            while !batch.isEmpty {
                let part: ArraySlice<Override.Change> = isWatched ? batch.throughFirstSingleBlock : batch
                last = try await mine(by: Array(part), service)
                batch.removeFirst(part.count)
                guard try areEmpty(after: checked, through: last) else { break }
                checked = last
            }
            schedule.takeBack(batch)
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

    /// The first height above `head` from which a vote changes a parameter. A run has the same ones throughout.
    private func nextVotedChange(after head: Height) throws(RPCError) -> Height? {
        func read(_ slot: UInt256) throws(RPCError) -> UInt256 { try word(slot, of: SystemAddress.council, at: head) }
        var heights: [Height] = []
        for parameter in ChainParameter.allCases {
            let terms = ParameterTerms(of: parameter)
            for index in (0..<(try terms.count(reading: read))).reversed() {
                let first = try terms.term(index, reading: read).first
                guard first > head else { break }
                heights.append(first)
            }
        }
        return heights.min()
    }

    /// Anybody may run a challenger or a relayer, and no barrier knows those. A run would pass all their deadlines at once.
    private func mayDeriveBlocks() throws(RPCError) -> Bool {
        guard case .own(let spec) = profile.rules, spec.rules.allowsEmptyRuns else { return false }
        for contract in [SystemAddress.chainRegistry, SystemAddress.court] {
            // Not `hasStorage`: it reads the tries, which a node lacks that has sealed a wrong state root.
            do throws(ChainReadError) {
                guard try chain.slots(of: contract, at: chain.headHeight, countMax: 1).isEmpty else { return false }
            } catch {
                guard case .notRetained = error else { throw error.inRPCTerms }
                return false
            }
        }
        return true
    }

    /// - Returns: The height of the block that applies the last change.
    private func mine(by changes: [Override.Change], _ service: any OverrideService) async throws(RPCError) -> Height {
        let rollbackCount = chain.rollbacks.count
        guard let id = try await submit(changes, to: service).last else { throw .internalError("nothing to mine") }
        while true {
            let head = chain.headHeight
            if let height = await service.height(ofOverride: id), height <= head { return height }
            guard chain.rollbacks.count == rollbackCount else {
                throw .server("the chain was rolled back while mining")
            }
            try await waitForBlock(head + 1)
        }
    }
}

extension ArraySlice<Override.Change> {
    /// A run has no transactions, so it stays with the block after it.
    fileprivate var throughFirstSingleBlock: ArraySlice<Override.Change> {
        let end: Index? = firstIndex { if case .mine(_, run: 0) = $0 { true } else { false } }
        return end.map { self[...$0] } ?? self
    }
}
