import ChainAccess
import Configuration
import JSON
import PlasmaAgents
import Primitives
import ServiceHost

/// The operator, through its HTTP API.
struct OperatorClient: OperatorLink {
    let client: ServiceClient

    func submit(_ transfers: [CoinTransfer]) async throws(ChainError) -> [TransferResponse] {
        let answer = try await client.request(
            "/v1/transfers", ["transfers": .array(transfers.map { .string($0.bytes.hex) })])
        let responses: [TransferResponse] = answer.strings("responses").compactMap(TransferResponse.init)
        guard responses.count == transfers.count else { throw .malformed("expected a response for each transfer") }
        return responses
    }

    func entries(_ wanted: [(coin: CoinID, block: UInt64)]) async throws(ChainError) -> [Bytes?] {
        let list: [JSONValue] = wanted.map { ["coin": .string($0.coin.coinText), "block": .integer($0.block)] }
        guard let entries = try await client.request("/v1/entries", ["wanted": .array(list)])["entries"]?.array,
            entries.count == wanted.count
        else { throw .malformed("expected an entry or null for each request") }
        // Text that is not hex is no more use than none.
        return entries.map { $0.string.flatMap { try? Bytes(hex: $0) } }
    }
}

extension CoinOffer {
    init(_ field: JSONField) throws {
        try field.object(["coin", "owner", "block", "entries"])
        self.init(
            coin: try field["coin"].coin(),
            recipient: CoinHolding(try field["owner"].address(), since: try field["block"].unsigned(1...UInt64.max)),
            entries: try field["entries"].array(max: PlasmaLimits.entriesMax).map {
                (try $0["block"].unsigned(), try $0["entry"].hex())
            })
    }

    var json: JSONValue {
        [
            "coin": .string(coin.coinText), "owner": .address(recipient.owner), "block": .integer(recipient.block),
            "entries": .array(entries.map { ["block": .integer($0.block), "entry": .string($0.bytes.hex)] }),
        ]
    }
}
