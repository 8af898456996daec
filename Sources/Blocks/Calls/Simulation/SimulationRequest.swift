import Chain
import EVM
public import Primitives

/// Blocks of calls, each on what the one before it left.
public struct SimulationRequest: Sendable {
    /// One block, as far as the caller says.
    public struct BlockRequest: Sendable {
        var overrides: BlockOverrides
        let stateOverrides: StateOverrides
        let calls: [CallRequest]

        /// A block in which nothing happens.
        static let empty = BlockRequest(overrides: .none, stateOverrides: .none, calls: [])

        public init(overrides: BlockOverrides, stateOverrides: StateOverrides, calls: [CallRequest]) {
            (self.overrides, self.stateOverrides, self.calls) = (overrides, stateOverrides, calls)
        }
    }

    let blocks: [BlockRequest]
    /// Whether each transfer of value is told of in the logs.
    let tracesTransfers: Bool
    /// Whether nonces and fees must be those of real blocks.
    let isValidated: Bool
    /// Whose results to give in the cases that the specification leaves open.
    public var conventions: SimulationConventions = .geth
    /// Seconds from one block to the next, unless the caller sets its time.
    public var blockTime: UInt64 = 12
    /// The base fee of the first block under validation, if a cheat code has set it.
    public var firstBaseFee: UInt256?

    public init(_ blocks: [BlockRequest], tracesTransfers: Bool = false, isValidated: Bool = false) {
        (self.blocks, self.tracesTransfers, self.isValidated) = (blocks, tracesTransfers, isValidated)
    }
}

/// The two implementations of eth_simulateV1 that a node can follow.
public enum SimulationConventions: Sendable {
    case geth, anvil
}

/// The place of a simulated block in its chain.
public struct ScheduledBlock: Sendable {
    public let number: Height
    public let time: UInt64
    /// Its position in the request. Nil for an empty block that fills a gap.
    public let index: Int?
}

/// What one simulation may take.
public struct SimulationLimits: Sendable {
    /// Of all calls together.
    public var gasMax: Gas
    /// Those that fill gaps included.
    public var blocksMax: UInt64
    public var callsMax: Int

    public init(gasMax: Gas, blocksMax: UInt64, callsMax: Int) {
        (self.gasMax, self.blocksMax, self.callsMax) = (gasMax, blocksMax, callsMax)
    }
}

/// Why there is no simulation.
public enum SimulationFault: Hashable, Sendable {
    case noBlocks
    case tooManyBlocks
    case tooManyCalls(limit: Int, found: Int)
    /// The number of a block is not above that of the one before.
    case numbersOutOfOrder(last: Height, found: Height)
    /// The same of its timestamp, in seconds since 1970.
    case timesOutOfOrder(last: UInt64, found: UInt64)
    /// A call needs more gas than its block has left.
    case blockIsFull(used: Gas, limit: Gas)
    /// The calls before have used all gas that there is for them together.
    case gasIsSpent(limit: Gas)
    /// The system call that collects withdrawal or consolidation requests did not succeed.
    case requestContractFailed(Address, CallFailure)
    case precompileMovedToItself(Address)
    /// The block with this number overrides its difficulty, which is zero from Paris on (EIP-3675).
    case difficultyAfterMerge(Height)
    /// A call cannot begin with this gas limit.
    case obstacle(CallObstacle, gas: Gas)
}

extension SimulationRequest {
    /// The calls and overrides of a block of the `schedule`.
    func block(_ scheduled: ScheduledBlock) -> BlockRequest {
        var block: BlockRequest = scheduled.index.map { blocks[$0] } ?? .empty
        (block.overrides.number, block.overrides.time) = (scheduled.number, scheduled.time)
        return block
    }

    /// The blocks that come after `number`, each with its number and time: gaps are filled with empty ones.
    public func schedule(
        after number: Height, _ timestamp: UInt64, _ limits: SimulationLimits
    ) throws(CallError) -> [ScheduledBlock] {
        guard !blocks.isEmpty else { throw .simulation(.noBlocks) }
        guard UInt64(blocks.count) <= limits.blocksMax else {
            throw .simulation(.tooManyBlocks)
        }
        let calls = blocks.reduce(0) { $0 + $1.calls.count }
        guard calls <= limits.callsMax else {
            throw .simulation(.tooManyCalls(limit: limits.callsMax, found: calls))
        }
        var sequence: [ScheduledBlock] = []
        var (lastNumber, lastTime) = (number, timestamp)
        for (index, block) in blocks.enumerated() {
            let next = block.overrides.number ?? lastNumber &+ 1
            guard next > lastNumber else {
                throw .simulation(.numbersOutOfOrder(last: lastNumber, found: next))
            }
            guard next - number <= limits.blocksMax else {
                throw .simulation(.tooManyBlocks)
            }
            while lastNumber + 1 < next {
                lastNumber += 1
                lastTime = try time(nil, after: lastTime)
                sequence.append(ScheduledBlock(number: lastNumber, time: lastTime, index: nil))
            }
            lastTime = try time(block.overrides.time, after: lastTime)
            lastNumber = next
            sequence.append(ScheduledBlock(number: next, time: lastTime, index: index))
        }
        return sequence
    }

    private func time(_ asked: UInt64?, after last: UInt64) throws(CallError) -> UInt64 {
        let time = asked ?? last &+ blockTime
        guard time > last else {
            throw .simulation(.timesOutOfOrder(last: last, found: time))
        }
        return time
    }
}
