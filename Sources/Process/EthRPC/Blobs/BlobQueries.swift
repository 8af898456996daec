package import Blobs
import Calls
package import Chain
import EthereumChain
import JSON
import NodeAPI
package import Primitives
package import RPCServer

/// Why a node cannot serve a blob that a transaction names. This is always an error, and never an empty result.
package enum BlobAbsence: Error {
    case unavailable, expired, neverReceived, beforeFirstBlock

    /// Only an unavailable blob is worth another request.
    package var httpStatus: Int { self == .unavailable ? 503 : 410 }

    /// - Parameter subject: For example "transaction 0x12…".
    package func error(for subject: String) -> RPCError {
        let message: String =
            switch self {
            case .unavailable: "blob unavailable: this node has not received the blob data of \(subject)"
            case .expired: "blob expired: \(subject) is older than blobRetention allows, or its state file lacks it"
            case .neverReceived: "blob not stored: \(subject) has reached this node without a sidecar"
            case .beforeFirstBlock: "blob not stored: \(subject) belongs to the forked chain or a state file"
            }
        return RPCError(code: RPCError.serverCode, message: message, cause: self)
    }
}

extension SidecarLookup {
    /// Nil if the node knows of no such sidecar.
    func value(for subject: @autoclosure () -> String) throws(RPCError) -> BlobSidecar? {
        switch self {
        case .found(let sidecar): return sidecar
        case .unknown: return nil
        case .unavailable: throw BlobAbsence.unavailable.error(for: subject())
        case .expired: throw BlobAbsence.expired.error(for: subject())
        }
    }
}

extension RPCContext {
    /// The sidecar of a blob transaction. Nil only if an impersonated sender has sent none.
    ///
    /// - Parameter height: Nil for a pending transaction.
    package func sidecar(of transaction: Transaction, at height: Height?) async throws(RPCError) -> BlobSidecar? {
        if let height, let archive = chain as? any SidecarArchive {
            let loaded: [BlobSidecar] = try reading { () throws(ChainReadError) in try archive.sidecars(at: height) }
            if let found = loaded.first(where: { $0.versionedHashes == transaction.blobVersionedHashes }) {
                return found
            }
        }
        let subject: String = "transaction \(transaction.hash)"
        let found: BlobSidecar? = try await node.sidecars?.sidecar(of: transaction, at: height).value(for: subject)
        guard found != nil || transaction.claimedSender != nil else {
            throw BlobAbsence.neverReceived.error(for: subject)
        }
        return found
    }

    func requiredSidecar(of sealed: SealedTransaction) async throws(RPCError) -> BlobSidecar {
        guard let found = try await sidecar(of: sealed.transaction, at: sealed.header.number) else {
            throw BlobAbsence.neverReceived.error(for: "the impersonated transaction \(sealed.transaction.hash)")
        }
        return found
    }

    /// Nil if there is no such block.
    func blobTransactions(in reference: BlockReference) throws(RPCError) -> [SealedTransaction]? {
        if let earlier = try EarlierBlock(reference == .pending ? .latest : reference, in: self, includingLast: true) {
            let block: JSONValue = try earlier.json()
            guard block["blobGasUsed"]?.string ?? "0x0" == "0x0" else {
                throw BlobAbsence.beforeFirstBlock.error(for: "this block")
            }
            return block.isNull ? nil : []
        }
        guard let block = try block(reference) else { return nil }
        return block.block.transactions.indices.map { SealedTransaction(block: block, index: $0) }
            .filter { $0.transaction.kind == .blob }
    }

    /// Whether the transaction is in a block before this chain's first one. It throws if the transaction has blobs.
    func isEarlierWithoutBlobs(_ hash: Hash32) throws(RPCError) -> Bool {
        guard let origin, try origin.hasTransaction(hash) else { return false }
        let fields: JSONValue = try origin.result(of: EthAPI.transaction(hash).raw, about: .transaction(hash))
        guard fields["blobVersionedHashes"]?.array?.isEmpty ?? true else {
            throw BlobAbsence.beforeFirstBlock.error(for: "transaction \(hash)")
        }
        return true
    }
}
