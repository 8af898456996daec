import Configuration
package import JSON

/// The number that a client gives to a request, so that a service never performs it twice.
package enum RequestID {
    /// JavaScript reads no larger integer exactly.
    package static let range: ClosedRange<UInt64> = 1...(1 << 53 - 1)
    /// For a request whose user has named none. The top of the range is left to invoices.
    package static var random: UInt64 { .random(in: 1..<1 << 52) }

    package static let format: JSONFormat<UInt64> = JSONFormat<UInt64>.integer(in: range).described(
        as: "an id", schema: ["type": "integer", "minimum": 1, "maximum": .integer(range.upperBound)])

    package static func advice(for id: String) -> String { "Repeat the command with --id \(id) to learn it." }
}
