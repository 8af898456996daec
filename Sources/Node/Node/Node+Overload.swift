import Chain
import Consensus
import EVM
import Primitives

/// How much gas fits into a time, by the large blocks that this validator has recently built or executed. Their times include
/// the state root and waiting for the disk, which a proposer cannot know while it adds transactions.
struct GasBudget: Sendable {
    /// As for 1,024 transfers. Rangers suspect no censorship in a block that has used this much.
    static let gasMin: Gas = 1_024 * 21_000
    /// The fixed costs of a smaller block would distort the rate.
    private static let sampleGasMin: Gas = gasMin / 4
    private static let samplesMax: Int = 4

    private var samples: [(gas: Gas, time: Duration)] = []
    /// The last height at which a round was extended.
    var extendedHeight: Height?

    mutating func record(_ gas: Gas, in time: Duration) {
        guard gas >= Self.sampleGasMin else { return }
        samples = samples.suffix(Self.samplesMax - 1) + [(min(gas, Gas(UInt32.max)), time)]
    }

    func gas(within allowance: Duration) -> Gas {
        guard !samples.isEmpty else { return 3 * Self.gasMin }
        let time: Duration = samples.reduce(.zero) { $0 + $1.time }
        let perMillisecond: Gas = samples.reduce(0) { $0 + $1.gas } / Gas(max(1, time.milliseconds))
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
            tail.header.gasUsed >= GasBudget.gasMin
            || (pool.pendingCount >= InclusionTrials.transactionsMax && pool.hasCandidate(baseFee: nextBaseFee))
        guard isOverloaded, blockTime > .zero, gasBudget.extendedHeight != consensus.height else { return false }
        let proposer: Address = consensus.committee.proposer(height: consensus.height, round: consensus.round).address
        guard proposer == address || table.peers.contains(where: { $0.address == proposer }) else { return false }
        gasBudget.extendedHeight = consensus.height
        emit(.setTimer(.round, after: overloadPeriod * 2))
        return true
    }
}
