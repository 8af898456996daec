public import Chain
public import Primitives
public import Validation

/// A fault that a proof has shown, and whose it is. What looks like malice may be a defect: it is proven, not judged.
public struct ProvenFault: Hashable, Sendable {
    public let kind: FaultProof.Kind
    /// One of `rules`.
    public let rule: String
    public let height: Height
    public let round: UInt64?
    /// The block at fault; of two votes, the first that they name; of a fork, the one sealed in the lower round.
    public let block: Hash32
    /// The validators whose signatures show it, in ascending order.
    public let guilty: [Address]
    public let expected: String
    public let found: String
    /// Whether a quorum sealed the block, so that the chain itself is at fault.
    public let isSealed: Bool
    /// The transaction at fault, where it is one.
    public let transactionIndex: Int?
    /// The recovery record that began the era in which it was done; nil in the era of the genesis.
    public internal(set) var recovery: RecoveryRecord?
    /// The changes of the council in that era, up to `height`. The proof verifies with these and the genesis.
    public internal(set) var history: CouncilHistory = .empty

    /// The era of the genesis is 0.
    public var era: UInt64 { recovery?.era ?? 0 }

    /// All that a proof can show to be broken: "E1" to "E6", the names of the rules for blocks, and three more.
    public static let rules: [String] =
        Contradiction.allCases.map(\.rawValue) + BlockRule.allCases.map(\.rawValue) + [
            justificationRule, forkRule, wrongBlobRule,
        ]
    static let justificationRule = "justification"
    static let forkRule = "fork"
    static let wrongBlobRule: String = "wrongBlob"
}

extension ProvenFault: CustomStringConvertible {
    /// One sentence: who did what, at which height and round.
    public var description: String {
        let names = guilty.map(\.hex).joined(separator: ", ")
        let place = "height \(height)" + (round.map { ", round \($0)" } ?? "")
        switch kind {
        case .pair:
            return "\(names) signed two votes that contradict each other (\(rule), \(place)): "
                + "expected \(expected), found \(found)"
        case .justification:
            return
                "\(names) proposed block \(block) without a valid justification (\(place)): "
                + "expected \(expected), found \(found)"
        case .blob:
            return "\(names) signed a wrong blob for block \(block) (\(place)): expected \(expected), found \(found)"
        case .fork:
            let guilt = guilty.isEmpty ? "unknown until more votes are found" : names
            return
                "height \(height) was sealed twice: expected \(expected), found \(found); faulty validators: \(guilt)"
        case .header, .body, .execution:
            let deed = isSealed ? "sealed" : "proposed"
            let transaction = transactionIndex.map { ", transaction \($0)" } ?? ""
            return "\(names) \(deed) block \(block) (\(place)), which breaks the rule \(rule)\(transaction): "
                + "expected \(expected), found \(found)"
        }
    }
}

/// Why a proof shows nothing. It is then no stain on anybody but whoever sent it.
public enum ProofRejection: Error, Equatable, Sendable, CustomStringConvertible {
    case tooLarge(limit: Int, found: Int)
    case malformed(RLPError)
    // The chain.
    case noGenesis
    case wrongGenesis(expected: Hash32, found: Hash32)
    case history(CouncilHistoryError)
    // The accusation.
    /// Not in the council.
    case foreignValidator(Address)
    case vote(VoteError)
    case certificate(CertificateError)
    /// The vote or certificate is about something else than the evidence.
    case wrongAccusation(expected: String, found: String)
    // The evidence.
    /// The two votes may both be cast, or stand in the wrong order.
    case noContradiction(String)
    /// Two parts that do not belong together by their hashes.
    case unbound(part: String, expected: Hash32, found: Hash32)
    /// The evidence keeps every rule that this kind of proof can speak of.
    case noFault
    /// The witness does not show what it would take.
    case insufficientWitness(StateGap)
    /// The witness holds more than what is used, or in another order.
    case surplusWitness(used: Int, found: Int)
    /// The trie nodes do not lead to a transaction at this position of the block.
    case unprovenTransaction(position: Int, reason: String)
    /// The entries of the access list do not hold, or not what it would take.
    case accessList(String)
    /// To check this would take more gas than a proof may.
    case tooCostly(limit: Gas, found: Gas)
    /// The chain had taken up rules by then that this program does not know.
    case unknownRules(version: UInt64)
    /// The fault is one that a smaller kind of proof shows.
    case wrongKind(expected: FaultProof.Kind, found: FaultProof.Kind)

