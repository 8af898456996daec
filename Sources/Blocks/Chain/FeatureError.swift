public import Primitives

/// Why the features in a chain's rules cannot be used. The first value is the feature's name.
///
/// The descriptions can reach the revert data of native contracts on chains of rules version 11, so they must not
/// change.
public enum FeatureError: Error, Hashable, Sendable, CustomStringConvertible {
    case tooMany(found: Int)
    case invalidName(String)
    /// The name belongs to a feature of versions 2 to 10.
    case builtIn(String)
    case duplicate(String)
    case versionZero(String)
    case parametersTooLong(String, found: Int)
    /// The program does not have the feature.
    case unknown(String, known: [String])
    case unsupportedVersion(String, supported: ClosedRange<UInt64>, found: UInt64)
    /// The feature itself rejects its parameters, or other rules of the chain.
    case rejected(String, reason: String)
    case missingAccount(String, Address)
    case addressTaken(String, Address)

    public var description: String {
        switch self {
        case .tooMany(let found): "expected at most \(FeatureEntry.countMax) features, found \(found)"
        case .invalidName(let name):
            "expected a feature name of at most \(FeatureEntry.nameBytesMax) letters and digits that starts with a "
                + "lowercase letter, found '\(name)'"
        case .builtIn(let name): "\(name) is built in and has its own setting, so it cannot be listed as a feature"
        case .duplicate(let name): "the feature \(name) is listed twice"
        case .versionZero(let name): "the version of the feature \(name) must be at least 1"
        case .parametersTooLong(let name, let found):
            "expected at most \(FeatureEntry.parameterBytesMax) bytes of parameters for the feature \(name), "
                + "found \(found)"
        case .unknown(let name, let known):
            "this program does not have the feature \(name)"
                + (known.isEmpty ? "" : " (it has \(known.joined(separator: ", ")))")
                + ": check the name, or upgrade the program"
        case .unsupportedVersion(let name, let supported, let found):
            "this program does not have version \(found) of the feature \(name): it supports versions "
                + "\(supported.lowerBound) to \(supported.upperBound)"
        case .rejected(let name, let reason): "invalid settings for the feature \(name): \(reason)"
        case .missingAccount(let name, let address): "the genesis lacks the account \(address) of the feature \(name)"
        case .addressTaken(let name, let address): "the feature \(name) needs the address \(address), which is taken"
        }
    }
}
