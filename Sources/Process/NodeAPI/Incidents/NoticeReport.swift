package import FaultCatalog
package import JSON
import Primitives

/// A notice as `council_notices` serves it.
package struct NoticeReport: JSONDocument {
    package var number: UInt64 = 0
    package var time: UInt64 = 0
    package var sign: FaultSign = .init(.notice(.keyClash))

    package init(_ sign: FaultSign, number: UInt64, time: UInt64) {
        (self.sign, self.number, self.time) = (sign, number, time)
    }

    private init() {}

    package var notice: NoticeKind {
        get { sign.notice ?? .keyClash }
        set { sign.kind = .notice(newValue) }
    }

    package static let format: JSONFormat<Self> = .object("Notice", blank: Self()) { fields in
        fields.required("number", \.number, .quantity, "It increases with each notice, also across restarts.")
        fields.required("notice", \.notice, .choice(among: NoticeKind.allCases) { "\($0)" })
        fields.derived("subjects", .array(.string), "The values of about and block.") {
            [$0.sign.about?.hex, $0.sign.block?.hex].compactMap(\.self)
        }
        fields.required("time", \.time, .quantity, "Unix time in milliseconds.")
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