    public var description: String {
        switch self {
        case .tooLarge(let limit, let found): "the proof has \(found.grouped) bytes; the limit is \(limit.grouped)"
        case .malformed(let error): "not a fault proof: \(error)"
        case .noGenesis: "no genesis was given to verify the proof against"
        case .wrongGenesis(let expected, let found):
            "the proof is for another chain: expected genesis \(expected), found \(found)"
        case .history(let error): "invalid council history: \(error)"
        case .foreignValidator(let address): "\(address) is not in the council"
        case .vote(let error): "invalid vote: \(error)"
        case .certificate(let error): "invalid commit certificate: \(error)"
        case .wrongAccusation(let expected, let found):
            "the signatures do not match the evidence: expected \(expected), found \(found)"
        case .noContradiction(let reason): "the two votes do not prove a fault: \(reason)"
        case .unbound(let part, let expected, let found): "\(part) hashes to \(found), expected \(expected)"
        case .noFault: "the evidence breaks no rule"
        case .insufficientWitness(let gap): "the state witness is incomplete: \(gap)"
        case .surplusWitness(let used, let found):
            "the state witness has unused or misordered preimages: \(found.grouped) given, \(used.grouped) used"
        case .unprovenTransaction(let position, let reason):
            "the Merkle proof does not prove a transaction at position \(position): \(reason)"
        case .accessList(let reason): "invalid proof of the block access list: \(reason)"
        case .tooCostly(let limit, let found):
            "verifying the block would take \(found.grouped) gas; the limit is \(limit.grouped)"
        case .unknownRules(let version):
            "the proof needs version \(version) of the chain rules, but this program supports only versions up to "
                + "\(ChainRules.versions.upperBound): upgrade it"
        case .wrongKind(let expected, let found):
            "this fault needs a proof of kind \(expected.name), not \(found.name)"
        }
    }

    /// The text inside revert reasons of native contracts. It is part of the chain rules and must not change, and
    /// neither must the strings in the associated values.
    public var revertText: String {
        switch self {
        case .tooLarge(let limit, let found): "a proof of \(found) bytes; the limit is \(limit)"
        case .malformed(let error): "no fault proof: \(error)"
        case .noGenesis: "there is no genesis to check it with"
        case .wrongGenesis(let expected, let found): "it is about the chain of genesis \(found), not \(expected)"
        case .history(let error): "the history of the council does not hold: \(error)"
        case .foreignValidator(let address): "\(address) is not in the council"
        case .vote(let error): "the accusing vote does not hold: \(error)"
        case .certificate(let error): "the certificate does not hold: \(error)"
        case .wrongAccusation(let expected, let found):
            "the accusation is about \(found), the evidence about \(expected)"
        case .noContradiction(let reason): "the two votes prove nothing: \(reason)"
        case .unbound(let part, let expected, let found): "\(part) hashes to \(found), expected \(expected)"
        case .noFault: "the evidence breaks no rule"
        case .insufficientWitness(let gap): "the witness is not sufficient: \(gap)"
        case .surplusWitness(let used, let found):
            "the witness has \(found) preimages; \(used) are used, in another order"
        case .unprovenTransaction(let position, let reason):
            "the nodes show no transaction at position \(position): \(reason)"
        case .accessList(let reason): "the access list of the block is not shown: \(reason)"
        case .tooCostly(let limit, let found):
            "to check a block of \(found) gas takes too long; the limit is \(limit)"
        case .unknownRules(let version):
            "it is about version \(version) of the chain's rules, and this program knows them up to "
                + "\(ChainRules.versions.upperBound): take a newer one"
        case .wrongKind(let expected, let found): "a fault of kind \(expected.name), not \(found.name)"
        }
    }
}
