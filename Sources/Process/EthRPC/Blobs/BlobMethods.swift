import Blobs
import Calls
import Chain
import EthereumChain
import JSON
import NodeAPI
import Primitives
package import RPCServer

/// Kaia's methods for sidecars (KIP-279).
package func ethBlobMethods(_ context: RPCContext) -> [RPCMethod] {
    guard context.hasBlobs else { return [] }
    let fields: String = "blobSidecar, blockHash, blockNumber, txHash, txIndex"
    return [
        RPCMethod(
            EthMethod.eth_getBlobSidecars,
            "Returns the sidecars of a block. Without fullBlob, each blob is cut to 32 bytes.",
            [.required("block", .looseBlock), .optional("fullBlob", .flag)], result: "array of objects: \(fields)",
            .asking { arguments, writer throws(RPCError) in
                let isFull: Bool = try arguments.flag(1) ?? false
                guard let found = try context.blobTransactions(in: arguments.looseBlock(0)) else {
                    throw .headerNotFound
                }
                writer.beginArray()
                for sealed in found {
                    writer.sidecar(try await context.requiredSidecar(of: sealed), of: sealed, isFull: isFull)
                }
                writer.endArray()
            }),
        RPCMethod(
            EthMethod.eth_getBlobSidecarByTxHash,
            "Returns the sidecar of a mined transaction, like eth_getBlobSidecars.",
            [.required("hash", .hash), .optional("fullBlob", .flag)], result: "object: \(fields)",
            .asking { arguments, writer throws(RPCError) in
                let (hash, isFull): (Hash32, Bool) = try (arguments.hash(0), arguments.flag(1) ?? false)
                let sealed: SealedTransaction? = try context.sealed(hash)
                if sealed == nil, try !context.isEarlierWithoutBlobs(hash) {
                    throw .server("transaction not found: \(hash)")
                }
                guard let sealed, sealed.transaction.kind == .blob else {
                    throw .server("transaction is not a blob transaction: \(hash)")
                }
                writer.sidecar(try await context.requiredSidecar(of: sealed), of: sealed, isFull: isFull)
            }),
    ]
}

/// anvil's methods for blobs.
package func anvilBlobMethods(_ context: RPCContext) -> [RPCMethod] {
    guard context.hasBlobs, let service = context.node.sidecars else { return [] }
    return [
        RPCMethod(
            CheatCodeMethod.anvil_getBlobByHash, "Returns the blob with this versioned hash.",
            [.required("hash", .hash)],
            result: "bytes or null",
            .asking { arguments, writer throws(RPCError) in
                let hash: Hash32 = try arguments.hash(0)
                var sidecar: BlobSidecar? = try reading { () throws(ChainReadError) in
                    try (context.chain as? any SidecarArchive)?.sidecar(containing: hash)
                }
                if sidecar == nil { sidecar = try await service.sidecar(containing: hash).value(for: hash.hex) }
                guard let blob = sidecar?.blobs.first(where: { $0.versionedHash == hash }) else { return writer.null() }
                writer.hex(blob.data)
            }),
        RPCMethod(
            CheatCodeMethod.anvil_getBlobsByTransactionHash,
            "Returns the blobs of a transaction, or null if it has none.",
            [.required("hash", .hash)], result: "array of bytes or null",
            .asking { arguments, writer throws(RPCError) in
                guard let sidecar = try await context.sidecar(ofTransaction: arguments.hash(0)) else {
                    return writer.null()
                }
                writer.array(sidecar.blobs) { writer, blob in writer.hex(blob.data) }
            }),
    ]
}

extension RPCContext {
    fileprivate func sidecar(ofTransaction hash: Hash32) async throws(RPCError) -> BlobSidecar? {
        let (transaction, height): (Transaction, Height?)
        switch try await known(hash) {
        case .sealed(let found): (transaction, height) = (found.transaction, found.header.number)
        case .waiting(let sent): (transaction, height) = (sent.transaction, nil)
        case nil:
            _ = try isEarlierWithoutBlobs(hash)
            return nil
        }
        return transaction.kind == .blob ? try await sidecar(of: transaction, at: height) : nil
    }
}

extension JSONWriter {
    private static let shortBlobBytes: Int = 32

    fileprivate mutating func sidecar(_ sidecar: BlobSidecar, of sealed: SealedTransaction, isFull: Bool) {
        beginObject()
        name("blobSidecar")
        object { writer in
            writer.members(of: sidecar, blobBytesMax: isFull ? .max : Self.shortBlobBytes)
            writer.name("version")
            writer.number(Int(sidecar.version.rawValue))
        }
        name("blockHash")
        hex(sealed.inclusion.blockHash)
        name("blockNumber")
        quantity(sealed.header.number)
        name("txHash")
        hex(sealed.transaction.hash)
        name("txIndex")
        quantity(sealed.index)
        endObject()
    }
}
