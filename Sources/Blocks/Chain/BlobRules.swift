public import Primitives

/// The parameters of the `blobs` amendment, with which a root chain accepts blob transactions (EIP-4844).
public struct BlobRules: Hashable, Sendable {
    public var schedule: BlobSchedule
    /// The excess blob gas of the genesis and of the first sealed block. It continues an origin or a state file.
    public var initialExcess: Gas = 0
    /// The blob transactions that a fork replays from its origin, whose JSON-RPC does not serve their blobs.
    public var replayed: [Hash32] = []
    /// Whether EIP-7594 and EIP-7918 apply. It follows from the chain's hardfork, and is not part of the entry.
    private let followsOsaka: Bool

    public static let featureName: String = "blobs"
    /// No chain has more blobs in a block.
    public static let blockBlobsLimit: UInt64 = BlobSchedule.secondBlobFork.max
    /// EIP-7594
    private static let osakaTransactionBlobsMax: UInt64 = 6

    public init(schedule: BlobSchedule, under hardfork: Hardfork = .osaka) {
        (self.schedule, followsOsaka) = (schedule, hardfork >= .osaka)
    }

    /// The most blob gas of a block.
    public var gasMax: Gas { schedule.max * GasSchedule.blob }

    public var transactionBlobsMax: Int { Int(min(schedule.max, followsOsaka ? Self.osakaTransactionBlobsMax : .max)) }

    /// In peb per blob gas.
    public func baseFee(excess: Gas) -> UInt256 { schedule.baseFee(excess: excess) }

    /// The excess blob gas after a block with these values, and after `runLength` empty blocks with the same base fee.
    public func excess(after excess: Gas, used: Gas, baseFee: UInt256, runLength: UInt64 = 0) -> Gas {
        let reserve: UInt256 = followsOsaka ? baseFee : 0
        let next: Gas = schedule.excess(after: excess, used: used, reserveBaseFee: reserve)
        return schedule.excess(after: next, emptyBlocks: runLength, reserveBaseFee: reserve)
    }

    /// Its entry in `ChainRules.features`.
    public var entry: FeatureEntry {
        var parameters: FeatureParameters = .init()
        (parameters["target"], parameters["max"]) = (UInt256(schedule.target), UInt256(schedule.max))
        parameters["baseFeeUpdateFraction"] = UInt256(schedule.baseFeeUpdateFraction)
        if initialExcess > 0 { parameters["excessBlobGas"] = UInt256(initialExcess) }
        for (index, hash) in replayed.enumerated() { parameters["replayed\(index)"] = UInt256(hash) }
        return FeatureEntry(name: Self.featureName, parameters: parameters.bytes)
    }

    /// Nil unless the entry is valid.
    init?(_ entry: FeatureEntry, under hardfork: Hardfork) {
        guard let named = FeatureParameters(bytes: entry.parameters), let target = named["target"]?.asUInt64,
            let max = named["max"]?.asUInt64, let fraction = named["baseFeeUpdateFraction"]?.asUInt64
        else { return nil }
        self.init(schedule: BlobSchedule(target: target, max: max, baseFeeUpdateFraction: fraction), under: hardfork)
        guard schedule.isSupported else { return nil }
        initialExcess = named["excessBlobGas"]?.asUInt64 ?? 0
        replayed = (0..<max).compactMap { named["replayed\($0)"]?.hash }
        guard self.entry == entry else { return nil }
    }
}

extension BlobSchedule {
    /// What `isSupported` demands.
    package static let requirement: String =
        "a target of at least 1, a max from the target to \(BlobRules.blockBlobsLimit), and a positive "
        + "baseFeeUpdateFraction"

    /// Whether the `blobs` amendment can have it.
    package var isSupported: Bool {
        target >= 1 && target <= max && max <= BlobRules.blockBlobsLimit && baseFeeUpdateFraction > 0
    }
}

extension ChainRules {
    /// Why the chain cannot have the `blobs` amendment. Nil if it can.
    package var blobsProblem: String? {
        guard let blobs else { return "its parameters must be \(BlobSchedule.requirement)" }
        // A parent chain could not tell whether their blobs are available.
        if parent != nil { return "child chains and shards have no blobs" }
        if origin == nil, !blobs.replayed.isEmpty { return "only a fork replays transactions" }
        return hardfork < .cancun ? "blobs need Cancun or later" : nil
    }

    /// The excess blob gas of the block after the sealed block `parent` and `runLength` empty blocks derived from it.
    public func excessBlobGas(after parent: Header, runLength: UInt64) -> Gas {
        guard let blobs else { return 0 }
        guard parent.number > 0 else { return blobs.initialExcess }
        return blobs.excess(
            after: parent.excessBlobGas, used: parent.blobGasUsed, baseFee: parent.baseFeePerGas, runLength: runLength)
    }

    /// In peb per blob gas. It is constant on a chain without blobs.
    public func blobBaseFee(excess: Gas) -> UInt256 {
        blobs?.baseFee(excess: excess) ?? inheritedEnvironment?.blobBaseFee ?? 1
    }

    public func blobBaseFee(of header: Header) -> UInt256 { blobBaseFee(excess: header.excessBlobGas) }

    /// - Parameter runLength: `BlockExtension.runLength` of the parent.
    public func blobBaseFee(after parent: Header, runLength: UInt64 = 0) -> UInt256 {
        blobBaseFee(excess: excessBlobGas(after: parent, runLength: runLength))
    }

    /// Whether the transaction has blobs that must be available. Those of an impersonated sender need not be, nor those
    /// that a fork replays. The answer depends only on the transaction and the genesis, so all nodes agree on it.
    public func needsSidecar(_ transaction: Transaction) -> Bool {
        guard !transaction.blobVersionedHashes.isEmpty, let blobs else { return false }
        return !(isForDevelopment && transaction.claimsSender) && !blobs.replayed.contains(transaction.hash)
    }
}

extension Block {
    /// The transactions whose sidecars must be available, in their order.
    public func transactionsNeedingSidecars(under rules: ChainRules) -> [Transaction] {
        header.blobGasUsed == 0 ? [] : transactions.filter(rules.needsSidecar)
    }

    /// What a header with these transactions must have as `blobGasUsed`.
    public static func blobGas(of transactions: [Transaction]) -> Gas { transactions.reduce(0) { $0 + $1.blobGas } }
}

extension Transaction {
    /// The gas of its blobs, which is counted separately from other gas (EIP-4844).
    public var blobGas: Gas { Gas(blobVersionedHashes.count) * GasSchedule.blob }
}
