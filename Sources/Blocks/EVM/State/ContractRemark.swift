public import Primitives

/// What a contract wants the node's log to say.
public struct ContractRemark: Hashable, Sendable {
    public let contract: Address
    /// Any bytes, cut behind `bytesMax`.
    public let text: Bytes

    /// Of one block.
    public static let countMax = 256
    public static let bytesMax = 1_024

    public init(of contract: Address, _ text: Bytes) {
        (self.contract, self.text) = (contract, Bytes(text.prefix(Self.bytesMax)))
    }
}
