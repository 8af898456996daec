import JSON
import Primitives
import RPCServer
import Testing

@testable import GatewayService

struct PinnedViewTests {
    private let view = LaggingView(pinnedAt: 5, tags: ["finalized": 9, "safe": 3])
    private let hash: JSONValue = .string("0x" + String(repeating: "ab", count: 32))

    private func call(_ method: String, _ parameters: [JSONValue] = []) -> GatewayCall {
        GatewayCall(RawRequest(method, parameters: parameters))
    }

    /// Nil if no node is asked.
    private func forwarded(_ method: String, _ parameters: JSONValue...) -> [JSONValue]? {
        if case .forward(let pinned) = view.pin(call(method, parameters)) { pinned.parameters } else { nil }
    }

    @Test func `tags and defaults become numbers up to the head`() {
        for tag in ["latest", "pending", "finalized", .null, ["blockNumber": "latest"]] as [JSONValue] {
            #expect(forwarded("eth_getBalance", "0x01", tag) == ["0x01", "0x5"])
        }
        #expect(forwarded("eth_getBalance", "0x01", "safe") == ["0x01", "0x3"])
        #expect(forwarded("eth_getBalance", "0x01", "0x4") == ["0x01", "0x4"])
        #expect(forwarded("trace_call", "0x01") == ["0x01", .null, "0x5"])
        #expect(forwarded("eth_getLogs", ["fromBlock": "0x1", "toBlock": "0x9"])?[0]["toBlock"] == "0x5")
    }

    @Test func `no node is asked for a later block, or for one that the view cannot read`() {
        for block in ["0x6", 6, -1, "Latest", "6", ["blockNumber": "0x6"]] as [JSONValue] {
            #expect(forwarded("klay_getBlockByNumber", block, false) == nil)
            #expect(forwarded("eth_getLogs", ["fromBlock": block]) == nil)
            #expect(forwarded("debug_getModifiedAccountsByNumber", 1, block) == nil)
        }
        #expect(forwarded("trace_filter", ["blockHash": hash]) == nil)
    }

    @Test func `each hash is looked up first`() {
        let calls = [
            call("eth_call", [[:], ["blockHash": hash]]), call("eth_getLogs", [["blockHash": hash]]),
            call("debug_traceTransaction", [hash]), call("debug_getModifiedAccountsByHash", [hash, hash]),
            call("eth_call", [[:], "0x1"]),
        ]
        #expect(calls.map { LaggingView.lookUps(before: $0).count } == [1, 1, 1, 2, 0])
    }

    @Test func `only what sending needs passes unchanged`() {
        #expect(ValidatedAccess(call("eth_getTransactionCount", ["0x01", "pending"])) == .unchanged)
        #expect(ValidatedAccess(call("eth_getTransactionCount", ["0x01", "latest"])) == .pinned)
        #expect(ValidatedAccess(call("kaia_sendRawTransactionSync")) == .awaitsReceipt)
        for method in ["eth_chainId", "eth_gasPrice", "eth_sendRawTransaction", "txpool_content", "evm_mine"] {
            #expect(ValidatedAccess(call(method)) == .unchanged)
        }
        for method in ["council_sealedBlock", "council_relay", "ranger_status", "anvil_nodeInfo", "eth_futureMethod"] {
            #expect(ValidatedAccess(call(method)) == .refused)
        }
    }
}
