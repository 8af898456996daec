package import Blobs
import Chain
import EthRPC
import Logging
package import Primitives
package import RPCServer
import Storage

extension NodeContext {
    /// Nil if this node lacks it, or if it is damaged, which is logged. It does not wait for one that is being fetched.
    package func storedSidecar(of transaction: Hash32) throws(RPCError) -> BlobSidecar? {
        do throws(StorageError) {
            guard let row = try host.sidecarStore.sidecar(of: transaction) else { return nil }
            if let sidecar = BlobSidecar(stored: row.encoded, digests: row.digests) { return sidecar }
        } catch { throw .internalError("cannot read the sidecar of \(transaction): \(error)") }
        log.error("the stored sidecar of \(transaction) is damaged")
        return nil
    }

    /// Pending transactions in the form that `eth_sendRawTransaction` takes, for a chain that lacks this one's sidecars.
    package func attachingSidecars(to envelopes: [Bytes]) async throws -> [(hash: Hash32, envelope: Bytes)] {
        var complete: [(hash: Hash32, envelope: Bytes)] = []
        for var envelope in envelopes {
            let transaction: Transaction = try .init(envelope: envelope)
            if transaction.kind == .blob, case .found(let sidecar) = try await host.sidecar(of: transaction, at: nil) {
                envelope = try TransactionWithSidecar(transaction, sidecar: sidecar).envelope
            }
            complete.append((transaction.hash, envelope))
        }
        return complete
    }
}
