internal import Chain
internal import ChainClient
internal import Configuration
public import Primitives

extension LocalNetwork {
    /// Gives `address` so much peb more: new money where the chain is for development, else that of the funded accounts.
    ///
    /// - Returns: What it has then.
    public func fund(_ address: Address, with amount: UInt256) async throws(TestnetError) -> UInt256 {
        guard let node = record.nodes.first(where: { isRunning($0) }) else {
            throw .operation(
                "cannot fund \(address)", reason: "no node is running; start the network with \(command("up"))")
        }
        let client = client(node, timeout: .seconds(30))
        defer { client.close() }
        let accounts = LoadAccounts(network: self, client: client)
        if try genesis().rules.isForDevelopment {
            _ = try await accounts.results([
                RPCRequest("anvil_addBalance", .string(address.hex), .string(amount.quantity))
            ])
        } else {
            try await accounts.transfer(amount, to: address)
        }
        let balance = try await accounts.results([RPCRequest("eth_getBalance", .string(address.hex), "latest")])[0]
        return balance.text.flatMap { try? UInt256(hex: $0) } ?? 0
    }
}

extension LoadAccounts {
    private static let deadline = Duration.seconds(30)

    /// Sends `amount` peb from a funded account, and returns once it has arrived.
    fileprivate func transfer(_ amount: UInt256, to address: Address) async throws(TestnetError) {
        for hash in try await fund([(address, amount)]) {
            try await network.wait(
                within: Self.deadline, orSay: "\(hash.text ?? "the transfer") is still pending",
                "it was not included within \(Self.deadline.text); see \(network.command("status"))"
            ) { () async throws(TestnetError) in
                try await !results([RPCRequest("eth_getTransactionReceipt", hash)])[0].isNull
            }
        }
    }
}
