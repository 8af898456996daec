public import Chain
import Crypto
public import EVM
public import Primitives

/// The rules of a transaction that need no state: what any holder of the block can check.
///
/// They are checked in this order, since the first that is broken names the fault. The signature comes last, because it
/// costs a hundred times as much as all before it.
public struct TransactionRules: Sendable {
    private let block: BlockEnvironment
    private let policy: TransactionPolicy

    /// - Parameter block: The block that the transactions are in, or may come into.
    public init(in block: BlockEnvironment, policy: TransactionPolicy) {
        self.block = block
        self.policy = policy
    }

    /// The rules for a block of this chain.
    public init(_ header: Header, under rules: ChainRules) {
        self.init(in: BlockEnvironment(header, under: rules), policy: TransactionPolicy(rules))
    }

    /// What holds in every block of a chain, whatever its gas limit and its fees.
    public init(chainID: UInt64, fork: Fork, policy: TransactionPolicy) {
        self.init(
            in: BlockEnvironment(
                fork: fork, chainID: chainID, number: 0, timestamp: 0, beneficiary: .zero, gasLimit: .max,
                baseFeePerGas: 0, prevRandao: .zero, blobBaseFee: 0),
            policy: policy)
    }

    /// What holds in every block of this chain.
    public init(_ rules: ChainRules) {
        let block: BlockEnvironment = BlockEnvironment(
            under: rules, number: 0, timestamp: 0, beneficiary: .zero, gasLimit: .max, baseFeePerGas: 0,
            prevRandao: .zero, excessBlobGas: 0)
        self.init(in: block, policy: TransactionPolicy(rules))
    }

    /// The sender of each transaction, all of which keep the rules.
    ///
    /// - Parameter known: Senders recovered before, by transaction hash. They are believed.
    public func checkAll(
        _ transactions: [Transaction], known: [Hash32: Address] = [:]
    ) throws(BlockFault) -> [Address] {
        var senders: [Address] = []
        senders.reserveCapacity(transactions.count)
        for (index, transaction) in transactions.enumerated() {
            senders.append(try sender(of: transaction, at: index, known: known[transaction.hash]))
        }
        return senders
    }

    /// The sender of a transaction that keeps the rules.
    ///
    /// - Parameters:
    ///   - index: The transaction's position in its block, which a fault names.
    ///   - known: The sender where it was recovered before. It is believed.
    public func sender(
        of transaction: Transaction, at index: Int, known: Address? = nil
    ) throws(BlockFault) -> Address {
        do throws(TransactionError) {
            try check(transaction)
            let sender: Address = try signer(of: transaction, known: known)
            try checkSenderGas(of: transaction, from: sender)
            return sender
        } catch {
            throw BlockFault(error, of: transaction, at: index, under: policy)
        }
    }

    private func signer(of transaction: Transaction, known: Address?) throws(TransactionError) -> Address {
        if policy.takesClaims, let claimed = transaction.claimedSender { return claimed }
        if policy.takesKlaytnClaims, let klaytn = transaction.klaytn, klaytn.fields.hasClaim {
            _ = try klaytn.signersBesidesClaims()
            return klaytn.fields.from
        }
        // EIP-2: s in the lower half, so that nobody but the sender can give the transaction another hash.
        guard let known, transaction.klaytn == nil else { return try transaction.recoverSender() }
        guard transaction.signature.isLowS else { throw .highS }
        return known
    }

    /// Checks everything but the signature, and the part of Amsterdam's intrinsic gas that depends on the sender.
    ///
    /// - Throws: A case of `TransactionError`'s third group.
    public func check(_ transaction: Transaction) throws(TransactionError) {
        guard isKnown(transaction.kind) else { throw .kindNotAllowed(transaction.kind) }
        if let limit = policy.envelopeBytesMax, transaction.isLong, transaction.envelope.count > limit {
            throw .tooLarge(limit: limit, found: transaction.envelope.count)
        }
        if let chainID = transaction.chainID, chainID != block.chainID, chainID != policy.shard?.rules.chainID {
            throw .wrongChain(expected: policy.shard?.rules.chainID ?? block.chainID, found: chainID)
        }
        try transaction.klaytn?.fields.checkFields()
        if policy.mint(of: transaction) == nil {
            try checkGas(of: transaction)
            try checkFees(of: transaction)
        }
        // EIP-2681
        guard transaction.nonce <= Transaction.nonceMax else { throw .nonceTooHigh }
        guard transaction.gasLimit <= block.gasLimit else {
            throw .aboveBlockGasLimit(limit: block.gasLimit, found: transaction.gasLimit)
        }
        if transaction.kind == .blob { try checkBlobs(of: transaction) }
        guard transaction.kind != .setCode || !transaction.authorizations.isEmpty else { throw .noAuthorizations }
    }

    /// Checks everything but the signature of a transaction whose sender is known.
    public func check(_ transaction: Transaction, from sender: Address) throws(TransactionError) {
        try check(transaction)
        try checkSenderGas(of: transaction, from: sender)
    }

    /// From Amsterdam on, the intrinsic gas depends on the sender.
    private func checkSenderGas(of transaction: Transaction, from sender: Address) throws(TransactionError) {
        guard block.fork >= .amsterdam, policy.mint(of: transaction) == nil else { return }
        try checkIntrinsicGas(of: transaction, from: sender)
    }

