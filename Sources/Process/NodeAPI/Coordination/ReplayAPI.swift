package import JSON
package import Primitives

/// The methods that report what has become of the transactions that the latest rollback has discarded on one node.
package enum ReplayAPI {
    package static let status: MethodDeclaration<Void, ReplayStatus> = .init(
        NetworkMethod.council_replayStatus,
        "Returns how many transactions the latest rollback has discarded on this node, and how many are undecided.",
        result: "object", ReplayStatus.format)

    package static let transactions: MethodDeclaration<(UInt64?, Bool?), ReplayPage> = .init(
        NetworkMethod.council_replayedTransactions,
        "Returns up to \(ReplayPage.countMax.grouped) of those transactions, with the reason for each that was dropped. "
            + "By default, it leaves out those that are included again.",
        .optional("from", .quantityArgument), .optional("withIncluded", .flagArgument), result: "object",
        ReplayPage.format)
}

package struct ReplayStatus: Hashable, Sendable {
    package var era: UInt64 = 0
    package var discarded: UInt64 = 0
    package var undecided: UInt64 = 0
    package var digest: UInt64 = 0
    package var waitsForMining: Bool = false

    package init() {}

    static let format: JSONFormat<Self> = .object("ReplayStatus", blank: Self()) { fields in
        fields.required("era", \.era, .quantity, "The number of the rollback.")
        fields.required("discarded", \.discarded, .quantity)
        fields.required("undecided", \.undecided, .quantity, "Those that are neither included again nor dropped.")
        fields.required("digest", \.digest, .quantity, "Equal on nodes that have discarded the same transactions.")
        fields.required(
            "waitsForMining", \.waitsForMining, .bool, "Whether the replay continues only with a request to mine.")
    }
}

package struct ReplayPage: Sendable {
    package static let countMax: Int = 4_096

    package struct Transaction: Sendable {
        package enum Status: String, CaseIterable, Sendable { case undecided, included, dropped }

        package var hash: Hash32
        package var status: Status
        package var reason: String?

        package init(hash: Hash32, status: Status, reason: String? = nil) {
            self.hash = hash
            self.status = status
            self.reason = reason
        }

        static let format: JSONFormat<Self> = .object(
            "ReplayedTransaction", blank: Self(hash: .zero, status: .undecided)
        ) { fields in
            fields.required("hash", \.hash, .hash)
            fields.required("status", \.status, .choice)
            fields.optional("reason", \.reason, .string, "Why it was dropped.")
        }
    }

    package var era: UInt64 = 0
    package var transactions: [Transaction] = []
    package var next: UInt64?

    package init() {}

    static let format: JSONFormat<Self> = .object("ReplayPage", blank: Self()) { fields in
        fields.required("era", \.era, .quantity)
        fields.required("transactions", \.transactions, .array(Transaction.format, max: countMax))
        fields.optional("next", \.next, .quantity, "The value of from for the next page, if there is one.")
    }
}
