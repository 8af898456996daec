import Blobs
import Calls
import EthRPC
import JSON
import NodeAPI
import Primitives

// As in anvil, the fields of a sidecar are in its transaction, in the item of its block.
extension DumpedBlock {
    /// Their commitments match the transactions. Like the rest of a loaded block, their proofs are not verified.
    static func sidecars(in item: JSONValue) -> (found: [BlobSidecar], problems: [JSONMismatch]) {
        var (found, problems): ([BlobSidecar], [JSONMismatch]) = ([], [])
        for entry in item["transactions"]?.array ?? [] {
            let outer: JSONValue = entry["transaction"] ?? entry
            guard case let body = tagged(outer)?.value ?? outer, body["blobs"] != nil else { continue }
            do throws(JSONMismatch) {
                let fields: JSONReader = try .init(body)
                let hashes: [Hash32] = try fields.items("blobVersionedHashes", hashArgument) ?? []
                guard let given = try SidecarArgument(fields, hashes: hashes) else { continue }
                guard let sidecar = given.unverified else { throw JSONMismatch("commitments and proofs are missing") }
                found.append(sidecar)
            } catch { problems.append(error) }
        }
        return (found, problems)
    }
}

extension ArchivedChain: SidecarArchive {
    func sidecars(at height: Height) throws(ChainReadError) -> [BlobSidecar] {
        // The load has warned of the problems.
        heights.first(from: height) == height ? DumpedBlock.sidecars(in: try archive.item(at: height).item).found : []
    }

    func sidecar(containing versionedHash: Hash32) throws(ChainReadError) -> BlobSidecar? {
        guard let height = (try archive.list(StateArchive.Key.blob(versionedHash)) as [Height]).last else { return nil }
        return try sidecars(at: height).first { $0.versionedHashes.contains(versionedHash) }
    }
}
