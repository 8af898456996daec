import Calls
import Chain
import EthRPC
import Health
import Incidents
import NodeAPI
import Primitives
import RPCServer
import Ranger

/// What /health, /ready, /metrics and the page of methods say about a node.
struct NodeStatusReports: ServerStatus {
    let context: RPCContext
    /// Nil if there is no second port.
    let webSocketPort: Int?

    func page(host: String, methods: [RPCMethod]) -> String {
        humanPage(
            HumanPage(
                clientVersion: context.clientVersion, chainID: context.profile.chainID,
                headHeight: context.chain.headHeight, host: host, webSocketPort: webSocketPort, methods: methods))
    }

    func beacon(_ request: BeaconRequest) async throws(BeaconError) -> HTTPAnswer {
        try await context.beaconAnswer(to: request)
    }

    func health() async -> UInt64 { await context.node.watchReport().headHeight }

    func readiness() async -> (head: UInt64, reasons: [String]) {
        let watch = await context.node.watchReport()
        let ignored: [String] = watch.ignoredFault.map { ["this node has not halted, although \($0.reason)"] } ?? []
        return (watch.headHeight, await context.observe(watch).readiness.findings.map(\.message) + ignored)
    }

    func serving() async -> (head: UInt64, reasons: [String]) {
        let watch: WatchReport = await context.node.watchReport()
        var own: NodeObservation = await context.observe(watch)
        let objection: String? = await context.network?.servingObjection(isStalled: own.stall != nil)
        // Clients need such a node to repair the chain. A network that has no block yet is still starting.
        if own.fault != nil || watch.headHeight > 0 { own.stall = nil }
        if own.fault != nil { (own.fault, own.sync) = (nil, nil) }
        return (watch.headHeight, own.readiness.findings.map(\.message) + (objection.map { [$0] } ?? []))
    }

    func writeMetrics(to text: inout MetricsText) async {
        await node(&text)
        await pool(&text)
        let verdict: NetworkVerdict = await context.verdict(.recent(context.node.watchReport()))
        write(verdict.health, to: &text)
        write(verdict.conduct, of: await context.network?.nodes() ?? [], to: &text)
    }

    private func write(_ conduct: CouncilConduct, of nodes: [NetworkNode], to text: inout MetricsText) {
        func gauge(_ name: String, _ help: String, _ count: (ValidatorScore) -> Int) {
            text.metric("firetower_validator_\(name)", "gauge", help)
            for score in conduct.validators.map(\.score) {
                let label: String = nodes.first { $0.address == score.validator }?.name ?? score.validator.hex
                text.sample("firetower_validator_\(name)", [("validator", label)], UInt64(count(score)))
            }
        }
        gauge(
            "missed_turns", "Failed rounds in which it was the proposer, in the latest 256 blocks.", \.proposalsMissed)
        gauge("unheard_blocks", "Heights without a message from it, in the latest 256 blocks.", \.unheard)
        gauge("censored_blocks", "Omissions of admitted transactions, while it is reported as a censor.") {
            $0.observed.filter { $0.kind == .censorship }.map(\.blocks).reduce(0, +)
        }
        gauge("refused_blocks", "Omissions of transactions that its pool has not admitted, while they are reported.") {
            $0.refusals.map(\.blocks).reduce(0, +)
        }
    }

    private func write(_ report: HealthReport, to text: inout MetricsText) {
        text.metric("firetower_health_status", "gauge", "1 for the current health status, 0 for the others.")
        for status in HealthReport.Status.allCases {
            text.sample("firetower_health_status", [("status", status.rawValue)], status == report.status ? 1 : 0)
        }
        text.metric("firetower_health_check_complete", "gauge", "0 if a health check is inconclusive.")
        for check in report.checks {
            text.sample("firetower_health_check_complete", [("check", check.name)], check.inconclusive == nil ? 1 : 0)
        }
        text.metric("firetower_health_finding", "gauge", "1 for each current health finding.")
        for finding in report.findings {
            text.sample(
                "firetower_health_finding",
                [("code", finding.code.name), ("severity", finding.severity.rawValue), ("subject", finding.subject)], 1)
        }
    }

    private func node(_ text: inout MetricsText) async {
        let head = context.chain.headHeight
        let watch = await context.node.watchReport()
        let ranger = await context.node.rangerStatus()
        let peers = await context.node.peers()
        text.gauge("firetower_head_height", "Height of the latest sealed block.", head)
        text.gauge(
            "firetower_validated_height", "All blocks up to this one are valid and final, as far as this node knows.",
            ranger.validatedHeight)
        text.gauge(
            "firetower_followed_height", "Height of the latest sealed header that this node has seen.",
            ranger.followedHeight)
        if let rounds = await context.node.rounds(at: head + 1) {
            text.gauge("firetower_round", "Current consensus round.", rounds.currentRound)
        }
        if let now = watch.wallClockMilliseconds {
            text.gauge("firetower_clock_seconds", "Unix time by the clock of this node.", milliseconds: now)
        }
        text.metric("firetower_peers", "gauge", "Connected peers, by link type.")
        text.sample("firetower_peers", [("link", "council")], UInt64(peers.count(where: \.isCouncilLink)))
        text.sample("firetower_peers", [("link", "other")], UInt64(peers.count { !$0.isCouncilLink }))
        text.gauge("firetower_syncing", "1 while the node is syncing.", await context.node.syncing() == nil ? 0 : 1)
        text.gauge(
            "firetower_stopped", "1 if the node has stopped because of a fault in the chain.",
            watch.stopped == nil ? 0 : 1)
        let isForked: Bool = watch.stopped?.cause == Standstill.Cause.fork
        text.gauge("firetower_forked", "1 if the fault that has stopped the node is a fork.", isForked ? 1 : 0)
        text.gauge(
            "firetower_halted", "1 if the node has halted because of a local error.", watch.haltedBecause == nil ? 0 : 1
        )
        text.gauge("firetower_faults", "Fault proofs, including dropped ones.", UInt64(ranger.faultCount))
        text.counter(
            "firetower_dropped_faults_total", "Proofs of repeated faults that have made room for later ones.",
            UInt64(ranger.droppedFaults))
        text.counter(
            "firetower_rejected_reports_total", "Fault reports that failed verification.",
            UInt64(ranger.rejectedReports))
        text.counter(
            "firetower_penalised_peers_total", "Peers disconnected for misbehavior.", UInt64(ranger.penalisedPeers))
    }

    private func pool(_ text: inout MetricsText) async {
        let pool = await context.node.poolCount()
        text.metric("firetower_pool_transactions", "gauge", "Transactions in the transaction pool.")
        text.sample("firetower_pool_transactions", [("state", "pending")], UInt64(pool.pending))
        text.sample("firetower_pool_transactions", [("state", "queued")], UInt64(pool.queued))
        text.counter(
            "firetower_pool_entered_total", "Transactions accepted into the transaction pool.",
            context.events.nextTransaction)
    }
}
