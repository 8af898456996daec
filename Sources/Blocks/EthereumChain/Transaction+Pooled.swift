import Blobs
public import Chain
public import Primitives

extension Transaction {
    /// Decodes a transaction as it is sent to a pool: a blob transaction with its sidecar (EIP-4844, EIP-7594), any
    /// other as in a block. The sidecar is not kept.
    ///
    /// Each commitment must have the hash that the transaction names. Whether blobs and proofs fit them is not checked:
    /// nothing is sealed of what comes in here.
    public init(pooled envelope: Bytes) throws(TransactionError) {
        guard envelope.first == Kind.blob.rawValue else {
            try self.init(envelope: envelope)
            return
        }
        do {
            self = try TransactionWithSidecar(envelope: envelope).transaction
        } catch {
            switch error {
            case .transaction(let cause): throw cause
            case .encoding(let cause): throw .encoding(cause)
            case .tooLarge(let limit, let found): throw .tooLarge(limit: limit, found: found)
            default: throw .encoding(.invalidValue(at: 1, error.description))
            }
        }
    }
}
