public import Chain
public import EVM
public import Primitives

/// What a chain is, beside its blocks: where it starts, its rules, the contracts that are written in Swift, and what it
/// calls by itself in each block.
///
/// Whoever checks, builds or runs blocks takes this value and knows no contract by name. That of this project's chain
/// is `Genesis.spec`, which SystemContracts puts together above all that its contracts may ask.
public struct ChainSpec: Sendable {
    /// Calls that a block makes at its end, each with gas of its own, which nobody pays. They may ask what its
    /// transactions have destroyed, in peb.
    public typealias ClosingCalls = @Sendable (BlockEnvironment, _ destroyed: UInt256) -> [CallMessage]

    public let genesis: Genesis
    /// Those of genesis, or of a later version that the council has taken up.
    public private(set) var rules: ChainRules
    /// What votes have made of the gas of blocks.
    public private(set) var gas: GasTerms
    /// What the EVM finds at their addresses.
    public var natives: NativeContracts
    /// Before the first transaction, in the first block of an era.
    public var eraOpening: @Sendable (RecoveryRecord) -> [CallMessage] = { _ in [] }
    /// Behind the last one.
    public var closing: ClosingCalls
    /// After those, once for all blocks of an `EmptyRun`.
    public var runClosing: (@Sendable (BlockEnvironment, _ count: UInt64) -> CallMessage)?
    /// After all that; nil where nobody ever comes or goes.
    public var succession: Succession?
    /// How time passes above a block, on chains for development; nil where it passes by itself.
    public var timekeeper: Timekeeper?
    /// Once one of them is not zero, proposers derive no blocks.
    package var deadlineCounters: [DeadlineCounter] = []
    /// The decisions by which the chain went on from a block of its past.
    public var eras: Eras
    /// Nil unless the chain is a fork. A node connects it to the origin.
    public var fork: ForkedState?
    /// Whether a contract has assembled it to verify a proof. The limits of proofs are then part of that chain's rules.
    package var isReplayedByContract: Bool = false

    /// Who seals the next height, if it is another council.
    public struct Succession: Sendable {
        /// What the chain asks.
        public let question: CallMessage
        /// What an answer says. A call that fails means that all stays as it was.
        public let outcome: @Sendable (_ answer: Bytes) -> Outcome
        /// What tells the chain's contracts of a decision that has put another council in place of the old one, and of
        /// what votes are signed for from there on.
        public let replacement: @Sendable (RecoveryRecord, ChainIdentity) -> CallMessage

        /// What holds from the next height on; nil: what held before.
        public struct Outcome: Hashable, Sendable {
            public var council: Council?
            public var gas: GasTerms?

            public init(council: Council? = nil, gas: GasTerms? = nil) {
                (self.council, self.gas) = (council, gas)
            }
        }

        public init(
            _ question: CallMessage, outcome: @escaping @Sendable (Bytes) -> Outcome,
            replacement: @escaping @Sendable (RecoveryRecord, ChainIdentity) -> CallMessage
        ) {
            (self.question, self.outcome, self.replacement) = (question, outcome, replacement)
        }
    }

    /// Who knows how time passes from the next height on.
    public struct Timekeeper: Sendable {
        /// What the chain asks at the end of each block.
        public let question: CallMessage
        /// What an answer says. A call that fails means: as it is by itself.
        public let clock: @Sendable (_ answer: Bytes) -> ChainClock
        /// What the input of a transaction to it asks for.
        public let wish: @Sendable (_ input: Bytes) -> Wish

        /// What an order means for the block that holds it.
        public enum Wish: Hashable, Sendable {
            /// A block with all that waits.
            case block
            /// That the next block with a transaction has this time, in seconds since 1970.
            case timestamp(UInt64)
            /// Nothing: transactions go on waiting for a block of their own.
            case nothing
        }

        public init(
            _ question: CallMessage, clock: @escaping @Sendable (Bytes) -> ChainClock,
            wish: @escaping @Sendable (Bytes) -> Wish
        ) {
            (self.question, self.clock, self.wish) = (question, clock, wish)
        }
    }

