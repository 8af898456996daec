import CallDecoding
import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import Logging
import NIOPosix
import NodeAPI
import Primitives
import RPCServer
import Synchronization
import Validation

/// Logs the console.log calls of a development chain.
///
/// Consensus executes blocks without a tracer. A block whose access list names the console's address is executed again
/// on this worker's thread, and any other block costs one binary search.
final class ConsoleWorker: Sendable {
    /// Blocks that wait to be executed again. Further ones are skipped.
    static let blocksMax = 256
    /// Lines of one block or one eth_call.
    static let linesMax = 1_000
    /// For the blocks that wait at one time, or for one eth_call.
    static let timeout = Duration.seconds(5)

    private struct Queue {
        var blocks: [BlockAtHand] = []
        var writtenHeight: Height = 0
        var skipped = 0
        /// False while the node syncs after its start: those blocks are old, and it may have logged them before.
        var isLive = false
    }

    let history = ConsoleHistory()
    private let chain: StoredChain
    private let log: Logger
    private let thread = NIOThreadPool(numberOfThreads: 1)
    private let queue = Mutex(Queue())
    /// Held while blocks are executed, so that their lines stay in order.
    private let working = Mutex(())

    init(chain: StoredChain, log: Logger) {
        (self.chain, self.log) = (chain, log)
        thread.start()
    }

    func stop() async throws { try await thread.shutdownGracefully() }

    // MARK: Blocks

    /// Takes note of a block that was given to the store.
    func appended(_ block: ValidatedBlock, isSyncing: Bool) {
        let callsConsole = block.accessList.names(ConsoleCall.address)
        queue.withLock { queue in
            queue.isLive = queue.isLive || !isSyncing
            guard queue.isLive, callsConsole else { return }
            if queue.blocks.count < Self.blocksMax {
                queue.blocks.append(BlockAtHand(block: block.block, receipts: [], senders: block.senders))
            } else {
                queue.skipped += 1
            }
        }
    }

    /// Starts on the blocks up to `height`, which readers can see now.
    func written(through height: Height) {
        let hasWork = queue.withLock { queue in
            let before = queue.writtenHeight
            queue.writtenHeight = height
            return queue.blocks.contains { $0.block.number <= height } && before != height
        }
        if hasWork { thread.submit { state in if case .active = state { self.drain() } } }
    }

    /// Returns when the written blocks are logged. A rollback calls it first, because it deletes their state.
    func drain() {
        working.withLock { _ in
            var (blocks, skipped) = queue.withLock { queue -> (ArraySlice<BlockAtHand>, Int) in
                let height = queue.writtenHeight
                let written = Array(queue.blocks.prefix { $0.block.number <= height })
                queue.blocks.removeFirst(written.count)
                defer { queue.skipped = 0 }
                return (written[...], queue.skipped)
            }
            let limit = TimeLimit.after(Self.timeout)
            while !limit.isOver, let block = blocks.popFirst() { show(block, within: limit) }
            skipped += blocks.count
            if skipped > 0 { log.warning("console.log cannot keep up: skipped \(skipped.counted("block"))") }
        }
    }

    private func show(_ sealed: BlockAtHand, within limit: TimeLimit) {
        let block = sealed.block
        var output = Output()
        do {
            let profile = ChainProfile(chain.chain).amended(by: try chain.amendments(above: block.number - 1))
            var replay = try BlockReplay(
                EthereumBlock(block), senders: sealed.senders, on: chain, under: profile, within: limit)
            for (position, transaction) in block.transactions.enumerated() where output.gap == nil {
                let message = replay.message(position)
                try output.collect(from: message, on: &replay.stage, within: limit) { line, index in
                    (line.height, line.block) = (block.number, block.hash)
                    (line.transaction, line.index) = (transaction.hash, index)
                }
            }
        } catch {
            output.gap = (error as? CallError)?.whileTracing.message ?? "\(error)"
        }
        publish(output, of: "block \(block.number)")
    }

    // MARK: Calls

    /// Logs the lines of an eth_call that has run with `gas`, on the caller's thread.
    func show(_ call: CallRun, gas: Gas) {
        guard call.state.hasRead(ConsoleCall.address) else { return }
        var output = Output()
        var stage = TraceStage(call.state, fork: call.fork)
        do throws(CallError) {
            guard try call.obstacle(gas: gas) == nil else { return }
            try output.collect(from: call.message(gas: gas), on: &stage, within: .after(Self.timeout))
        } catch {
            output.gap = error.whileTracing.message
        }
        publish(output, of: "an eth_call")
    }

    private func publish(_ output: Output, of source: String) {
        for line in output.lines { log.info("\(line.logText)") }
        if let gap = output.gap { log.warning("console.log of \(source) is incomplete: \(gap)") }
        history.add(output.lines)
    }

    /// The lines of one block or one eth_call.
    private struct Output {
        var lines: [ConsoleLine] = []
        /// Why further lines are missing.
        var gap: String?

        /// Executes `message` and adds its lines in order, including those of calls that failed.
        mutating func collect(
            from message: TracedMessage, on stage: inout TraceStage, within limit: TimeLimit,
            locate: (inout ConsoleLine, _ index: Int) -> Void = { _, _ in }
        ) throws(CallError) {
            var tracers = TracerGroup(calls: CallTracer())
            _ = try stage.run(message, watchedBy: &tracers, within: limit)
            if tracers.calls?.isTruncated == true { gap = "a transaction makes too many calls to trace" }
            var unvisited = [tracers.calls?.outermost].compactMap { $0 }
            while let call = unvisited.popLast() {
                unvisited += call.calls.reversed()
                guard call.to == ConsoleCall.address, call.value.isZero, call.kind != .selfDestruct else { continue }
                guard lines.count < ConsoleWorker.linesMax else {
                    gap = "more than \(ConsoleWorker.linesMax.grouped) lines"
                    return
                }
                guard !limit.isOver else { throw .outOfTime }
                var line: ConsoleLine = .init(contract: call.from, message: ConsoleCall.message(of: call.input))
                locate(&line, lines.count)
                lines.append(line)
            }
        }
    }
}

extension BlockAccessList {
    /// Whether the block looked at the account or changed it.
    fileprivate func names(_ address: Address) -> Bool {
        // `touched` is the last key of an address, so any other entry of it comes directly before that position.
        let position = count(below: BlockAccess.touched(address).key)
        return entries.dropFirst(max(0, position - 1)).prefix(2).contains { $0.address == address }
    }
}