    /// Others there is no way to run.
    private func isKnown(_ kind: Transaction.Kind) -> Bool {
        switch kind {
        case .legacy: true
        // EIP-2930
        case .accessList: block.fork >= .berlin
        // EIP-1559
        case .dynamicFee: block.fork >= .london
        case .blob: policy.blobsMax > 0
        // EIP-7702. On a shard, it would change accounts that live elsewhere.
        case .setCode: block.fork >= .prague && policy.shard == nil
        case .klaytn: policy.takesKlaytn
        }
    }

    private func checkGas(of transaction: Transaction) throws(TransactionError) {
        let gasLimit = transaction.gasLimit
        if let gasMax = policy.gasMax, gasLimit > gasMax { throw .gasLimitTooHigh(limit: gasMax, found: gasLimit) }
        // EIP-3860
        let (bytes, bytesMax) = (transaction.data.count, block.initCodeBytesMax)
        if transaction.isCreation, block.fork >= .shanghai, bytes > bytesMax {
            throw .initCodeTooLarge(limit: bytesMax, found: bytes)
        }
        try checkIntrinsicGas(of: transaction, from: nil)
    }

    private func checkIntrinsicGas(of transaction: Transaction, from sender: Address?) throws(TransactionError) {
        let gasLimit: Gas = min(transaction.gasLimit, policy.executionGasMax ?? .max)
        let intrinsicGas = transaction.intrinsicGas(at: block.fork, from: sender)
        guard gasLimit >= intrinsicGas else { throw .intrinsicGas(required: intrinsicGas, limit: gasLimit) }
        let floorGas = transaction.floorGas(at: block.fork, from: sender)
        guard gasLimit >= floorGas else { throw .floorGas(required: floorGas, limit: gasLimit) }
    }

    /// EIP-1559
    private func checkFees(of transaction: Transaction) throws(TransactionError) {
        let (tip, feeCap) = (transaction.maxPriorityFeePerGas, transaction.maxFeePerGas)
        guard tip <= feeCap else { throw .tipAboveFeeCap(tip: tip, feeCap: feeCap) }
        guard feeCap >= block.baseFeePerGas else {
            throw .feeCapBelowBaseFee(baseFee: block.baseFeePerGas, feeCap: feeCap)
        }
    }

    /// EIP-4844
    private func checkBlobs(of transaction: Transaction) throws(TransactionError) {
        let hashes = transaction.blobVersionedHashes
        guard !hashes.isEmpty, hashes.count <= policy.blobsMax else {
            throw .blobCount(max: policy.blobsMax, found: hashes.count)
        }
        if let other = hashes.first(where: { $0[0] != 1 }) { throw .blobVersion(other) }
        let feeCap = transaction.maxFeePerBlobGas
        guard feeCap >= block.blobBaseFee else { throw .blobFeeCap(baseFee: block.blobBaseFee, feeCap: feeCap) }
    }
}

extension BlockFault {
    /// What a transaction in a block breaks by itself.
    fileprivate init(
        _ error: TransactionError, of transaction: Transaction, at index: Int, under policy: TransactionPolicy
    ) {
        let (rule, expected, found): (BlockRule, String, String) =
            switch error {
            case .kindNotAllowed(let kind):
                (.transactionKind, "a transaction type that this chain supports", "type \(kind.rawValue)")
            case .wrongChain(let expected, let found): (.chainID, "\(expected)", "\(found)")
            case .tooLarge(let limit, let found):
                (.blockSize, "at most \(limit.grouped) bytes", "\(found.grouped) bytes")
            case .gasLimitTooHigh(let limit, let found):
                (.transactionGasLimit, "at most \(limit.grouped)", found.grouped)
            case .initCodeTooLarge(let limit, let found):
                (.initCode, "at most \(limit.grouped) bytes", "\(found.grouped) bytes")
            case .intrinsicGas(let required, let limit), .floorGas(let required, let limit):
                (.intrinsicGas, "a gas limit of at least \(required.grouped)", limit.grouped)
            case .tipAboveFeeCap(let tip, let feeCap): (.feeCap, "a tip of at most the fee cap \(feeCap)", "\(tip)")
            case .feeCapBelowBaseFee(let baseFee, let feeCap):
                (.feeCap, "a fee cap of at least the base fee \(baseFee)", "\(feeCap)")
            case .nonceTooHigh: (.nonce, "at most \(Transaction.nonceMax)", "\(transaction.nonce)")
            case .aboveBlockGasLimit(let limit, let found):
                (.blockGas, "at most the block gas limit of \(limit.grouped)", found.grouped)
            case .blobCount(let max, let found):
                (found == 0 ? policy.emptyBlobListRule : .blobs, "1 to \(max) blobs", "\(found)")
            case .blobVersion(let hash): (.blobs, "a blob hash of version 1", "\(hash)")
            case .blobFeeCap(let baseFee, let feeCap):
                (.blobs, "a blob fee cap of at least \(baseFee)", "\(feeCap)")
            case .noAuthorizations: (.authorizations, "an authorization", "none")
            case .field(let field, let expected, let found): (.transactionField, "\(field.rawValue) \(expected)", found)
            case .accountKey(let error): (.accountKey, PartyBreach.validKey, "\(error)")
            case .badSignature(let party, let index):
                (
                    .transactionSignature, "a recoverable public key",
                    "none for signature \(index) of the \(party.rawValue)"
                )
            case .highS: (.transactionSignature, "s in the lower half", "s \(transaction.signature.s)")
            // Of the others, which are found while a transaction is decoded, a block has none.
            default:
                (
                    .transactionSignature, "a recoverable sender",
                    "r \(transaction.signature.r), s \(transaction.signature.s)"
                )
            }
        self.init(rule: rule, expected: expected, found: found, transactionIndex: index)
    }
}
