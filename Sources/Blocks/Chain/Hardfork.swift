public import Primitives

/// The version of Ethereum's rules that a chain's transactions run under.
public enum Hardfork: String, CaseIterable, Comparable, Sendable {
    case istanbul, berlin, london, paris, shanghai, cancun, prague, osaka, amsterdam

    /// Takes anvil's names, in lowercase. The glaciers changed only the difficulty.
    package init?(anvilName name: String) {
        let others: [String: Hardfork] = [
            "muirglacier": .istanbul, "arrowglacier": .london, "grayglacier": .london, "merge": .paris,
            "latest": .osaka,
        ]
        guard let hardfork = others[name] ?? Hardfork(rawValue: name) else { return nil }
        self = hardfork
    }

    public static func < (left: Hardfork, right: Hardfork) -> Bool { left.order < right.order }

    private var order: Int {
        switch self {
        case .istanbul: 0
        case .berlin: 1
        case .london: 2
        case .paris: 3
        case .shanghai: 4
        case .cancun: 5
        case .prague: 6
        case .osaka: 7
        case .amsterdam: 8
        }
    }

    /// The type of a transaction whose sender has no preference.
    package var defaultTransactionKind: Transaction.Kind { self < .london ? .legacy : .dynamicFee }

    /// Ethereum's limit for the code of a contract (EIP-170, EIP-7954).
    public var codeBytesMax: Int { self < .amsterdam ? ChainRules.codeBytesUsual : 65_536 }

    /// Why a chain under it cannot be a parent. Nil if it can.
    package var childrenProblem: String? {
        self < .amsterdam
            ? nil : "child chains and shards need Osaka, because their messages reserve no gas for new state"
    }

    /// Its entry in `ChainRules.features`. A chain without one runs Osaka.
    package var entry: FeatureEntry? { self == .osaka ? nil : FeatureEntry(name: rawValue) }
}

extension FeatureEntry {
    /// Lets an account with code send transactions, as development nodes do (no EIP-3607).
    package static let sendersWithCode: FeatureEntry = FeatureEntry(name: "sendersWithCode")
}

extension ChainRules {
    public var hardfork: Hardfork {
        for entry in features {
            // Faster than `init(rawValue:)`, and this runs for every transaction.
            if entry.name == "amsterdam" { return .amsterdam }
            if entry.name == "shanghai" { return .shanghai }
            if entry.name == "cancun" { return .cancun }
            if entry.name == "prague" { return .prague }
            if entry.name == "paris" { return .paris }
            if entry.name == "london" { return .london }
            if entry.name == "berlin" { return .berlin }
            if entry.name == "istanbul" { return .istanbul }
        }
        return .osaka
    }

    /// The highest gas limit of a transaction. From Amsterdam on, what exceeds `transactionGasMax` pays only for new
    /// state (EIP-8037).
    public var transactionGasLimitMax: Gas {
        hardfork < .amsterdam ? transactionGasMax : max(transactionGasMax, Gas(UInt32.max))
    }

    /// What SLOTNUM returns and a header has from Amsterdam on (EIP-7843). There is no beacon chain, so it stays zero,
    /// as in anvil, unless the chain continues the slots of an origin.
    public func slotNumber(at height: Height) -> UInt64? {
        hardfork < .amsterdam ? nil : start?.slotOffset.map { height &+ $0 } ?? 0
    }

    /// The `blockAccessListHash` of a block that executes nothing. Nil before Amsterdam.
    public var emptyAccessListHash: Hash32? { hardfork < .amsterdam ? nil : BlockAccessList.empty.ethereumHash }

    package var allowsSendersWithCode: Bool {
        isForDevelopment && feature(named: FeatureEntry.sendersWithCode.name) != nil
    }

    /// Why the chain cannot run its hardfork. Nil if it can.
    package var hardforkProblem: String? {
        if features.count(where: { Hardfork(rawValue: $0.name) != nil }) > 1 { return "a chain has only one hardfork" }
        if parent != nil || shards != nil { return "child chains and shards need Osaka" }
        if canHaveChildren, let problem = hardfork.childrenProblem { return problem }
        if hardfork < .london, !hasFixedBaseFee { return "a chain before London has no base fee" }
        // The witness of a block cannot bound the storage that SELFDESTRUCT deletes.
        return hardfork < .cancun && economy != nil ? "an economy needs Cancun or later" : nil
    }
}
