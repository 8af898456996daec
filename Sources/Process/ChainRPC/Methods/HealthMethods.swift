import Calls
import Chain
import EthRPC
import EthereumChain
import Health
import Incidents
import NodeAPI
import Primitives
import RPCServer

func healthMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        .asking(CouncilAPI.health) { await context.verdict(.fresh) },
        .asking(CouncilAPI.conduct) { await context.verdict(.fresh).conduct },
        .asking(CouncilAPI.nodeHealth) { HealthReport(await context.nodeChecks()) },
    ]
}

extension RPCContext {
    /// The verdict on the network. A node that does not know the addresses of the others has only its own checks.
    func verdict(_ age: VerdictAge) async -> NetworkVerdict {
        if let verdict = await networkHealth?(age) { return verdict }
        var own: CouncilConduct = .init()
        (own.witnesses, own.validators) = ([identity?.address].compactMap(\.self), await conduct())
        let reason: String = "this node cannot query the nodes at the JSON-RPC addresses in its roster"
        let others: [HealthCheck] =
            networkHealth == nil
            ? HealthCheck.conduct(of: own.validators, named: \.hex)
            : [HealthCheck(HealthCheck.nodes, inconclusive: reason)]
        var node: Survey.Node = .init(
            name: "this node", address: identity?.address ?? .zero, isRanger: false, process: .running)
        node.status = await self.node.watchReport()
        var survey: Survey = .init([node])
        (survey.chainID, survey.now) = (profile.chainID, (rhythm?.clock() ?? 0) / 1_000)
        // One node's view shows a fault, but says nothing about the quorum.
        let diagnosis: Diagnosis = .init(survey)
        let faults: [HealthFinding] = diagnosis.checks.flatMap(\.findings).filter { $0.code == .chainFault }
        let report: HealthReport = await HealthReport(nodeChecks() + [HealthCheck(HealthCheck.chain, faults)] + others)
        var chain: ChainCondition = diagnosis.condition
        chain.isLive = !report.findings.contains { $0.code == .chainStalled } && node.status?.stopped == nil
        (chain.cause, chain.text) = (faults.isEmpty ? chain.isLive ? nil : .unknown : .fault, report.summary)
        return NetworkVerdict(report, chain, own)
    }

    /// The node's own checks and those of its features.
    fileprivate func nodeChecks() async -> [HealthCheck] {
        async let features: [HealthCheck] = featureHealthChecks()
        let watch = await node.watchReport()
        var observation = await observe(watch)
        for other in await network?.nodes() ?? [] {
            let isRanger = other.role == "ranger"
            guard other.address != identity?.address else {
                (observation.name, observation.isRanger) = (other.name, isRanger)
                continue
            }
            // A node that has moved still runs, and a removed validator is not needed.
            let hasMoved: Bool = other.process == "stopped" && watch.peers.contains(other.address)
            guard !hasMoved, isRanger || watch.council.isEmpty || watch.council.contains(other.address) else {
                continue
            }
            observation.neighbors.append(
                NodeObservation.Neighbor(
                    other.name, isRanger: isRanger, outage: other.process.map(HealthFinding.Outage.init) ?? .silent,
                    isBanned: watch.banned.contains(other.address)))
        }
        // Without a roster, the absence of findings says nothing about the other nodes.
        let own: [HealthCheck] = observation.checks.filter {
            network != nil || $0.name == HealthCheck.chain || !$0.findings.isEmpty || $0.inconclusive != nil
        }
        return await own + features
    }

    /// What the node knows without looking at other nodes.
    func observe(_ watch: WatchReport) async -> NodeObservation {
        var observation = NodeObservation(chainID: profile.chainID)
        observation.fault = watch.stopped.map { ($0.lastGoodHeight, $0.reason) }
        observation.halt = watch.localFailure
        observation.hasLostVotes = watch.silentThrough != nil
        (observation.unavailableBlobs, observation.isFetchingBlobs) = (watch.unavailableBlobs, watch.isFetchingBlobs)
        observation.sync = await node.syncing().map {
            SyncProgress(at: $0.currentHeight, of: $0.highestHeight, timeLeft: $0.timeLeft)
        }
        guard let rhythm else { return observation }
        let head = chain.headHeight
        do {
            guard let header = try chain.header(at: head) else {
                observation.stall = "block \(head) is missing"
                return observation
            }
            // While a block is being stored, the offset may include a time jump that this header lacks.
            let offset: Int64 = watch.headHeight > head ? min(0, watch.clock.offset) : watch.clock.offset
            let made = UInt64(clamping: Int64(clamping: header.timestamp) &- offset / 1_000)
            let now: UInt64 = rhythm.clock() / 1_000
            let since: UInt64 =
                watch.headAgeMilliseconds.map { now - min(now, $0 / 1_000) } ?? max(made, watch.clock.rolledBackAt ?? 0)
            observation.headAge = now - min(now, since)
            if !watch.clock.rhythm.waits {
                let round = await node.rounds(at: head + 1)?.currentRound
                observation.stall = rhythm.standstill(after: head, since: since, round: round)
            } else if watch.keepsFailingRounds {
                observation.stall = "block \(head + 1) is due, and its rounds keep failing"
            }
        } catch {
            observation.stall = "block \(head) cannot be read: \(error)"
        }
        return observation
    }
}
