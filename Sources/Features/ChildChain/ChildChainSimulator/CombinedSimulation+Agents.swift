import Chain
import ChainAccess
import ChannelSimulator
import ChildChainAgents
import CourtSimulator
import EVM
import PlasmaSimulator
import Primitives
import ShardSimulator
import Simulator

// Cheat codes that get in the way of agents, and what the agents report.
extension CombinedSimulation {
    /// No agent has less unless it was drained.
    private static let fundedBalance: UInt256 = SimulatedNetwork.klay(500)
    private static let day: UInt64 = 86_400

    private var agents: [SimulatedAgentStatus] {
        let relayers: [SimulatedAgentStatus] = links.compactMap(\.relayer).map {
            SimulatedAgentStatus(.relayer, $0.account, problem: $0.problems.first?.description)
        }
        let groups: [[SimulatedAgentStatus]?] = [
            relayers, worlds[0].stakingAgents, court?.parties.challengers, channels?.agents, plasma?.nodes.agents,
            shards?.agents,
        ]
        return groups.flatMap { $0 ?? [] }
    }

    /// Empties the account of one agent, or those of all agents of a kind.
    mutating func drain() -> Bool {
        // The grandchild's relayer sends nothing on the root.
        let all: [SimulatedAgentStatus] = agents.filter { $0.account != links.dropFirst().first?.endorser }
        let kinds: [SimulatedAgentStatus.Kind] = SimulatedAgentStatus.Kind.allCases.filter(all.map(\.kind).contains)
        guard !kinds.isEmpty else { return false }
        let kind: SimulatedAgentStatus.Kind = generator.oneOf(kinds)
        var accounts: [Address] = all.filter { $0.kind == kind }.map(\.account)
        if generator.chance(50) { accounts = [generator.oneOf(accounts)] }
        guard let isApplied = worlds[0].cheat(accounts.map { .balance($0, 0) }) else { return false }
        worlds[0].record("drained: \(kind.rawValue) \(accounts.map(\.short).joined(separator: ", "))")
        operations.drained.formUnion(accounts)
        track(.drain, on: 0, within: Self.inclusionBlocks, until: isApplied)
        return true
    }

    /// Only an agent that reports a problem gets KLAY, so one that is blocked in silence stalls the run.
    mutating func fundAgents() {
        guard !operations.drained.isEmpty else { return }
        let root: Sight = worlds[0].sight()
        let blocked: [SimulatedAgentStatus] = agents.filter {
            $0.problem != nil && operations.drained.contains($0.account)
                && root.account($0.account).balance < Self.fundedBalance
        }
        guard !blocked.isEmpty else { return }
        let time: Duration = operations.fundingTime ?? now + .milliseconds(generator.pick(Self.responseMilliseconds))
        (operations.fundingTime, operations.lastDisturbance) = (now < time ? time : nil, now)
        guard now >= time else { return }
        for agent in blocked { note("a drained \(agent.kind.rawValue) that reported it") }
        worlds[0].cheat(blocked.map { .balance($0.account, TreeAccounts.balance) })
    }

    /// In the end no agent reports a problem, and none hides one.
    var unfinishedAgent: Oracle.Violation? {
        let root: Sight = worlds[0].sight()
        for agent in agents {
            let name: String = "\(agent.kind.rawValue) \(agent.account.short)"
            if let problem = agent.problem { return .unrecovered("\(name) still reports: \(problem)") }
            if agent.kind.watchesBalance, root.account(agent.account).balance.isZero {
                return .falseHealth("\(name) has no KLAY")
            }
        }
        return nil
    }

    mutating func jumpInTime() -> Bool {
        let seconds: UInt64 = generator.oneOf([40, Self.day, 365 * Self.day])
        guard let isApplied = worlds[0].cheat([.timeIncrease(seconds: seconds)]) else { return false }
        worlds[0].record("the clock advances by \(seconds.grouped) s")
        track(.timeJump, on: 0, within: Self.inclusionBlocks, until: isApplied)
        return true
    }

    /// A run that waited for a deadline of the discarded future would time out.
    mutating func noteDiscardedFuture(from old: Sight, to new: Sight) {
        let horizon: UInt64 = new.block.header.timestamp + Self.day / 2
        guard old.block.header.timestamp > horizon else { return }
        note("a time jump that was rolled back")
        if channels?.hasLock(beyond: horizon) == true { note("a channel lock from a discarded future") }
    }
}
