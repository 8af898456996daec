import Primitives

/// Counts the runs in which each pair of features and operations has met.
struct PairCoverage: Sendable {
    private static let features = SimulatedFeature.allCases
    private static let operations = SimulatedOperation.allCases
    private static let names = features.map(\.name) + operations.map(\.name)

    /// By the positions in `names`. For two operations, the first is the one that took effect first.
    private var runs = [[UInt64]](repeating: Array(repeating: 0, count: names.count), count: names.count)
    private var occurrences = [UInt64](repeating: 0, count: names.count)

    mutating func add(features: [SimulatedFeature], operations: [SimulatedOperation]) {
        let positions = features.map(\.rawValue) + operations.map { Self.features.count + $0.rawValue }
        var pairs: Set<[Int]> = []
        for (index, first) in positions.enumerated() {
            occurrences[first] += 1
            for second in positions[(index + 1)...] where pairs.insert([first, second]).inserted {
                runs[first][second] += 1
            }
        }
    }

    /// Two features, a feature with an operation, and two operations in either order or the same one twice.
    private var pairs: [(name: String, runs: UInt64)] {
        Self.names.indices.flatMap { first in
            let isFeature = first < Self.features.count
            return Self.names.indices.dropFirst(isFeature ? first + 1 : Self.features.count).map { second in
                ("\(Self.names[first]) \(isFeature ? "with" : "then") \(Self.names[second])", runs[first][second])
            }
        }
    }

    var missing: [String] { pairs.filter { $0.runs == 0 }.map(\.name) }

    var lines: [String] {
        let (pairs, missing) = (pairs, missing)
        var lines = ["features and operations that took effect:"]
        lines += zip(Self.names, occurrences).map { "  \($0) \($1.grouped)" }
        var summary = "pairs of them \(pairs.count - missing.count) of \(pairs.count)"
        if missing.isEmpty, let rarest = pairs.min(by: { $0.runs < $1.runs }) {
            summary += ", the rarest in \(rarest.runs.counted("run")): \(rarest.name)"
        } else {
            let named = missing.prefix(Self.namedMax)
            summary += ", missing: \(named.joined(separator: "; "))\(missing.count > named.count ? "; and more" : "")"
        }
        return lines + [summary]
    }

    private static let namedMax = 8
}
