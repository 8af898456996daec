internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Primitives

// A load of calls to somebody's own contract.
extension LoadAccounts {
    /// Room for a call that takes more on a later state.
    private static let spare: Gas = 2

    /// The gas limit for a call, as a development account would make it.
    func gas(for call: LoadOptions.Call) async throws(TestnetError) -> Gas {
        guard let caller = try payerKeys().first?.address else {
            throw .operation("cannot call \(call.contract)", reason: "the network has no development accounts")
        }
        let request: JSONTree = [
            "from": .string(caller.hex), "to": .string(call.contract.hex), "input": .string(call.data.hex),
        ]
        let answers = try await results([
            RPCRequest("eth_getCode", .string(call.contract.hex), "latest"),
            RPCRequest("eth_estimateGas", request, "latest"),
        ])
        guard answers[0].text != "0x" else {
            throw .operation("cannot call \(call.contract)", reason: "there is no contract at this address")
        }
        return min((answers[1].unsigned ?? 0) * Self.spare, try network.genesis().rules.transactionGasMax)
    }

    func height() async throws(TestnetError) -> Height {
        try await results([RPCRequest("eth_blockNumber")])[0].unsigned ?? 0
    }

    /// How many calls of a contract have failed in blocks after `head`.
    func failures(of call: LoadOptions.Call, since head: Height) async throws(TestnetError) -> Int {
        var count = 0
        // One block after the other: the receipts of many are more than one answer has room for.
        for height in try await head...height() where height > head {
            let question = RPCRequest("eth_getBlockReceipts", .string(height.quantity))
            count += (try await results([question])[0].items ?? []).count {
                $0["to"]?.address == call.contract && $0["status"]?.text == "0x0"
            }
        }
        return count
    }
}
