public import Primitives

/// Records what each opcode does to the stack, the memory and the storage: Parity's `vmTrace`.
public struct VMTracer: Tracer, Sendable {
    /// A call or a creation. An account without bytecode has neither code nor operations.
    public struct TracedFrame: Sendable {
        public internal(set) var code: Bytes = []
        public internal(set) var operations: [TracedOperation] = []
    }

    public struct TracedOperation: Sendable {
        public let position: Int
        public let opcode: UInt8
        /// Includes the gas that the opcode passes to a callee.
        public internal(set) var cost: Gas = 0
        /// The gas that is left afterwards. Nil if the opcode failed.
        public internal(set) var gasLeft: Gas?
        /// The words that replace its operands, the top of the stack last.
        public internal(set) var pushed: [UInt256] = []
        public internal(set) var memory: (offset: Int, data: Bytes)?
        public internal(set) var stored: StructLogger.Slot?
        /// The index in `frames` of the call that it made.
        public internal(set) var callee: Int?
    }

    /// In the order in which they began.
    public private(set) var frames: [TracedFrame] = []
    /// Whether the limit was reached, so that the frames are incomplete.
    public var isTruncated: Bool { bytesLeft < 0 }

    private var costs: StructLogger
    private var bytesLeft: Int
    private var open: [OpenFrame] = []

    private struct OpenFrame {
        let index: Int
        let isCreation: Bool
        var running: RunningOperation?
    }

    /// An opcode whose effects show at the next step of its frame.
    private struct RunningOperation {
        var operation: TracedOperation
        let start: HaltPoint
        let memory: (offset: Int, count: Int)?
    }

    /// - Parameter bytesMax: The memory that the frames may take.
    public init(fork: Fork, bytesMax: Int) { (costs, bytesLeft) = (StructLogger(costsAt: fork), bytesMax) }

    public mutating func begin(_ call: TracedCall) {
        guard reserve(MemoryLayout<TracedFrame>.stride) else { return }
        costs.begin(call)
        recordCost(adding: call.isCreation ? call.gas : 0)
        if let caller = open.indices.last, call.kind != .selfDestruct {
            open[caller].running?.operation.callee = frames.count
        }
        open.append(OpenFrame(index: frames.count, isCreation: call.isCreation))
        frames.append(TracedFrame())
    }

    public mutating func step(_ step: borrowing TracedStep) {
        guard reserve(MemoryLayout<TracedOperation>.stride), let last = open.indices.last else { return }
        costs.step(step)
        recordCost()
        let frame: OpenFrame = open[last]
        if let running = frame.running {
            let finished: TracedOperation = finish(running, before: step)
            frames[frame.index].operations.append(finished)
        } else if case let code = step.code, reserve(code.count) {
            frames[frame.index].code = code
        }
        var operation: TracedOperation = .init(position: step.position, opcode: step.opcode)
        if Instruction(step.opcode) == .sstore, let slot = step.stackWord(0), let word = step.stackWord(1) {
            operation.stored = StructLogger.Slot(slot: slot, word: word)
        }
        open[last].running = RunningOperation(
            operation: operation, start: HaltPoint(step, isCreation: frame.isCreation), memory: Self.memory(of: step))
    }

    public mutating func end(_ result: TracedResult) {
        guard !isTruncated else { return }
        costs.end(result)
        recordCost()
        guard let frame = open.popLast(), var running = frame.running else { return }
        if result.status == .success || result.status == .reverted || running.start.isDeposit {
            running.operation.gasLeft = running.start.gas - min(running.operation.cost, running.start.gas)
        }
        frames[frame.index].operations.append(running.operation)
    }

    private mutating func finish(_ running: RunningOperation, before next: borrowing TracedStep) -> TracedOperation {
        var operation: TracedOperation = running.operation
        operation.gasLeft = next.gas
        let pushedCount: Int = next.stackCount - (running.start.stackCount - running.start.stackCountNeeded)
        guard reserve(OpcodeRule.wordBytes * pushedCount + (running.memory?.count ?? 0)) else { return operation }
        operation.pushed = stride(from: pushedCount - 1, through: 0, by: -1).compactMap { next.stackWord($0) }
        if let range = running.memory { operation.memory = (range.offset, next.memory(range.offset, range.count)) }
        return operation
    }

    private mutating func recordCost(adding calleeGas: Gas = 0) {
        guard let entry = costs.takeEntries().last, let last = open.indices.last else { return }
        open[last].running?.operation.cost = entry.gasCost + calleeGas
    }

    private mutating func reserve(_ bytes: Int) -> Bool {
        if !isTruncated { bytesLeft -= bytes }
        return !isTruncated
    }

    /// The memory that the opcode writes. Parity also reports what MLOAD reads, because that may expand the memory.
    private static func memory(of step: borrowing TracedStep) -> (offset: Int, count: Int)? {
        let range: (offset: UInt256?, count: UInt256?) =
            switch Instruction(step.opcode) {
            case .mload, .mstore: (step.stackWord(0), 32)
            case .mstore8: (step.stackWord(0), 1)
            case .calldatacopy, .codecopy, .returndatacopy, .mcopy: (step.stackWord(0), step.stackWord(2))
            case .extcodecopy: (step.stackWord(1), step.stackWord(3))
            case .call, .callcode: (step.stackWord(5), step.stackWord(6))
            case .delegatecall, .staticcall: (step.stackWord(4), step.stackWord(5))
            default: (nil, nil)
            }
        guard let offset = range.offset?.asInt, let count = range.count?.asInt, count > 0 else { return nil }
        return (offset, count)
    }
}
