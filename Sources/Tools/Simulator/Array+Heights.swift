import Chain
import Primitives

// A sealed block can cover a run of derived heights, so its position in a chain does not follow from its height.
extension [CertifiedBlock] {
    /// The last height that these consecutive blocks cover. Zero if there are none.
    var lastHeight: Height { last?.block.lastHeight ?? 0 }

    /// How many of the blocks were sealed at `height` or below.
    func count(through height: Height) -> Int { partitionIndex { $0.block.number <= height } }

    /// The block that was sealed at `height`, or from which that height is derived.
    func block(covering height: Height) -> CertifiedBlock? {
        self[..<count(through: height)].last.flatMap { height <= $0.block.lastHeight ? $0 : nil }
    }

    /// Nil for a derived height.
    func block(sealedAt height: Height) -> CertifiedBlock? {
        block(covering: height).flatMap { $0.block.number == height ? $0 : nil }
    }

    /// The hash of the sealed or derived block at `height`.
    func hash(at height: Height) -> Hash32? {
        block(covering: height).map { EmptyRun.hash($0.block.hash, movedBy: Int64(height - $0.block.number)) }
    }
}
