package import Blobs
import Calls
package import Chain
import EVM
import EthereumChain
package import Primitives
package import RPCServer
import ToolProfiles
import Validation

/// A client's signed transaction, which has passed the checks that need neither its sender nor state.
struct DecodedSubmission {
    let transaction: Transaction
    /// It is not verified yet.
    let sidecar: BlobSidecar?
    /// The head at the time of those checks.
    let parent: EthereumHeader
}

/// A client's signed transaction, which has passed all checks that need no state.
package struct CheckedSubmission: Sendable {
    package let sent: SentTransaction
    /// It is verified.
    package let sidecar: BlobSidecar?
}

extension RPCContext {
    /// Whether this is a chain of our own with blob transactions.
    package var hasBlobs: Bool { if case .own(let chain) = profile.rules { chain.rules.blobs != nil } else { false } }

    /// Decodes the argument of eth_sendRawTransaction, checks it, and recovers its sender.
    package func checkedSubmission(_ envelope: Bytes) throws(RPCError) -> CheckedSubmission {
        try checked(decodedSubmission(envelope), presumedSender: nil)
    }

    func decodedSubmission(_ envelope: Bytes) throws(RPCError) -> DecodedSubmission {
        var wrapped: TransactionWithSidecar?
        // A chain that is only read keeps no sidecars, and its profile drops them.
        if case .own = profile.rules,
            case let plain = envelope.withoutKaiaPrefix,
            TransactionWithSidecar.isNetworkForm(plain)
        {
            try requireBlobs()
            do { wrapped = try TransactionWithSidecar(envelope: plain) } catch { throw error.inRPCTerms }
        }
        let parent: EthereumHeader = try head().header
        do throws(TransactionError) {
            let transaction: Transaction =
                if let wrapped { wrapped.transaction } else { try profile.pooledTransaction(envelope) }
            try profile.check(transaction, after: parent)
            return DecodedSubmission(transaction: transaction, sidecar: wrapped?.sidecar, parent: parent)
        } catch {
            // Only a legacy transaction is an RLP list (EIP-2718).
            if case .wrongChain(let expected, _) = error, envelope.first ?? 0 >= 0xc0 {
                throw .server(error.gethMessage, cause: .wrongChain(expected: expected, isLegacy: true))
            }
            throw error.inRPCTerms(executionGasMax: profile.policy(of: parent).executionGasMax)
        }
    }

    func checked(_ decoded: DecodedSubmission, presumedSender: Address?) throws(RPCError) -> CheckedSubmission {
        let transaction: Transaction = decoded.transaction
        let parent: EthereumHeader = decoded.parent
        let sent: SentTransaction
        do throws(TransactionError) {
            let sender: Address = if let presumedSender { presumedSender } else { try sender(of: transaction) }
            sent = SentTransaction(transaction, from: sender)
            // Amsterdam's intrinsic gas depends on the sender.
            if parent.slotNumber != nil { try profile.check(transaction, from: sender, after: parent) }
        } catch {
            throw error.inRPCTerms(executionGasMax: profile.policy(of: parent).executionGasMax)
        }
        // The proofs come last, because they cost the most.
        do { try decoded.sidecar?.verify() } catch { throw error.inRPCTerms }
        return CheckedSubmission(sent: sent, sidecar: decoded.sidecar)
    }

    /// Nil if the transaction object has no sidecar.
    package func verifiedSidecar(of argument: CallArgument) throws(RPCError) -> BlobSidecar? {
        guard let sidecar = argument.sidecar else { return nil }
        if case .own(let chain) = profile.rules {
            try requireBlobs()
            if let limit = chain.rules.blobs?.transactionBlobsMax, sidecar.versionedHashes.count > limit {
                throw TransactionError.blobCount(max: limit, found: sidecar.versionedHashes.count).inRPCTerms
            }
        }
        do { return try sidecar.verified() } catch { throw error.inRPCTerms }
    }

    private func requireBlobs() throws(RPCError) {
        guard !hasBlobs else { return }
        let refusal: String = TransactionError.blobSidecar.gethMessage
        guard profile.fork(of: try head().header) >= .cancun else {
            throw .server(
                "\(refusal): blobs need the Cancun hardfork or a later one",
                cause: .typeTooNew(eip: 4844, hardfork: "cancun"))
        }
        throw .server("\(refusal): child chains, shards and chains that an earlier release created have no blobs")
    }

    /// Stores a verified sidecar. The pool accepts a blob transaction only afterwards.
    func keep(_ sidecar: BlobSidecar, of transaction: Transaction) async throws(RPCError) {
        guard let service = node.sidecars else { throw .server("this node does not store blobs") }
        do { try await service.keep(sidecar, of: transaction) } catch { throw error.inRPCTerms }
    }
}

extension SidecarError {
    var inRPCTerms: RPCError {
        if case .transaction(let error) = self { return error.inRPCTerms }
        return .server(description, cause: .invalidSidecar(description))
    }
}

extension Transaction {
    /// Decodes the argument of eth_sendRawTransaction without a chain's rules. A sidecar is dropped unverified.
    package init(sent envelope: Bytes) throws(RPCError) {
        let plain: Bytes = envelope.withoutKaiaPrefix
        if TransactionWithSidecar.isNetworkForm(plain) {
            do { self = try TransactionWithSidecar(envelope: plain).transaction } catch { throw error.inRPCTerms }
        } else {
            do { self = try Transaction(envelope: plain) } catch { throw error.inRPCTerms }
        }
    }

    /// The argument of eth_sendRawTransaction.
    package func envelope(with sidecar: BlobSidecar?) throws(RPCError) -> Bytes {
        guard let sidecar else { return envelope }
        do { return try TransactionWithSidecar(self, sidecar: sidecar).envelope } catch { throw error.inRPCTerms }
    }
}
