import JSON
import NIOCore
import NIOHTTP1

/// What the server says of the node to people and machines that look after it: not JSON-RPC.
enum Report: Equatable, Sendable {
    /// Whoever asks there for HTML gets the page instead: `pageFile`.
    case page
    case methods, health, ready, serving, metrics
    case beacon(HTTPRequestHead)

    static let byPath: [String: Report] = [
        "/": .page, "/methods": .methods, "/health": .health, "/ready": .ready, "/serving": .serving,
        "/metrics": .metrics,
    ]
}

/// The part of the reports that describes the served node.
package protocol ServerStatus: Sendable {
    /// The HTML page that lists `methods`.
    ///
    /// - Parameter host: The name and port by which the client reached the server.
    func page(host: String, methods: [RPCMethod]) -> String

    /// Returns the head height once the node responds.
    func health() async -> UInt64

    /// The head height, and why clients should not use this node now; no reasons if it is ready.
    func readiness() async -> (head: UInt64, reasons: [String])

    /// The same for a load balancer, which must keep a way to the network while its chain has halted.
    func serving() async -> (head: UInt64, reasons: [String])

    func writeMetrics(to text: inout MetricsText) async

    func beacon(_ request: BeaconRequest) async throws(BeaconError) -> HTTPAnswer
}

extension ServerStatus {
    package func serving() async -> (head: UInt64, reasons: [String]) { await readiness() }

    package func beacon(_ request: BeaconRequest) async throws(BeaconError) -> HTTPAnswer {
        throw BeaconError(501, "This server has no beacon API")
    }
}

/// Writes the reports. Asks the node, so on a worker.
struct Reporter: Sendable {
    var status: any ServerStatus
    var dispatcher: Dispatcher
    /// What the event loop knows of its connections.
    let load: @Sendable () async -> ServerLoad
    /// Why the node cannot be asked now. Nil if it can.
    var suspension: String?

    func answer(_ report: Report, host: String?) async -> HTTPAnswer {
        if let suspension { return .text(.serviceUnavailable, suspension) }
        return switch report {
        case .page, .methods: page(host: host)
        case .health: await health()
        case .ready: ready(await status.readiness())
        case .serving: ready(await status.serving())
        case .metrics: await metrics()
        case .beacon(let head): await beacon(head)
        }
    }

    private func beacon(_ head: HTTPRequestHead) async -> HTTPAnswer {
        do { return try await status.beacon(BeaconRequest(head)) } catch { return error.answer }
    }

    private func page(host: String?) -> HTTPAnswer {
        let text = status.page(host: host ?? "localhost", methods: dispatcher.table)
        return HTTPAnswer(status: .ok, contentType: "text/html; charset=utf-8", body: ByteBuffer(string: text))
    }

    /// The node answers: that is all that health means. A node that hangs runs into the time limit.
    private func health() async -> HTTPAnswer {
        state(.ok, "ok", head: await status.health(), reasons: [])
    }

    /// Whether clients should be sent here.
    private func ready(_ verdict: (head: UInt64, reasons: [String])) -> HTTPAnswer {
        let (head, reasons) = verdict
        return state(
            reasons.isEmpty ? .ok : .serviceUnavailable, reasons.isEmpty ? "ready" : "not ready",
            head: head, reasons: reasons)
    }

    private func state(_ status: HTTPResponseStatus, _ word: String, head: UInt64, reasons: [String]) -> HTTPAnswer {
        var writer = JSONWriter()
        writer.value(ProbeReport(word, headHeight: head, reasons: reasons).json)
        return .json(status, writer.finish())
    }

    private func metrics() async -> HTTPAnswer {
        var text = MetricsText()
        await status.writeMetrics(to: &text)
        await server(&text)
        requests(&text)
        return HTTPAnswer(
            status: .ok, contentType: "text/plain; version=0.0.4; charset=utf-8", body: ByteBuffer(string: text.text))
    }

    private func server(_ text: inout MetricsText) async {
        let load = await load()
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
