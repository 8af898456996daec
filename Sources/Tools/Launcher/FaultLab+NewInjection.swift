import Chain
import Configuration
package import FaultCatalog
package import Misconduct
import NodeAPI
package import Primitives

// Users name nodes and accounts, and an `Injection` has their addresses.
extension FaultLab {
    /// The development account that is censored by default. It also sends a scenario's traffic.
    package static let censoredAccount: Int = 1

    /// An injection that `inject(_:at:)` is yet to give its id and its height.
    ///
    /// - Parameter node: Who commits it. Nil for the validator whose turn it is.
    package func injection(
        of fault: FaultKind, level: FaultLevel? = nil, by node: String? = nil, round: UInt64? = nil, seed: UInt64 = 0,
        custom: FaultDefinition? = nil
    ) throws(TestnetError) -> Injection {
        Injection(
            fault: fault, level: level ?? custom?.level ?? fault.levels[0], height: 0, round: round,
            actor: try node.map(network.record.node)?.address, seed: seed, custom: custom)
    }

    package func addresses(of colluders: Colluders<String>) throws(TestnetError) -> Colluders<Address> {
        try colluders.map { name throws(TestnetError) in try network.record.node(name).address }
    }

    /// - Parameter names: Empty for all running validators.
    package func censorship(of account: Address?, by names: [String]) throws(TestnetError) -> CensorshipTarget {
        guard let account = account ?? network.record.accounts.dropFirst(Self.censoredAccount).first?.address else {
            throw .operation(
                "cannot inject censorship",
                reason: "there is no development account \(Self.censoredAccount), so name an account")
        }
        var censors: [Address] = []
        for name in names {
            let node: NodeRecord = try network.record.node(name)
            try network.requireReachable(node)
            censors.append(node.address)
        }
        return CensorshipTarget(account: account, censors: censors)
    }

    /// Nil unless this is the root of shards, whose blocks lack the transactions that are sent to the router.
    package func shardWarning(forCensoring account: Address) throws(TestnetError) -> String? {
        guard !network.hasParent, let shards = try network.rules().shards else { return nil }
        let home: String = NetworkFolder.name(ofShard: shards.defaultHome(of: account))
        return
            "only the root chain is censored, and transactions through the router go to a shard. To censor those, add "
            + "--child \(home), or the shard that the account has moved to"
    }

    /// Injects a built-in fault, and returns the height for which it is scheduled.
    @discardableResult
    package func inject(
        _ fault: FaultKind, level: FaultLevel? = nil, by node: String? = nil, at height: HeightWish,
        round: UInt64? = nil, seed: UInt64
    ) async throws(TestnetError) -> Height {
        try await inject(injection(of: fault, level: level, by: node, round: round, seed: seed), at: height).height
    }

    /// Has the named validators leave out the account's transactions from the next block on.
    package func censor(_ account: Address, by names: [String]) async throws(TestnetError) {
        var injection: Injection = try injection(of: .censorship)
        injection.censorship = try censorship(of: account, by: names)
        _ = try await inject(injection, at: .ahead(1))
    }
}

extension FaultRequest {
    /// The parameter from which a node makes the same injection again.
    init(_ injection: Injection, isFlexible: Bool, onlyChecking: Bool) {
        let own: [String] = ["height", "level", "round"]
        self.init(fault: injection.fault.rawValue)
        id = injection.id
        level = injection.level
        height = .absolute(injection.height)
        round = injection.round
        seed = injection.seed
        actor = injection.actor
        edits = injection.custom?.settings.filter { !own.contains($0.key.lowercased()) } ?? [:]
        account = injection.censorship?.account
        censors = injection.censorship?.censors ?? []
        colluders = injection.colluders
        absent = injection.absent
        repeats = injection.repeats
        self.isFlexible = isFlexible
        isOnlyChecking = onlyChecking
    }
}
