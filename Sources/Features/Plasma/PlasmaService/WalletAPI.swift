import Configuration
import JSON
import NIOHTTP1
import OffChain
package import PlasmaAgents
package import Primitives
package import ServiceHost

/// The routes of a wallet's HTTP API.
package enum WalletAPI {
    package static let status: Route<Void, PlasmaStatus<WalletStatus>> = ServiceAPI.status(
        "The wallet, its first coins and its notable events.", PlasmaStatus.format("PlasmaWalletStatus"))

    package static let coins: Route<Void, [CoinReport]> = .init(
        "coins", get: "/v1/coins", "All coins.", result: coinList)

    package static let coin: Route<CoinID, CoinLookup> = .init(
        "coin", get: "/v1/coins/{id}", "A coin with its history.", parameter: .coin, result: CoinLookup.format)

    package static let events: Route<UInt64, [WalletEventReport]> = .init(
        "events", get: "/v1/events/{id}", "The events after this one.", parameter: .pathNumber,
        otherwise: .unknownPlasmaOperation,
        result: .object("PlasmaEvents", blank: []) { $0.required("events", \.self, .array(WalletEventReport.format)) })

    package static let deposit: Route<(amount: UInt256, coins: Int, id: UInt64?), [CoinID]> = .init(
        "deposit", post: "/v1/deposits", "Splits an amount of the wallet's KLAY into equal coins, once for each id.",
        body: .settings("PlasmaDeposit", blank: (0, 1, nil)) {
            $0.required("amount", \.amount, .amount)
            $0.sparse("coins", \.coins, .integer(in: 1...PlasmaLimits.coinsMax))
            $0.optional("id", \.id, RequestID.format)
        }, result: .object("DepositedCoins", blank: []) { $0.required("coins", \.self, coinIDs) })

    /// It has either an amount or coins.
    package typealias Payment = (target: Address, amount: UInt256?, coins: [CoinID]?, id: UInt64?)

    package static let pay: Route<Payment, [CoinReport]> = .init(
        "pay", post: "/v1/payments", "Signs transfers, which the wallet then delivers. An id is paid only once.",
        body: .settings("PlasmaPayment", blank: (.zero, nil, nil, nil)) {
            $0.required("target", \.target, .serviceAccount)
            $0.optional("amount", \.amount, .amount)
            $0.optional("coins", \.coins, coinIDs)
            $0.optional("id", \.id, RequestID.format)
        }, result: coinList)

    package static let exit: Route<(coins: [CoinID], force: Bool), Void> = .init(
        "exit", post: "/v1/exits", "Exits coins, in the background.",
        body: .settings("PlasmaExitRequest", blank: ([], false)) {
            $0.required("coins", \.coins, coinIDs)
            $0.sparse("force", \.force, .bool)
        }, result: .emptyObject)

    package static let truncate: Route<[CoinID], Void> = .init(
        "truncate", post: "/v1/truncations", "Truncates the histories of coins, in the background.",
        body: .settings("PlasmaTruncation", blank: []) { $0.required("coins", \.self, coinIDs) }, result: .emptyObject)

    static let offer: Route<CoinOffer, (isAccepted: Bool, reason: String?, message: String?)> = .init(
        "offer", post: "/v1/offers", "Hands the history of a coin to its new owner.",
        body: .settings("CoinOffer", blank: .init(coin: 0, recipient: CoinHolding(.zero, since: 0), entries: [])) {
            $0.required("coin", \.coin, .coin)
            $0.required("owner", \.recipient.owner, .serviceAccount)
            $0.required("block", \.recipient.block, .integer(in: 1...UInt64.max))
            $0.required("entries", \.entries, .array(entry, max: PlasmaLimits.entriesMax))
        },
        result: .object("OfferVerdict", blank: (false, nil, nil)) {
            $0.required("accepted", \.isAccepted, .bool)
            $0.optional("reason", \.reason, .string)
            $0.optional("message", \.message, .string)
        })

    private static let coinIDs: JSONFormat<[CoinID]> = .array(.coin, max: PlasmaLimits.coinsMax)
    private static let coinList: JSONFormat<[CoinReport]> = .object("PlasmaCoins", blank: []) {
        $0.required("coins", \.self, .array(CoinReport.format))
    }
    private static let entry: JSONFormat<(block: UInt64, bytes: Bytes)> = .object("OfferedEntry", blank: (0, [])) {
        $0.required("block", \.block, .integer(in: 0...UInt64.max))
        $0.required("entry", \.bytes, .hex(JSONFormat<Bytes>.code.expected, parse: { $0 }, write: { $0 }))
    }
}

extension ServiceRefusal {
    static let unknownPlasmaOperation: ServiceRefusal = .unknownOperation("see Sources/Features/Plasma/README.md")
}

extension WalletRefusal: RefusalConvertible {
    package var refusal: ServiceRefusal { .init(.conflict, code, description) }
}

extension JSONFormat {
    /// Accepts the same bytes as `code`, but is many times faster for hex that a program has written.
    static func hex(
        _ expected: String, parse: @escaping @Sendable (Bytes) -> Value?, write: @escaping @Sendable (Value) -> Bytes
    ) -> JSONFormat<Value> {
        scalar(expected, schema: JSONSchema.bytes) { json in
            (json.string.flatMap { try? Bytes(hex: $0) } ?? (try? JSONFormat<Bytes>.code.read(json))).flatMap(parse)
        } write: {
            .string(write($0).hex)
        }
    }
}

extension JSONFormat<CoinID> {
    static let coin: JSONFormat<CoinID> = .hex(
        "a coin: 0x and 16 hex digits", parse: { $0.count == 8 ? CoinID(keyBytes: $0[...]) : nil },
        write: { $0.keyBytes })
}
