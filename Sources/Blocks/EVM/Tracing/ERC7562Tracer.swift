public import Primitives

/// Writes down what bundlers of account abstraction have to know before they take an operation of somebody else's
/// account (ERC-7562): beside the tree of calls, which opcodes each used and what it looked at. Clients know it as
/// `erc7562Tracer`.
public struct ERC7562Tracer: Tracer, Sendable {
    public struct Options: Hashable, Sendable {
        /// Opcodes that are not counted.
        public var ignored: Set<UInt8>
        /// Keep the logs of calls that succeeded.
        public var logs: Bool

        public init(ignored: Set<UInt8> = Self.harmless, logs: Bool = false) {
            (self.ignored, self.logs) = (ignored, logs)
        }

        /// Those that only move and reckon with words: no rule speaks of them.
        public static let harmless: Set<UInt8> = {
            let arithmetic: [Instruction] = [
                .pop, .add, .sub, .mul, .div, .eq, .lt, .gt, .slt, .sgt, .shl, .shr, .and, .or, .not, .iszero,
            ]
            return Set(Instruction.push0.rawValue...Instruction.swap16.rawValue).union(arithmetic.map(\.rawValue))
        }()
    }

    /// What one call did itself, without those that it led to.
    public struct Conduct: Hashable, Sendable {
        /// Slots that were read before this call wrote them, and what was in them.
        public internal(set) var reads: [UInt256: UInt256] = [:]
        /// How often each slot was written.
        public internal(set) var writes: [UInt256: Int] = [:]
        public internal(set) var transientReads: [UInt256: Int] = [:]
        public internal(set) var transientWrites: [UInt256: Int] = [:]
        /// Whose code was looked at, otherwise than to see whether there is any; once for each time.
        public internal(set) var codeReads: [Address] = []
        /// How often each opcode ran. GAS counts only where no call follows at once.
        public internal(set) var opcodes: [UInt8: Int] = [:]
        /// Whom it called, or whose code it looked at.
        public internal(set) var contracts: [Address: Contract] = [:]
    }

    /// An account when a call first looked at its code.
    public struct Contract: Hashable, Sendable {
        public let opcode: UInt8
        /// The size in bytes of the code that this transaction gave it before; nil: it has what it had.
        public let sizeGiven: Int?
    }

    /// The tree of calls; `conduct` goes with it, each call before those within it.
    public private(set) var calls: CallTracer
    public private(set) var conduct: [Conduct] = []
    /// All that was hashed, each once.
    public private(set) var preimages: Set<Bytes> = []
    /// Accounts to which this transaction gave code, reverted or not.
    private(set) var everCreated: Set<Address> = []
    /// A limit was reached, so that something is missing.
    public var isTruncated: Bool { isFull || calls.isTruncated }

    /// What an address or a slot counts against the limit.
    private static let wordBytes = 32
    private let options: Options
    private var bytesLeft: Int
    private var isFull = false
    /// The accounts that have got code until now, and its size.
    private var created: [(address: Address, size: Int)] = []
    private var open: [OpenCall] = []
    /// The last opcode, in whatever call, and the word that was on top of its stack.
    private var last: (instruction: Instruction, top: UInt256)?

    private struct OpenCall {
        /// Its place in `conduct`.
        let place: Int
        let creation: Address?
        /// So many accounts had got code when it began.
        let createdBefore: Int
    }

    public init(_ options: Options = Options(), limits: CallTracer.Limits = CallTracer.Limits()) {
        self.options = options
        calls = CallTracer(CallTracer.Options(logs: options.logs), limits: limits)
        bytesLeft = limits.bytesMax
    }

    public mutating func begin(_ call: TracedCall) {
        calls.begin(call)
        let isCreation = call.kind == .create || call.kind == .create2
        open.append(
            OpenCall(
                place: conduct.count, creation: isCreation ? call.target : nil, createdBefore: created.count))
        // The tree lacks what comes behind its limit, and so does this.
        if calls.isTruncated { isFull = true }
        if !isFull { conduct.append(Conduct()) }
    }

    public mutating func end(_ result: TracedResult) {
        calls.end(result)
        guard let ended = open.popLast() else { return }
        guard result.status == .success else {
            created.removeSubrange(ended.createdBefore...)
            return
        }
        guard let address = ended.creation else { return }
        created.append((address, result.output.count))
        everCreated.insert(address)
    }

    public mutating func changeLogs(_ change: NativeLogChange) { calls.changeLogs(change) }

