import Chain
import ChainClient
import ChildChainService
import Configuration
import Crypto
import Launcher
import Logging
import NodeHost
import Primitives
import RPC
import Synchronization
import SystemContracts
import Validation

/// What a node does at the chain above its own: it goes on as the registry there says, and carries letters and commitments
/// where it has an account for that.
final class ParentLink: Sendable {
    let host: NodeContext
    let chain: ChainIdentity
    /// Nodes of both chains.
    let parent, child: RPCAddress
    let relayKey: AccountKey?
    /// Signs what the registry has decided, for peers that have not asked it yet.
    let decider: NodeKey?
    /// Where clients hear of what is wrong.
    private let problem = Mutex<String?>(nil)
    let log: Logger

    private static let interval = Duration.milliseconds(250)
    /// After something that failed.
    private static let failurePause = Duration.seconds(2)
    /// Blocks of this chain from one commitment to the next, where no letter waits.
    let period: Height = 10

    /// Nil if the node has no parent chain.
    init?(in node: NodeContext) throws {
        guard let url = node.settings.parentNode else { return nil }
        do throws(RPCAddressError) {
            parent = try RPCAddress(parsing: url)
        } catch {
            throw TestnetError.operation(
                "\"parentNode\" in the configuration is not a valid URL of a parent chain node",
                reason: error.readableDescription)
        }
        (host, chain, child, log) = (node, node.chain.genesis.identity, RPCAddress(node.settings.rpc), node.log)
        (relayKey, decider) = (try node.settings.relayKey.map { try AccountKey($0) }, node.settings.decider)
    }

    func run() async {
        var (relay, told): (Relay?, String) = (nil, "")
        // One after the other: any of them may be down.
        var (nodes, turn) = ([parent], 0)
        // It outlasts failures: the wait for a block must not begin anew whenever another relay was quicker.
        let gap = BlockGap()
        while !Task.isCancelled {
            var pause = Self.interval
            do throws(TestnetError) {
                if relay == nil {
                    let above = try await ChainEnd(nodes[turn % nodes.count], key: relayKey)
                    let known = await above.nodes()
                    if !known.isEmpty { nodes = known }
                    relay = try await Relay(
                        parent: above, child: try await ChainEnd(child, key: relayKey), period: period, gap: gap)
                }
                if let relay { try await step(relay) }
                told = ""
                problem.withLock { $0 = nil }
            } catch {
                // The parent is down, or another relay was quicker: once is enough for the same news.
                if told != error.description, !Task.isCancelled { log.warning("parent chain: \(error)") }
                (told, pause) = (error.description, Self.failurePause)
                problem.withLock { $0 = error.description }
                (relay, turn) = (nil, turn + 1)
            }
            // It fails only where this task is cancelled, which ends the loop.
            try? await Task.sleep(for: pause)
        }
    }

    private func step(_ relay: Relay) async throws(TestnetError) {
        let (identity, height) = (await host.eraIdentity(), try await relay.finalHeight())
        if let judged = try await relay.parent.standing(of: chain.chainID, at: height), judged.identity != identity {
            let verdict = try await relay.parent.verdict(on: chain.chainID, ending: identity, through: height)
            guard let next = verdict?.continuation else {
                throw .operation(
                    "the parent chain no longer accepts this chain's checkpoints",
                    reason: "this chain was rolled back without a decision by the parent chain")
            }
            log.warning("the parent chain rolls this chain back to block \(next.height)")
            let decision = decider.map { Decision(next, of: chain, by: [$0]) } ?? Decision(next, seals: [])
            return await host.rollBack(by: decision)
        }
        // Until somebody registers it, the chain stands alone.
        guard let standing = try await relay.parent.standing(of: chain.chainID) else { return }
        guard !standing.isFrozen else {
            throw .operation(
                "this chain is frozen because its whole council sealed an invalid block or withheld blocks",
                reason: "users can withdraw their funds with `firetower leave` (forced exit)")
        }
        if let frozen = try await relay.frozenAncestor() {
            throw .operation(
                "the ancestor chain \(frozen) is frozen", reason: "funds on this chain cannot be withdrawn")
        }
        if let missing = try await relay.missingBlock(), let block = try await relay.shownBlock(missing) {
            log.info("block \(missing) was published on the parent chain")
            await host.offer(block)
        }
        guard relayKey != nil else { return }
        for line in try await relay.step() { log.info("\(line)") }
    }
}

extension ParentLink: ParentService {
    /// Without what it may have of paths and passwords.
    var node: String { parent.description }
    var trouble: String? { problem.withLock { $0 } }
    var relayAccount: Address? { relayKey?.address }

    func committedHeight() async throws -> Height { try await ChainEnd(parent).committedHeight(of: chain.chainID) }
}
