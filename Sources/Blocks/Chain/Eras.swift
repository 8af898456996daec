public import Primitives

/// The eras that a chain has gone through, as far as blocks of them are still in it.
public struct Eras: Hashable, Sendable {
    private struct Era: Hashable, Sendable {
        let decision: Decision
        let identity: ChainIdentity
    }

    /// What votes are signed for where no decision was taken yet.
    public let genesis: ChainIdentity
    /// Ascending by height and by number.
    private var begun: [Era] = []

    /// A chain that was never continued.
    public init(_ genesis: ChainIdentity) {
        self.genesis = genesis
    }

    /// The most that one chain has: each takes some hundred bytes.
    public static let countMax = 1 << 15

    public var decisions: [Decision] { begun.map(\.decision) }
    public var latestDecision: Decision? { begun.last?.decision }
    public var latest: RecoveryRecord? { latestDecision?.recovery }
    /// What votes about the next block are signed for.
    public var identity: ChainIdentity { begun.last?.identity ?? genesis }

    /// What votes about the block at `height` are signed for.
    public func identity(at height: Height) -> ChainIdentity {
        position(at: height).map { begun[$0].identity } ?? genesis
    }

    /// The decision by which the block at `height` came about; nil in the era of the genesis.
    public func decision(at height: Height) -> Decision? { position(at: height).map { begun[$0].decision } }

    /// What that decision says.
    public func recovery(at height: Height) -> RecoveryRecord? { decision(at: height)?.recovery }

    /// The decision that begins with the block at `height`, if one does.
    public func recovery(beginningAt height: Height) -> RecoveryRecord? {
        recovery(at: height).flatMap { $0.height + 1 == height ? $0 : nil }
    }

    private func position(at height: Height) -> Int? {
        guard let last = begun.last else { return nil }
        if last.decision.recovery.height < height { return begun.count - 1 }
        var (low, high) = (0, begun.count)
        while low < high {
            let middle = (low + high) / 2
            if begun[middle].decision.recovery.height < height { low = middle + 1 } else { high = middle }
        }
        return low > 0 ? low - 1 : nil
    }

    /// Whether `recovery` holds against what was decided last: by its number, or else by chance, so that all nodes
    /// agree.
    public func isOutdated(by recovery: RecoveryRecord) -> Bool {
        guard let latest else { return true }
        guard latest.era == recovery.era else { return latest.era < recovery.era }
        return identity.genesis < recovery.identity(of: genesis).genesis
    }

    /// What would follow the last decision.
    ///
    /// - Parameter decidedAt: In milliseconds since 1970.
    public func next(
        from height: Height, _ block: Hash32, _ council: Council, decidedAt: UInt64, keepsTransactions: Bool,
        invalidHeight: Height? = nil, commonHeight: Height? = nil
    ) -> RecoveryRecord {
        RecoveryRecord(
            era: (latest?.era ?? 0) + 1, height: height, block: block, council: council, decidedAt: decidedAt,
            keepsTransactions: keepsTransactions, previous: identity.genesis, invalidHeight: invalidHeight,
            commonHeight: commonHeight ?? (invalidHeight == nil ? fork(below: height) : nil))
    }

    /// The common height of a fork whose record a rollback to `height` erases, although it stays on the kept branch. A
    /// node that has missed both learns from the new record alone that it may be on the other branch.
    private func fork(below height: Height) -> Height? {
        begun.reversed().prefix { $0.decision.recovery.height >= height }
            .compactMap(\.decision.recovery.commonHeight).filter { $0 < height }.min()
    }

    /// The chain goes on by `decision`: what was decided about later blocks is forgotten with them.
    public mutating func begin(_ decision: Decision) {
        while let last = begun.last, last.decision.recovery.height >= decision.recovery.height {
            begun.removeLast()
        }
        begun.append(Era(decision: decision, identity: decision.recovery.identity(of: genesis)))
    }

    /// The highest block that a chain of these decisions shares with one of `others`, as far as hashes agree.
    ///
    /// - Parameters:
    ///   - head: The height of the chain of these decisions.
    ///   - hash: That of its block at a height of at most `head`.
    public func lastShared<Failure>(
        with others: Eras, head: Height, hash: (Height) throws(Failure) -> Hash32?
    ) throws(Failure) -> Height {
        // An identity is the hash of its record.
        var known: Int = 0
        while known < min(begun.count, others.begun.count), begun[known].identity == others.begun[known].identity {
            known += 1
        }
        // What was sealed by a decision that the others do not have is not theirs, however low it is.
        let shared = known < begun.count ? min(head, begun[known].decision.recovery.height) : head
        guard known < others.begun.count else { return shared }
        for decision in others.begun[...known].reversed().lazy.map(\.decision.recovery) {
            // A node that is behind keeps its blocks, unless they may be on the other branch of a fork.
            if decision.height > shared { return min(shared, decision.commonHeight ?? shared) }
            if try hash(decision.height) == decision.block { return decision.height }
            if let common = decision.commonHeight { return common }
        }
        return 0
    }

    /// The one era that evidence names.
    public static func only(_ recovery: RecoveryRecord?, of genesis: ChainIdentity) -> Eras {
        var eras = Eras(genesis)
        if let recovery { eras.begin(Decision(recovery, seals: [])) }
        return eras
    }
}
