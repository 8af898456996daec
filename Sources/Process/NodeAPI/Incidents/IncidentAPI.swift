package import Incidents
package import JSON
package import Primitives
package import Ranger

/// The methods that report what happened at a height, and what came of injected faults.
package enum IncidentAPI {
    package static let explain: MethodDeclaration<Height?, HeightExplanation> = .init(
        NetworkMethod.testnet_explain,
        "Returns what happened at a height according to all nodes, as `explain --json` does. Defaults to the present "
            + "halt or stall, or else the latest block.",
        .optional("height", .quantityArgument), result: "object", HeightExplanation.format)

    package static let heightTimes: MethodDeclaration<Int?, [HeightTimes]> = .init(
        NetworkMethod.council_heightTimes,
        "Returns when this node saw the events of its latest heights, at most \(HeightTimes.heightsMax).",
        .optional("count", .countArgument), result: "array of objects",
        .array(HeightTimes.format, max: HeightTimes.heightsMax))

    package static let timings: MethodDeclaration<Int?, [HeightTiming]> = .init(
        NetworkMethod.testnet_timings,
        "Returns the times to finality and detection of the latest heights, from all nodes.",
        .optional("count", .countArgument), result: "array of objects", .array(HeightTiming.format))

    package static let conflicts: MethodDeclaration<Void, Conflicts> = .init(
        NetworkMethod.testnet_conflicts,
        "Returns where the nodes' branches part, who signed both, and the double spends, as `conflicts --json` does.",
        result: "object", Conflicts.format)

    package static let branch: MethodDeclaration<(Height, UInt64, [Address]?), StoredBranch> = .init(
        NetworkMethod.council_branch,
        "Returns up to \(StoredBranch.blocksMax) of this node's sealed blocks, also those that it hides after a fork, and "
            + "the balances of some accounts after the last of them.",
        .required("from", .quantityArgument), .required("count", .quantityArgument),
        .optional(
            "accounts",
            JSONFormat.array(.addressArgument, max: StoredBranch.accountsMax).described(as: "array of addresses")),
        result: "object", StoredBranch.format)

    package static let injectionStatus: MethodDeclaration<Void, [Judgment]> = .init(
        NetworkMethod.testnet_injectionStatus,
        "Returns the verdict on each injection according to all nodes, as `inject --status --json` does.",
        result: "array of objects", .array(Judgment.format))

    /// Clients use `RPCClient.injectionRecords(of:from:)`, which fills in the node of each record.
    package static let injectionRecords: MethodDeclaration<Height?, [InjectionRecord]> = .init(
        NetworkMethod.testnet_injectionRecords,
        "Returns this node's part in each injection, with the culprits and the blocks that it has signed. The records "
            + "survive restarts and rollbacks.",
        .optional("fromHeight", .quantityArgument), result: "array of objects", .array(InjectionRecord.format))

    package static let notices: MethodDeclaration<UInt64?, [NoticeReport]> = .init(
        NetworkMethod.council_notices,
        "Returns the latest signs of faults that this node has seen, such as rejected proposals, whatever its log level.",
        .optional("after", .quantityArgument), result: "array of objects", .array(NoticeReport.format))

    package static let waitForEvent: MethodDeclaration<(UInt64?, Duration?), EventCursor> = .init(
        NetworkMethod.testnet_waitForEvent,
        "Returns a new cursor as soon as this node has seen a proposal, a timeout, a block or a proof since the given "
            + "one, or the same after the timeout. The field injections changes with its injection records.",
        .optional("cursor", .quantityArgument), CoordinationAPI.timeout, result: "object", EventCursor.format)
}

package struct EventCursor: Sendable {
    package var cursor: UInt64
    package var injections: UInt64

    package init(_ cursor: UInt64, injections: UInt64) { (self.cursor, self.injections) = (cursor, injections) }

    static let format: JSONFormat<Self> = .object("EventCursor", blank: Self(0, injections: 0)) { fields in
        fields.required("cursor", \.cursor, .quantity)
        fields.required("injections", \.injections, .quantity)
    }
}
