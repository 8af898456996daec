package import JSON
package import PlasmaAgents
package import Primitives
package import ServiceHost

// The results of `OperatorAPI` and `WalletAPI`. A wallet calls an account by the name of its node, if it has one.

package struct PlasmaStatus<Details: JSONDocument>: Sendable {
    var identity: ServiceIdentity = .blank
    var contract: Address = .zero
    var challengePeriod: UInt64 = 0
    /// Both are nil until the node has taken its first step.
    package var health: ServiceHealth?
    package var details: Details?

    package var isReady: Bool { health?.isReady == true }

    static func format(_ title: String) -> JSONFormat<PlasmaStatus> {
        .object(title, blank: .init()) {
            $0.inline(\.identity, ServiceIdentity.format)
            $0.required("contract", \.contract, .address)
            $0.required("challengePeriod", \.challengePeriod, .integer)
            $0.inline(ifPresent: \.health, ServiceHealth.format)
            $0.inline(ifPresent: \.details, Details.format)
        }
    }
}

package struct OperatorStatus: JSONDocument {
    package var blocks: UInt64 = 0
    package var submitted: UInt64 = 0
    package var coins: Int = 0
    package var queued: Int = 0
    package var transfers: UInt64 = 0
    package var openExits: Int = 0
    package var exits: [(coin: CoinID, claimant: Address)] = []
    package var isDeployed: Bool = false

    package static let format: JSONFormat<OperatorStatus> = .object("PlasmaOperatorDetails", blank: .init()) {
        $0.required("blocks", \.blocks, .integer)
        $0.required("submitted", \.submitted, .integer)
        $0.required("coins", \.coins, .integer)
        $0.required("queued", \.queued, .integer)
        $0.required("transfers", \.transfers, .integer)
        $0.required("openExits", \.openExits, .integer)
        $0.required("exits", \.exits, .array(exit))
        $0.required("deployed", \.isDeployed, .bool)
    }
    private static let exit: JSONFormat<(coin: CoinID, claimant: Address)> = .object("OpenCoinExit", blank: (0, .zero))
    {
        $0.required("coin", \.coin, .coin)
        $0.required("claimant", \.claimant, .address)
    }
}

package struct WalletStatus: JSONDocument {
    package var blocksNeeded: UInt64 = 0
    package var balance: UInt256 = 0
    package var owned: UInt256 = 0
    package var coinCount: Int = 0
    package var coins: [CoinReport] = []
    package var blocks: UInt64 = 0
    package var downloadedBytes: Int = 0
    package var events: [WalletEventReport] = []
    package var lastEvent: UInt64 = 0

    package static let format: JSONFormat<WalletStatus> = .object("PlasmaWalletDetails", blank: .init()) {
        $0.inline(\.blocksNeeded, ServiceHealth.blocksNeeded)
        $0.required("balance", \.balance, .decimal)
        $0.required("owned", \.owned, .decimal)
        $0.required("coinCount", \.coinCount, .integer)
        $0.required("coins", \.coins, .array(CoinReport.format))
        $0.required("blocks", \.blocks, .integer)
        $0.required("downloadedBytes", \.downloadedBytes, .integer)
        $0.required("events", \.events, .array(WalletEventReport.format))
        $0.required("lastEvent", \.lastEvent, .integer)
    }
}

package struct WalletEventReport: JSONDocument {
    package var id: UInt64 = 0
    package var time: UInt64 = 0
    package var wallet: String = ""
    package var kind: WalletEvent.Kind = .received
    package var coin: CoinID = 0
    package var peer: String?
    package var message: String = ""
    package var reason: String?

    package static let format: JSONFormat<WalletEventReport> = .object("PlasmaEvent", blank: .init()) {
        $0.required("id", \.id, .integer)
        $0.required("time", \.time, .integer)
        $0.required("wallet", \.wallet, .string)
        $0.required("kind", \.kind, .choice)
        $0.required("coin", \.coin, .coin)
        $0.nullable("peer", \.peer, .string)
        $0.required("message", \.message, .string)
        $0.nullable("reason", \.reason, .string)
    }
}

package struct CoinReport: JSONDocument {
    package var id: CoinID = 0
    package var amount: UInt256 = 0
    package var status: CoinStatus = .pending
    package var receivedAt: UInt64 = 0
    package var checkpoint: UInt64?
    package var historyBlocks: UInt64 = 0
    package var missingBlock: UInt64?
    package var target: String?
    package var exit: CoinExitReport?
    package var obstacle: String?

    package static let format: JSONFormat<CoinReport> = .object("PlasmaCoin", blank: .init()) {
        $0.required("id", \.id, .coin)
        $0.required("amount", \.amount, .decimal)
        $0.required("status", \.status, .choice)
        $0.required("receivedAt", \.receivedAt, .integer, "A Plasma block number.")
        $0.nullable("checkpoint", \.checkpoint, .integer)
        $0.required("historyBlocks", \.historyBlocks, .integer)
        $0.nullable("missingBlock", \.missingBlock, .integer)
        $0.nullable("target", \.target, .string)
        $0.nullable("exit", \.exit, CoinExitReport.format)
        $0.nullable("obstacle", \.obstacle, .string)
    }
}

package struct CoinExitReport: JSONDocument {
    package var claimant: String = ""
    package var block: UInt64 = 0
    package var challenger: String?
    package var deadlineBlock: UInt64 = 0
    package var deadlineTime: UInt64 = 0

    package static let format: JSONFormat<CoinExitReport> = .object("CoinExit", blank: .init()) {
        $0.required("claimant", \.claimant, .string)
        $0.required("block", \.block, .integer)
        $0.nullable("challenger", \.challenger, .string)
        $0.required("deadlineBlock", \.deadlineBlock, .integer)
        $0.required("deadlineTime", \.deadlineTime, .integer, "Unix time in seconds.")
    }
}

package struct CoinHistoryReport: JSONDocument {
    package typealias Holding = (owner: String, block: UInt64, isVerified: Bool?)

    package var coin: CoinReport = .init()
    package var owners: [Holding] = []
    package var skipped: [Holding] = []
    package var proofBytes: Int = 0

    package static let format: JSONFormat<CoinHistoryReport> = .object("CoinHistory", blank: .init()) {
        $0.inline(\.coin, CoinReport.format)
        $0.required("owners", \.owners, .array(holding))
        $0.required("skipped", \.skipped, .array(holding))
        $0.required("proofBytes", \.proofBytes, .integer)
    }
    private static let holding: JSONFormat<Holding> = .object("CoinHolding", blank: ("", 0, nil)) {
        $0.required("owner", \.owner, .string)
        $0.required("block", \.block, .integer)
        $0.optional("verified", \.isVerified, .bool, "A skipped transfer lacks this field.")
    }
}

/// What a wallet knows about one coin.
package struct CoinLookup: JSONDocument {
    package var id: CoinID = 0
    package var status: CoinStatus = .delivered
    /// Nil if the wallet has delivered the coin, and has dropped its history.
    package var history: CoinHistoryReport?

    private static let brief: JSONFormat<CoinLookup> = .object("DeliveredCoin", blank: .init()) {
        $0.required("id", \.id, .coin)
        $0.required("status", \.status, .choice)
        $0.check { lookup, reader throws(JSONMismatch) in
            if lookup.status != .delivered { lookup.history = try CoinHistoryReport(json: .object(reader.fields)) }
        }
    }
    package static let format: JSONFormat<CoinLookup> = .init(
        "a coin", schema: ["anyOf": [CoinHistoryReport.format.schema, brief.schema]], read: brief.read,
        write: { $0.history?.json ?? brief.write($0) })
}
