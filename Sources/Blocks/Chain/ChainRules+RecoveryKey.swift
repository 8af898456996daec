public import Crypto
import Primitives

extension FeatureEntry {
    public static let recoveryKeyName: String = "recoveryKey"

    /// Names the recovery key in the genesis of a chain without the `chainTree` amendment.
    public static func recoveryKey(_ key: NodePublicKey) -> FeatureEntry {
        FeatureEntry(name: recoveryKeyName, parameters: key.rlp)
    }
}

extension ChainRules {
    /// The key whose recovery records the genesis vouches for. Nil if it names none.
    public var recoveryKey: NodePublicKey? {
        tree?.recoveryKey
            ?? feature(named: FeatureEntry.recoveryKeyName).flatMap { try? NodePublicKey(rlp: $0.parameters) }
    }
}
