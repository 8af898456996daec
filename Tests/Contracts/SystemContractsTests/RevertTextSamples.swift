import ABI
import Chain
import Crypto
import FaultProofs
import Primitives
import Trie
import Validation
import Wasm

/// The text of one sample of every error case that can reach the revert data of a native contract.
///
/// Numbers have four digits, so that a thousands separator would show.
enum RevertTextSamples {
    private static let hash = keccak256(Bytes([1])), otherHash = keccak256(Bytes([2]))
    private static let address = SystemAddress.council
    private static let voteKinds: [VoteKind] = [.proposal, .prepare, .commit, .roundChange]
    private static let transactionKinds = Transaction.Kind.ethereum + [.klaytn(KlaytnType(.valueTransfer))]

    static var all: [String] {
        let described: [[Any]] = [encoding, state, council, wasm, abi]
        let separated: [[String]] = [
            genesis.map(\.revertText), rejections.map(\.revertText), transactions.map(\.revertText),
            accountKeys.map(\.revertText), ChainParameter.allCases.map { "\($0.name) is \($0.revertText)" },
        ]
        let amounts: [UInt256] = [0, 1, 1_234_567_000_000_000_001]
        return described.joined().map { "\($0)" } + separated.joined() + amounts.map { ($0 * 1_001).inKLAY }
    }

    private static var encoding: [Any] {
        let rlp: [RLPError] = [
            .truncated(at: 1001, needed: 1002, found: 1003), .nonCanonicalByte(at: 1001),
            .nonCanonicalLength(at: 1001), .nonCanonicalInteger(at: 1001), .trailingBytes(at: 1001, count: 1002),
            .expectedList(at: 1001), .expectedString(at: 1001), .tooLarge(at: 1001, limit: 1002, found: 1003),
            .wrongByteCount(at: 1001, expected: 1002, found: 1003), .invalidValue(at: 1001, "reason"),
        ]
        let keys: [KeyError] = [
            .wrongByteCount(expected: 1001, found: 1002), .secretOutOfRange, .notOnCurve, .noKeyAtIndex(1001),
        ]
        return [rlp as [Any], keys, voteKinds, transactionKinds].flatMap(\.self)
    }

    private static var state: [Any] {
        let proofs: [TrieProofError] = [
            .wrongHash(at: 1001, expected: hash, found: otherHash), .endsBefore(hash), .nodesTooMany(count: 1001),
            .malformedNode(at: 1001), .keyTooLong(bytes: 1001),
        ]
        // This type has no description, so the revert data contain the names of its cases.
        let tries: [TrieFailure<WitnessFailure>] = [.unreadable(.missing(hash)), .malformedNode(hash)]
        let gaps: [StateGap] = [.missing(hash), .malformedNode(hash)]
        let listGaps: [AccessListGap] = [.unknown(address), .notHeld(1001)]
        let lists: [AccessListWitnessError] = [
            .disorder(position: 1001), .malformedEntry(position: 1001), .unproven(position: 1001),
            .surplusNodes(used: 1001, found: 1002),
        ]
        let contradiction = BlockAccessListError.contradiction(address, index: 1001)
        return [proofs as [Any], tries, gaps, listGaps, lists, [contradiction]].flatMap(\.self)
    }

    private static var council: [Any] {
        let certificates: [CertificateError] = [
            .wrongHeight(expected: 1001, found: 1002), .wrongBlock(expected: hash, found: otherHash),
            .notEnoughSeals(expected: 1002, found: 1001), .foreignSeal(address), .duplicateSeal(address),
            .misplacedSeal(address), .badSignature(address),
        ]
        let councils: [CouncilError] = [
            .noMembers, .tooManyMembers(limit: 1001, found: 1002), .duplicateMember(address),
        ]
        let histories: [CouncilHistoryError] = [
            .tooManySteps(limit: 1001, found: 1002), .notAscending(height: 1001, after: 1002),
            .certificate(height: 1001, .duplicateSeal(address)),
            .unboundExtension(height: 1001, expected: [1], found: hash), .unchanged(height: 1001),
        ]
        let votes: [VoteError] = [.malformed(.roundChange), .foreignValidator(address), .badSignature(address)]
        return [certificates as [Any], councils, histories, votes].flatMap(\.self)
    }

