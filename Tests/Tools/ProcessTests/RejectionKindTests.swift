import Calls
import Chain
import ChainAccess
import EthRPC
import Node
import NodeHost
import Primitives
import RPCServer
import Storage
import Testing
import Validation

/// Clients classify a rejection by its text, as they must with geth. A rewording that misleads them fails here.
struct RejectionKindTests {
    private func kind(of error: RPCError) -> NodeRejection.Kind {
        NodeRejection.Kind(code: Int64(error.code), message: error.message)
    }

    /// A new case also needs an example below.
    private func intendedKind(of refusal: PoolRefusal) -> NodeRejection.Kind {
        switch refusal {
        case .alreadyKnown: .alreadyKnown
        case .nonceTooLow: .nonceTooLow
        case .replacementUnderpriced: .nonceTaken
        case .insufficientFunds, .overdraft, .feePayerOverdraft: .insufficientFunds
        case .underpriced, .futureReplacesPending, .senderFull, .delegatedInFlight, .tooManyUpdates, .blobsFull:
            .poolFull
        case .exceedsBlockGasLimit: .aboveBlockGasLimit
        case .foreignSender: .otherShard
        case .syncing: .syncing
        case .stopped: .stopped
        case .impossible, .unprotected, .tipTooLow, .senderIsContract, .tooLarge, .tooManyAuthorizations,
            .delegatedOutOfOrder, .authorityReserved, .breach, .missingSidecar:
            .other
        }
    }

    @Test func `every rejection of the pool is classified`() {
        let rules: ShardRules = .init(count: 2, chainID: 1, operatorAccount: .zero, supply: 0)
        let entry: DirectoryEntry = .init(word: 1, of: .zero, under: rules)
        let refusals: [PoolRefusal] = [
            .alreadyKnown, .nonceTooLow(expected: 2, found: 1), .replacementUnderpriced,
            .insufficientFunds(balance: 1, need: 2), .overdraft(balance: 1, waiting: 1, cost: 1),
            .feePayerOverdraft(.zero, balance: 1, waiting: 1, cost: 1), .underpriced, .futureReplacesPending,
            .senderFull(limit: 1), .delegatedInFlight, .tooManyUpdates(limit: 1), .exceedsBlockGasLimit(limit: 1),
            .foreignSender(.zero, entry), .syncing, .stopped("try again after recover"), .impossible(.nonceTooHigh),
            .unprotected, .tipTooLow(least: 2, found: 1), .senderIsContract(.zero), .tooLarge(limit: 1, found: 2),
            .tooManyAuthorizations(limit: 1, found: 2), .delegatedOutOfOrder, .authorityReserved(.zero),
            .breach(.keyIsNotLegacy(.zero)), .blobsFull(limit: 1), .missingSidecar,
        ]
        for refusal in refusals {
            #expect(kind(of: TransactionRefusal(pool: refusal).inRPCTerms) == intendedKind(of: refusal), "\(refusal)")
        }
    }

    @Test func `invalid transactions are classified`() {
        #expect(kind(of: TransactionError.aboveBlockGasLimit(limit: 1, found: 2).inRPCTerms) == .aboveBlockGasLimit)
        let others: [TransactionError] = [
            .empty, .tooLarge(limit: 1, found: 2), .unknownKind(9), .blobSidecar, .invalidV(1), .invalidParity(2),
            .chainIDTooLarge(.max), .missingRecipient(.blob), .unsigned(.sender), .tooManySignatures(11),
            .chainlessV(27), .signatureOutOfRange, .highS, .unrecoverable, .badSignature(of: .sender, index: 0),
            .kindNotAllowed(.blob), .wrongChain(expected: 1, found: 2), .gasLimitTooHigh(limit: 1, found: 2),
            .nonceTooHigh, .initCodeTooLarge(limit: 1, found: 2), .intrinsicGas(required: 2, limit: 1),
            .floorGas(required: 2, limit: 1), .tipAboveFeeCap(tip: 2, feeCap: 1),
            .feeCapBelowBaseFee(baseFee: 2, feeCap: 1), .blobCount(max: 1, found: 2), .blobVersion(.zero),
            .blobFeeCap(baseFee: 2, feeCap: 1), .noAuthorizations,
        ]
        for error in others { #expect(kind(of: error.inRPCTerms) == .other, "\(error)") }
    }

    @Test func `failed calls are classified`() {
        #expect(kind(of: CallError.failed(.reverted([])).inRPCTerms(RPCLimits())) == .reverted)
        #expect(kind(of: CallError.valueAboveBalance.inRPCTerms(RPCLimits())) == .insufficientFunds)
        #expect(kind(of: .methodNotFound("eth_nothing")) == .unknownMethod)
        #expect(kind(of: .busy) == .poolFull)
        #expect(kind(of: .server(StorageError.pruned(1, oldest: 2, limit: nil).description)) == .pruned)
    }
}
