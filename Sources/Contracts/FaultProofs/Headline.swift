import Chain
import Primitives
import Validation

extension ProvenFault {
    /// One line for people: who did what. `explain` may know it in more detail.
    public var headline: String { headline(deed: nil) }

    /// - Parameter deed: What is wrong with the block, behind "signed block 7, "; nil: what its rule says.
    func headline(deed: String?) -> String {
        switch kind {
        case .pair:
            "\(signers) \(Contradiction(rawValue: rule)?.deed ?? "contradicted itself") at height \(height)"
        case .justification:
            "\(signers) proposed block \(height) in round \(round ?? 0) without a valid justification"
        case .blob: "\(signers) signed a wrong blob for block \(height)"
        case .fork:
            "Two blocks were sealed at height \(height)"
                + (guilty.isEmpty ? "" : ": \(signers.prefix(1).lowercased() + signers.dropFirst()) caused the fork")
        case .header, .body, .execution:
            "\(signers) \(isSealed ? "signed" : "proposed") block \(height), "
                + (deed ?? proposerDeed ?? Self.deed(against: rule))
        }
    }

    /// The rule `proposer` covers two faults, and only its values tell them apart.
    private var proposerDeed: String? {
        guard rule == BlockRule.proposer.rawValue else { return nil }
        return expected.hasPrefix("beneficiary")
            ? "but its beneficiary is not the reward account of the round's proposer"
            : "but it was another validator's turn"
    }

    /// What is wrong with a block that breaks the rule of this name, behind "signed block 7, ".
    public static func deed(against rule: String) -> String {
        "but " + (BlockRule(rawValue: rule)?.breach ?? "it breaks the rule \(rule)")
    }

    /// More names than this are no longer read.
    private static let namesMax = 5

    /// "Validator 0x1234abcd", "Validators 0x1234abcd and 0x5678abcd" or "67 validators".
    private var signers: String {
        guard guilty.count <= Self.namesMax else { return guilty.count.counted("validator") }
        return "Validator\(guilty.count == 1 ? "" : "s") \(guilty.map(\.short).enumeration)"
    }
}
