import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import Crypto
import Launcher
import Primitives

/// One of the two chains of a bridge, with a client of all its nodes.
struct BridgeSide: Sendable {
    enum Role: String, CaseIterable, Sendable {
        case parent, child

        var opposite: Role { self == .parent ? .child : .parent }
    }

    let role: Role
    /// The JSON-RPC URL of the first running node.
    let url: String
    let network: any NetworkView
    let chain: ChainClient

    var chainID: UInt64 { chain.chainID }

    /// "the child chain (1338)"
    var name: String { "the \(role.rawValue) chain (\(chainID))" }

    init(_ role: Role, of network: any NetworkView) throws(ChainError) {
        guard let node = network.reachableNodes.first else {
            let nodes: [NodeRecord] = network.record.nodes
            throw .failed(
                "the \(role.rawValue) chain \(network.unavailability(of: nodes))",
                reason: network.remedy(for: nodes))
        }
        (self.role, self.network, url) = (role, network, node.url)
        chain = network.chainClient(preferring: node)
    }

    func hasCode(at address: Address) async throws(ChainError) -> Bool {
        try await !chain.code(of: address, at: .latest).isEmpty
    }

    /// The result of a view function. Nil if the contract has no code, reverts or returns another type, as tokens do
    /// for the optional functions of their standard.
    func view<Input, Output>(
        _ method: ABIMethod<Input, Output>, _ input: Input, of contract: Address
    ) async throws(ChainError) -> Output? {
        do throws(ChainError) {
            return try await chain.read(method, input, of: contract)
        } catch {
            guard !error.isUnavailable else { throw error }
            return nil
        }
    }

    /// The address that the bridge has stored under `token` in its mapping `twins` or `originals`; nil if there is
    /// none.
    func counterpart(
        of token: Address, in mapping: ABIMethod<Address, Address>, of bridge: Address
    ) async throws(ChainError) -> Address? {
        let found = try await view(mapping, token, of: bridge)
        return found == .zero ? nil : found
    }

    /// The logs of a contract that start with `topics`, from block `first` to the head, oldest first.
    func logs(_ topics: [Hash32], of contract: Address, from first: Height) async throws(ChainError) -> [ChainLog] {
        let head = try await chain.height()
        guard first <= head else { return [] }
        return try await chain.allLogs(
            matching: LogQuery(contract: contract, topics: topics.map { [$0] }), in: first...head)
    }

    /// How many messages the chain has sent to a neighbor. If this node reports fewer than `expected`, it may only be
    /// behind, so the other nodes are asked too.
    func messagesSent(to neighbor: UInt64, expected: UInt64) async throws(ChainError) -> UInt64 {
        var sent = try await chain.messageCounts(with: neighbor).sent
        for node in network.reachableNodes where sent < expected {
            sent = max(
                sent, try await network.chainClient(of: node).messageCounts(with: neighbor).sent
            )
        }
        return sent
    }

    /// Sends a transaction and waits for its receipt.
    @discardableResult
    func send(_ input: Bytes, to contract: Address, from key: AccountKey) async throws(ChainError) -> ChainReceipt {
        do throws(ChainError) {
            return try await chain.send(ContractCall(to: contract, data: input), from: key)
        } catch {
            throw try await explained(error, payer: key.address)
        }
    }

    /// Adds the account's balance and the faucet command to a node's "insufficient funds".
    func explained(_ error: ChainError, payer: Address) async throws(ChainError) -> ChainError {
        if case .failed = error { try await requireGasMoney(payer) }
        guard error.rejection == .insufficientFunds else { return error }
        return cannotPay(payer, balance: try await chain.balance(of: payer))
    }

    /// - Throws: If the chain charges fees and `account` has no KLAY at all.
    func requireGasMoney(_ account: Address) async throws(ChainError) {
        guard try await chain.balance(of: account).isZero else { return }
        guard try await chain.head().baseFee.isZero else { throw cannotPay(account, balance: 0) }
    }

    func cannotPay(_ account: Address, balance: UInt256) -> ChainError {
        .failed(
            "\(account.checksummed) cannot pay for gas on \(name)",
            reason: "it has \(balance.formattedKLAY) there. Fund it with "
                + network.command("fund \(account.checksummed) 1"))
    }
}
