public import Chain
public import EVM
public import EthereumChain
public import Primitives
public import Validation

/// What blocks of the served chain mean: which code, transactions and prices its rules give to a header.
///
/// The same methods serve this project's own chain and any Ethereum chain; what differs between them is in here.
public struct ChainProfile: Sendable {
    /// Whose rules the chain keeps.
    public enum Rules: Sendable {
        /// This project's own.
        case own(ChainSpec)
        case ethereum(EthereumRules)
    }

    public let rules: Rules
    /// The contracts written in Swift that calls may meet.
    public let natives: NativeContracts

    /// This project's own chain.
    public init(_ chain: ChainSpec) {
        rules = .own(chain)
        natives = chain.natives
    }

    /// An Ethereum chain.
    public init(_ rules: EthereumRules) {
        self.rules = .ethereum(rules)
        natives = .none
    }

    /// What blocks mean where so much of the genesis' rules was changed.
    public func amended(by amendments: Amendments) -> ChainProfile {
        guard case .own(let chain) = rules else { return self }
        return ChainProfile(chain.amended(by: amendments))
    }

    public var chainID: UInt64 {
        switch rules {
        case .own(let chain): chain.rules.chainID
        case .ethereum(let rules): rules.chainID
        }
    }

    private var inherited: InheritedEnvironment? {
        if case .own(let chain) = rules { chain.rules.inheritedEnvironment } else { nil }
    }

    /// The height of the parent chain that code sees in this block. Nil unless the chain is a fork of Arbitrum.
    package func l1BlockNumber(of header: EthereumHeader) -> Height? {
        inherited?.numberOffset.map { header.number &+ $0 }
    }

    /// Whether this is a council's chain whose headers lack Cancun's fields. It runs as if they were zero.
    var omitsCancunFields: Bool {
        if case .own(let chain) = rules { chain.rules.headerForm < .cancun } else { false }
    }

    /// What code sees in the block that `header` begins.
    public func environment(of header: EthereumHeader) -> BlockEnvironment {
        switch rules {
        case .own(let chain):
            BlockEnvironment(
                under: chain.rules, number: header.number, timestamp: header.timestamp, beneficiary: header.beneficiary,
                gasLimit: header.gasLimit, baseFeePerGas: header.baseFee,
                // Code sees the difficulty before Paris, but a chain without exact headers has none.
                prevRandao: header.difficulty.isZero || chain.rules.hardfork >= .paris
                    ? header.prevRandao : header.difficulty.hash,
                excessBlobGas: header.excessBlobGas ?? 0)
        case .ethereum(let rules): BlockEnvironment(header, under: rules)
        }
    }

    /// Which transactions a block with `header` takes.
    public func policy(of header: EthereumHeader) -> TransactionPolicy {
        switch rules {
        case .own(let chain): TransactionPolicy(chain.rules)
        case .ethereum(let rules): .ethereum(rules.phase(of: header).fork)
        }
    }

    /// The rules that code runs by in the block of `header`.
    public func fork(of header: EthereumHeader) -> Fork {
        switch rules {
        case .own(let chain): chain.rules.fork
        case .ethereum(let rules): rules.phase(of: header).fork
        }
    }

    /// The slot of a block that is made up to follow `parent`. Nil before Amsterdam (EIP-7843).
    func slotNumber(of header: EthereumHeader, after parent: EthereumHeader) -> UInt64? {
        if case .own(let chain) = rules { return chain.rules.slotNumber(at: header.number) }
        return fork(of: header) < .amsterdam ? nil : parent.slotNumber.map { $0 &+ 1 } ?? 0
    }

    /// The gas limit of the block after `parent`, which a vote of the council may have changed.
    public func gasLimit(after parent: EthereumHeader) -> Gas {
        guard case .own(let chain) = rules else { return parent.gasLimit }
        // The last block of a state file may have another gas limit than the genesis.
        return chain.gasLimit(after: parent.number == chain.genesis.height ? chain.genesis.gasLimit : parent.gasLimit)
    }

