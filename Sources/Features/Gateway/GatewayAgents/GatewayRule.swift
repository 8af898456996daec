/// One line of a profile: a fault, and when it strikes. For example `lag blocks=5 rate=30% methods=eth_get*`.
package struct GatewayRule: Sendable, CustomStringConvertible {
    package let fault: GatewayFault
    /// As they were written.
    package let words: [String]

    /// The fault strikes if a draw of `drawBits` bits is below this.
    package var threshold: UInt64 = 1 << drawBits
    /// In lower case. One that ends in a star is a prefix.
    package var methods: [String] = []
    /// If there are any, the fault strikes on exactly these occasions, which count from 1 for each method.
    package var ordinals: Set<UInt64> = []
    package var unit: FaultUnit = .call
    package var after: Duration = .zero
    package var duration: Duration?

    /// The value of `blocks`, `depth`, `limit` or `factor`.
    package var amount: UInt64 = 0
    package var delay: Duration = .zero
    package var jitter: Duration = .zero
    package var provider: HostedProvider = .alchemy
    package var handling: ReorgHandling = .random

    /// Subscriptions can follow a reorganization of this depth.
    package static let depthMax: UInt64 = 64
    package static let drawBits: UInt64 = 53

    package init(_ fault: GatewayFault, words: [String]) { (self.fault, self.words) = (fault, words) }

    package var description: String { ([fault.rawValue] + words).joined(separator: " ") }

    /// Whether it has a rate between 0% and 100%.
    var isRandom: Bool { ordinals.isEmpty && (1..<1 << Self.drawBits).contains(threshold) }

    /// What its draws depend on. The unit is left out, so that it changes nothing for a client without batches.
    var drawKey: String {
        ([fault.rawValue] + words.filter { !$0.lowercased().hasPrefix("per=") }).joined(separator: " ")
    }

    /// - Parameter age: The time since the rule was set.
    package func isActive(at age: Duration) -> Bool { age >= after && duration.map { age < after + $0 } ?? true }

    package func matches(_ method: String) -> Bool {
        guard !methods.isEmpty else { return true }
        let method: String = method.lowercased()
        return methods.contains { $0.hasSuffix("*") ? method.hasPrefix($0.dropLast()) : method == $0 }
    }
}
