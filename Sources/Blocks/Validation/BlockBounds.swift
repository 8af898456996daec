package import Chain
package import Primitives

/// The validity rules that keep the proof against any block within reach of a contract
/// (Sources/Contracts/FaultProofs/README.md).
package enum BlockBounds {
    /// The most gas that a block's transactions may use, whatever its gas limit.
    package static let gasMax: Gas = 1 << 28
    /// A block and its witness together.
    package static let weightMax = Block.encodedBytesMax
    /// The same for a block that verifies a staged proof. The proof against such a block carries the staged one too.
    package static let stagedWeightMax = 1 << 20
    /// A smaller preimage weighs this much, which limits their number.
    static let preimageWeightMin = 160
}

extension ChainRules {
    /// Whether `BlockBounds` apply: on chains whose validators a contract can punish with a staged proof.
    package var hasBoundedBlocks: Bool { (economy != nil || parent != nil) && hasStagedProofs }

    /// A block without transactions has no bound, so that there is always a valid next block.
    func boundsWitness(of block: Block) -> Bool { hasBoundedBlocks && !block.transactions.isEmpty }

    /// The most gas that the transactions of a block with `header` may use.
    package func gasCapacity(of header: Header) -> Gas {
        hasBoundedBlocks ? min(header.gasLimit, BlockBounds.gasMax) : header.gasLimit
    }
}

/// The weight of a block and of the preimages that its execution has read so far.
struct WitnessWeight {
    var total = 0
    var verifiesStagedProof = false

    /// Each preimage must be added once.
    mutating func add(_ preimage: Bytes) {
        // The head of a string in RLP takes up to four bytes.
        total += max(preimage.count + 4, BlockBounds.preimageWeightMin)
    }

    /// Nil while the weight is within the limit.
    var fault: BlockFault? {
        let limit = verifiesStagedProof ? BlockBounds.stagedWeightMax : BlockBounds.weightMax
        guard total > limit else { return nil }
        return BlockFault(
            rule: .witnessSize, expected: "at most \(limit.grouped) bytes for the block and the state that it reads",
            found: "at least \(total.grouped) bytes")
    }
}
