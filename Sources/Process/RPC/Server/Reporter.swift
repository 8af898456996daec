import Calls
import Chain
import EthereumChain
import NIOCore
import NIOHTTP1
import Ranger

/// What the server says of the node to people and machines that look after it: not JSON-RPC.
enum Report: String, Sendable {
    /// Whoever asks there for HTML gets the page instead: `pageFile`.
    case page = "/"
    case methods = "/methods"
    case health = "/health"
    case ready = "/ready"
    case metrics = "/metrics"
}

/// Writes the reports. Asks the node, so on a worker.
struct Reporter: Sendable {
    let context: RPCContext
    let dispatcher: Dispatcher
    /// Another port for WebSocket; nil where there is none.
    let webSocketPort: Int?
    /// What the event loop knows of its connections.
    let load: @Sendable () async -> ServerLoad

    func answer(_ report: Report, host: String?) async -> HTTPAnswer {
        switch report {
        case .page, .methods: page(host: host)
        case .health: await health()
        case .ready: await ready()
        case .metrics: await metrics()
        }
    }

    private func page(host: String?) -> HTTPAnswer {
        let text = humanPage(
            HumanPage(
                clientVersion: context.clientVersion, chainID: context.profile.chainID,
                headHeight: context.chain.headHeight, host: host ?? "localhost", webSocketPort: webSocketPort,
                methods: dispatcher.table))
        return HTTPAnswer(status: .ok, contentType: "text/html; charset=utf-8", body: ByteBuffer(string: text))
    }

    /// The node answers: that is all that health means. A node that hangs runs into the time limit.
    private func health() async -> HTTPAnswer {
        let watch = await context.node.watchReport()
        return state(.ok, "ok", head: watch.headHeight, reasons: [])
    }

    /// Whether clients should be sent here: the node follows the chain, and both go on.
    private func ready() async -> HTTPAnswer {
        let watch = await context.node.watchReport()
        var reasons: [String] = []
        if let stopped = watch.stopped {
            reasons.append("stopped at \(stopped.lastGood(head: watch.headHeight)): \(stopped.reason)")
        }
        if let halted = watch.haltedBecause { reasons.append("halted: \(halted)") }
        if let sync = await context.node.syncing() {
            reasons.append("catching up: at block \(sync.currentHeight) of \(sync.highestHeight)")
        }
        // Whoever has stopped or is behind has said why no block comes.
        if reasons.isEmpty, let standstill = await standstill(by: watch) { reasons.append(standstill) }
        return state(
            reasons.isEmpty ? .ok : .serviceUnavailable, reasons.isEmpty ? "ready" : "not ready",
            head: watch.headHeight, reasons: reasons)
    }

    private func standstill(by watch: WatchReport) async -> String? {
        guard let rhythm = context.rhythm, !watch.clock.rhythm.waits else { return nil }
        let head = context.chain.headHeight
        do {
            guard let header = try context.chain.header(at: head) else { return "block \(head) is missing" }
            let round = await context.node.rounds(at: head + 1)?.currentRound
            let made = header.timestamp - min(header.timestamp, watch.clock.aheadMilliseconds / 1_000)
            return rhythm.standstill(after: head, since: max(made, watch.wentBackAt ?? 0), round: round)
        } catch {
            return "block \(head) cannot be read: \(error)"
        }
    }

    private func state(_ status: HTTPResponseStatus, _ word: String, head: UInt64, reasons: [String]) -> HTTPAnswer {
        var writer = JSONWriter()
        writer.object { writer in
            writer.name("status")
            writer.string(word)
            writer.name("headHeight")
            writer.quantity(head)
            writer.name("reasons")
            writer.array(reasons) { writer, reason in writer.string(reason) }
        }
        return .json(status, writer.finish())
    }

    private func metrics() async -> HTTPAnswer {
        var text = MetricsText()
        await node(&text)
        await server(&text)
        requests(&text)
        return HTTPAnswer(
            status: .ok, contentType: "text/plain; version=0.0.4; charset=utf-8", body: ByteBuffer(string: text.text))
    }

