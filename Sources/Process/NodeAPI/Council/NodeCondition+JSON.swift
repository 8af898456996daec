package import Incidents
package import JSON
import Primitives
import Ranger

extension NodeCondition: JSONDocument {
    package static let format: JSONFormat<Self> = .object("NodeCondition", blank: .init()) { fields in
        fields.nullable("halted", \.haltedBecause, .string, "The local error that has halted this node.")
        fields.nullable("stopped", \.stopped, StopReport.format, "The fault in the chain that has stopped this node.")
        fields.required("archivedVotes", \.archivedVotes, .quantity)
        fields.required("archivedHeights", \.archivedHeights, .quantity)
        fields.required(
            "keyClashes", \.keyClashes, .array(keyClash),
            "Node keys that two processes have used within the last 15 seconds.")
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

extension StopReport: JSONDocument {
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
