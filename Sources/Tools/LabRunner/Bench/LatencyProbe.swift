internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Crypto
internal import JSON
internal import Launcher
internal import Load
internal import NodeAPI
internal import Primitives
internal import Waiting

/// One transfer after another: how long from sending it at one node until its receipt is there.
struct LatencyProbe {
    let network: LocalNetwork
    let from: NodeRecord
    /// Is asked for the receipt again and again; nil: `from` answers the sending with it (EIP-7966).
    let to: NodeRecord?

    private static let deadline = Duration.seconds(30)
    /// The fee cap as a multiple of the base fee, so that no probe needs repricing.
    private static let feeRoom: UInt256 = 1_000

    /// Sends `count` transfers from the first development account and waits for each.
    ///
    /// It signs them itself: the reads that a `TransactionSender` makes before it submits would be measured too.
    func run(count: Int) async throws(TestnetError) -> Percentiles {
        guard let key = try network.developmentKeys().first else {
            throw .operation("cannot measure latency", reason: "the network has no development accounts")
        }
        let (sender, receiver) = (client(of: from), to.map(client))
        return try await onChain { () throws(ChainError) in
            let level = try await sender.fees()
            let fees = FeePolicy.withCap(atLeast: level.baseFee * Self.feeRoom).offer(at: level, balance: .max)
            let first = try await sender.nonce(of: key.address, at: .pending)
            var durations: [Duration] = []
            for nonce in first..<first + UInt64(count) {
                let content = Transaction.Content(
                    ContractCall(to: key.address, value: 1), chainID: sender.chainID, nonce: nonce,
                    gasLimit: GasAllowance.transfer.execution, fees: fees)
                durations.append(try await probe(.signed(content, by: key), sender, receiver))
            }
            return Percentiles(durations)
        }
    }

    /// Without failover, because the path between two given nodes is measured.
    private func client(of node: NodeRecord) -> ChainClient {
        ChainClient([RPCAddress(node.rpc)], chainID: network.record.chainID)
    }

    private func probe(
        _ transfer: Transaction, _ sender: ChainClient, _ receiver: ChainClient?
    ) async throws(ChainError) -> Duration {
        let clock = ContinuousClock()
        let start = clock.now
        guard let receiver else {
            _ = try await sender.request(EthAPI.sendRawTransactionSync(transfer.envelope, nil))
            return clock.now - start
        }
        try await sender.submit(transfer)
        // One call per poll: `receipt(of:)` sends five.
        while try await receiver.request(EthAPI.receipt(transfer.hash)) == nil {
            guard !Task.isCancelled else { throw .cancelled }
            guard clock.now - start < Self.deadline else {
                throw .failed(
                    "cannot measure latency", reason: "no block included a transfer within \(Self.deadline.text)")
            }
            await pause(.microseconds(500))
        }
        return clock.now - start
    }
}
