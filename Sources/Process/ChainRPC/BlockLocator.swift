import Calls
import Chain
import EthRPC
import Primitives

/// Block hashes that show how much of a chain another one shares, when the first can no longer be read.
///
/// A block that is skipped or unreadable counts as replaced. Clients then get its logs removed and added again.
struct BlockLocator: Sendable {
    /// From the head down.
    private var blocks: [(height: Height, hash: Hash32)] = []

    /// Below these, the distance between two hashes doubles each time.
    private static let consecutiveMax: Int = 256

    init(_ chain: any ChainReader) {
        var (height, step): (Height, Height) = (chain.headHeight, 1)
        while height > Self.base(of: chain), let hash = try? chain.hash(ofBlockAt: height) {
            blocks.append((height, hash))
            if blocks.count >= Self.consecutiveMax { step += min(step, height / 2) }
            height -= min(step, height)
        }
    }

    func lastCommonHeight(with chain: any ChainReader) -> Height {
        blocks.first { $0.height <= chain.headHeight && (try? chain.hash(ofBlockAt: $0.height)) == $0.hash }?.height
            ?? Self.base(of: chain)
    }

    /// The block before the first that can have logs.
    private static func base(of chain: any ChainReader) -> Height { max(chain.oldestReceipts, 1) - 1 }
}
