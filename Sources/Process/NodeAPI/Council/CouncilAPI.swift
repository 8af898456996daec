package import Chain
package import Health
package import Incidents
package import JSON
package import Primitives
package import Ranger

/// The methods of the `council_` namespace.
package enum CouncilAPI {
    package static let scores: MethodDeclaration<Void, [ValidatorScore]> = .init(
        NetworkMethod.council_scores, "Returns each validator's performance over the latest sealed blocks.",
        result: "array of objects", .array(ValidatorScore.format))

    /// It is far cheaper than `ranger_status`, which also computes the validators' scores.
    package static let status: MethodDeclaration<Void, WatchReport> = .init(
        NetworkMethod.council_status,
        "Returns whether this node is live and, if it has stopped, the reason, the signers at fault and what to "
            + "do. Also lists its connected and banned peers.",
        result: "object", WatchReport.format)

    package static let health: MethodDeclaration<Void, NetworkVerdict> = .init(
        NetworkMethod.council_health,
        "Returns the health of the network, as `firetower status` reports it: the status (healthy, unknown, "
            + "degraded or failing), the findings, the checks that were run, and the condition of the chain.",
        result: "object", NetworkVerdict.format)

    package static let recentHealth: MethodDeclaration<(Address, Hash32), NetworkVerdict?> = .init(
        NetworkMethod.council_recentHealth,
        "Returns council_health with council_conduct, up to two seconds old if the calling node's state still has this "
            + "digest. Null if that node does not respond. Nodes use it for their metrics.",
        .required("node", .addressArgument), .required("digest", .hashArgument), result: "object or null",
        .nullable(NetworkVerdict.formatWithConduct))

    package static let conduct: MethodDeclaration<Void, CouncilConduct> = .init(
        NetworkMethod.council_conduct,
        "Returns the conduct of each validator according to all rangers, as health and the metrics show it.",
        result: "object", CouncilConduct.format)

    package static let stateChanges: MethodDeclaration<Hash32, Bytes?> = .init(
        NetworkMethod.council_stateChanges,
        "Returns the accounts, slots and code that a block has changed, in RLP. Nodes use it for ranger_getForgery.",
        .required("block", .hashArgument), result: "data or null", .nullable(.data))

    package static let nodeHealth: MethodDeclaration<Void, HealthReport> = .init(
        NetworkMethod.council_nodeHealth,
        "Returns only this node's checks. council_health combines those of all nodes.",
        result: "object", HealthReport.format)

    package static let members: MethodDeclaration<BlockReference?, CouncilReport?> = .init(
        NetworkMethod.council_members, "Returns the council and the committee for a block. Defaults to the next block.",
        .optional("block", .block), result: "object or null", .nullable(CouncilReport.format))

    package static let proposer: MethodDeclaration<(BlockReference?, UInt64?), ProposerReport?> = .init(
        NetworkMethod.council_proposer,
        "Returns the proposer for a height and round. Defaults to the next height and its current round.",
        .optional("block", .block), .optional("round", .quantityArgument), result: "object or null",
        .nullable(.proposer))

    package static let contracts: MethodDeclaration<Void, [ContractReport]> = .init(
        NetworkMethod.council_contracts, "Returns the name, address and ABI of each native contract.",
        result: "array of objects", .array(ContractReport.format))

    package static let roundSummary: MethodDeclaration<BlockReference?, HeightSummary?> = .init(
        NetworkMethod.council_roundSummary,
        "Returns the consensus rounds that this node observed at a height. Defaults to the next height.",
        .optional("block", .block), result: "object or null", .nullable(HeightSummary.format))

    package static let heightRecords: MethodDeclaration<BlockReference?, [HeightRecord]> = .init(
        NetworkMethod.council_heightRecords,
        "Returns the votes that this node has received at a height, discarded eras first. Defaults to the next height.",
        .optional("block", .block), result: "array of objects", .array(HeightRecord.format))

    package static let certificate: MethodDeclaration<BlockReference, CertificateReport?> = .init(
        NetworkMethod.council_certificate,
        "Returns the commit seals of a block: which validators signed it and which did not.",
        .required("block", .blockOrHash), result: "object or null", .nullable(CertificateReport.format))

    package static let skipEmptyBlocks: MethodDeclaration<UInt64, UInt64?> = .init(
        NetworkMethod.council_skipEmptyBlocks,
        "Returns the first sealed block above a height that may have transactions, or null if all are empty.",
        .required("height", .quantityArgument), result: "quantity or null", .nullable(.quantity))

    package static let sealedBlock: MethodDeclaration<BlockReference, CertifiedBlock?> = .init(
        NetworkMethod.council_sealedBlock,
        "Returns the RLP of a block with its extension and certificate, as sent to peers. Null for the genesis "
            + "block.",
        .required("block", .blockOrHash), result: "data or null", .nullable(.rlp))

    package static let genesis: MethodDeclaration<Void, Genesis?> = .init(
        NetworkMethod.council_genesis,
        "Returns the RLP of the chain's genesis. Null if the chain has an Ethereum genesis.",
        result: "data or null", .nullable(.rlp))

    /// The pending block belongs to a new era at once, while the latest may still be the last one of the old era.
    package static let decision: MethodDeclaration<BlockReference, Decision?> = .init(
        NetworkMethod.council_decision,
        "Returns the RLP of the signed recovery record that started the era of a block. Null if the chain was "
            + "not rolled back before that block.",
        .required("block", .block), result: "data or null", .nullable(.rlp))

    package static let history: MethodDeclaration<BlockReference?, CouncilHistory> = .init(
        NetworkMethod.council_history,
        "Returns the RLP of the sealed headers before a block that changed the council, as included in a fault "
            + "bundle.",
        .optional("block", .block), result: "data", .rlp)

    package static let subscribe: MethodDeclaration<String, UInt64> = .init(
        NetworkMethod.council_subscribe,
        "Subscribes to the results of consensus rounds or to votes as this node receives them (WebSocket only).",
        .subscription("rounds or votes"), result: "subscription id", .quantity)
}

extension TypedParameter<String> {
    /// Any text is read, because an unknown subscription has an error code of its own.
    static func subscription(_ choices: String) -> TypedParameter<String> {
        .required("subscription", JSONFormat(Parameter.Kind(choices), read: textArgument) { .string($0) })
    }
}
