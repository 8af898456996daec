import Chain
import Incidents
import Node
public import Primitives
import Validation

/// Whose transactions are left out, and by whom.
public struct CensorshipTarget: Sendable, Hashable {
    public let account: Address
    /// Empty for the injection's actor, or without one, for all validators.
    public let censors: [Address]

    public init(account: Address, censors: [Address]) { (self.account, self.censors) = (account, censors) }
}

/// The censorship in which a node takes part. Unlike other faults, it belongs to no single height.
struct ActiveCensorship: Sendable {
    static let injectionsMax: Int = 16
    /// With automine, a pending transaction makes every block due at once, so censors would mine at full speed.
    static let emptyBlockDelay: Duration = .milliseconds(250)

    var injections: [(injection: Injection, hasOccurred: Bool)] = []
    var delayedBuild: Action?
    var omittingBuilds: Int = 0
}

extension ByzantineNode {
    /// From how many of its blocks it has left a transaction out, since its latest censorship began.
    package var censoredBuildCount: Int { censorship.omittingBuilds }

    func refusalOfCensorship(_ order: Injection) -> String? {
        guard let target = order.censorship else { return "censorship needs an account" }
        if let stranger = target.censors.first(where: { node.council(at: node.tail.height + 1).member($0) == nil }) {
            return "\(stranger.short) is not a validator"
        }
        return censorship.injections.count < ActiveCensorship.injectionsMax
            ? nil : "a node takes part in at most \(ActiveCensorship.injectionsMax) censorships; cancel them first"
    }

    private func censors(of order: Injection) -> [Address] {
        let named: [Address] = [order.actor].compactMap(\.self) + (order.censorship?.censors ?? [])
        return node.council(at: node.tail.height + 1).members.map(\.address).filter {
            (named.isEmpty || named.contains($0)) && !order.absent.contains($0)
        }
    }

    /// Its record stays waiting until it is cancelled.
    mutating func beginCensorship(_ order: Injection) {
        guard censors(of: order).contains(address) else { return settle(order, .bystander) }
        censorship.injections.append((order, false))
        censorship.omittingBuilds = 0
    }

    mutating func endCensorship(because reason: String, where isMeant: (Injection) -> Bool) {
        for (order, _) in censorship.injections where isMeant(order) {
            report(order, .missed(reason, .cancelled))
        }
        censorship.injections.removeAll { isMeant($0.injection) }
    }

    /// Builds the block without the censored transactions.
    mutating func buildCensored(_ request: BuildRequest, round: UInt64, by executor: any BlockExecutor) {
        var censored: BuildRequest = request
        for (index, (order, hasOccurred)) in censorship.injections.enumerated()
        where order.height <= request.ancestry.height && !node.isRanger {
            guard request.candidates.contains(where: { $0.sender == order.censorship?.account }) else { continue }
            censored.candidates.removeAll { $0.sender == order.censorship?.account }
            censorship.injections[index].hasOccurred = true
            if !hasOccurred { recordOmission(for: order, at: request.ancestry.height, round: round) }
        }
        if censored.candidates.count < request.candidates.count { censorship.omittingBuilds += 1 }
        let build: Action = .build(censored, round: round, by: executor)
        guard censored.candidates.isEmpty, !request.candidates.isEmpty, request.overrides.isEmpty,
            node.blockTime == .zero, round == 0
        else { return perform(build) }
        censorship.delayedBuild = build
        perform(.setTimer(.blockDue, after: ActiveCensorship.emptyBlockDelay))
    }

    mutating func releaseDelayedBuild() {
        guard let build = censorship.delayedBuild.take(), case .build(let request, _, _) = build,
            request.ancestry.parentHash == node.tail.hash
        else { return }
        perform(build)
    }

    private mutating func recordOmission(for order: Injection, at height: Height, round: UInt64) {
        var turn: Injection = order.moved(to: height)
        turn.slack = 0
        guard orders.take(turn, at: address, in: era) else { return }
        orders.update(turn) { [culprits = censors(of: order)] in $0.culprits = culprits }
        report(turn, .applied, at: (height, round))
    }
}
