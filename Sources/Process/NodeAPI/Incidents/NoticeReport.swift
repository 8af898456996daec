package import FaultCatalog
package import JSON
package import Primitives

/// A notice as `council_notices` serves it.
package struct NoticeReport: JSONDocument {
    package var number: UInt64 = 0
    /// Unix time in milliseconds. Nil for a node of an earlier release, which has only the `subjects` from a line of its log.
    package var time: UInt64?
    package var sign: FaultSign = .init(.notice(.keyClash))
    package var subjects: [String] = []

    package init(_ sign: FaultSign, number: UInt64, time: UInt64) {
        (self.sign, self.number, self.time) = (sign, number, time)
        subjects = [sign.about?.hex, sign.block?.hex].compactMap(\.self)
    }

    package init(_ notice: NoticeKind, subjects: [String]) { (self.notice, self.subjects) = (notice, subjects) }

    package var notice: NoticeKind {
        get { sign.notice ?? .keyClash }
        set { sign.kind = .notice(newValue) }
    }

    /// - Parameter nodes: Those that a shortened address can stand for.
    package func signs(among nodes: [Address]) -> [FaultSign] {
        guard time == nil else { return [sign] }
        let about: Address? = nodes.first { node in subjects.contains { $0.hasPrefix(node.short) } }
        // A line about blobs has one whole hash, which is that of their block.
        let block: Hash32? = notice.isAboutBlobs ? subjects.lazy.compactMap { try? Hash32(hex: $0) }.first : nil
        // Those releases do not say why they have dropped a peer.
        return (notice == .peerDropped ? [notice, .reportRejected] : [notice]).map {
            FaultSign(.notice($0), about: about, block: block)
        }
    }

    package static let format: JSONFormat<Self> = .object("Notice", blank: Self(.keyClash, subjects: [])) { fields in
        fields.required("number", \.number, .quantity, "It increases with each notice, also across restarts.")
        fields.required("notice", \.notice, .choice(among: NoticeKind.allCases) { "\($0)" })
        fields.required("subjects", \.subjects, .array(.string), "The values of about and block.")
        fields.optional("time", \.time, .quantity, "Unix time in milliseconds.")
        fields.optional("about", \.sign.about, .address, "The node that has caused it.")
        fields.optional("era", \.sign.era, .quantity)
        fields.optional("height", \.sign.height, .quantity)
        fields.optional("round", \.sign.round, .quantity)
        fields.optional("block", \.sign.block, .hash)
        fields.derived("text", .string, "What the node did, as a clause.") {
            $0.sign.kind.text(about: $0.sign.about?.hex ?? "a node")
        }
    }
}
