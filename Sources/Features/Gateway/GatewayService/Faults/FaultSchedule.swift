import Primitives

/// A rule that strikes on one occasion.
struct FaultDecision: Sendable {
    let rule: GatewayRule
    /// The rule's index in its profile.
    let position: Int
    let method: String
    let ordinal: UInt64
    /// For the fault's details, such as its jitter.
    var generator: SeededGenerator
}

extension [FaultDecision] {
    subscript(fault: GatewayFault) -> FaultDecision? { first { $0.rule.fault == fault } }
}

/// Decides which faults strike.
///
/// A decision depends only on the seed, the rule, the method and how often the rule has met that method. So neither the
/// other rules nor calls of other methods change it, which lets a failure survive shrinking.
struct FaultSchedule: Sendable {
    let rules: [GatewayRule]
    let seed: UInt64
    private var counts: [[String: UInt64]]

    /// What chain faults count under.
    static let blockMethod: String = "block"
    /// Further methods, and those with odd names, share one count.
    private static let (methodsMax, methodBytesMax): (Int, Int) = (256, 64)

    init(_ rules: [GatewayRule], seed: UInt64) {
        (self.rules, self.seed, counts) = (rules, seed, rules.map { _ in [:] })
    }

    func has(_ fault: GatewayFault) -> Bool { rules.contains { $0.fault == fault } }

    /// How far `finalized` is behind. Reorganizations need some room, so they imply a lag.
    func finalityLag(at age: Duration) -> Height {
        let explicit: [GatewayRule] = rules.filter { $0.fault == .finalityLag && $0.isActive(at: age) }
        return (explicit.isEmpty ? rules.filter { $0.fault == .reorg } : explicit).map(\.amount).max() ?? 0
    }

    mutating func decide(on request: GatewayRequest, at age: Duration) -> [FaultDecision] {
        decide(at: age) { rule in
            request.calls.first { rule.fault.applies(to: $0, in: request) && rule.matches($0.method) }?.method
        }
    }

    /// - Parameter method: The topic of a notification, or `blockMethod`.
    mutating func decide(on occasion: GatewayFault.Occasion, _ method: String, at age: Duration) -> [FaultDecision] {
        decide(at: age) { $0.fault.occasion == occasion && $0.matches(method) ? method : nil }
    }

    /// - Parameter subject: The method under which a rule counts this occasion. Nil if it does not apply.
    private mutating func decide(at age: Duration, subject: (GatewayRule) -> String?) -> [FaultDecision] {
        var decisions: [FaultDecision] = []
        for (position, rule) in rules.enumerated() where rule.isActive(at: age) {
            guard var method = subject(rule) else { continue }
            let isPlain: Bool =
                (1...Self.methodBytesMax).contains(method.utf8.count)
                && method.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" }
            if !isPlain || (counts[position].count >= Self.methodsMax && counts[position][method] == nil) {
                method = "*"
            }
            let ordinal: UInt64 = counts[position][method, default: 0] + 1
            counts[position][method] = ordinal
            let occasion: UInt64 = Self.hash("\(rule.fault.rawValue) \(method) \(ordinal)", with: seed)
            let draw: Double = Double(Self.hash(rule.description, with: occasion) >> 11) / Double(1 << 53)
            guard rule.ordinals.isEmpty ? draw < rule.rate : rule.ordinals.contains(ordinal) else { continue }
            decisions.append(
                FaultDecision(
                    rule: rule, position: position, method: method, ordinal: ordinal,
                    generator: SeededGenerator(seed: occasion)))
        }
        return decisions
    }

    /// The same in every process, unlike `Hasher`.
    private static func hash(_ text: String, with seed: UInt64) -> UInt64 {
        text.utf8.reduce(SeededGenerator.mix(seed)) { SeededGenerator.mix($0 &+ UInt64($1) &+ 1) }
    }
}