    public mutating func step(_ step: borrowing TracedStep) {
        calls.step(step)
        guard !isFull, let place = open.last?.place else { return }
        let instruction = Instruction(step.opcode)
        // What an opcode before the end of a call did says nothing about the one behind it.
        if instruction == .return || instruction == .revert { last = nil }
        settle(before: instruction, step, in: place)
        if instruction != .gas, !options.ignored.contains(step.opcode) {
            conduct[place].opcodes[step.opcode, default: 0] += 1
        }
        noteContract(instruction, step, in: place)
        noteSlot(instruction, step, in: place)
        if instruction == .keccak256 { notePreimage(step) }
        last = (instruction, step.stackWord(0) ?? 0)
    }

    /// Notes of the opcode before what only its result or the opcode behind it tells.
    private mutating func settle(before next: Instruction, _ step: borrowing TracedStep, in place: Int) {
        guard let last else { return }
        switch last.instruction {
        case .extcodesize where next == .iszero: break
        case .extcodesize, .extcodecopy, .extcodehash:
            if take(Self.wordBytes) { conduct[place].codeReads.append(Address(truncating: last.top)) }
        case .gas where !next.isCall: conduct[place].opcodes[Instruction.gas.rawValue, default: 0] += 1
        case .sload where conduct[place].reads[last.top] == nil && conduct[place].writes[last.top] == nil:
            if take(2 * Self.wordBytes), let found = step.stackWord(0) { conduct[place].reads[last.top] = found }
        default: break
        }
    }

    private mutating func noteContract(
        _ instruction: Instruction, _ step: borrowing TracedStep, in place: Int
    ) {
        guard instruction.isCall || instruction.looksAtCode else { return }
        guard let word = step.stackWord(instruction.isCall ? 1 : 0) else { return }
        let address = Address(truncating: word)
        guard conduct[place].contracts[address] == nil, take(Self.wordBytes) else { return }
        let given = created.last { $0.address == address }
        conduct[place].contracts[address] = Contract(opcode: step.opcode, sizeGiven: given?.size)
    }

    private mutating func noteSlot(_ instruction: Instruction, _ step: borrowing TracedStep, in place: Int) {
        guard let slot = step.stackWord(0) else { return }
        let times: Int
        switch instruction {
        case .sstore: times = conduct[place].writes.count(slot)
        case .tload: times = conduct[place].transientReads.count(slot)
        case .tstore: times = conduct[place].transientWrites.count(slot)
        default: return
        }
        if times == 1 { _ = take(Self.wordBytes) }
    }

    private mutating func notePreimage(_ step: borrowing TracedStep) {
        // Without gas for so much memory nothing was hashed.
        guard let cost = step.rangeCost(0, 1), cost <= step.gas, let size = step.stackWord(1)?.asInt else { return }
        let preimage = step.memory(step.stackWord(0)?.asInt ?? 0, size)
        guard !preimages.contains(preimage), take(size) else { return }
        preimages.insert(preimage)
    }

    private mutating func take(_ size: Int) -> Bool {
        isFull = isFull || size > bytesLeft
        if !isFull { bytesLeft -= size }
        return !isFull
    }
}

extension ERC7562Tracer {
    /// The sizes in bytes of the code of all contracts that calls have met; of those that had none before, nothing.
    ///
    /// - Parameters:
    ///   - effects: What the transaction did.
    ///   - journal: In which it ran, closed since.
    public func codeSizes<State: StateReader>(
        _ effects: TransactionEffects, in journal: inout Journal<State>
    ) throws(State.Failure) -> [Address: Int] {
        let changes = Dictionary(effects.accounts.map { ($0.address, $0) }) { first, _ in first }
        var sizes: [Address: Int] = [:]
        for address in Set(conduct.flatMap(\.contracts.keys)) where !everCreated.contains(address) {
            // Destroyed contracts had their code until the end.
            let account = try journal.peek(address) ?? changes[address]?.before
            sizes[address] = try journal.code(of: account).count
        }
        return sizes
    }
}

extension [UInt256: Int] {
    /// Counts `key` once more.
    ///
    /// - Returns: How often by now.
    fileprivate mutating func count(_ key: UInt256) -> Int {
        self[key, default: 0] += 1
        return self[key, default: 0]
    }
}

extension Instruction {
    fileprivate var isCall: Bool {
        switch self {
        case .call, .callcode, .delegatecall, .staticcall: true
        default: false
        }
    }

    fileprivate var looksAtCode: Bool {
        switch self {
        case .extcodesize, .extcodecopy, .extcodehash: true
        default: false
        }
    }
}
