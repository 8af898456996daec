internal import Chain
internal import ChainClient
internal import Configuration
internal import Primitives
internal import SystemContracts

/// A drill that somebody orders, from the order to the last moment at which rangers can show that they had flagged it.
public struct FireDrill: Sendable {
    private let network: LocalNetwork

    public init(_ network: LocalNetwork) { self.network = network }

    public struct Result: Sendable {
        public let isFlagged: Bool
        public let text: String
    }

    private static let interval = Duration.milliseconds(100)
    /// How long no new block may come.
    private static let patience = Duration.seconds(60)

    /// - Parameters:
    ///   - name: The member that holds it; nil: the first that runs.
    ///   - report: Told what is going on.
    public func run(by name: String?, report: @Sendable (String) -> Void) async throws(TestnetError) -> Result {
        guard let economy = try network.genesis().rules.economy else {
            throw .operation(
                "drills require a chain with an economy",
                reason:
                    "this chain has none. To create one that does: \(Invocation.testnet("up --economy --dir other"))")
        }
        let member = try name.map { (name) throws(TestnetError) in try network.record.node(name) }
        guard let author = member ?? network.record.council.first(where: { network.isRunning($0) }) else {
            throw network.isDown
        }
        guard network.isRunning(author) else { throw .notRunning(node: author.name) }
        let client = network.client(author)
        defer { client.close() }
        let ask = LoadAccounts(network: network, client: client)
        let start =
            try await ask.results([RPCRequest("eth_blockNumber"), RPCRequest("testnet_drill")])[0].number
            .asUInt64 ?? 0
        report("\(author.name) will send an invalid block to the rangers")
        var (patience, opened) = (
            Patience(Self.patience, from: ContinuousClock.now), (at: Height(0), block: Hash32.zero)
        )
        while true {
            let head = try await ask.results([RPCRequest("eth_blockNumber")])[0].number.asUInt64 ?? 0
            let events = try await ChainLogs(ask).events(from: start + 1)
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
                    isFlagged: false,
                    text: "\(author.name) did not complete the drill: it sent no block, or did not reveal it")
            }
            guard !Task.isCancelled else { throw .waitGivenUp }
            guard !patience.isOver("\(head)", at: ContinuousClock.now) else {
                throw .operation(
                    "the drill did not finish", reason: "the chain produced no block for \(Self.patience.text)")
            }
            await pause(Self.interval)
        }
    }

    private func result(_ rangers: [Address]) -> Result {
        let names = rangers.map { ranger in
            network.record.nodes.first { $0.rewardAddress == ranger }?.name ?? ranger.short
        }
        return Result(
            isFlagged: !rangers.isEmpty,
            text: rangers.isEmpty
                ? "No ranger flagged the block." : "Flagged by \(names.sorted().joined(separator: " and ")).")
    }
}
