/// Why the economy settings of a genesis are invalid.
public enum EconomyProblem: Hashable, Sendable, CustomStringConvertible {
    case childChain
    case noGovernance
    case valueOutOfRange
    case supplyTooLarge

    public var description: String {
        switch self {
        case .childChain: "a child chain cannot have an economy, because its KLAY comes from the parent chain"
        case .noGovernance: "an economy requires council votes on validators and on parameters"
        case .valueOutOfRange: "a value is out of range"
        case .supplyTooLarge: "the initial supply exceeds 2^120 peb"
        }
    }

    /// The text inside revert reasons of native contracts. It is part of the chain rules and must not change.
    public var revertText: String {
        switch self {
        case .childChain: "the KLAY of a chain below another one is that of its parent"
        case .noGovernance: "it takes a council that votes on its members and on parameters"
        case .valueOutOfRange: "a number is out of its range"
        case .supplyTooLarge: "it begins with more than 2^120 peb"
        }
    }
}
