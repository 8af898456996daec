import Blobs
import Chain
import EthRPC
package import Primitives

extension NodeContext {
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
