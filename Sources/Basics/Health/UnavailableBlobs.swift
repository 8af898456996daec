public import Primitives

/// The blobs of one sealed block that no peer has delivered to a node. That cannot be proven, so it accuses nobody.
public struct UnavailableBlobs: Hashable, Sendable {
    public var height: Height
    public var block: Hash32
    public var versionedHashes: [Hash32]

    public init(height: Height, block: Hash32, versionedHashes: [Hash32]) {
        (self.height, self.block, self.versionedHashes) = (height, block, versionedHashes)
    }
}

extension HealthCheck {
    private static let namedBlocksMax: Int = 3

    /// Whether `node` has the blobs of its sealed blocks. Nil if it lacks none.
    ///
    /// - Parameter isFetching: Whether it lacks older blobs that some peer may still deliver.
    static func blobs(_ unavailable: [UnavailableBlobs], isFetching: Bool, at node: String) -> HealthCheck? {
        let name: String = "blobs"
        guard !unavailable.isEmpty else {
            return isFetching ? HealthCheck(name, inconclusive: "\(node) is still fetching blobs") : nil
        }
        let rest: Int = unavailable.count - namedBlocksMax
        let heights: [String] =
            unavailable.prefix(namedBlocksMax).map { "\($0.height)" } + (rest > 0 ? ["\(rest) more"] : [])
        let count: Int = unavailable.map(\.versionedHashes.count).reduce(0, +)
        let finding: HealthFinding = .init(
            .blobUnavailable, .warning, subject: node,
            "\(count.counted("blob")) of block\(unavailable.count == 1 ? "" : "s") \(heights.enumeration) "
                + "\(count == 1 ? "is" : "are") unavailable from its peers",
            advice: "Start any stopped nodes, or run `firetower inject --cancel` if the fault was injected.")
        return HealthCheck(name, [finding])
    }
}
