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

    /// Mines it as the first block of a new fork, and records that. It fails if a transaction has another status than
    /// on the origin, or uses another amount of gas.
    package func replay(on network: LocalNetwork, warn: (String) -> Void) async throws(TestnetError) {
        guard let last = entries.last?.original else { return }
        do {
            try await mine(on: network)
            let chain: ChainClient = network.chainClient()
            for entry in entries {
                let used: Gas = try await entry.checkedReceipt(on: chain).gasUsed
                // The gas of a deposit is free, and before Regolith its receipt shows the limit.
                if !entry.isDeposit, let original = entry.gasUsed, original != used {
                    let difference: String =
                        "transaction \(entry.original) has used \(used.grouped) gas on the fork, but \(original.grouped) on the origin"
                    guard allowsGasDifference else {
                        throw TestnetError.operation(
                            difference,
                            reason:
                                "the state differs from the origin's. Choose the origin's --hardfork, or accept that with --fork-allow-gas-difference"
                        )
                    }
                    warn(difference)
                }
            }
        } catch {
            throw TestnetError.operation(
                "failed to replay fork transaction prefix up to \(last)", reason: error.readableDescription)
        }
        try configured { () throws(ConfigurationError) in
            var settings: ForkSettings = try .init(file: network.folder.originPath)
            settings.replayedTransaction = last
            try settings.write(to: network.folder.originPath)
        }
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
        try await chain.requestOnce(CheatCodeAPI.repeatCheatCodes([.miningMode(.byHand)] + changes))
        for node in network.record.nodes where node.role != .ranger {
            try await network.client(node, timeout: Self.fetchTimeout).call(
                ForkAPI.fixNextBlock(transactions.map(\.envelope)))
        }
        // A rollback of this block restores its cheat codes, so it must be the one that ends manual mining.
        let mining: [Override.Change] = [.miningMode(.configured), .mine(step: nil, run: 0)]
        try await chain.requestOnce(CheatCodeAPI.repeatCheatCodes(mining + Self.undoing(changes, on: genesis)))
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

extension BlockPrefix.Entry {
    fileprivate func checkedReceipt(on chain: ChainClient) async throws -> ChainReceipt {
        guard let receipt = try await chain.request(EthAPI.receipt(transaction.hash)) else {
            throw TestnetError.operation("transaction \(original) is missing", reason: "the fork has no receipt for it")
        }
        guard succeeded == !receipt.succeeded else { return receipt }
        throw TestnetError.operation(
            "transaction \(original) has another status",
            reason: receipt.succeeded
                ? "it failed on the origin, but succeeded on the fork"
                : "it succeeded on the origin, but failed on the fork")
    }
}

extension NetworkFolder {
    var replayMarkerPath: String { "\(path)/\(BlockPrefix.markerName)" }

    /// Makes the nodes that start next wait at the pinned block, if there is something to replay.
    func holdFirstBlock(for prefix: BlockPrefix?) throws(TestnetError) {
        guard prefix?.entries.isEmpty == false else { return System.removeFile(replayMarkerPath) }
        try configured { () throws(ConfigurationError) in try SettingsFile.write([], to: replayMarkerPath) }
    }
}

extension LocalNetwork {
    /// Replays the block of a new fork up to `hash`, and deletes the network if that fails, because it has a state
    /// that nobody asked for.
    func replay(_ prefix: BlockPrefix, upTo hash: Hash32, _ report: (String) -> Void) async throws(TestnetError) {
        do throws(TestnetError) {
            try await prefix.replay(on: self) { report("Warning: \($0)") }
        } catch {
            await stopAfterFailure(record.nodes, report)
            guard !Task.isCancelled else {
                throw .interrupted(running: runningNodes.map(\.name), directory: folder.path)
            }
            do { try await folder.reset(report: report) } catch { report("could not delete the network: \(error)") }
            throw error
        }
        report("replayed \(prefix.entries.count.counted("transaction")), up to \(hash)")
    }

    /// Throws unless this fork was started after the transaction.
    func requireReplayed(_ hash: Hash32) throws(TestnetError) {
        guard try storedForkSettings()?.replayedTransaction != hash else { return }
        throw .otherShape(directory: folder.path, difference: "a chain that does not start after transaction \(hash)")
    }
}
