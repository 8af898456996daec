public import EthereumChain
import JSON
public import Primitives

/// A block that this node found against the rules.
public struct BadBlockReport: Sendable {
    /// As Ethereum has it.
    public let block: EthereumBlock
    /// What is wrong with it, in words.
    public let reason: String
    /// Who proposed it; nil where it came sealed.
    public let proposer: Address?
    public let round: UInt64?

    public init(block: EthereumBlock, reason: String, proposer: Address?, round: UInt64?) {
        (self.block, self.reason, self.proposer, self.round) = (block, reason, proposer, round)
    }

    static let format: JSONFormat<Self> = .output("BadBlock") { fields in
        fields.derived("hash", .hash) { $0.block.hash }
        fields.derived("number", .quantity) { $0.block.header.number }
        fields.derived("reason", .string) { $0.reason }
        fields.derived("proposer", .nullable(.address)) { $0.proposer }
        fields.derived("round", .nullable(.quantity)) { $0.round }
    }
}
