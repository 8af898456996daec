import Health
import JSON
import NodeAPI
import ShardService
import Testing

/// Commands read these documents from running processes of earlier releases.
struct ChildDocumentTests {
    @Test func aChildMayLackItsRangersButNotItsDeposits() throws {
        let json: JSONValue = [
            "chainId": "0x3e9", "era": "0x0", "frozen": true, "committed": "0x9", "final": "0x5", "sent": "0x1",
            "received": "0x0", "bond": "0x0", "held": "0x7",
        ]
        let child: ChildReport = try .init(json: json)
        #expect(child.rangers == nil)
        #expect(!child.isClosed)
        #expect(throws: JSONMismatch.self) { try ChildReport(json: json.setting(["held": .null])) }
    }

    @Test func theStatusOfARouterWithoutAnIndexIsRelayedUnchanged() throws {
        let json: JSONValue = [
            "chainId": .integer(2_000), "epochBlocks": .integer(20), "pending": .integer(3), "port": .integer(8_600),
            "findings": [["code": "shard.routerBehind", "subject": "router", "message": "behind", "advice": .null]],
        ]
        let status: RouterStatus = try .init(json: json)
        #expect(status.index == nil)
        #expect(status.lagReasons == ["behind"])
        #expect(status.findings.map(\.severity) == [.warning])
        #expect(status.json.json() == json.json())
    }
}
