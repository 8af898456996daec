public import Primitives

/// Why bytes are no transaction, or a transaction can run on no state of this chain.
public enum TransactionError: Error, Equatable, Sendable {
    // The envelope.
    case empty
    case tooLarge(limit: Int, found: Int)
    /// The first byte is neither a known type nor the start of a list.
    case unknownKind(UInt8)
    /// A blob transaction in its network form, with blobs, commitments and proofs.
    case blobSidecar
    case encoding(RLPError)
    case invalidV(UInt64)
    case invalidParity(UInt64)
    case chainIDTooLarge(UInt64)
    case missingRecipient(Transaction.Kind)
    case unsigned(TransactionParty)
    case tooManySignatures(Int)
    /// Klaytn's types have no signatures from before EIP-155.
    case chainlessV(UInt64)

    // The signature.
    case signatureOutOfRange
    case highS
    case unrecoverable
    /// Any of these three in a transaction of Klaytn.
    case badSignature(of: TransactionParty, index: Int)

    // The rules.
    case kindNotAllowed(Transaction.Kind)
    case wrongChain(expected: UInt64, found: UInt64)
    case gasLimitTooHigh(limit: Gas, found: Gas)
    case nonceTooHigh
    case initCodeTooLarge(limit: Int, found: Int)
    case intrinsicGas(required: Gas, limit: Gas)
    case floorGas(required: Gas, limit: Gas)
    case tipAboveFeeCap(tip: UInt256, feeCap: UInt256)
    case feeCapBelowBaseFee(baseFee: UInt256, feeCap: UInt256)
    case aboveBlockGasLimit(limit: Gas, found: Gas)
    case blobCount(max: Int, found: Int)
    case blobVersion(Hash32)
    case blobFeeCap(baseFee: UInt256, feeCap: UInt256)
    case noAuthorizations
    case field(KlaytnType.Field, expected: String, found: String)
    case accountKey(KlaytnKeyError)
}

extension TransactionError: CustomStringConvertible {
    public var description: String {
        switch self {
        case .tooLarge(let limit, let found): "a transaction of \(found.grouped) bytes; the limit is \(limit.grouped)"
        case .blobSidecar: "a blob transaction with a sidecar; this chain does not support blobs"
        case .encoding(let error): "invalid transaction encoding: \(error)"
        case .invalidV(let v): "invalid signature: v is \(v), expected 27, 28 or an EIP-155 value"
        case .missingRecipient(let kind): "\(kind.displayName) transactions must have a recipient"
        case .unsigned(let party): "invalid \(party.rawValue): its signature is missing"
        case .unrecoverable: "invalid signature: no sender can be recovered from it"
        case .badSignature(let party, let index):
            "invalid \(party.rawValue): no key can be recovered from signature \(index), or its s is in the upper "
                + "half (EIP-2)"
        case .kindNotAllowed(.klaytn(let type)): "\(type) requires a chain created with Klaytn transaction types"
        case .kindNotAllowed(let kind): "\(kind.displayName) transactions are not accepted on this chain"
        case .gasLimitTooHigh(let limit, let found): "gas limit \(found.grouped) is above \(limit.grouped) (EIP-7825)"
        case .initCodeTooLarge(let limit, let found):
            "initcode of \(found.grouped) bytes; the limit is \(limit.grouped) (EIP-3860)"
        case .intrinsicGas(let required, let limit):
            "intrinsic gas is \(required.grouped), but the gas limit is \(limit.grouped)"
        case .floorGas(let required, let limit):
            "the calldata costs at least \(required.grouped) gas, but the gas limit is \(limit.grouped)"
        case .aboveBlockGasLimit(let limit, let found):
            "gas limit \(found.grouped) is above the block gas limit of \(limit.grouped)"
        case .accountKey(let error): "invalid account key: \(error)"
        default: revertText
        }
    }

    /// The text inside revert reasons of native contracts. It is part of the chain rules and must not change.
    public var revertText: String {
        switch self {
        case .empty: "an empty transaction"
        case .tooLarge(let limit, let found): "a transaction of \(found) bytes; the limit is \(limit)"
        case .unknownKind(let byte): "transaction type \(byte) is not supported"
        case .blobSidecar: "a blob transaction with its sidecar; this chain carries no blobs"
        case .encoding(let error): "not the encoding of a transaction: \(error)"
        case .invalidV(let v): "v is \(v), neither 27 or 28 nor that of a chain (EIP-155)"
        case .invalidParity(let parity): "the signature's parity is \(parity), not 0 or 1"
        case .chainIDTooLarge(let chainID): "chain id \(chainID) is above \(Transaction.chainIDMax) (EIP-2294)"
        case .missingRecipient(let kind): "a \(kind) transaction must have a recipient"
        case .unsigned(let party): "invalid \(party.rawValue): it has not signed"
        case .tooManySignatures(let count): "\(count) signatures of one account; the limit is \(KlaytnKey.keysMax)"
        case .chainlessV(let v): "V is \(v), not 35 + 2 × chain id + parity (EIP-155)"
        case .signatureOutOfRange: "r and s of the signature must be from 1 to the order of the curve"
        case .highS: "s of the signature is in the upper half (EIP-2)"
        case .unrecoverable: "no account has made this signature"
        case .badSignature(let party, let index):
            "invalid \(party.rawValue): no key has made its signature \(index), or s is in the upper half (EIP-2)"
        case .kindNotAllowed(.klaytn(let type)): "\(type) takes a chain that was made with Klaytn's transactions"
        case .kindNotAllowed(let kind): "\(kind) transactions are not accepted on this chain"
        case .wrongChain(let expected, let found): "signed for chain \(found), this is chain \(expected)"
        case .gasLimitTooHigh(let limit, let found): "gas limit \(found) is above \(limit) (EIP-7825)"
        case .nonceTooHigh: "the nonce is at its maximum (EIP-2681)"
        case .initCodeTooLarge(let limit, let found): "initcode of \(found) bytes; the limit is \(limit) (EIP-3860)"
        case .intrinsicGas(let required, let limit): "intrinsic gas is \(required), the gas limit \(limit)"
        case .floorGas(let required, let limit): "the data costs at least \(required) gas, the gas limit is \(limit)"
        case .tipAboveFeeCap(let tip, let feeCap): "max priority fee per gas \(tip) is above max fee per gas \(feeCap)"
        case .feeCapBelowBaseFee(let baseFee, let feeCap):
            "max fee per gas \(feeCap) is below the block's base fee \(baseFee)"
        case .aboveBlockGasLimit(let limit, let found): "gas limit \(found) is above the block's \(limit)"
        case .blobCount(let max, let found): "a transaction with \(found) blobs; it must have 1 to \(max)"
        case .blobVersion(let hash): "blob hash \(hash) is not of version 1 (EIP-4844)"
        case .blobFeeCap(let baseFee, let feeCap):
            "max fee per blob gas \(feeCap) is below the block's base fee \(baseFee)"
        case .noAuthorizations: "a set-code transaction without authorizations"
        case .field(let field, let expected, let found):
            "invalid \(field.rawValue): expected \(expected), found \(found)"
        case .accountKey(let error): "invalid account key: \(error.revertText)"
        }
    }
}
