import ChainAccess
import Configuration
import JSON
package import PlasmaAgents
package import Primitives
package import ServiceHost

/// The routes of the operator's HTTP API.
package enum OperatorAPI {
    package static let status: Route<Void, PlasmaStatus<OperatorStatus>> = ServiceAPI.status(
        "The operator, its blocks and the open exits.", PlasmaStatus.format("PlasmaOperatorStatus"))

    static let transfers: Route<[CoinTransfer], [TransferResponse]> = .init(
        "transfers", post: "/v1/transfers", "Queues transfers for the next block.",
        body: .settings("PlasmaTransfers", blank: []) {
            $0.required("transfers", \.self, .array(transfer, max: PlasmaLimits.transfersMax))
        }, result: .object("PlasmaTransferResponses", blank: []) { $0.required("responses", \.self, .array(.choice)) })

    static let entries: Route<[(coin: CoinID, block: UInt64)], [Bytes?]> = .init(
        "entries", post: "/v1/entries",
        "Returns the entries of coins in blocks, or null for those that are not served.",
        body: .settings("PlasmaEntriesRequest", blank: []) {
            $0.required("wanted", \.self, .array(wantedEntry, max: PlasmaLimits.entriesMax))
        }, result: .object("PlasmaEntries", blank: []) { $0.required("entries", \.self, .array(servedEntry)) })

    package enum Fault: String, CaseIterable, Sendable {
        case include, withhold, none
    }

    package typealias FaultRequest = (fault: Fault, transfer: CoinTransfer?)
    /// The result of `none` has the first part, and that of any other fault has the second.
    package typealias FaultResult = (faultsAllowed: Bool?, forgery: (block: UInt64, entry: Bytes?)?)

    package static let fault: Route<FaultRequest, FaultResult> = ServiceAPI.fault(
        .settings("PlasmaFaultRequest", blank: (.none, nil)) {
            // Clients may send null for the fields that a fault does not use.
            $0.options = []
            $0.required("fault", \.fault, .choice)
            $0.optional("transfer", \.transfer, transfer)
        },
        result: .object("PlasmaFaultResult", blank: (nil, nil)) {
            $0.optional("faultsAllowed", \.faultsAllowed, .bool)
            $0.inline(ifPresent: \.forgery, forgery)
        })

    private static let forgery: JSONFormat<(block: UInt64, entry: Bytes?)> = .object("PlasmaForgery", blank: (0, nil)) {
        $0.required("block", \.block, .integer)
        $0.nullable("entry", \.entry, .data)
    }
    private static let wantedEntry: JSONFormat<(coin: CoinID, block: UInt64)> = .object("WantedEntry", blank: (0, 0)) {
        $0.required("coin", \.coin, .coin)
        $0.required("block", \.block, .integer(in: 0...UInt64.max))
    }
    /// An entry that is not hex counts as withheld, so that it does not spoil the others.
    private static let servedEntry: JSONFormat<Bytes?> = .init(
        "an entry or null", schema: JSONSchema.orNull(JSONSchema.bytes),
        read: { $0.string.flatMap { try? Bytes(hex: $0) } }, write: { $0.map { .string($0.hex) } ?? .null })
    private static let transfer: JSONFormat<CoinTransfer> = .hex(
        "a coin and a transfer, in \(8 + CoinTransfer.packedBytes) bytes", parse: { CoinTransfer(bytes: $0) },
        write: { $0.bytes })
}

/// The operator, through its HTTP API.
struct OperatorClient: OperatorLink {
    let client: ServiceClient

    func submit(_ transfers: [CoinTransfer]) async throws(ChainError) -> [TransferResponse] {
        let responses: [TransferResponse] = try await client.request(OperatorAPI.transfers(transfers))
        guard responses.count == transfers.count else { throw .malformed("expected a response for each transfer") }
        return responses
    }

    func entries(_ wanted: [(coin: CoinID, block: UInt64)]) async throws(ChainError) -> [Bytes?] {
        let entries: [Bytes?] = try await client.request(OperatorAPI.entries(wanted))
        guard entries.count == wanted.count else { throw .malformed("expected an entry or null for each request") }
        return entries
    }
}
