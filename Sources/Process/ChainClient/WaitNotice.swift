public import ChainAccess
public import Primitives

/// Tells the user why a command is still waiting. A loop that waits for blocks calls `waitForChange` in every turn.
public struct WaitNotice: Sendable {
    /// Whose transactions the command waits for. Empty if it does not know.
    public var senders: [Address]
    /// The latest result of the diagnosis, for the message of a timeout.
    public private(set) var obstacle: InclusionObstacle?

    private let chain: ChainClient
    private var changes: ChainSubscription
    private let start: ContinuousClock.Instant = .now
    private var nextCheck: ContinuousClock.Instant = .now + checkInterval
    private var reported: (cause: InclusionObstacle.Cause, at: ContinuousClock.Instant)?

    private static let checkInterval: Duration = .seconds(1)
    /// What only the caller knows is usually over soon.
    private static let reasonDelay: Duration = .seconds(4)
    private static let repeatInterval: Duration = .seconds(20)

    public init(_ chain: ChainClient, senders: [Address] = []) {
        (self.chain, self.senders, changes) = (chain, senders, ChainSubscription(chain))
    }

    /// Whether `reportIfDue` would ask the nodes now.
    public var isDue: Bool { .now >= nextCheck }

    /// Returns after the chain's next change, or after a fraction of a second without one.
    public mutating func waitForChange(_ reason: String? = nil) async {
        await reportIfDue(reason)
        await changes.next()
    }

    /// - Parameters:
    ///   - reason: What the caller knows. It is reported if the chain shows no obstacle.
    ///   - isUnsent: Whether that reason keeps the transaction out of the pool, where no censor can ignore it.
    public mutating func reportIfDue(_ reason: String? = nil, isUnsent: Bool = false) async {
        guard isDue else { return }
        var found: InclusionObstacle? = await chain.obstacle(for: senders)
        if isUnsent, found?.cause == .censored { found = nil }
        // Cancellation makes the requests of the diagnosis fail, which says nothing about the nodes.
        guard !Task.isCancelled else { return }
        let known: InclusionObstacle? = found ?? reason.map { InclusionObstacle(.other, $0) }
        (obstacle, nextCheck) = (known, .now + Self.checkInterval)
        guard let known, known.cause != .other || .now - start >= Self.reasonDelay else { return }
        if let reported, reported.cause == known.cause, .now - reported.at < Self.repeatInterval { return }
        reported = (known.cause, .now)
        chain.options.reportWait("waiting for a block on chain \(chain.chainID): \(known)")
    }
}
