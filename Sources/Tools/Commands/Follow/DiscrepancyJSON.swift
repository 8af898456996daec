import Configuration
import Follower
import JSON
import Primitives

extension JSONValue {
    /// A finding in words, with who sealed it.
    var findingText: String? {
        guard let sentence = self["sentence"]?.string else { return nil }
        let guilty = (self["guilty"]?.array ?? []).compactMap(\.string)
        return guilty.isEmpty ? sentence : "\(sentence) Sealed by \(guilty.joined(separator: ", "))."
    }

    /// What makes two findings the same one, however each is worded.
    var findingKey: [JSONValue?] {
        // A block is wrong whichever node has served it; an answer or a history belongs to its node.
        let isAboutNode = [.answer, .history].contains(findingKind)
        return (["kind", "height", "block", "rule"] + (isAboutNode ? ["transaction", "account", "slot", "node"] : []))
            .map { self[$0] }
    }

    private var findingKind: Discrepancy.Kind? { self["kind"]?.string.flatMap(Discrepancy.Kind.init) }

    /// The block that a finding calls invalid, if that has kept the block out of the verified chain.
    var rejectedBlock: (height: Height, hash: Hash32)? {
        guard findingKind == .result || (findingKind == .rules && self["guilty"]?.array?.isEmpty == false),
            let height = self["height"]?.unsigned, let hash = self["block"]?.string.flatMap({ try? Hash32(hex: $0) })
        else { return nil }
        return (height, hash)
    }

    /// A finding as users' programs get it.
    ///
    /// - Parameter bundle: The file that shows it to others.
    init(_ finding: Discrepancy, shownBy bundle: String?, under network: FollowedNetwork) {
        let profile: String? = if case .ethereum(let network) = network { network.profile } else { nil }
        self = [
            "kind": .string(finding.kind.rawValue), "height": .integer(Int64(clamping: finding.height)),
            "block": .string(finding.block.hex), "rule": .string(finding.rule), "sentence": .string(finding.sentence),
            "expected": .string(finding.expected), "found": .string(finding.found),
            "transaction": finding.transaction.map { .string($0.hex) } ?? .null,
            "account": finding.account.map { .string($0.hex) } ?? .null,
            "slot": finding.slot.map { .string($0.hash.hex) } ?? .null,
            "guilty": .array(finding.guilty.map { .string($0.hex) }), "node": .string(finding.node),
            "bundle": bundle.map { .string($0) } ?? .null, "client": profile.map { .string($0) } ?? .null,
        ]
    }
}