    private static var wasm: [Any] {
        let errors: [WasmError] = [
            .malformed("reason", at: 1001), .invalid("reason", at: 1001), .unlinkable("reason"),
            .tooLarge("things", limit: 1001),
        ]
        let flaws: [WitnessFlaw] = [.malformed, .ofAnotherState(expected: hash, found: otherHash), .incomplete]
        return [errors as [Any], flaws].flatMap(\.self)
    }

    private static var abi: [Any] {
        let errors: [ABIError] = [
            .truncated(at: 1001, needed: 1002, found: 1003), .offset(at: 1001, 1002), .length(at: 1001, 1002),
            .padding(at: 1001, .address), .overlap(at: 1001), .notUTF8(at: 1001),
            .mismatch(expected: .bool, found: .uint(1001)),
        ]
        return errors
    }

    private static var genesis: [GenesisError] {
        [
            .chainIDTooLarge(1001), .rewardSplit(RewardSplit(proposer: 1001, poc: 1002, kir: 1003)),
            .committeeSizeMax(-1001), .baseFeeRule(elasticity: 1001, changeDenominator: 1002),
            .gasLimit(expectedAtLeast: 1002, found: 1001), .gasLimitRule(boundDivisor: 1001),
            .duplicateAccount(address), .duplicateSlot(address, slot: 1001), .emptyAccount(address),
            .ownerlessStorage(address), .economy(.childChain), .economy(.noGovernance), .economy(.valueOutOfRange),
            .economy(.supplyTooLarge),
        ]
    }

    private static var rejections: [ProofRejection] {
        [
            .tooLarge(limit: 1001, found: 1002), .malformed(.expectedList(at: 1001)), .noGenesis,
            .wrongGenesis(expected: hash, found: otherHash), .history(.unchanged(height: 1001)),
            .foreignValidator(address), .vote(.badSignature(address)), .certificate(.badSignature(address)),
            .wrongAccusation(expected: "this", found: "that"), .noContradiction("reason"),
            .unbound(part: "part", expected: hash, found: otherHash), .noFault, .insufficientWitness(.missing(hash)),
            .surplusWitness(used: 1001, found: 1002), .unprovenTransaction(position: 1001, reason: "reason"),
            .accessList("reason"), .tooCostly(limit: 1001, found: 1002), .unknownRules(version: 1001),
            .wrongKind(expected: .header, found: .execution),
        ]
    }

    private static var transactions: [TransactionError] {
        [
            .empty, .tooLarge(limit: 1001, found: 1002), .unknownKind(99), .blobSidecar,
            .encoding(.expectedList(at: 1001)), .invalidV(1001), .invalidParity(1001), .chainIDTooLarge(1001),
            .missingRecipient(.setCode), .unsigned(.feePayer), .tooManySignatures(1001), .chainlessV(1001),
            .signatureOutOfRange, .highS, .unrecoverable, .badSignature(of: .sender, index: 1001),
            .kindNotAllowed(.blob), .kindNotAllowed(.klaytn(KlaytnType(.cancel))),
            .wrongChain(expected: 1001, found: 1002), .gasLimitTooHigh(limit: 1001, found: 1002), .nonceTooHigh,
            .initCodeTooLarge(limit: 1001, found: 1002), .intrinsicGas(required: 1002, limit: 1001),
            .floorGas(required: 1002, limit: 1001), .tipAboveFeeCap(tip: 1002, feeCap: 1001),
            .feeCapBelowBaseFee(baseFee: 1002, feeCap: 1001), .aboveBlockGasLimit(limit: 1001, found: 1002),
            .blobCount(max: 1001, found: 1002), .blobVersion(hash), .blobFeeCap(baseFee: 1002, feeCap: 1001),
            .noAuthorizations, .field(.feeRatio, expected: "this", found: "that"), .accountKey(.nestedRoles),
        ]
    }

    private static var accountKeys: [KlaytnKeyError] {
        let key = AccountPublicKey(compressed: [2] + hash.bytes)
        return [key].compactMap { $0.map(KlaytnKeyError.notOnCurve) } + [
            .keyCount(1001), .duplicateKey, .zeroWeight, .threshold(1002, of: 1001), .roleCount(1001), .nestedRoles,
            .nothingToKeep, .failIsFinal,
        ]
    }
}
