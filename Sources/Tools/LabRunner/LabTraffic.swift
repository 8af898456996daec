internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Crypto
internal import JSON
internal import Lab
internal import Launcher
internal import Load
internal import NodeAPI
internal import Primitives
internal import Waiting

/// A few transactions in every block, so that there is something to spoil.
struct LabTraffic: Sendable {
    let network: any NetworkView
    let kind: Scenario.Traffic
    let notebook: LabNotebook
    /// Nil for several development accounts.
    var onlySender: Address?

    /// From each of these development accounts one transaction a turn.
    private static let senders = 4
    private static let turn = Duration.milliseconds(300)
    /// Short, so that a paused node does not hold up the traffic.
    private static let timeout = Duration.seconds(1)
    /// More than a run can use.
    private static let transfersEach = 10_000

    /// Sends until the task is cancelled. What goes wrong is told: a scenario with traffic needs it.
    func run() async {
        guard kind != .none else { return }
        do throws(TestnetError) {
            try await send()
        } catch {
            guard !Task.isCancelled else { return }
            notebook.tell { $0.trouble("traffic: \(error)") }
        }
    }

    private func send() async throws(TestnetError) {
        let setup = network.chainClient()
        let keys = try await Faucet(network, on: setup).usableKeys().dropFirst().prefix(Self.senders).filter {
            $0.address == onlySender ?? $0.address
        }
        var token: LoadToken?
        if kind == .token {
            token = try await LoadToken.deploy(
                for: keys.map(\.address), each: Self.transfersEach, in: network, on: setup)
        }
        let gas: Gas = (token == nil ? .funding : LoadToken.transferAllowance).limit(under: try network.rules())
        let chain = network.chainClient(timeout: Self.timeout)
        let validators = network.record.council.map { network.client($0, timeout: Self.timeout) }
        defer { for client in validators { client.close() } }
        var senders = keys.map { TransactionSender(key: $0) }
        repeat {
            for index in senders.indices {
                // Scenarios stop and partition nodes on purpose, so failures are expected. The next turn tries again.
                try? await submit(from: &senders[index], token, gas: gas, on: chain)
            }
            // The client's node may be cut off, so every validator gets the newest transactions directly.
            let calls = senders.compactMap(\.pending.last).map {
                EthAPI.sendRawTransaction($0.transaction.envelope).raw
            }
            // A validator may be stopped or cut off on purpose.
            for client in validators where !calls.isEmpty { _ = try? await client.batch(calls) }
        } while await Poll(every: Self.turn).next()
    }

    private func submit(
        from sender: inout TransactionSender, _ token: LoadToken?, gas: Gas, on chain: ChainClient
    ) async throws(ChainError) {
        _ = try await sender.update(on: chain)
        let receiver = LoadToken.receiver(for: sender.account)
        let call = token.map { ContractCall(to: $0.address, data: LoadToken.transfer(to: receiver)) }
        try await sender.submit(call ?? ContractCall(to: receiver, value: 1), gasLimit: gas, on: chain)
    }
}
