public import Primitives

/// Where the copy of a network continues, in an era of its own.
public enum RestorePoint {
    /// The position of the node whose head is the last block to keep. Nil if there are no nodes.
    ///
    /// A block that any node has is final, and is kept unless a node has proven it invalid.
    ///
    /// - Parameter heads: Of the nodes in the latest era, and whether each has stopped at an invalid block.
    public static func node(among heads: [(height: Height, isHalted: Bool)]) -> Int? {
        let ascending = heads.indices.sorted { heads[$0].height < heads[$1].height }
        return ascending.first { heads[$0].isHalted } ?? ascending.last
    }
}
