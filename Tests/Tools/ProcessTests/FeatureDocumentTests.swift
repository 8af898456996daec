import EconomyContracts
import EconomyService
import GatewayService
import JSON
import Primitives
import Testing

@testable import ForkService

struct `The documents of features` {
    @Test
    func `pass on a gateway's status unchanged`() throws {
        let upstream: JSONValue = [
            "name": "a", "url": "b", "isServing": true, "height": .null, "hasStopped": false, "isOtherChain": false,
        ]
        let disturbance: JSONValue = [
            "number": 1, "milliseconds": 20, "fault": "lag", "method": "eth_call", "at": 3, "parameters": "",
            "effect": "c", "text": "d",
        ]
        let json: JSONValue = [
            "network": .null, "upstreams": [upstream], "seed": "18446744073709551615", "faults": ["lag"],
            "requests": 5, "disturbed": 1, "recent": [disturbance],
        ]
        let status: GatewayStatus = try .init(json: json)
        #expect(status.seed == UInt64.max)
        #expect(status.json == json)
    }

    @Test
    func `keep the rewards of each group apart`() throws {
        let payment: JSONValue = ["account": .string(Address.zero.hex), "users": "0x2", "fees": "0x3", "amount": "0x4"]
        let unpaid: JSONValue = ["pot": "0x1", "payments": []]
        let json: JSONValue = [
            "epoch": "0x0", "lastBlock": "0xa", "operators": unpaid, "services": ["pot": "0x5", "payments": [payment]],
            "investors": unpaid, "rangers": unpaid,
        ]
        let rewards: EpochRewards = try .init(json: json)
        #expect(rewards[.services].payments.map(\.amount) == [4])
        #expect(rewards.json == json)
    }

    @Test
    func `keep a wide number a number in the fork cache`() {
        let json: JSONValue = ["b": [.number("100000000000000000000")], "a": 7]
        #expect(json.encoded == Bytes(#"{"a":7,"b":[1e+20]}"#.utf8))
    }
}
