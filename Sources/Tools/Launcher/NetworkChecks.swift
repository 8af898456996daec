internal import ChainClient
internal import Configuration
package import Health
internal import JSON
internal import NodeAPI
internal import Primitives
import Ranger

/// The health checks that compare all nodes of a network. They replace each node's own checks of the same names.
package struct NetworkChecks {
    private let statuses: [NodeStatus]
    private let condition: ChainCondition
    private let subject: String
    private let hindrances: [String: Hindrance]
    package let validatorGroups: [[String]]
    private let mayBeCutOff: Bool
    private let unlisted: [Address]
    /// The peers of the listed nodes that are neither listed nor in the council.
    private let unlistedRangers: [Address]

    /// - Parameter isRosterCopy: Whether nodes may have been added since the list of nodes was written.
    package init(_ statuses: [NodeStatus], _ condition: ChainCondition, chainID: UInt64, isRosterCopy: Bool = false) {
        (self.statuses, self.condition) = (statuses, condition)
        let assembly: Assembly = Assembly(statuses)
        (mayBeCutOff, unlisted) = (assembly.mayBeCutOff, isRosterCopy ? assembly.unlisted : [])
        var seen: Set<Address> = Set(statuses.map(\.node.address) + assembly.unlisted)
        let peers: [Address] = isRosterCopy ? statuses.flatMap { $0.watch?.peers ?? [] } : []
        unlistedRangers = peers.filter { seen.insert($0).inserted }
        (hindrances, validatorGroups) = (assembly.hindrances, assembly.sides)
        subject = HealthFinding.subject(chain: chainID)
    }

    /// The text of the chain's condition describes the findings of the checks "chain" and "nodes".
    package var checks: [HealthCheck] {
        guard condition.cause != .down else {
            let advice = "Run `firetower up`."
            let finding = HealthFinding(.chainDown, .critical, subject: subject, "no node is running", advice: advice)
            return [HealthCheck(HealthCheck.chain, [finding])]
        }
        let rangers: [NodeStatus] = statuses.filter { $0.node.role == .ranger }
        let judged: [NodeStatus] = statuses.filter { !mayBeCutOff || $0.reach != .lost }
        return [
            HealthCheck(HealthCheck.chain, chain, inconclusive: gap(in: statuses)),
            HealthCheck(
                HealthCheck.nodes, judged.compactMap(node) + clashes,
                inconclusive: gap(in: statuses) ?? outdated),
            HealthCheck(
                HealthCheck.rangers, rangers.flatMap(ranger) + outsiders, inconclusive: gap(in: rangers)),
        ] + conduct
    }

    /// A validator that is down or cut off has a finding that explains its silence.
    var conduct: [HealthCheck] {
        func name(_ validator: Address) -> String { condition.names[validator] ?? validator.hex }
        var accounts: [ValidatorConduct] = condition.conduct.validators
        for index in accounts.indices where hindrances[name(accounts[index].score.validator)] != nil {
            accounts[index].score.observed.removeAll { $0.kind != .censorship }
        }
        return HealthCheck.conduct(of: accounts, named: name)
    }

    private var outdated: String? {
        unlisted.isEmpty
            ? nil : "the roster is out of date, and lacks \(unlisted.map(\.hex).enumeration) of the council"
    }

    /// Anybody may run a ranger, so its presence must not change the network's status.
    private var outsiders: [HealthFinding] {
        unlistedRangers.map {
            HealthFinding(
                .rangerUnlisted, .notice, subject: $0.hex, "this peer is not in the roster, and was not checked")
        }
    }

    /// Why these nodes could not all be checked, unless a finding says so.
    private func gap(in nodes: [NodeStatus]) -> String? {
        if mayBeCutOff { return ConditionWords.outOfReach(statuses) }
        let names: [String] = nodes.filter { $0.reach == .peersOnly }.map(\.node.name)
        return names.isEmpty ? nil : "running, but not reachable by JSON-RPC: \(names.enumeration)"
    }

    private var chain: [HealthFinding] {
        var findings = statuses.compactMap(\.stopped).map {
            HealthFinding(
                .chainFault, .critical, subject: subject, "halted at \($0.lastGoodHeight): \($0.reason)",
                advice: $0.advice)
        }
        if let fault = statuses.ignoredFault?.report {
            findings.append(HealthFinding(.chainFault, .critical, subject: subject, fault.reason, advice: fault.advice))
        }
        if !condition.goesOn, !mayBeCutOff {
            findings.append(
                HealthFinding(
                    .chainStalled, .critical, subject: subject, "no blocks are produced", advice: condition.text))
        }
        return findings
    }

    private func node(_ status: NodeStatus) -> HealthFinding? {
        let (name, isRanger) = (status.node.name, status.node.role == .ranger)
        switch hindrances[name] {
        case nil, .distrusts: return nil
        case .stopped: return .down(name, isRanger: isRanger, .stopped)
        case .lost:
            var finding: HealthFinding = .down(name, isRanger: isRanger, .stopped)
            finding.advice = "Its directory is gone. Restore it from a backup, or run `firetower remove \(name)`."
            return finding
        case .otherGenesis(let expected):
            return HealthFinding(
                isRanger ? .rangerCutOff : .validatorCutOff, .warning, subject: name,
                "its peers refuse the node, because it has another genesis",
                advice: ConditionWords.genesisAdvice(expected, "`firetower resync \(name)`"))
        case .paused: return .down(name, isRanger: isRanger, .paused)
        case .silent: return .down(name, isRanger: isRanger, .silent)
        case .votesLost: return .notVoting(name)
        case .halted(let reason):
            return HealthFinding(
                .nodeHalted, .warning, subject: name, "halted: \(reason)", advice: "See `firetower logs \(name)`.")
        case .cutOff:
            return HealthFinding(
                isRanger ? .rangerCutOff : .validatorCutOff, .warning, subject: name,
                "the node cannot reach the validators that produce blocks",
                advice: status.watch?.refusals.first.map { "Its last attempt failed: \($0.text)." }
                    ?? "If links were cut on purpose, run `firetower heal`.")
        }
    }

    private var clashes: [HealthFinding] {
        statuses.flatMap(\.keyClashes).map { address in
            .keyClash(of: statuses.first { $0.node.address == address }?.node.name ?? address.hex)
        }
    }

    private func ranger(_ status: NodeStatus) -> [HealthFinding] {
        let name = status.node.name
        let banning = statuses.first { $0.watch?.banned.contains(status.node.address) == true }
        return [banning.map { .banned(ranger: name, by: $0.node.name) }, lag(of: status)?.finding(for: name)]
            .compactMap { $0 }
    }

    /// Nil for a ranger that has another finding to explain its lag.
    private func lag(of ranger: NodeStatus) -> RangerLag? {
        // A node that has yet to follow a rollback is not ahead of those that have.
        let current = statuses.filter {
            $0.expectedGenesis == nil && ($0.watch?.clock.rolledBackAt ?? 0) >= (ranger.watch?.clock.rolledBackAt ?? 0)
        }
        guard hindrances[ranger.node.name] == nil, let height = ranger.height, let since = ranger.headSince,
            let leader = current.max(by: { ($0.height ?? 0) < ($1.height ?? 0) }), let top = leader.height,
            let newest = leader.headSince
        else { return nil }
        return RangerLag(blocks: top - height, seconds: newest - min(newest, since))
    }
}

