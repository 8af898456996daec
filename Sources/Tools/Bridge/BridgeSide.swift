internal import Chain
internal import ChainClient
internal import Configuration
internal import Crypto
internal import Launcher
internal import Primitives
internal import SystemContracts

/// One of the two chains of a bridge, read through one of its nodes.
package struct BridgeSide: Sendable {
    package enum Role: String, CaseIterable, Sendable {
        case parent, child

        var opposite: Role { self == .parent ? .child : .parent }
    }

    package let role: Role
    /// JSON-RPC of the node.
    package let url: String
    let network: LocalNetwork
    let chain: ChainEnd

    package var chainID: UInt64 { chain.id }

    /// "the child chain (1338)"
    package var name: String { "the \(role.rawValue) chain (\(chainID))" }

    /// Connects to the first running node.
    init(_ role: Role, of network: LocalNetwork, key: AccountKey?) async throws(TestnetError) {
        guard let node = network.record.nodes.first(where: network.isRunning) else {
            throw .operation(
                "the \(role.rawValue) chain is not running", reason: "start it with \(network.command("up"))")
        }
        (self.role, self.network, url) = (role, network, node.url)
        chain = try await ChainEnd(RPCAddress(node.rpc), key: key)
    }

    func hasCode(at address: Address) async throws(TestnetError) -> Bool {
        let code = try await chain.results([RPCRequest("eth_getCode", .string(address.hex), "latest")])[0]
        return try !ChainEnd.bytes(code).isEmpty
    }

    /// The first result of a view function. Nil if the contract has no code, reverts or returns another type, as tokens
    /// do for the optional functions of their standard.
    func view<Value: ABICodable>(
        _ contract: Address, _ signature: String, _ arguments: any ABICodable..., as type: Value.Type
    ) async throws(TestnetError) -> Value? {
        try await view(contract, encodedCall(signature, arguments.map(\.abiValue)), as: type)
    }

    func view<Value: ABICodable>(
        _ contract: Address, _ input: Bytes, as type: Value.Type
    ) async throws(TestnetError) -> Value? {
        let output: Bytes
        do throws(TestnetError) {
            output = try await chain.ask(contract, input)
        } catch {
            guard !error.isSilence else { throw error }
            return nil
        }
        return try? Value(answer: output)
    }

    /// The address that the bridge has stored under `token` in its mapping `twins` or `originals`; nil if there is none.
    func counterpart(of token: Address, in mapping: String, of bridge: Address) async throws(TestnetError) -> Address? {
        let found = try await view(bridge, "\(mapping)(address)", token, as: Address.self)
        return found == .zero ? nil : found
    }

    /// How many messages the chain has sent to a neighbor. If this node reports fewer than `expected`, it may only be
    /// behind, so the other nodes are asked too.
    func messagesSent(to neighbor: UInt64, expected: UInt64) async throws(TestnetError) -> UInt64 {
        var sent = try await chain.letters(to: neighbor).sent
        for node in network.record.nodes where sent < expected && network.isRunning(node) {
            sent = max(sent, try await ChainEnd(RPCAddress(node.rpc)).letters(to: neighbor).sent)
        }
        return sent
    }

    /// Sends a transaction and waits for its receipt.
    @discardableResult
    func send(_ input: Bytes, to contract: Address, from sender: Address) async throws(TestnetError) -> JSONTree {
        do throws(TestnetError) {
            return try await chain.send(input, to: contract)
        } catch {
            throw try await explained(error, payer: sender)
        }
    }

    /// Adds the account's balance and the faucet command to a node's "insufficient funds".
    func explained(_ error: TestnetError, payer: Address) async throws(TestnetError) -> TestnetError {
        guard error.description.contains("insufficient funds") else { return error }
        return cannotPay(payer, balance: try await chain.balance(of: payer))
    }

    /// - Throws: If the chain charges fees and `account` has no KLAY at all.
    func requireGasMoney(_ account: Address) async throws(TestnetError) {
        guard try await chain.balance(of: account).isZero else { return }
        let block = try await chain.results([RPCRequest("eth_getBlockByNumber", "latest", false)])[0]
        guard block["baseFeePerGas"]?.unsigned == 0 else { throw cannotPay(account, balance: 0) }
    }

    func cannotPay(_ account: Address, balance: UInt256) -> TestnetError {
        .operation(
            "\(account.checksummed) cannot pay for gas on \(name)",
            reason: "it has \(balance.formattedKLAY) there. Fund it with "
                + network.command("fund \(account.checksummed) 1"))
    }
}
