import JSON
import PlasmaAgents
import Primitives
import ServiceHost
import Testing

@testable import PlasmaService

struct PlasmaAPITests {
    @Test func `a coin without an amount is an error, unless it was delivered`() throws {
        let delivered: JSONValue = ["id": "0x0000000000000007", "status": "delivered"]
        #expect(try CoinLookup(json: delivered).json == delivered)
        let mismatch: JSONMismatch? = #expect(throws: JSONMismatch.self) {
            try CoinLookup(json: delivered.setting(["status": "owned"]))
        }
        #expect(mismatch?.path == "amount")
    }

    @Test func `a starting node reports only its identity`() throws {
        let json: JSONValue = WalletAPI.status.result.write(PlasmaStatus())
        let status: PlasmaStatus<WalletStatus> = try WalletAPI.status.result.read(json)
        #expect(json.object?.members.map(\.name) == ["name", "role", "account", "contract", "challengePeriod"])
        #expect(!status.isReady && status.details == nil)
    }

    @Test func `an offer keeps its released form`() throws {
        let json: JSONValue = [
            "coin": "0x0000000000000007", "owner": .string(Address(truncating: 0xabcdef).hex), "block": 3,
            "entries": [["block": 2, "entry": "0x00ff"]],
        ]
        #expect(WalletAPI.offer(try WalletAPI.offer.input(parameter: "", body: json.json())).body == json)
    }

    @Test func `a malformed entry counts as withheld`() throws {
        #expect(try OperatorAPI.entries.result.read(["entries": ["0x01", "x", .null]]) == [[1], nil, nil])
    }
}
