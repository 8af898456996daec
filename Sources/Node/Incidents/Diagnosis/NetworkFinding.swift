package import Health
package import Primitives

/// What ends a finding.
package enum Remedy: Sendable, Hashable {
    case up, heal
    case start(String), resume(String), restart(String), resync(String), remove(String), logs(String)
    case recover(keepsValidators: Bool)
    /// No command can do it, because the launcher does not know the process.
    case stopSecondProcess(String)

    /// The arguments of `firetower`.
    package var arguments: String? {
        switch self {
        case .up: "up"
        case .heal: "heal"
        case .start(let node): "start \(node)"
        case .resume(let node): "resume \(node)"
        case .restart(let node): "restart \(node)"
        case .resync(let node): "resync \(node)"
        case .remove(let node): "remove \(node)"
        case .logs(let node): "logs \(node)"
        case .recover(let keepsValidators): keepsValidators ? "recover --keep-validators" : "recover"
        case .stopSecondProcess: nil
        }
    }

    /// As it stands in a text. Commands add the options that select the network.
    var command: String { "`firetower \(arguments ?? "status")`" }
}

/// One thing that a `Diagnosis` has found.
package struct NetworkFinding: Sendable, Hashable {
    package enum Kind: Sendable, Hashable {
        case chainDown, stalled
        /// A node has a proof of an invalid sealed block or of a fork, or has halted at one.
        case fault(StopReport)
        /// Nodes have different sealed blocks at one height, and none has seen both.
        case branches(ForkPoint)
        case down(HealthFinding.Outage)
        case directoryLost
        case otherGenesis(expected: Hash32)
        /// A local error, such as a full disk.
        case failed(String)
        case votesLost
        case cutOff(PeerRefusal?)
        case missedRollback
        /// Its own process has stopped, but a peer is connected to its key.
        case elsewhere(endpoint: String)
        case keyClash
        case banned(by: String)
        case lagging(RangerLag)
        case unlisted
    }

    package enum Role: String, Sendable {
        case validator, ranger
        /// A validator that is not in the council.
        case observer
    }

    package let kind: Kind
    /// The name of a node or of the chain.
    package let subject: String
    /// Nil for the chain.
    package var role: Role?
    /// Nil if it ends by itself, or needs no remedy.
    package var remedy: Remedy?

    /// Nil if it keeps neither the chain nor a needed node from working.
    var cause: ChainCondition.Cause? {
        switch kind {
        case .chainDown: .down
        case .fault, .branches: .fault
        case .down, .directoryLost: role == .observer ? nil : .processes
        case .failed: .halted
        case .votesLost: .votesLost
        case .cutOff, .otherGenesis: .partition
        default: nil
        }
    }

    /// The health check that lists it.
    var check: String {
        switch kind {
        case .banned, .lagging, .unlisted: HealthCheck.rangers
        default: role == nil ? HealthCheck.chain : HealthCheck.nodes
        }
    }

    /// - Parameter summary: The diagnosis as a text, which is the advice for a stall.
    func health(summary: String) -> HealthFinding {
        var finding: HealthFinding = wording(summary: summary)
        finding.remedy = remedy?.arguments
        if role == .observer, finding.outage != nil {
            (finding.code, finding.severity) = (.init("observer.down"), .notice)
        }
        return finding
    }

    private func wording(summary: String) -> HealthFinding {
        func finding(_ code: HealthFinding.Code, _ severity: HealthFinding.Severity, _ text: String, _ advice: String?)
            -> HealthFinding
        {
            HealthFinding(code, severity, subject: subject, text, advice: advice)
        }
        let (isRanger, command): (Bool, String) = (role == .ranger, remedy?.command ?? "")
        let cutOff: HealthFinding.Code = isRanger ? .rangerCutOff : .validatorCutOff
        let healAdvice: String = "If links were cut on purpose, run `firetower heal`."
        switch kind {
        case .chainDown: return finding(.chainDown, .critical, "no node is running", "Run \(command).")
        case .stalled: return finding(.chainStalled, .critical, "no blocks are produced", summary)
        case .fault(let stop):
            return finding(.chainFault, .critical, "halted at \(stop.lastGoodHeight): \(stop.reason)", stop.advice)
        case .branches(let fork):
            return finding(
                .chainFault, .critical,
                "nodes have different sealed blocks at \(fork.place): \(fork.sides.map(\.listing).joined(separator: " | "))",
                "Treat neither branch as final. The nodes prove the fork when they meet, so run \(command), and then "
                    + "`firetower recover`.")
        case .down(let outage): return .down(subject, isRanger: isRanger, outage)
        case .directoryLost:
            var lost: HealthFinding = .down(subject, isRanger: isRanger, .stopped)
            lost.advice = "Its directory is gone. Restore it from a backup, or run \(command)."
            return lost
        case .otherGenesis(let expected):
            let text: String = "its peers refuse the node, because it has another genesis"
            return finding(cutOff, .warning, text, Self.genesisAdvice(expected, command))
        case .failed(let reason):
            return finding(.nodeHalted, .warning, "halted: \(reason)", "See `firetower logs \(subject)`.")
        case .votesLost: return .notVoting(subject)
        case .cutOff(let refusal):
            let advice: String = refusal.map { "Its last attempt failed: \($0.text)." } ?? healAdvice
            return finding(cutOff, .warning, "the node cannot reach the validators that produce blocks", advice)
        case .missedRollback:
            return finding(
                .init("node.missedRollback"), .warning, "the node has not followed the latest rollback",
                "It serves discarded blocks until it reaches a node that has. \(healAdvice)")
        case .elsewhere(let endpoint):
            return finding(
                .init("node.elsewhere"), .notice, "the node runs in another process, which listens at \(endpoint)",
                "Do not start it here while that one runs.")
        case .keyClash:
            return finding(
                .keyClash, .notice, "two processes are using the key of this node",
                "Stop one of them. If it is a validator, they can cast conflicting votes.")
        case .banned(let node): return .banned(ranger: subject, by: node)
        case .lagging(let lag): return lag.finding(for: subject)
        case .unlisted:
            return finding(
                .init("ranger.unlisted"), .notice, "this peer is not in the roster, and was not checked", nil)
        }
    }

    package static func genesisAdvice(_ expected: Hash32, _ command: String) -> String {
        "Let \"genesis\" in its config.json name the file whose block 0 is \(expected), and run \(command)."
    }
}
