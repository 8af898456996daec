import Chain
import ChainAccess
import ChainClient
import Configuration
import EconomyContracts
import JSON
import Launcher
import NodeAPI
import Primitives

/// A drill that somebody orders, from the order to the last moment at which rangers can show that they had flagged it.
struct FireDrill: Sendable {
    private let network: any NetworkView

    init(_ network: any NetworkView) { self.network = network }

    struct Result: Sendable {
        let rangers: [String]
        var isFlagged: Bool { !rangers.isEmpty }
        let text: String
    }

    /// How long no new block may come.
    private static let patience = Duration.seconds(60)

    /// - Parameters:
    ///   - name: The member that holds it; nil: the first that runs.
    ///   - report: Told what is going on.
    func run(by name: String?, report: @Sendable (String) -> Void) async throws(TestnetError) -> Result {
        guard let economy = try network.rules().economy else {
            throw .operation(
                "drills require a chain with an economy",
                reason:
                    "this chain has none. To create one that does: \(Invocation.testnet("up --economy --dir other"))")
        }
        let member = try name.map { (name) throws(TestnetError) in try network.record.node(name) }
        guard let author = member ?? network.reachable(network.record.council).first else {
            throw network.unavailable("the council", network.record.council)
        }
        try network.requireReachable(author)
        let chain = network.chainClient(preferring: author)
        let start = try await onChain { () throws(ChainError) in try await chain.height() }
        try await network.requestDrill(from: author)
        var notice = WaitNotice(chain)
        report("\(author.name) will send an invalid block to the rangers")
        var (patience, opened) = (
            Patience(Self.patience, from: ContinuousClock.now), (at: Height(0), block: Hash32.zero)
        )
        while true {
            let (head, events) = try await onChain { () throws(ChainError) in
                (try await chain.height(), try await chain.economyEvents(from: start + 1))
            }
            for case (let height, .drillOpened(_, let number, let block)) in events where opened.at == 0 {
                opened = (height, block)
                report("\(author.name) revealed in block \(height) that its block \(number) was a drill")
            }
            let rangers = events.compactMap { entry -> Address? in
                guard case .drillFlagged(let ranger, opened.block) = entry.event else { return nil }
                return ranger
            }
            if opened.at > 0, head > opened.at + 2 * economy.claimDelay { return result(rangers) }
            // The time that it may have to wait for its last one, two turns of everybody, and the time to open it.
            let last =
                start + Drill.pauseMax(economy) + 2 * Height(network.record.council.count)
                + 8 * economy.claimDelay
            guard opened.at > 0 || head <= last else {
                return Result(
                    rangers: [],
                    text: "\(author.name) did not complete the drill: it sent no block, or did not reveal it")
            }
            guard !Task.isCancelled else { throw .waitGivenUp }
            guard !patience.isOver("\(head)", at: ContinuousClock.now) else {
                throw .operation(
                    "the drill did not finish", reason: "the chain produced no block for \(Self.patience.text)")
            }
            await notice.waitForChange()
        }
    }

    private func result(_ rangers: [Address]) -> Result {
        let names = rangers.map { ranger in
            network.record.nodes.first { $0.rewardAddress == ranger }?.name ?? ranger.short
        }
        return Result(
            rangers: names.sorted(),
            text: rangers.isEmpty
                ? "No ranger flagged the block." : "Flagged by \(names.sorted().joined(separator: " and ")).")
    }
}

extension NetworkView {
    /// Makes this very validator schedule a drill, so there is no failover.
    func requestDrill(from validator: NodeRecord) async throws(TestnetError) {
        let client = client(validator)
        defer { client.close() }
        do throws(RPCClientError) { try await client.call(TestnetAPI.drill()) } catch {
            throw .unanswered(node: validator.name, error)
        }
    }
}