    private func node(_ text: inout MetricsText) async {
        let head = context.chain.headHeight
        let watch = await context.node.watchReport()
        let ranger = await context.node.rangerStatus()
        let peers = await context.node.peers()
        text.gauge("firetower_head_height", "Height of the latest sealed block.", head)
        text.gauge(
            "firetower_validated_height", "Height of the latest block that this node has executed.",
            ranger.validatedHeight)
        text.gauge(
            "firetower_followed_height", "Height of the latest sealed header that this node has seen.",
            ranger.followedHeight)
        if let rounds = await context.node.rounds(at: head + 1) {
            text.gauge("firetower_round", "Current consensus round.", rounds.currentRound)
        }
        text.metric("firetower_peers", "gauge", "Connected peers, by link type.")
        text.sample("firetower_peers", [("link", "council")], UInt64(peers.count(where: \.isCouncilLink)))
        text.sample("firetower_peers", [("link", "other")], UInt64(peers.count { !$0.isCouncilLink }))
        text.gauge("firetower_syncing", "1 while the node is syncing.", await context.node.syncing() == nil ? 0 : 1)
        text.gauge(
            "firetower_stopped", "1 if the node has stopped because of a fault in the chain.",
            watch.stopped == nil ? 0 : 1)
        text.gauge(
            "firetower_halted", "1 if the node has halted because of a local error.", watch.haltedBecause == nil ? 0 : 1
        )
        text.gauge("firetower_faults", "Proven faults.", UInt64(ranger.faultCount))
        text.counter(
            "firetower_rejected_reports_total", "Fault reports that failed verification.",
            UInt64(ranger.rejectedReports))
        text.counter(
            "firetower_penalised_peers_total", "Peers disconnected for misbehavior.", UInt64(ranger.penalisedPeers))
    }

    private func server(_ text: inout MetricsText) async {
        let load = await load()
        let pool = await context.node.poolCount()
        text.metric("firetower_pool_transactions", "gauge", "Transactions in the transaction pool.")
        text.sample("firetower_pool_transactions", [("state", "pending")], UInt64(pool.pending))
        text.sample("firetower_pool_transactions", [("state", "queued")], UInt64(pool.queued))
        text.counter(
            "firetower_pool_entered_total", "Transactions accepted into the transaction pool.",
            context.events.nextTransaction)
        text.metric("firetower_rpc_connections", "gauge", "Open client connections.")
        text.sample("firetower_rpc_connections", [("protocol", "http")], UInt64(load.connections))
        text.sample("firetower_rpc_connections", [("protocol", "websocket")], UInt64(load.webSockets))
        text.gauge(
            "firetower_rpc_waiting", "Requests queued or running on worker threads.", UInt64(load.waiting))
        text.counter(
            "firetower_rpc_dropped_readers_total", "WebSocket clients disconnected for reading too slowly.",
            UInt64(load.droppedReaders))
    }

    private func requests(_ text: inout MetricsText) {
        let (rows, invalid) = dispatcher.metrics.snapshot
        let names = dispatcher.table.map(\.name) + ["unknown"]
        let used = zip(names, rows).filter { $0.1.calls > 0 }
        text.counter("firetower_rpc_invalid_total", "Requests rejected before a method was called.", invalid)
        text.metric("firetower_rpc_requests_total", "counter", "JSON-RPC calls, by method.")
        for (name, row) in used { text.sample("firetower_rpc_requests_total", [("method", name)], row.calls) }
        text.metric("firetower_rpc_errors_total", "counter", "JSON-RPC calls that returned an error, by method.")
        for (name, row) in used { text.sample("firetower_rpc_errors_total", [("method", name)], row.errors) }
        let duration = "firetower_rpc_duration_seconds"
        text.metric(duration, "histogram", "JSON-RPC call duration, by method.")
        for (name, row) in used {
            var count: UInt64 = 0
            for (bound, latency) in zip(RequestMetrics.latencyBounds, row.latencies) {
                count += latency
                let end = String(Double(bound) / 1e6)
                text.sample("\(duration)_bucket", [("method", name), ("le", end)], count)
            }
            text.sample("\(duration)_bucket", [("method", name), ("le", "+Inf")], row.calls)
            text.sample("\(duration)_sum", [("method", name)], String(Double(row.microseconds) / 1e6))
            text.sample("\(duration)_count", [("method", name)], row.calls)
        }
    }
}

/// What the event loop knows of its connections, at one moment.
struct ServerLoad: Sendable {
    var connections = 0
    var webSockets = 0
    var waiting = 0
    var droppedReaders = 0
}
