import ArgumentParser
import Primitives

/// The value of `follow --from HEIGHT[:HASH]` or `--from latest`.
struct TrustedBlock: ExpressibleByArgument {
    /// Nil for the latest block.
    let height: Height?
    let hash: Hash32?

    init?(argument: String) {
        guard argument.lowercased() != "latest" else {
            (height, hash) = (nil, nil)
            return
        }
        let parts: [Substring] = argument.split(separator: ":", omittingEmptySubsequences: false)
        hash = parts.count == 2 ? try? Hash32(hex: String(parts[1])) : nil
        guard let height = Height(parts[0]), parts.count == 1 || hash != nil else { return nil }
        self.height = height
    }
}
