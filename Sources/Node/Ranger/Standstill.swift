public import FaultProofs
public import Primitives

/// Why a node trusts the chain no further: a quorum has sealed what it must not have sealed.
///
/// Nothing is deleted then. The node serves the blocks below as the last good state and leaves the rest to people.
public struct Standstill: Sendable, Hashable {
    public enum Cause: String, CaseIterable, Sendable, Hashable {
        /// The sealed block breaks a rule of the chain.
        case invalidBlock
        /// Two blocks are sealed at this height: neither is final.
        case fork
    }

    /// The value of `rule` if the node no longer knows which rule was broken.
    public static let unknownRule = "a rule"

    public let cause: Cause
    /// The first height that is not to be trusted.
    public let height: Height
    /// The block at fault; of a fork, the first of the two.
    public let block: Hash32
    /// The broken rule; "fork" where the council has sealed two blocks.
    public let rule: String
    /// The proof that shows it; zero as long as there is none.
    public let fault: Hash32
    /// Who signed it, as far as that is proven.
    public let guilty: [Address]

    public init(
        cause: Cause, height: Height, block: Hash32, rule: String, fault: Hash32 = .zero, guilty: [Address] = []
    ) {
        self.cause = cause
        self.height = height
        self.block = block
        self.rule = rule
        self.fault = fault
        self.guilty = guilty
    }

    /// The standstill that a proof leads to; nil where the chain itself is not at fault.
    public init?(_ id: Hash32, _ fault: ProvenFault) {
        guard fault.isSealed else { return nil }
        self.init(
            cause: fault.kind == .fork ? .fork : .invalidBlock, height: fault.height, block: fault.block,
            rule: fault.rule, fault: id,
            guilty: fault.guilty)
    }

    /// The same with further guilty validators.
    public func convicting(_ others: [Address]) -> Standstill {
        Standstill(
            cause: cause, height: height, block: block, rule: rule, fault: fault,
            guilty: (guilty + others).distinct.sorted())
    }

    /// The highest block that a node whose head is at `head` vouches for, and serves as the latest.
    public func lastGood(head: Height) -> Height { min(head, height == 0 ? 0 : height - 1) }

    /// "block 42 was sealed, but its state root does not match its transactions".
    public var reason: String {
        switch cause {
        case .invalidBlock where rule == Self.unknownRule: "block \(height) was sealed, but it is invalid"
        case .invalidBlock: "block \(height) was sealed, \(ProvenFault.deed(against: rule))"
        case .fork: "two blocks are sealed at height \(height)"
        }
    }

    /// What an operator can do about it, in a sentence or two.
    public var advice: String {
        switch cause {
        case .invalidBlock:
            "Do not rely on block \(height) or any later block. Save the fault proof, verify it independently, and "
                + "roll the chain back to block \(height == 0 ? 0 : height - 1)."
        case .fork:
            "Do not treat block \(height) or any later block as final. Save the fault proof, verify it independently, "
                + "and roll the chain back to block \(height == 0 ? 0 : height - 1) without the convicted validators."
        }
    }
}
