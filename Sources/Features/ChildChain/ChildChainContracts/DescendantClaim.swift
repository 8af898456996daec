import Crypto
public import Primitives

/// What can be withdrawn from a descendant of a frozen chain. The chain that pays it records that in its mailbox.
public enum DescendantClaim: Hashable, Sendable {
    /// The slot is 1 once it is paid.
    case balance(Address)
    /// The descendant's stake in its parent's registry. The slot is 1 once it is paid.
    case bond
    /// Messages to the descendant that it has not received. The slot has the number of the last refunded one.
    case deposits
    /// Messages from the descendant that its parent has not received. The slot is as for `deposits`.
    case withdrawals
    /// A message in transit whose value belongs to a contract. The slot is 1 once it is paid.
    case message(toParent: Bool, number: UInt64)
    /// The slot has the peb paid so far, which must not exceed the descendant's escrow.
    case total

    /// Where the parent of the first chain of `line` records this claim on the last.
    public func slot(on line: ArraySlice<UInt64>) -> UInt256 {
        // A chain records the claims on its own child in the slots of an ordinary forced exit.
        if line.count == 1, let child = line.first {
            switch self {
            case .balance(let account): return Mailbox.slot(of: account, leaving: child)
            case .deposits: return Lane(to: child).slot(.takenBack)
            case .withdrawals: return Lane(to: child).slot(.received)
            case .bond, .total, .message: break
            }
        }
        let subject: Bytes =
            switch self {
            case .balance(let account): [0] + account.bytes
            case .bond: [1]
            case .deposits: [2]
            case .withdrawals: [3]
            case .total: [4]
            case .message(let toParent, let number): [toParent ? 5 : 6] + UInt256(number).hash.bytes
            }
        return UInt256(keccak256(Bytes("descendant".utf8) + subject + line.flatMap { UInt256($0).hash.bytes }))
    }
}
