import Chain
package import ChannelAgents
package import JSON
package import Primitives
package import ServiceHost

// The results of `ChannelAPI`. They call an account by the name of its node, and by its address if it has none.

package struct ChannelStatus: JSONDocument {
    package var identity: ServiceIdentity = .blank
    package var tokenNetwork: Address = .zero
    package var block: UInt64 = 0
    package var balance: UInt256 = 0
    package var wrapped: UInt256 = 0
    package var gasSpent: UInt256 = 0
    package var watched: Int = 0
    package var peers: [String] = []
    package var pendingPayments: Int = 0
    package var counts: [ChannelEvent.Kind: UInt64] = [:]
    package var channels: [ChannelReport] = []
    package var events: [ChannelEventReport] = []
    package var payments: [ChannelEventReport] = []
    package var health: ServiceHealth = .starting
    package var blocksNeeded: UInt64 = 0

    package static let format: JSONFormat<ChannelStatus> = .object("ChannelNodeStatus", blank: .init()) {
        $0.inline(\.identity, ServiceIdentity.format)
        $0.required("tokenNetwork", \.tokenNetwork, .address)
        $0.required("block", \.block, .integer)
        $0.required("balance", \.balance, .peb)
        $0.required("wrapped", \.wrapped, .peb)
        $0.required("gasSpent", \.gasSpent, .peb)
        $0.required("watched", \.watched, .integer)
        $0.required("peers", \.peers, .array(.party))
        $0.required("pendingPayments", \.pendingPayments, .integer)
        $0.required(
            "counts", \.counts, .dictionary(.choice, .integer).described(as: "counts", schema: JSONSchema.object))
        $0.required("channels", \.channels, .array(ChannelReport.format))
        $0.required("events", \.events, .array(ChannelEventReport.format))
        $0.required("payments", \.payments, .array(ChannelEventReport.format))
        $0.inline(\.health, ServiceHealth.format)
        $0.inline(\.blocksNeeded, ServiceHealth.blocksNeeded)
    }

    /// Returns the latest channel with this partner.
    package func channel(with partner: String) -> ChannelReport? { channels.last { $0.partner == partner } }
}

package struct ChannelReport: JSONDocument {
    package enum State: String, CaseIterable, Sendable {
        case opening, open, restoring, closing, closed, unlocking, settled
    }

    package var id: String = ""
    package var partner: String = ""
    package var state: State = .opening
    package var isUsable: Bool = false
    package var deposit: UInt256 = 0
    package var partnerDeposit: UInt256 = 0
    package var withdrawn: UInt256 = 0
    package var spendable: UInt256 = 0
    package var receivable: UInt256 = 0
    package var locked: UInt256 = 0
    package var net: NetAmount = .init(gained: 0, lost: 0)
    package var locks: Int = 0
    package var nonce: UInt64 = 0
    package var partnerNonce: UInt64 = 0
    package var isPending: Bool = false
    package var hasLostLog: Bool = false
    package var shortfall: UInt256 = 0
    package var isSynced: Bool = false
    package var isProtected: Bool?

    package static let format: JSONFormat<ChannelReport> = .object("PaymentChannel", blank: .init()) {
        $0.required("id", \.id, .string)
        $0.required("partner", \.partner, .party)
        $0.required("state", \.state, .choice)
        $0.required("usable", \.isUsable, .bool)
        $0.required("deposit", \.deposit, .peb)
        $0.required("partnerDeposit", \.partnerDeposit, .peb)
        $0.required("withdrawn", \.withdrawn, .peb)
        $0.required("spendable", \.spendable, .peb)
        $0.required("receivable", \.receivable, .peb)
        $0.required("locked", \.locked, .peb)
        $0.required("net", \.net, NetAmount.format)
        $0.required("locks", \.locks, .integer)
        $0.required("nonce", \.nonce, .integer)
        $0.required("partnerNonce", \.partnerNonce, .integer)
        $0.required("pending", \.isPending, .bool)
        $0.required("logLost", \.hasLostLog, .bool)
        $0.required("shortfall", \.shortfall, .peb)
        $0.required("synced", \.isSynced, .bool)
        $0.nullable("protected", \.isProtected, .bool)
    }
}

