/// Prometheus' text format: names, labels and numbers, one to a line.
package struct MetricsText {
    private(set) var text = ""

    /// Begins a metric.
    ///
    /// - Parameter kind: "gauge", "counter" or "histogram".
    package mutating func metric(_ name: String, _ kind: String, _ help: String) {
        text += "# HELP \(name) \(help)\n# TYPE \(name) \(kind)\n"
    }

    package mutating func sample(_ name: String, _ labels: [(name: String, value: String)], _ value: UInt64) {
        sample(name, labels, value.description)
    }

    /// Metrics with one sample without labels.
    package mutating func gauge(_ name: String, _ help: String, _ value: UInt64) {
        metric(name, "gauge", help)
        sample(name, [], value)
    }

    /// Writes the value in seconds, which is the unit of time in Prometheus.
    package mutating func gauge(_ name: String, _ help: String, milliseconds: UInt64) {
        let seconds: Double = Double(milliseconds) / 1_000
        metric(name, "gauge", help)
        sample(name, [], seconds.description)
    }

    package mutating func counter(_ name: String, _ help: String, _ value: UInt64) {
        metric(name, "counter", help)
        sample(name, [], value)
    }

    mutating func sample(_ name: String, _ labels: [(name: String, value: String)], _ value: String) {
        text += name
        if !labels.isEmpty {
            let pairs = labels.map { "\($0.name)=\"\(Self.escaped($0.value))\"" }
            text += "{\(pairs.joined(separator: ","))}"
        }
        text += " \(value)\n"
    }

    private static func escaped(_ value: String) -> String {
        value.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"").replacing("\n", with: "\\n")
    }
}
