public import Chain
public import EVM
public import Primitives

/// The rules of an Ethereum chain, fork by fork. Seals and fork choice are no part of it.
public struct EthereumRules: Hashable, Sendable {
    /// A fork from the moment that it is active.
    public struct Phase: Hashable, Sendable {
        /// Seconds since 1970; the first block at or above it keeps these rules.
        public let activation: UInt64
        public let fork: Fork
        public let blobs: BlobSchedule

        public init(activation: UInt64, fork: Fork, blobs: BlobSchedule) {
            self.activation = activation
            self.fork = fork
            self.blobs = blobs
        }
    }

    /// A fork from before the merge, which begins at a height.
    public struct EarlyFork: Hashable, Sendable {
        /// The first block that keeps these rules.
        public let activation: Height
        public let fork: Fork

        public init(activation: Height, fork: Fork) {
            (self.activation, self.fork) = (activation, fork)
        }
    }

    public var chainID: UInt64
    /// Forks that begin at a height, in ascending order: all before the first phase.
    public private(set) var earlyForks: [EarlyFork]
    /// Forks that begin at a time, in ascending order of activation.
    public private(set) var phases: [Phase]
    /// `phases` does not describe the blocks from the first of these on.
    package var unknownHardforks: [UnknownHardfork] = []
    /// Where deposits to the beacon chain are made (EIP-6110).
    public var depositContract = ExecutionRequests.depositContract
    public var systemCalls = SystemCallRules()
    /// The base fee of the first London block, in wei per gas.
    public var londonBaseFee = EthereumRules.initialBaseFee
    /// What EIP-2124 sums up of all forks: the heights and times at which they begin, those of the genesis left out.
    public var forkHeights: [Height] = []
    public var forkTimes: [UInt64] = []
    /// What differs where known validators seal; nil for Ethereum itself.
    public var permissioned: Schedule<PermissionedRules>?

    /// - Precondition: There is a phase, activations rise, and the first phase or the first early fork starts at 0.
    public init(chainID: UInt64, phases: [Phase], earlyForks: [EarlyFork] = []) {
        precondition(!phases.isEmpty, "there is a phase")
        precondition((earlyForks.first?.activation ?? phases[0].activation) == 0, "the first fork starts at 0")
        precondition(
            zip(phases, phases.dropFirst()).allSatisfy { $0.activation < $1.activation }
                && zip(earlyForks, earlyForks.dropFirst()).allSatisfy { $0.activation < $1.activation },
            "activations rise")
        self.chainID = chainID
        self.phases = phases
        self.earlyForks = earlyForks
    }

    /// The rules of a block with this timestamp; those of the first phase for an earlier one.
    public func phase(at timestamp: UInt64) -> Phase {
        phases.last { $0.activation <= timestamp } ?? phases[0]
    }

    /// The rules of the block that `header` begins.
    ///
    /// A block from before the first phase is of the merge where it has no difficulty: that is taken on trust.
    public func phase(of header: EthereumHeader) -> Phase {
        phase(at: header.number, time: header.timestamp, isMerged: header.difficulty.isZero && header.number > 0)
    }

    /// The latest rules that this version has for a block. `knownPhase` also says whether they are the block's own.
    package func phase(at height: Height, time: UInt64, isMerged: Bool = false) -> Phase {
        phases.last { $0.activation <= time }
            ?? Phase(activation: 0, fork: isMerged ? .paris : earlyFork(at: height), blobs: .none)
    }

    /// The base fee of the child of `parent`, in wei per gas: none before London, and a fixed one in its first block
    /// (EIP-1559).
    public func baseFee(after parent: EthereumHeader) -> UInt256 {
        if parent.baseFeePerGas != nil, !beginsLondon(after: parent) { return EthereumChain.baseFee(after: parent) }
        return earlyFork(at: parent.number + 1) >= .london ? londonBaseFee : 0
    }

    /// Whether London activates in the child of `parent`. Besu's genesis block may have a base fee before that.
    func beginsLondon(after parent: EthereumHeader) -> Bool {
        earlyFork(at: parent.number) < .london && earlyFork(at: parent.number + 1) >= .london
    }

    private func earlyFork(at height: Height) -> Fork {
        earlyForks.last { $0.activation <= height }?.fork ?? phases[0].fork
    }

    /// The same rules with `fork` active in every block.
    public func running(_ fork: Fork) -> EthereumRules {
        var rules = self
        let blobs: BlobSchedule =
            fork < .cancun ? .none : fork == .cancun ? .cancun : fork < .amsterdam ? .prague : .secondBlobFork
        rules.earlyForks = [EarlyFork(activation: 0, fork: min(fork, .paris))]
        rules.phases = [Phase(activation: fork < .shanghai ? .max : 0, fork: max(fork, .shanghai), blobs: blobs)]
        return rules
    }

    /// INITIAL_BASE_FEE (EIP-1559)
    public static let initialBaseFee: UInt256 = 1_000_000_000
    /// The longest encoding of a block from Osaka on: 10 MiB without the 2 MiB that are the beacon block's (EIP-7934).
    public static let blockBytesMax = 8 << 20
    /// The longest extra data of a header (Yellow Paper, section 4.3).
    public static let extraDataBytesMax = 32
    /// The least gas limit of a block (Yellow Paper, equation 47).
    public static let gasLimitMin: Gas = 5_000
    /// The greatest gas limit of a block: clients keep gas in signed 64-bit integers (EIP-1985).
    public static let gasLimitMax = Gas(Int64.max)
    /// The gas limit moves by less than one part in so many (Yellow Paper, equation 47).
    public static let gasLimitBoundDivisor: Gas = 1_024
    /// The gas limit is so many times the target (EIP-1559).
    public static let elasticity: Gas = 2
    /// The base fee moves by one part in so many at most (EIP-1559).
    public static let baseFeeChangeDenominator: UInt256 = 8
}
