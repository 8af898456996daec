package import ChainAccess
import Configuration
import JSON
import Platform
package import Primitives

/// A descendant that `reset --child` has emptied and deleted. The root's folder lists these, because only the
/// descendant's parent knows about it, and that may be stopped when the root rolls back.
package struct DeletedChain: Sendable {
    /// As `--child` takes it, such as "shop/till".
    var name: String
    package var chainID: UInt64
    /// A rollback of the root to one of these blocks keeps the chain's registration and undoes the withdrawals.
    var heights: Range<Height> { min(first, end)..<end }
    private var first: Height
    private var end: Height
    /// Of the root's block after `heights`. The entry is void once that block is discarded.
    var endHash: Hash32

    package init(name: String, chainID: UInt64, heights: Range<Height>, endHash: Hash32) {
        (self.name, self.chainID, self.endHash) = (name, chainID, endHash)
        (first, end) = (heights.lowerBound, heights.upperBound)
    }

    /// Empty if there is no such file.
    package static func all(in path: String) throws(ChainError) -> [DeletedChain] {
        guard unsafe access(path, F_OK) == 0 else { return [] }
        do { return try list.load(file: path) } catch {
            throw .failed("cannot read \(path)", reason: "it is damaged. Delete it to roll back without this check")
        }
    }

    /// The caller must exclude other writers.
    package func append(to path: String) throws {
        try SettingsFile.write(Self.list.write(Self.all(in: path) + [self]).json(pretty: true), to: path)
    }

    private static let list: JSONFormat<[Self]> = .array(
        .object("DeletedChain", blank: Self(name: "", chainID: 0, heights: 0..<0, endHash: .zero)) { fields in
            fields.defaulted("name", \.name, .string)
            fields.required("chainId", \.chainID, .quantity)
            fields.required("firstBlock", \.first, .quantity)
            fields.required("endBlock", \.end, .quantity)
            fields.required("endHash", \.endHash, .hash)
        })
}
