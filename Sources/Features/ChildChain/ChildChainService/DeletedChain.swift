package import ChainAccess
import ChainClient
import Configuration
import JSON
import Platform
package import Primitives

/// A descendant that `reset --child` has emptied and deleted. The root's folder lists these, because only the
/// descendant's parent knows about it, and that may be stopped when the root rolls back.
package struct DeletedChain: Sendable {
    /// As `--child` takes it, such as "shop/till".
    let name: String
    package let chainID: UInt64
    /// A rollback of the root to one of these blocks keeps the chain's registration and undoes the withdrawals.
    let heights: Range<Height>
    /// Of the root's block after `heights`. The entry is void once that block is discarded.
    let endHash: Hash32

    package init(name: String, chainID: UInt64, heights: Range<Height>, endHash: Hash32) {
        (self.name, self.chainID, self.heights, self.endHash) = (name, chainID, heights, endHash)
    }

    /// Empty if there is no such file.
    package static func all(in path: String) throws(ChainError) -> [DeletedChain] {
        guard unsafe access(path, F_OK) == 0 else { return [] }
        do {
            guard let entries = try JSONValue(file: path).array else { throw ChainError.malformed("not an array") }
            return try entries.map { entry in
                let (first, end) = try (entry.field("firstBlock").uint64(), entry.field("endBlock").uint64())
                return try DeletedChain(
                    name: entry["name"]?.string ?? "", chainID: entry.field("chainId").uint64(),
                    heights: min(first, end)..<end, endHash: entry.field("endHash").hash32())
            }
        } catch {
            throw .failed("cannot read \(path)", reason: "it is damaged. Delete it to roll back without this check")
        }
    }

    /// The caller must exclude other writers.
    package func append(to path: String) throws {
        try SettingsFile.write(JSONValue.array((Self.all(in: path) + [self]).map(\.json)).json(pretty: true), to: path)
    }

    private var json: JSONValue {
        [
            "name": .string(name), "chainId": .string(chainID.quantity), "endHash": .string(endHash.hex),
            "firstBlock": .string(heights.lowerBound.quantity), "endBlock": .string(heights.upperBound.quantity),
        ]
    }
}