extension HealthFinding.Code {
    static let rangerUnlisted: Self = .init("ranger.unlisted")
}

extension LocalNetwork {
    /// Whether it was prepared for a supervisor, or its nodes run although no launcher has started them.
    package func isSupervised() async -> Bool {
        guard preparedSupervisor == nil else { return true }
        guard runningNodes.isEmpty else { return false }
        // The locks of another user's nodes cannot be read, but those nodes can be asked.
        if (try? folder.unmanaged(among: record.nodes.map(\.name)))?.isEmpty == false { return true }
        return await runsOnCopies()
    }

    /// Whether nodes that run on copies of their files, and so hold no lock here, have this network's ports.
    package func runsOnCopies() async -> Bool {
        for node in record.nodes where node.rpc.host == Ports.host {
            // A copy of this directory has the same genesis and ports, but a launcher has started its nodes.
            guard case .taken(let holder) = PortConflict(node.rpc), holder?.node == nil else { continue }
            let client: RPCClient = client(node, timeout: .seconds(1))
            defer { client.close() }
            do throws(RPCClientError) {
                if try await client.genesisHash() == record.genesisHash { return true }
            } catch {
                // A frozen node has the port, or some other program.
                if case .timedOut = error, holder?.runsNode == true { return true }
            }
        }
        return false
    }
}
