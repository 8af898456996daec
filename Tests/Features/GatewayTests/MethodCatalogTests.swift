import ChainClient
import JSON
import Testing

@testable import GatewayService
@testable import NodeAPI

struct MethodCatalogTests {
    private func call(_ method: String, _ parameters: JSONValue...) -> GatewayCall {
        GatewayCall(["id": 1, "method": .string(method), "params": .array(parameters)])
    }

    @Test func `no name belongs to two methods`() {
        let shadowed = MethodCatalog.all.filter { MethodCatalog[$0.name]?.originalName != $0.originalName }
        #expect(shadowed.isEmpty)
    }

    @Test(arguments: [
        "anvil_addBalance", "tenderly_addBalance", "debug_clearTxpool", "debug_setHead", "governance_vote",
        "kaia_sendTransaction", "eth_resend", "anvil_futureMethod", "kaia_sendTransactionLater", "wallet_sendCalls",
        "eth_sendPrivateTransaction", "eth_futureMethod",
    ])
    func `a call that would act twice is not repeated, even inside a relay`(method: String) {
        #expect(!call(method).isRepeatable)
        let relay = call("council_relay", "cn1", .array([call("eth_chainId").json, call(method).json]))
        #expect(!relay.isRepeatable && relay.kind == .change)
    }

    @Test(arguments: ["kaia_getBalance", "hardhat_metadata", "eth_sendRawTransaction", "eth_sign"])
    func `other calls are repeated`(method: String) {
        #expect(call(method).isRepeatable)
        #expect(call("council_relay", "cn1", call(method).json).isRepeatable)
    }
}
