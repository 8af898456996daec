package import Primitives

/// A block number and a timestamp. Chains halt and their clocks jump, so a deadline passes only when both have.
package struct ChainInstant: Hashable, Sendable {
    package let block: Height
    /// In Unix seconds.
    package let second: UInt64

    package init(block: Height, second: UInt64) { (self.block, self.second) = (block, second) }

    /// From the form that the contracts use: the block times 2^64, plus the second.
    package init(packed: UInt256) { self.init(block: packed.limb1, second: packed.limb0) }

    package var packed: UInt256 { UInt256(limbs: second, block, 0, 0) }

    package func hasReached(_ deadline: ChainInstant) -> Bool { block >= deadline.block && second >= deadline.second }

    /// Whether a halt or a jump of the clock would suffice for the deadline to pass.
    package func hasPartlyReached(_ deadline: ChainInstant) -> Bool {
        block >= deadline.block || second >= deadline.second
    }

    /// How many blocks, a second apart, reach the deadline.
    package func blocks(until deadline: ChainInstant) -> UInt64 {
        max(deadline.block - min(block, deadline.block), deadline.second - min(second, deadline.second))
    }

    /// This many blocks and seconds later.
    package func advanced(by count: UInt64) -> ChainInstant {
        ChainInstant(block: block + min(count, .max - block), second: second + min(count, .max - second))
    }

    package func moved(backBy count: UInt64) -> ChainInstant {
        ChainInstant(block: block - min(count, block), second: second - min(count, second))
    }
}

extension ChainInstant: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) { encoder.fields(block, second) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) { (block, second) = try decoder.fields() }
}
