internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Primitives

/// Transactions of one account through one node, each waited for.
struct AccountSession: Sendable {
    let network: LocalNetwork
    let client: RPCClient
    let key: AccountKey

    var address: Address { key.address }

    /// How long a block may be away.
    private static let deadline = Duration.seconds(60)

    /// Calls a contract, and returns the receipt once the transaction is in a block.
    ///
    /// - Parameters:
    ///   - contract: nil: `data` makes a new one.
    ///   - value: In peb.
    ///   - gas: The limit; nil: what the node estimates. A call that would fail is refused then, with its reason.
    func send(
        _ data: Bytes, to contract: Address?, value: UInt256 = 0, gas: Gas? = nil
    ) async throws(TestnetError) -> JSONTree {
        var call: [String: JSONTree] = [
            "from": .string(address.hex), "data": .string(data.hex), "value": .string(value.quantity),
        ]
        if let contract { call["to"] = .string(contract.hex) }
        if let gas { call["gas"] = .string(UInt256(gas).quantity) }
        var questions = [
            RPCRequest("eth_getTransactionCount", .string(address.hex), "pending"), RPCRequest("eth_gasPrice"),
        ]
        if gas == nil { questions.append(RPCRequest("eth_estimateGas", .object(call))) }
        let answers = try await results(questions).map(\.number)
        let limit = gas ?? answers[2].asUInt64.map { $0 + $0 / 4 } ?? 0
        let transaction = Transaction.signed(
            Transaction.Content(
                chainID: network.record.chainID, nonce: answers[0].asUInt64 ?? 0,
                maxPriorityFeePerGas: LoadAccounts.tip,
                maxFeePerGas: answers[1] * 2 + LoadAccounts.tip, gasLimit: limit, to: contract, value: value, data: data
            ),
            by: key)
        let hash = try await results([RPCRequest("eth_sendRawTransaction", .string(transaction.envelope.hex))])[0]
        return try await receipt(of: hash)
    }

    private func receipt(of hash: JSONTree) async throws(TestnetError) -> JSONTree {
        var receipt = JSONTree.null
        try await network.wait(
            within: Self.deadline, orSay: "\(hash.text ?? "a transaction") is still pending",
            "no block included it within \(Self.deadline.text). Check the network: \(network.command("status"))"
        ) { () async throws(TestnetError) in
            receipt = try await results([RPCRequest("eth_getTransactionReceipt", hash)])[0]
            return !receipt.isNull
        }
        return receipt
    }

    /// What a view answers after the latest block, or after one of the past.
    func ask(_ contract: Address, _ data: Bytes, at block: JSONTree = "latest") async throws(TestnetError) -> Bytes {
        let call: JSONTree = ["to": .string(contract.hex), "data": .string(data.hex)]
        let answer = try await results([RPCRequest("eth_call", call, block)])[0]
        return answer.text.flatMap { try? Bytes(hex: $0) } ?? []
    }

    func balance(at block: JSONTree = "latest") async throws(TestnetError) -> UInt256 {
        try await results([RPCRequest("eth_getBalance", .string(address.hex), block)])[0].number
    }

    func results(_ calls: [RPCRequest]) async throws(TestnetError) -> [JSONTree] {
        try await LoadAccounts(network: network, client: client).results(calls)
    }
}

extension JSONTree {
    /// A quantity as JSON-RPC writes it; zero for anything else.
    var number: UInt256 { text.flatMap { try? UInt256(hex: $0) } ?? 0 }
}
