internal import Chain
public import ChainClient
public import Crypto
public import Primitives
internal import SystemContracts

/// A solver or a challenger (tasks.md).
///
/// All that it knows it reads from the chain or computes again, so it may be killed at any time. One loop looks and sends,
/// and waits neither for a block nor for a computation.
public struct CourtParty: Sendable {
    public struct Solving: Sendable {
        let rewardMin: UInt256
        /// Given the steps of a run, the first that it lies about; nil for an honest solver.
        let lieAt: (@Sendable (UInt64) -> UInt64)?

        public init(rewardMin: UInt256, lieAt: (@Sendable (UInt64) -> UInt64)?) {
            (self.rewardMin, self.lieAt) = (rewardMin, lieAt)
        }
    }

    /// Why `work` returned.
    enum Ending: Sendable {
        /// The only task is closed, and none of this party's deposits remains in its disputes.
        case settled
        /// The solver will not solve the only task, and no other solver has submitted a claim.
        case skipped(reason: String)
        case cancelled
    }

    /// Nil for a challenger.
    public var solving: Solving?
    /// Plays the textbook game with so many parts a round; nil: has the court replay as soon as that fits a transaction.
    public var parts: UInt64?
    /// Longer runs are left to others.
    public var stepsMax: UInt64 = stepsMaxUsual
    /// If set, it ignores all other tasks and their claims.
    var onlyTask: UInt64?
    var format = ResultFormat.hex
    let account: Address
    let tell, complain: @Sendable (String) -> Void
    private let nodes: [RPCAddress]
    private let key: AccountKey

    /// Some seconds of one core.
    public static let stepsMaxUsual: UInt64 = 1_000_000_000
    private static let interval = Duration.milliseconds(100)
    private static let intervalInDispute = Duration.milliseconds(20)
    private static let failurePause = Duration.milliseconds(250)
    /// Without an answer or a new block for so long it turns to the next node: this one may be cut off while a window runs.
    private static let patience = Duration.seconds(5)

    /// - Parameters:
    ///   - nodes: Of one chain.
    ///   - tell: Is given a line for each deed.
    public init(
        _ nodes: [RPCAddress], key: AccountKey, tell: @escaping @Sendable (String) -> Void,
        complain: @escaping @Sendable (String) -> Void
    ) {
        (self.nodes, self.key, account, self.tell, self.complain) = (nodes, key, key.address, tell, complain)
    }

    /// Works until it is cancelled.
    ///
    /// - Throws: Only at the start: where no node answers, or the chain has no court.
    public func run() async throws(TestnetError) { _ = try await work() }

    /// The same as `run`, which with `onlyTask` also returns when there is nothing left to do.
    func work() async throws(TestnetError) -> Ending {
        let first = try await ChainEnd.atCourt(nodes, key: key)
        let balance = try await first.balance(of: account)
        let subject = onlyTask.map { "task \($0)" } ?? (solving == nil ? "claims" : "tasks")
        tell("watching \(subject) on chain \(first.id) as \(account) (balance \(balance.formattedKLAY))")
        var (sitting, turn) = (CourtSitting(self), nodes.firstIndex(of: first.client.address) ?? 0)
        var told = [String?](repeating: nil, count: nodes.count)
        while !Task.isCancelled {
            do throws(TestnetError) {
                let market = try TaskMarket(at: try await ChainEnd(nodes[turn], key: key, timeout: Self.patience))
                var lastNews = ContinuousClock.now
                while !Task.isCancelled, ContinuousClock.now < lastNews + Self.patience {
                    if try await catchUp(&sitting, market) { lastNews = .now }
                    try await sitting.act(on: market)
                    if let ending = sitting.ending { return ending }
                    told[turn] = nil
                    await pause(sitting.isThinking ? Self.intervalInDispute : Self.interval)
                }
            } catch {
                if told[turn] != error.description, !Task.isCancelled { complain(error.description) }
                told[turn] = error.description
                await pause(Self.failurePause)
            }
            turn = (turn + 1) % nodes.count
        }
        return .cancelled
    }

    /// - Returns: Whether there is a new block.
    private func catchUp(_ sitting: inout CourtSitting, _ market: TaskMarket) async throws(TestnetError) -> Bool {
        guard let tip = try await market.end.tip(), tip != sitting.tip else { return false }
        if let known = sitting.tip, try await market.end.tip(at: known.height) != known {
            // The numbers of moves and tasks are given anew then.
            tell(
                "reloading all state: block \(known.height) at \(market.end.client.endpoint) was rolled back"
            )
            sitting = CourtSitting(self)
        }
        sitting.tip = tip
        return true
    }
}

/// All that a party has in mind, which holds for as long as the chain only grows.
private final class CourtSitting {
    var tip: ChainTip?
    /// The block that docket and desks are up to.
    private var read: ChainTip?
    private var docket = OpenDocket()
    private let tray: DeedTray
    private let disputes: DisputeDesk
    private let solver: SolverDesk?
    private let party: CourtParty
    /// The party's only task as of the block that was read last, and every claim that was seen for it.
    private var task: MarketTask?
    private var claims: Set<UInt64> = []

    init(_ party: CourtParty) {
        self.party = party
        let shelf = ProgramShelf()
        (tray, disputes) = (DeedTray(for: party), DisputeDesk(for: party, shelf))
        solver = party.solving.map { SolverDesk(for: party, $0, shelf) }
    }

    var isThinking: Bool { disputes.choreCount > 0 }

    /// The undecided moves that concern this party.
    private var moves: [DocketEntry] {
        party.onlyTask == nil ? docket.entries : docket.entries.filter { claims.contains($0.move.root) }
    }

    /// Nil while there is work left, and always for a party that works on all tasks.
    var ending: CourtParty.Ending? {
        guard let task, tray.isEmpty, !moves.contains(where: { $0.move.owner == party.account }) else { return nil }
        if task.isClosed { return .settled }
        guard task.claim == 0, let reason = solver?.reason(forSkipping: task.id) else { return nil }
        return .skipped(reason: reason)
    }

    func act(on market: TaskMarket) async throws(TestnetError) {
        guard let tip else { return }
        if read != tip {
            try await docket.read(from: market.end, at: tip.height)
            if let id = party.onlyTask, try await market.count(at: tip.height) >= id {
                task = try await market.tasks([id], at: tip.height).first
                if let task { claims.insert(task.claim) }
            }
            let done = try await tray.collect(from: market.end, at: tip)
            disputes.take(moves, after: done)
            solver?.forget(done)
            try await solver?.read(market, docket, at: tip.height)
            read = tip
        }
        let replies = try await disputes.deeds(by: market.end, at: tip.height)
        let others = try await solver?.deeds(on: market, tray, at: tip.height) ?? []
        try await tray.send(replies, then: others, by: market.end, at: tip)
    }
}

extension CourtParty {
    /// What a ranger that challenges is given for deposits and gas.
    static let rangersPurse: UInt256 = UInt64(1_000).klay

    /// The account of a ranger that challenges. It follows from the node's key, so there is no further secret to keep.
    public static func account(ofRanger key: NodeKey) throws(TestnetError) -> AccountKey {
        do { return try AccountKey(keccak256(Bytes("firetower/challenger".utf8) + key.secret.bytes)) } catch {
            throw .operation("cannot derive the challenger's account", reason: "\(error)")
        }
    }
}
