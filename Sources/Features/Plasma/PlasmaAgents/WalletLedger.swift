import ABI
import ChainAccess
package import OffChain
package import Primitives

/// What a wallet knows of the chain, all as of one block: every root, and the state of its own coins.
package struct WalletLedger: Sendable {
    package private(set) var now = ChainInstant(block: 0, second: 0)
    /// Of block 1 and the following ones.
    package private(set) var roots: [Hash32] = []
    /// The account's KLAY.
    package internal(set) var balance: UInt256 = 0
    package private(set) var isDeployed = false
    /// Coins that the chain does not have are left out.
    package private(set) var states: [CoinID: CoinState] = [:]
    /// By coin: who was paid.
    private(set) var payees: [CoinID: Address] = [:]
    private(set) var head: BlockSummary?

    /// All but the deposits, which are mostly of other people's coins.
    private static let topics: [Hash32] = [
        PlasmaABI.submitted.topic, PlasmaABI.checkpointed.topic, PlasmaABI.started.topic, PlasmaABI.challenged.topic,
        PlasmaABI.dismissed.topic, PlasmaABI.revealed.topic, PlasmaABI.refuted.topic, PlasmaABI.paid.topic,
    ]

    package var blockCount: UInt64 { UInt64(roots.count) }

    func root(of block: UInt64) -> Hash32? { block >= 1 && block <= blockCount ? roots[Int(block) - 1] : nil }

    /// If it throws, nothing has changed.
    ///
    /// - Returns: The events of the watched coins.
    mutating func read(
        _ update: ChainUpdate, watching coins: Set<CoinID>, _ contract: PlasmaContract,
        on chain: some ChainView
    ) async throws(ChainError) -> [PlasmaLog] {
        let (block, isFromStart) = (BlockID.height(update.head.height), update.isFromStart)
        var isDeployed: Bool = isDeployed && !isFromStart
        if !isDeployed { isDeployed = try await !chain.code(of: contract.address, at: block).isEmpty }
        var (newRoots, events): ([Hash32], [PlasmaLog]) = ([], [])
        try await chain.readLogs(
            matching: LogQuery(contract: contract.address, topics: [Self.topics]), in: update.committed
        ) {
            logs throws(ChainError) in
            for log in logs {
                let event = try PlasmaLog(log)
                if case .submitted(_, let root) = event { newRoots.append(root) }
                if let coin = event.coin, coins.contains(coin) { events.append(event) }
            }
            return true
        }
        let touched = Set(events.compactMap(\.coin))
        let stale: [CoinID] = coins.filter { isDeployed && (isFromStart || states[$0] == nil || touched.contains($0)) }
            .sorted()
        let fresh: [CoinState] = try await contract.states(of: stale, at: block, on: chain)

        try await chain.confirm(update.head)

        if isFromStart { self = WalletLedger() }
        (head, self.isDeployed) = (update.head, isDeployed)
        now = ChainInstant(block: update.head.height, second: update.head.timestamp)
        roots += newRoots
        for (coin, state) in zip(stale, fresh) where !state.amount.isZero { states[coin] = state }
        for case .paid(let coin, let claimant, _) in events { payees[coin] = claimant }
        return events
    }

    /// The state of any coin, as of the same block.
    func state(of coin: CoinID, _ contract: PlasmaContract, on chain: some ChainView) async throws(ChainError)
        -> CoinState?
    {
        guard let head, isDeployed else { return nil }
        let state = try await contract.states(of: [coin], at: .height(head.height), on: chain).first
        try await chain.confirm(head)
        return state
    }

    /// - Parameter state: Nil for a coin that is no longer watched, because its state would become stale.
    mutating func setState(of coin: CoinID, _ state: CoinState?) { states[coin] = state }
}
