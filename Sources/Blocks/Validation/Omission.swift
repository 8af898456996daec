public import Primitives

/// Why `build` has left out a candidate for which the block had room.
public enum Omission: Hashable, Sendable, CustomStringConvertible {
    /// See `BuildRequest.requiredCode`.
    case missingCode(Address)
    case usedNonce(UInt64, of: Address)
    case oversized
    case invalid(BlockFault)

    public var description: String {
        switch self {
        case .missingCode(let address): "its recipient \(address) is no longer a contract"
        case .usedNonce(let nonce, let sender): "another transaction has used nonce \(nonce) of \(sender)"
        case .oversized: "it reads more state than a block may"
        case .invalid(let fault): "\(fault.rule.rawValue): expected \(fault.expected), found \(fault.found)"
        }
    }
}