    /// The base fee of the block after `parent`, in the smallest unit per gas (EIP-1559).
    public func baseFee(after parent: EthereumHeader) -> UInt256 {
        switch rules {
        case .own(let chain):
            (parent.number == chain.genesis.height ? chain.genesis.start.baseFee : nil)
                ?? chain.baseFee(after: parent.baseFee, gasUsed: parent.gasUsed, gasLimit: parent.gasLimit)
        case .ethereum(let rules): rules.baseFee(after: parent)
        }
    }

    /// What one blob gas costs in the block of `header` (EIP-4844). It is constant on a chain without blobs,
    /// and nothing on an Ethereum chain before Cancun.
    public func blobBaseFee(of header: EthereumHeader) -> UInt256 {
        guard header.excessBlobGas != nil || omitsCancunFields else { return 0 }
        return blobBaseFee(header.excessBlobGas ?? 0, at: header.timestamp)
    }

    /// What one blob gas costs in the block after `parent`.
    ///
    /// - Parameter timestamp: Of that block, in seconds since 1970; it may begin a fork.
    public func blobBaseFee(after parent: EthereumHeader, at timestamp: UInt64) -> UInt256 {
        guard parent.excessBlobGas != nil || blobSchedule != nil || omitsCancunFields else { return 0 }
        return blobBaseFee(excessBlobGas(after: parent, at: timestamp), at: timestamp)
    }

    /// The excess blob gas of the block after `parent`, which has this timestamp.
    public func excessBlobGas(after parent: EthereumHeader, at timestamp: UInt64) -> Gas {
        switch rules {
        case .own(let chain):
            guard let blobs = chain.rules.blobs else { return 0 }
            guard parent.number != chain.genesis.height else { return blobs.initialExcess }
            return blobs.excess(
                after: parent.excessBlobGas ?? 0, used: parent.blobGasUsed ?? 0, baseFee: parent.baseFee)
        case .ethereum(let rules):
            guard parent.excessBlobGas != nil else { return 0 }
            return EthereumChain.excessBlobGas(after: parent, under: rules.phase(at: timestamp))
        }
    }

    private func blobBaseFee(_ excess: Gas, at timestamp: UInt64) -> UInt256 {
        switch rules {
        case .own(let chain): chain.rules.blobBaseFee(excess: excess)
        case .ethereum(let rules): rules.phase(at: timestamp).blobs.baseFee(excess: excess)
        }
    }

    /// Nil unless the chain is one of ours with the `blobs` amendment.
    public var blobSchedule: BlobSchedule? {
        if case .own(let chain) = rules { chain.rules.blobs?.schedule } else { nil }
    }

    /// The most blob gas of a block with this timestamp (EIP-4844); zero where there are no blobs.
    public func blobGasMax(at timestamp: UInt64) -> Gas {
        switch rules {
        case .own(let chain): chain.rules.blobs?.gasMax ?? 0
        case .ethereum(let rules): rules.phase(at: timestamp).blobs.max * GasSchedule.blob
        }
    }

    public var hasKlaytnTransactions: Bool {
        if case .own(let chain) = rules { chain.rules.hasKlaytnTransactions } else { false }
    }

    /// Decodes a transaction that is sent to the pool. A sidecar is dropped, and its proofs are not verified.
    public func pooledTransaction(_ envelope: Bytes) throws(TransactionError) -> Transaction {
        guard case .own(let chain) = rules else { return try Transaction(pooled: envelope) }
        // Klaytn's libraries put this byte before Ethereum's typed transactions. It is in no hash.
        let plain: Bytes = envelope.first == 0x78 ? Bytes(envelope[1...]) : envelope
        do { return try Transaction(envelope: plain) } catch {
            guard error == .blobSidecar, chain.rules.blobs != nil else { throw error }
            return try Transaction(pooled: plain)
        }
    }

    /// Checks what needs no state of a transaction for the block after `head`.
    ///
    /// - Parameter sender: Nil leaves out the part of Amsterdam's intrinsic gas that depends on it.
    public func check(
        _ transaction: Transaction, from sender: Address? = nil, after head: EthereumHeader
    ) throws(TransactionError) {
        let rules =
            switch rules {
            case .own(let chain): TransactionRules(chain.rules)
            case .ethereum(let rules): TransactionRules(rules, at: head.timestamp)
            }
        if let sender { try rules.check(transaction, from: sender) } else { try rules.check(transaction) }
    }
}
