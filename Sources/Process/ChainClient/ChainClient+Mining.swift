package import Chain
package import ChainAccess
import Incidents
import JSON
import NodeAPI
import Primitives
import Waiting

/// When a chain produces blocks.
package enum MiningMode: Sendable {
    case timed, automine, manual

    package init(_ rhythm: ChainClock.Rhythm) {
        self =
            switch rhythm {
            case .onDemand: .automine
            case .byHand: .manual
            default: .timed
            }
    }
}

// With automine, a period that is counted in blocks never ends by itself. A command that waits for one mines it.
extension ChainClient {
    /// The default block time. Agents that no barrier knows then have as long to respond as on a default network.
    package static let miningInterval: Duration = .seconds(1)
    private static let probeTimeout: Duration = .seconds(5)

    package func miningMode() async throws(ChainError) -> MiningMode {
        MiningMode(try await request(CouncilAPI.status()).clock.rhythm)
    }

    /// Runs `work`, and meanwhile mines blocks if the root of this chain's tree produces them only for transactions.
    /// Manual mining is left to the user, because a block would include the transactions that a test holds back.
    package func mining<Value, Failure: Error>(
        every interval: Duration = miningInterval, during work: () async throws(Failure) -> Value
    ) async throws(Failure) -> Value {
        let miner: Task<Void, Never> = Task {
            var reported: ChainError?
            var seen: Height?
            // The interval is the rate of blocks, not a wait for something to happen.
            while await Poll(every: interval).next() {
                guard let failure = await mineIfIdle(since: &seen) else { continue }
                guard failure != reported, !Task.isCancelled else { continue }
                reported = failure
                options.reportWait("cannot mine a block: \(failure)")
            }
        }
        defer { miner.cancel() }
        return try await work()
    }

    /// Whether the chain makes no empty blocks, or hardly any, although it does make blocks for transactions.
    package func waitsForTransactions() async throws(ChainError) -> Bool {
        let mode: MiningMode = try await miningMode()
        return mode == .automine || (mode == .timed && options.hasLongIdlePeriod())
    }

    /// Mines nothing if another block has come meanwhile, so that concurrent commands do not shorten a challenge period.
    ///
    /// - Parameter seen: The height at the end of the previous call.
    /// - Returns: Why a block that is needed was not mined.
    private func mineIfIdle(since seen: inout Height?) async -> ChainError? {
        do throws(ChainError) {
            let root: ChainClient = try await root()
            guard try await root.waitsForTransactions() else { return nil }
            let height: Height = try await root.height()
            let isIdle: Bool = seen == nil || seen == height
            seen = height
            guard isIdle else { return nil }
            if let failure = await root.requestBlock() { return failure }
            seen = height + 1
            return nil
        } catch {
            // The waiting command reports an outage itself, and another kind of server has no mining mode.
            return error.isUnavailable || error.rejection == .unknownMethod ? nil : error
        }
    }

    /// Asks one node after another for a block.
    ///
    /// - Returns: The last failure if no node has mined one, as while the chain has halted or stalled.
    package func requestBlock() async -> ChainError? {
        var failure: ChainError = .failed("chain \(chainID) has halted", reason: "it has a proven fault")
        for address in addresses {
            let node: RPCClient = NodeSelector.client(address, timeout: options.timeout)
            let prober: RPCClient = NodeSelector.prober(address, timeout: Self.probeTimeout)
            defer { for client in [node, prober] { client.close() } }
            do throws(ChainError) {
                // A node that has halted would hold the request until its timeout.
                guard try await prober.cancellableResult(of: CouncilAPI.status()).stopped == nil else { continue }
                _ = try await node.cancellableResult(of: CheatCodeAPI.mine(nil))
                return nil
            } catch {
                failure = error
            }
        }
        return failure
    }

    /// What to tell a user who waits for a block. Nil unless mining is manual.
    func miningAdvice() async -> String? {
        do throws(ChainError) {
            let isManual: Bool = try await root().miningMode() == .manual
            return isManual ? "automine is off, so mine with `firetower mine` or a call such as evm_mine" : nil
        } catch {
            // The shards' router has no mining mode.
            return error.isUnavailable ? error.description : nil
        }
    }

    /// Only the root has cheat codes, and everything below it becomes final by its blocks.
    private func root() async throws(ChainError) -> ChainClient {
        var chain: ChainClient = self
        for _ in 0...ParentTerms.lineMax {
            guard let parent = try await chain.request(ChildChainAPI.parent()) else { break }
            guard let url = parent.nodeURL, let address = try? RPCAddress(parsing: url) else {
                throw .malformed("chain \(chain.chainID) reports no URL of its parent chain")
            }
            chain = ChainClient([route(toAncestor: address)], chainID: parent.chainID)
        }
        return chain
    }
}
