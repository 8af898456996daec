import Chain
public import EthereumChain
public import Primitives
public import Seals

/// A mismatch that may be the auditor's mistake rather than the network's. It accuses nobody, and ends the audit.
public struct Doubt: Error, Hashable, Sendable, CustomStringConvertible {
    public let height: Height
    /// What does not match.
    public let mismatch: String
    /// The likely cause, with what to do about it if that is known.
    public let cause: String

    public init(at height: Height, _ mismatch: String, cause: String) {
        (self.height, self.mismatch, self.cause) = (height, mismatch, cause)
    }

    public var description: String { "could not verify block \(height): \(mismatch). Likely cause: \(cause)." }
}

/// Something in a genesis that may change the rules, and that Firetower does not implement.
public struct RuleCaveat: Hashable, Sendable {
    /// The blocks that it may affect.
    public enum Scope: Hashable, Sendable {
        case heights(ClosedRange<Height>)
        case fromTime(UInt64)
        /// Blocks with a transaction to this address.
        case calls(to: Address)
        /// Blocks with a private transaction that has a gas price.
        case privateFees
        /// The list of validators in headers from this height on.
        case validatorList(from: Height)

        public static let everything = Scope.heights(0...Height.max)
    }

    public let scope: Scope
    public let reason: String

    public init(_ scope: Scope, _ reason: String) {
        (self.scope, self.reason) = (scope, reason)
    }

    /// Whether it may explain that `block` breaks `rule`.
    func covers(_ block: EthereumBlock, breaking rule: String) -> Bool {
        switch scope {
        case .heights(let heights): heights.contains(block.header.number)
        case .fromTime(let time): block.header.timestamp >= time
        case .calls(let address): block.transactions.contains { $0.to == address }
        case .privateFees: block.transactions.contains { $0.isPrivate && !$0.maxFeePerGas.isZero }
        case .validatorList(let height): block.header.number >= height && rule == SealRule.validators.rawValue
        }
    }

    /// Whether it may explain that the block at `height` cannot be decoded; its timestamp is unknown then.
    func covers(undecodableAt height: Height) -> Bool {
        switch scope {
        case .heights(let heights): heights.contains(height)
        case .fromTime: true
        case .calls, .privateFees, .validatorList: false
        }
    }
}

/// Other rules that the same genesis may stand for.
public struct RuleVariant: Sendable {
    /// The likely cause of a mismatch, if these rules accept the block.
    public let cause: String
    public let rules: EthereumRules
    public let seals: SealSettings?
    /// Whether the node says that it runs another client than the one with these rules. It has then checked the header
    /// and the seals under its own. Results of execution are exported to people who cannot ask it, so for them this
    /// variant still counts.
    public let isContradicted: Bool

    public init(cause: String, rules: EthereumRules, seals: SealSettings?, isContradicted: Bool = false) {
        (self.cause, self.rules, self.seals, self.isContradicted) = (cause, rules, seals, isContradicted)
    }
}