/// A gain or a loss. At least one of the two is zero.
package struct NetAmount: Sendable {
    package let gained, lost: UInt256

    static let format: JSONFormat<NetAmount> = .text(
        "peb with an optional minus sign",
        schema: ["type": "string", "pattern": "^-?[0-9]+$", "description": "In peb."]
    ) { text in
        text.hasPrefix("-")
            ? try? NetAmount(gained: 0, lost: UInt256(decimal: String(text.dropFirst())))
            : try? NetAmount(gained: UInt256(decimal: text), lost: 0)
    } write: {
        $0.lost.isZero ? "\($0.gained)" : "-\($0.lost)"
    }

    package init(gained: UInt256, lost: UInt256) {
        (self.gained, self.lost) = (gained - min(gained, lost), lost - min(gained, lost))
    }

    package var formattedKLAY: String {
        lost.isZero ? (gained.isZero ? "" : "+") + gained.formattedKLAY : "-" + lost.formattedKLAY
    }
}

package struct PaymentReport: JSONDocument {
    package var id: UInt64 = 0
    package var status: ChannelPayment.Status = .pending
    package var target: String = ""
    package var amount: UInt256 = 0
    package var fee: UInt256 = 0
    package var route: [String] = []
    package var failures: [HopFailureReport] = []

    package static let format: JSONFormat<PaymentReport> = .object("ChannelPayment", blank: .init()) {
        $0.required("id", \.id, RequestID.format)
        $0.required("status", \.status, statusName)
        $0.required("target", \.target, .party)
        $0.required("amount", \.amount, .peb)
        $0.required("fee", \.fee, .peb)
        $0.required("route", \.route, .array(.party))
        $0.required("failures", \.failures, .array(HopFailureReport.format))
    }
    private static let statusName: JSONFormat<ChannelPayment.Status> = .choice(among: [.pending, .succeeded, .failed]) {
        $0 == .pending ? "pending" : $0 == .failed ? "failed" : "succeeded"
    }
}

package struct HopFailureReport: JSONDocument {
    package var hop: String = ""
    package var reason: String = ""
    package var message: String = ""

    package static let format: JSONFormat<HopFailureReport> = .object("HopFailure", blank: .init()) {
        $0.required("hop", \.hop, .party)
        $0.required("reason", \.reason, .string)
        $0.required("message", \.message, .string)
    }
}

package struct InvoiceReport: JSONDocument {
    package var id: UInt64 = 0
    package var code: String = ""
    package var amount: UInt256 = 0
    package var memo: String = ""
    package var isPaid: Bool = false
    package var payer: String?

    package static let format: JSONFormat<InvoiceReport> = .object("ChannelInvoice", blank: .init()) {
        $0.required("id", \.id, RequestID.format)
        $0.required("invoice", \.code, .string)
        $0.required("amount", \.amount, .peb)
        $0.required("memo", \.memo, .string)
        $0.required("paid", \.isPaid, .bool)
        $0.nullable("payer", \.payer, .string)
    }
}

package struct ChannelEventReport: JSONDocument {
    package var id: UInt64 = 0
    package var time: UInt64 = 0
    package var kind: ChannelEvent.Kind = .paymentFailed
    package var message: String = ""
    package var peer: String?
    package var client: String?
    package var amount: UInt256?
    package var fee: UInt256?
    package var payment: UInt64?
    package var hop: String?
    package var reason: String?

    package static let format: JSONFormat<ChannelEventReport> = .object("ChannelEvent", blank: .init()) {
        $0.required("id", \.id, .integer)
        $0.required("time", \.time, .integer)
        $0.required("kind", \.kind, .choice.described(as: "a kind of event", schema: JSONSchema.text))
        $0.required("message", \.message, .string)
        $0.optional("peer", \.peer, .party)
        $0.optional("client", \.client, .party)
        $0.optional("amount", \.amount, .peb)
        $0.optional("fee", \.fee, .peb)
        $0.optional("payment", \.payment, .integer)
        $0.optional("hop", \.hop, .party)
        $0.optional("reason", \.reason, .string)
    }
}
