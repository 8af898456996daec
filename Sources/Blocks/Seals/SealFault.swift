/// What can be wrong with the seals of a block.
public enum SealRule: String, CaseIterable, Hashable, Sendable {
    /// The extra data is not of the network's format.
    case format
    /// The list of validators is not what votes, or a contract, have made it.
    case validators
    /// Who proposed the block is no validator.
    case proposer
    /// It was another one's turn.
    case turn
    /// A seal is of nobody, of somebody who is no validator, or the second of one.
    case seal
    case quorum
    case difficulty
    /// The block comes too early.
    case period
    /// The mix hash is not the constant of the format.
    case digest
    /// The nonce is no vote, or a Clique checkpoint carries a vote.
    case vote
}

/// The rule that the seals of a block break.
public struct SealFault: Error, Hashable, Sendable, CustomStringConvertible {
    public let rule: SealRule
    public let expected: String
    public let found: String

    public init(_ rule: SealRule, expected: String, found: String) {
        (self.rule, self.expected, self.found) = (rule, expected, found)
    }

    public var description: String { "\(rule.rawValue): expected \(expected), found \(found)" }
}

func require(
    _ rule: SealRule, _ holds: Bool, expected: @autoclosure () -> String, found: @autoclosure () -> String
) throws(SealFault) {
    guard holds else { throw SealFault(rule, expected: expected(), found: found()) }
}
