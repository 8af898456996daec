import Blobs
import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer

extension RPCContext {
    /// Serves the beacon API. As in anvil, a slot is a block number, and a block root is a block hash.
    package func beaconAnswer(to request: BeaconRequest) async throws(BeaconError) -> HTTPAnswer {
        let answer: HTTPAnswer?
        do throws(RPCError) {
            switch request.subject {
            case .genesis: answer = try blocks.block(at: 0).map { request.answer(genesisTime: $0.header.timestamp) }
            case .blobs(let block, let hashes):
                answer = try await blobs(in: .string(block), among: Set(hashes)).map(request.answer(blobs:))
            }
        } catch {
            throw BeaconError((error.cause as? BlobAbsence)?.httpStatus ?? 500, error.message)
        }
        guard let answer else { throw .blockNotFound }
        return answer
    }

    /// The blobs in the order of the block, or nil if there is no such block. An empty `wanted` selects all.
    private func blobs(in block: JSONValue, among wanted: Set<Hash32>) async throws(RPCError) -> [Bytes]? {
        let arguments: Arguments = .init(values: [requestDialect?.adapt(block, of: .blockOrHash) ?? block])
        guard let transactions = try blobTransactions(in: arguments.blockOrHash(0)) else { return nil }
        var found: [CommittedBlob] = []
        for sealed in transactions {
            if wanted.isEmpty {
                found += try await sidecar(of: sealed.transaction, at: sealed.block.header.number)?.blobs ?? []
            } else if !wanted.isDisjoint(with: sealed.transaction.blobVersionedHashes) {
                found += try await requiredSidecar(of: sealed).blobs.filter { wanted.contains($0.versionedHash) }
            }
        }
        return found.map(\.data)
    }
}
