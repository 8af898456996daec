/// The version of Ethereum's rules that a chain's transactions run under.
///
/// Shanghai is the earliest, because the history contract, which serves BLOCKHASH, uses PUSH0.
public enum Hardfork: String, CaseIterable, Sendable {
    case shanghai, cancun, prague, osaka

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
            if entry.name == "shanghai" { return .shanghai }
            if entry.name == "cancun" { return .cancun }
            if entry.name == "prague" { return .prague }
        }
        return .osaka
    }

    package var allowsSendersWithCode: Bool {
        isForDevelopment && feature(named: FeatureEntry.sendersWithCode.name) != nil
    }

    /// Why the chain cannot run its hardfork. Nil if it can.
    package var hardforkProblem: String? {
        if features.count(where: { Hardfork(rawValue: $0.name) != nil }) > 1 { return "a chain has only one hardfork" }
        if parent != nil || shards != nil { return "child chains and shards need Osaka" }
        // The witness of a block cannot bound the storage that SELFDESTRUCT deletes.
        return hardfork == .shanghai && economy != nil ? "an economy needs Cancun or later" : nil
    }
}
