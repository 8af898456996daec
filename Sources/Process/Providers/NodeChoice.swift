package import Primitives

/// Decides which of several nodes gets the requests of a client or of the gateway. Time comes as `now`.
package struct NodeChoice: Sendable {
    package struct Member: Sendable {
        /// A ranger, which never serves an invalid block.
        let isPreferred: Bool
        /// A hosted provider. Its chain never gets shorter, but some of its servers lag.
        package let isHosted: Bool
        /// Nil if it has not responded.
        package fileprivate(set) var health: NodeHealth?
        /// Nil until it was asked. Zero if it does not tell, as some pruned nodes do not.
        fileprivate var genesis: Hash32?
        /// Whether the latest probe that it answered has shown another chain id.
        fileprivate var isRejected: Bool = false
        /// The era of the latest probe that it answered.
        fileprivate var era: UInt64 = 0
        /// Where it has last halted at a proven fault. This is kept while the node is down, and after the recovery.
        fileprivate var fault: NodeHealth?
        /// It has asked to be left alone until then.
        package fileprivate(set) var restsUntil: Duration = .zero

        package init(isPreferred: Bool = false, isHosted: Bool = false) {
            (self.isPreferred, self.isHosted) = (isPreferred, isHosted)
        }

        fileprivate mutating func note(_ health: NodeHealth) {
            (era, isRejected) = (health.era, false)
            if health.hasProvenFault {
                fault = health
            } else if let known = fault, health.era <= known.era, health.height > known.height {
                // It has passed the fault's height without a recovery, so the network was replaced.
                fault = nil
            }
        }
    }

    package static let distrustReason: String =
        "the chain has a proven fault, and no node that has halted at it or recovered from it responds"

    package var members: [Member]
    package private(set) var current: Int
    /// Whether `current` must not be used until `choose` has succeeded.
    package private(set) var hasFailed: Bool
    /// The furthest that clients may have seen. Only a rollback lowers it.
    package private(set) var seen: NodeHealth?
    /// The latest probe of the member that served. Unlike other responses, a probe shows whose chain a height is from.
    private var confirmed: NodeHealth?
    /// The member whose response has last raised `seen`.
    private var lastSource: Int?
    /// Counts `observe`, so that a probe that a response has overtaken does not look like a rollback.
    package private(set) var observations: UInt64 = 0
    /// The furthest node after the failure. The failed one may have served its blocks without any response showing it.
    private var target: NodeHealth?
    private var detector: StallDetector = StallDetector()
    private let keepsChain: Bool

    /// - Parameter keepsChain: Whether each node must have the genesis of the one before, and all blocks that were seen.
    package init(_ members: [Member], current: Int = 0, keepsChain: Bool) {
        (self.members, self.current, self.keepsChain) = (members, current, keepsChain)
        hasFailed = keepsChain && members.count > 1
    }

    /// Whether the next probe of this member has to ask for its genesis, and for that of the current one.
    package func needsGenesis(of index: Int) -> Bool {
        keepsChain && (members[index].genesis == nil || members[index].health == nil || !hasSameChain(index))
    }

    package func hasSameChain(_ index: Int) -> Bool {
        guard let own = members[index].genesis, let served = members[current].genesis else { return true }
        return own == served || own == .zero || served == .zero
    }

    /// The latest era in which a member has halted at a proven fault, even if that member is down now.
    package var faultEra: UInt64? { members.indices.filter(hasSameChain).compactMap { members[$0].fault?.era }.max() }

    /// Whether a fault was proven, and no member has shown a later era.
    package var awaitsRecovery: Bool {
        guard let era = faultEra else { return false }
        return !members.indices.contains { hasSameChain($0) && members[$0].era > era }
    }

    /// Whether the member may serve forged state. The signers of a proven fault continue while honest nodes halt, so a
    /// member that was not seen to halt is used again only in a later era.
    package func isDistrusted(_ index: Int) -> Bool {
        guard let era = faultEra else { return false }
        return members[index].era <= era && members[index].fault?.era != era
    }

    /// Takes the result of a probe that began when `observations` was `before`.
    package mutating func record(_ health: NodeHealth?, genesis: Hash32? = nil, of index: Int, before: UInt64) {
        // The first member that responds decides which chain is served.
        if genesis != nil, members[current].genesis == nil { current = index }
        // The network behind the address was reset.
        if let genesis, members[index].genesis.map({ $0 != genesis }) == true {
            members[index].fault = nil
            if index == current { seen = nil }
        }
        (members[index].health, members[index].genesis) = (health, genesis ?? members[index].genesis)
        if let health { members[index].note(health) }
        if keepsChain, isDistrusted(current) { hasFailed = true }
        guard keepsChain, index == current, !hasFailed, let health else { return }
        confirmed = health
        let isRollback: Bool = observations == before && !members[index].isHosted
        if isRollback || seen.map(health.isAhead) ?? true { seen = health }
    }

    /// The member's address leads to another chain now, whose heights its latest responses may have shown.
    package mutating func reject(_ index: Int) {
        if index == lastSource, let confirmed, seen?.isAhead(of: confirmed) == true { seen = confirmed }
        (members[index].health, members[index].isRejected) = (nil, true)
    }

    /// A response of this member has shown a block to a client.
    package mutating func observe(_ height: Height, at index: Int) {
        observations += 1
        guard !members[index].isRejected, let known = seen, height > known.height else { return }
        (seen, lastSource) = (NodeHealth(era: known.era, height: height), index)
        // The response was under way during a change of node.
        if index != current { hasFailed = true }
    }

    package mutating func fail(_ index: Int) {
        members[index].health = nil
        if index == current, members.count > 1 { hasFailed = true }
    }

    package mutating func rest(_ index: Int, until end: Duration) { members[index].restsUntil = end }

    /// Why the current member should be left, after a probe of all. Nil to stay.
    package mutating func review(at now: Duration) -> String? {
        guard let own = members[current].health else { return "it does not respond" }
        let others: [NodeHealth] = usable(among: Array(members.indices)).compactMap { members[$0].health }
        let isStalled: Bool = detector.isStalled(own, at: now)
        guard let better = NodeHealth.best(of: others, toReplace: own).map({ others[$0] }) else {
            // The time without blocks on an idle chain is no stall, even if another node gets the next block first.
            detector = StallDetector()
            return nil
        }
        if better.hasProvenFault { return "another node has stopped at a proven fault" }
        return isStalled ? "it has stalled at block \(own.height)" : nil
    }

    private func usable(among indices: [Int]) -> [Int] { indices.filter { hasSameChain($0) && !isDistrusted($0) } }

    /// Changes to the first of these members that is far enough, by their latest probes. Returns false if none is.
    ///
    /// - Parameter waitsForPreferred: Whether it rather takes none than leave out a preferred member that lags.
    package mutating func choose(among indices: [Int], at now: Duration, waitsForPreferred: Bool = false) -> Bool {
        let found: [(index: Int, health: NodeHealth)] = usable(among: indices).compactMap { index in
            // The last probe of one that throttles may be from before a reorganization.
            members[index].health.flatMap { index == current || members[index].restsUntil <= now ? (index, $0) : nil }
        }
        guard let best = NodeHealth.best(of: found.map(\.health), toReplace: nil).map({ found[$0].health }) else {
            return false
        }
        let target: NodeHealth = self.target.flatMap { $0.isAhead(of: best) ? nil : $0 } ?? best
        self.target = hasFailed ? target : nil
        let eligible: [(index: Int, health: NodeHealth)] = found.filter { index, health in
            guard !best.hasProvenFault else { return health.hasProvenFault && health.era == best.era }
            // If the same node is further back now, and no other is ahead, the chain was rolled back.
            let mayBeLower: Bool = index == current && !members[index].isHosted && !best.isAhead(of: health)
            return !target.isAhead(of: health) && (mayBeLower || seen?.isAhead(of: health) != true)
        }
        func rank(_ index: Int) -> Int {
            (members[index].restsUntil > now ? 2 : 0) + (members[index].isPreferred ? 0 : 1)
        }
        guard let chosen = eligible.min(by: { rank($0.index) < rank($1.index) }),
            !waitsForPreferred || !found.contains(where: { rank($0.index) < rank(chosen.index) })
        else { return false }
        if keepsChain, chosen.index != current || seen == nil { (seen, confirmed) = (chosen.health, chosen.health) }
        (current, hasFailed, self.target, detector) = (chosen.index, false, nil, StallDetector())
        return true
    }
}