    public init(
        _ genesis: Genesis, natives: NativeContracts, succession: Succession? = nil, closing: @escaping ClosingCalls
    ) {
        self.genesis = genesis
        (rules, gas) = (genesis.rules, genesis.start.gas)
        self.natives = natives
        self.natives.impersonatesSignatures = genesis.rules.hasExtendedOverrides
        self.closing = closing
        self.succession = succession
        eras = Eras(genesis.identity)
        fork = ForkedState(genesis)
    }

    /// The calls before the first transaction of the block with `header`.
    func openingCalls(_ block: BlockEnvironment, _ header: Header) -> [CallMessage] {
        let calls = opening(block, header.parentHash, beaconRoot: header.parentBeaconBlockRoot)
        guard let recovery = eras.recovery(beginningAt: header.number) else { return calls }
        let replacement = succession.map { [$0.replacement(recovery, eras.identity(at: header.number))] } ?? []
        return calls + replacement + eraOpening(recovery)
    }

    /// The chain in the era that `recovery` began; in that of its genesis where nil.
    public func inEra(of recovery: RecoveryRecord?) -> ChainSpec {
        var chain = self
        chain.eras = .only(recovery, of: genesis.identity)
        return chain
    }

    /// What the chain is above a block with this extension.
    ///
    /// Of rules that this program does not know, it takes the latest that it does: `knowsRules(after:)` says so before.
    public func inForce(after parent: BlockExtension) -> ChainSpec { amended(by: parent.amendments) }

    /// What the chain is where so much of its genesis' rules was changed.
    public func amended(by amendments: Amendments) -> ChainSpec {
        var chain = self
        chain.gas = amendments.gas
        if let version = amendments.rulesVersion {
            chain.rules = genesis.rules.taking(up: version, baseFeeAtGenesis: genesis.baseFeePerGas)
        }
        return chain
    }

    /// Whether this program knows the rules above a block with this extension.
    public func knowsRules(after parent: BlockExtension) -> Bool {
        parent.rulesVersion.map { $0 <= ChainRules.versions.upperBound } ?? true
    }

    /// The gas limit that this project's nodes give the child of a block with the gas limit `parent`.
    public func gasLimit(after parent: Gas) -> Gas { gas.gasLimit ?? parent }

    /// The base fee of the child of `parent`, in peb per gas: by EIP-1559, or always that of the genesis if so ruled, and
    /// between the bounds that the council has voted for.
    public func baseFee(after parent: Header) -> UInt256 {
        if parent.number == 0, let first = genesis.start.baseFee { return genesis.start.gas.bounding(first) }
        return baseFee(after: parent.baseFeePerGas, gasUsed: parent.gasUsed, gasLimit: parent.gasLimit)
    }

    /// The base fee after a block with the base fee `fee` that has used `gasUsed` of its `gasLimit`, in peb per gas.
    public func baseFee(after fee: UInt256, gasUsed: Gas, gasLimit: Gas) -> UInt256 {
        if rules.hasFixedBaseFee { return gas.bounding(genesis.baseFeePerGas) }
        if fee.isZero, rules.keepsZeroBaseFee { return gas.bounding(0) }
        return gas.bounding(Validation.baseFee(after: fee, gasUsed: gasUsed, gasLimit: gasLimit, under: rules))
    }

    /// The calls that begin every block. They store the beacon root (EIP-4788) and the parent's hash (EIP-2935).
    ///
    /// - Parameter beaconRoot: It counts only on a chain whose overrides can set one.
    public func opening(_ block: BlockEnvironment, _ parentHash: Hash32, beaconRoot: Hash32 = .zero) -> [CallMessage] {
        [
            .bySystem(to: SystemAddress.beaconRoots, (rules.hasExtendedOverrides ? beaconRoot : .zero).bytes),
            .bySystem(to: SystemAddress.history, parentHash.bytes),
        ]
    }
}

extension CallMessage {
    /// A call by the chain itself, which nobody pays and no receipt counts (EIP-4788).
    public static func bySystem(to target: Address, _ input: Bytes) -> CallMessage {
        CallMessage(caller: SystemAddress.caller, target: .call(target), input: input, gas: systemCallGas)
    }
}

/// EIP-4788, EIP-2935
private let systemCallGas: Gas = 30_000_000
