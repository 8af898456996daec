import Chain
import Consensus
import EVM
import Primitives

/// How much gas the council executes in a given time, by how long recent blocks took from their proposal to their seal. That
/// includes the state root, the disk and slower validators, which a proposer cannot know while it adds transactions.
struct GasBudget: Sendable {
    /// As for 1,024 transfers. Rangers suspect no censorship in a block that has used this much.
    static let gasMin: Gas = 1_024 * 21_000
    /// The fixed costs of a smaller block would distort the rate.
    static let sampleGasMin: Gas = gasMin / 4
    private static let samplesMax: Int = 4

    private var samples: [(gas: Gas, milliseconds: UInt64)] = []
    /// The times of empty blocks. Slow links are no reason for smaller blocks.
    private var latencies: [UInt64] = []
    /// The last height at which a round was extended.
    var extendedHeight: Height?

    /// - Parameter milliseconds: Zero if the proposal was not seen.
    mutating func record(_ gas: Gas, milliseconds: UInt64) {
        guard milliseconds > 0 else { return }
        if gas == 0 { latencies = latencies.suffix(Self.samplesMax - 1) + [milliseconds] }
        guard gas >= Self.sampleGasMin else { return }
        // The links may have become faster since.
        let latency: UInt64 = min(latencies.min() ?? 0, milliseconds * 3 / 4)
        samples = samples.suffix(Self.samplesMax - 1) + [(min(gas, Gas(UInt32.max)), milliseconds - latency)]
    }

    func gas(within allowance: Duration) -> Gas {
        guard !samples.isEmpty else { return 3 * Self.gasMin }
        let perMillisecond: Gas = samples.reduce(0) { $0 + $1.gas } / samples.reduce(0) { $0 + $1.milliseconds }
        return max(Self.gasMin, perMillisecond * Gas(min(allowance, .seconds(3_600)).milliseconds))
    }
}

// With timed blocks, overload fills the pool, and not the rounds (consensus.md).
extension Node {
    /// Building and executing each get half of this. Rounds last long enough for a second, however short the block time.
    private var overloadPeriod: Duration { max(blockTime, .seconds(1)) }

    /// Nil with automine and manual mining.
    var gasForNextBlock: Gas? { blockTime > .zero ? gasBudget.gas(within: overloadPeriod / 2) : nil }

    /// Restarts the timer, once at a height, if a connected proposer is probably just busy. Another would be no faster.
    mutating func extendRoundForOverload() -> Bool {
        let isOverloaded: Bool =
            tail.header.gasUsed >= GasBudget.sampleGasMin
            || (pool.pendingCount >= Self.largeBlockTransactionsMin && pool.hasCandidate(baseFee: nextBaseFee))
        guard isOverloaded, blockTime > .zero, gasBudget.extendedHeight != consensus.height else { return false }
        let proposer: Address = consensus.committee.proposer(height: consensus.height, round: consensus.round).address
        guard proposer == address || table.peers.contains(where: { $0.address == proposer }) else { return false }
        gasBudget.extendedHeight = consensus.height
        emit(.setTimer(.round, after: overloadPeriod * 2))
        return true
    }
}
