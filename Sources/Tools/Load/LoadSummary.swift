import Configuration
package import JSON
import Primitives

/// The result of `load`, whichever generator has sent it.
package struct LoadSummary: Sendable {
    package let lines: [String]
    package let hasSucceeded: Bool
    package let fields: [String: JSONValue]

    package init(
        lines: [String], hasSucceeded: Bool, counts: (sent: Int, included: Int, failed: Int), elapsed: Duration,
        latencies: Percentiles
    ) {
        func latency(_ percent: Double) -> JSONValue {
            latencies.value(at: percent).map { .integer($0.microseconds) } ?? .null
        }
        (self.lines, self.hasSucceeded) = (lines, hasSucceeded)
        fields = [
            "sent": .integer(counts.sent), "included": .integer(counts.included), "failed": .integer(counts.failed),
            "perSecond": .integer(elapsed > .zero ? Int((Double(counts.included) / elapsed.inSeconds).rounded()) : 0),
            "latencyMicroseconds": ["p50": latency(50), "p99": latency(99)],
        ]
    }

    /// A transfer that was accepted and never included is a failure.
    package init(_ report: LoadReport) {
        self.init(
            lines: report.lines,
            hasSucceeded: report.included == report.sent && report.failedCount == 0 && report.sent > 0,
            counts: (report.sent, report.included, report.failedCount), elapsed: report.elapsed,
            latencies: report.latencies)
    }
}
