internal import Chain
internal import ChainAccess
internal import ChainClient
package import Configuration
internal import JSON
internal import NodeAPI
internal import Primitives
internal import Validation

extension BlockPrefix {
    /// A full block of mainnet reads thousands of values, one after the other.
    private static let fetchTimeout: Duration = .seconds(600)

    /// Mines it as the first block of a new fork, and warns if its last transaction ends differently than on the origin.
    package func replay(on network: LocalNetwork, warn: (String) -> Void) async throws(TestnetError) {
        guard let last = transactions.last?.hash else { return }
        let receipt: ChainReceipt?
        do {
            try await mine(on: network)
            receipt = try await network.chainClient().request(EthAPI.receipt(last))
        } catch {
            throw TestnetError.operation(
                "failed to replay fork transaction prefix up to \(last)", reason: error.readableDescription)
        }
        guard receipt?.succeeded != succeeded || receipt?.gasUsed != gasUsed else { return }
        func outcome(_ succeeded: Bool, _ gas: Gas) -> String {
            "\(succeeded ? "succeeded" : "failed") with \(gas.grouped) gas"
        }
        let found: String = receipt.map { outcome($0.succeeded, $0.gasUsed) } ?? "no receipt"
        warn("transaction \(last) has \(found) on the fork, but \(outcome(succeeded, gasUsed)) on the origin")
    }

    private func mine(on network: LocalNetwork) async throws {
        let (chain, genesis): (ChainClient, Genesis) = (network.chainClient(), try network.genesis())
        let pinned: Height = genesis.height
        guard pinned == genesis.origin?.pin.number else {
            throw TestnetError.operation(
                "the state file has later blocks", reason: "continue it with --fork-block-number")
        }
        // With another hardfork, a header may lack some of the origin's fields.
        let changes: [Override.Change] = changes.filter { genesis.rules.problem(with: $0) == nil }
        try await chain.requestOnce(CheatCodeAPI.repeatCheatCodes([.miningMode(.byHand)]))
        // With a block time, the validators have already sealed empty blocks.
        if try await chain.height() > pinned { try await chain.requestOnce(ForkAPI.reset(pinned)) }
        try await chain.requestOnce(CheatCodeAPI.repeatCheatCodes([.miningMode(.byHand)] + changes))
        for node in network.record.nodes where node.role != .ranger {
            try await network.client(node, timeout: Self.fetchTimeout).call(
                ForkAPI.fixNextBlock(transactions.map(\.envelope)))
        }
        // A rollback of this block restores its cheat codes, so it must be the one that ends manual mining.
        try await chain.requestOnce(
            CheatCodeAPI.repeatCheatCodes([.miningMode(.configured), .mine(step: nil, run: 0)]))
        let isSealed: Bool = try await chain.wait(atMost: Self.fetchTimeout) { () throws(ChainError) in
            try await chain.height() > pinned
        }
        guard isSealed else {
            throw TestnetError.operation("block \(pinned + 1) is missing", reason: "the validators have not sealed it")
        }
        try await network.barrier()
        let sealed: [Hash32]? = try await chain.request(EthAPI.block(.height(pinned + 1)))?.transactions
        guard sealed == transactions.map(\.hash) else {
            throw TestnetError.operation(
                "block \(pinned + 1) differs",
                reason: "it has \(sealed?.count ?? 0) of \(transactions.count.counted("transaction"))")
        }
    }
}

extension LocalNetwork {
    /// Replays the block of a new fork up to `hash`, and records that. If that fails, it stops the nodes.
    func replay(_ prefix: BlockPrefix, upTo hash: Hash32, _ report: (String) -> Void) async throws(TestnetError) {
        do throws(TestnetError) {
            try await prefix.replay(on: self) { report("Warning: \($0)") }
            try configured { () throws(ConfigurationError) in
                var settings: ForkSettings = try .init(file: folder.originPath)
                settings.replayedTransaction = hash
                try settings.write(to: folder.originPath)
            }
        } catch {
            await stopAfterFailure(record.nodes, report)
            throw Task.isCancelled ? .interrupted(running: runningNodes.map(\.name), directory: folder.path) : error
        }
        report("replayed \(prefix.transactions.count.counted("transaction")), up to \(hash)")
    }

    /// Throws unless this fork was started after the transaction.
    func requireReplayed(_ hash: Hash32) throws(TestnetError) {
        guard try storedForkSettings()?.replayedTransaction != hash else { return }
        throw .otherShape(directory: folder.path, difference: "a chain that does not start after transaction \(hash)")
    }
}
