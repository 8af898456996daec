package import JSON
package import Primitives
package import Ranger

/// The fields that `council_status` and `ranger_status` have in common.
package struct NodeCondition: JSONDocument {
    package var haltedBecause: String?
    package var stopped: StopReport?
    package var archivedVotes: Int = 0
    package var archivedHeights: Int = 0
    package var keyClashes: [KeyClash] = []

    package static let format: JSONFormat<Self> = .object("NodeCondition", blank: .init()) { fields in
        fields.nullable("halted", \.haltedBecause, .string, "The local error that has halted this node.")
        fields.nullable("stopped", \.stopped, StopReport.format, "The fault in the chain that has stopped this node.")
        fields.required("archivedVotes", \.archivedVotes, .quantity)
        fields.required("archivedHeights", \.archivedHeights, .quantity)
        fields.required("keyClashes", \.keyClashes, .array(keyClash), "Node keys that two processes have used.")
    }

    private static let keyClash: JSONFormat<KeyClash> = .object(
        "KeyClash", blank: KeyClash(address: .zero, first: "", second: "", notedAt: .zero)
    ) { fields in
        fields.required("node", \.address, .address)
        fields.required("first", \.first, .string)
        fields.required("second", \.second, .string)
        fields.required("count", \.count, .quantity)
    }
}

/// A `Standstill` in the words of the node that has stopped.
package struct StopReport: JSONDocument, Hashable {
    package var lastGoodHeight: Height = 0
    package var height: Height = 0
    package var cause: Standstill.Cause = .invalidBlock
    package var rule: String = ""
    package var block: Hash32 = .zero
    package var fault: Hash32?
    package var signers: [Address] = []
    package var reason: String = ""
    package var advice: String = ""

    package static let format: JSONFormat<Self> = .object("ChainStop", blank: .init()) { fields in
        fields.required("lastGoodHeight", \.lastGoodHeight, .quantity)
        fields.required("height", \.height, .quantity)
        fields.required("cause", \.cause, .choice)
        fields.required("rule", \.rule, .string)
        fields.required("block", \.block, .hash)
        fields.nullable("fault", \.fault, .hash, "The id of the proof, if this node has one.")
        fields.required("signers", \.signers, .array(.address))
        fields.required("reason", \.reason, .string)
        fields.required("advice", \.advice, .string)
    }
}

extension StopReport {
    package init(_ stop: Standstill, head: Height) {
        self.init(
            lastGoodHeight: stop.lastGood(head: head), height: stop.height, cause: stop.cause, rule: stop.rule,
            block: stop.block, fault: stop.fault == .zero ? nil : stop.fault, signers: stop.guilty, reason: stop.reason,
            advice: stop.advice)
    }
}
