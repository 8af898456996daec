package import Primitives

/// A rule's draw for one call, request, notification or block.
package struct FaultDecision: Sendable {
    package let rule: GatewayRule
    /// The rule's index in its profile.
    package let position: Int
    /// The index of the call in its request.
    package let call: Int
    package let method: String
    package let ordinal: UInt64
    /// Whether the rule's `rate` or `at` has chosen it. `FaultSchedule.strikes` has the last word.
    let isChosen: Bool
    /// For the fault's details, such as its jitter.
    package var generator: SeededGenerator
}

extension [FaultDecision] {
    /// Whether it matters if the fault could have an effect.
    package func concern(_ fault: GatewayFault) -> Bool { contains { $0.rule.fault == fault } }
}

/// Decides which faults strike.
///
/// A decision depends only on the seed, the rule, the method and how often the rule has met that method. So neither the
/// other rules nor calls of other methods change it, which lets a failure survive shrinking.
///
/// The exception is the first strike of a rule with a rate, which comes at a seeded one of its first few occasions at the
/// latest. An occasion is a decision for which the fault can have an effect.
package struct FaultSchedule: Sendable {
    package let rules: [GatewayRule]
    package let seed: UInt64
    /// The rules, as they are written, that should have struck by now. Complete only after `watchAllRules`.
    package private(set) var due: Set<String> = []
    /// The positions of the rules that also get a decision if they are not chosen, until they are due.
    private var watched: Set<Int>
    /// By position: how many more occasions a rule with a rate may let pass. Nil once it has struck.
    private var sparedOccasions: [UInt64?]
    private var counts: [[String: UInt64]]

    /// A rule with a rate strikes within this many occasions.
    package static let firstOccasions: UInt64 = 5

    /// What chain faults count under.
    package static let blockMethod: String = "block"
    /// Further methods, and those with odd names, share one count.
    private static let (methodsMax, methodBytesMax): (Int, Int) = (256, 64)

    package init(_ rules: [GatewayRule], seed: UInt64) {
        (self.rules, self.seed, counts) = (rules, seed, rules.map { _ in [:] })
        sparedOccasions = rules.map { $0.isRandom ? Self.hash($0.drawKey, with: seed) % Self.firstOccasions : nil }
        watched = Set(rules.indices.filter { rules[$0].isRandom })
    }

    /// Also notices the occasions of the rules without a rate.
    package mutating func watchAllRules() { watched = Set(rules.indices) }

    /// Whether the fault would strike if this decision were an occasion.
    package func strikes(_ decision: FaultDecision) -> Bool {
        decision.isChosen || (isOwn(decision) && sparedOccasions[decision.position] == 0)
    }

    /// Counts the decision as an occasion, and returns whether the fault strikes.
    package mutating func takeOccasion(_ decision: FaultDecision) -> Bool {
        let isStruck: Bool = strikes(decision)
        guard isOwn(decision), watched.contains(decision.position) else { return isStruck }
        if !isStruck, let spared = sparedOccasions[decision.position] {
            sparedOccasions[decision.position] = spared - 1
        } else {
            sparedOccasions[decision.position] = nil
            watched.remove(decision.position)
            due.insert(decision.rule.description)
        }
        return isStruck
    }

    /// False if the rules were replaced while the decision's request was under way.
    private func isOwn(_ decision: FaultDecision) -> Bool {
        rules.indices.contains(decision.position) && rules[decision.position].fault == decision.rule.fault
            && rules[decision.position].words == decision.rule.words
    }

    package func has(_ fault: GatewayFault) -> Bool { rules.contains { $0.fault == fault } }

    /// How far `finalized` is behind. Reorganizations need some room, so they imply a lag.
    package func finalityLag(at age: Duration) -> Height {
        let explicit: [GatewayRule] = rules.filter { $0.fault == .finalityLag && $0.isActive(at: age) }
        return (explicit.isEmpty ? rules.filter { $0.fault == .reorg } : explicit).map(\.amount).max() ?? 0
    }

    /// Each call counts by itself, in or outside a batch. The faults of batches count a request once, and a
    /// rule with `per=request` counts it once for each of its methods.
    ///
    /// - Parameter applies: Whether the fault can affect the call with this index.
    package mutating func decide(onCalls methods: [String], at age: Duration, applies: (GatewayFault, Int) -> Bool)
        -> [FaultDecision]
    {
        decide(at: age) { rule in
            let calls: [(Int, String)] = methods.enumerated().filter { applies(rule.fault, $0) && rule.matches($1) }
            if rule.unit == .request {
                var seen: Set<String> = []
                return calls.filter { seen.insert($1).inserted }
            }
            return [.batchLimit, .reorderBatch].contains(rule.fault) ? Array(calls.prefix(1)) : calls
        }
    }

    /// - Parameter method: The topic of a notification, or `blockMethod`.
    package mutating func decide(on occasion: GatewayFault.Occasion, _ method: String, at age: Duration)
        -> [FaultDecision]
    {
        decide(at: age) { $0.fault.occasion == occasion && $0.matches(method) ? [(0, method)] : [] }
    }

    /// - Parameter subjects: The calls that a rule counts, each with its index and method.
    private mutating func decide(at age: Duration, subjects: (GatewayRule) -> [(Int, String)]) -> [FaultDecision] {
        var (decisions, drawn): ([FaultDecision], Set<Int>) = ([], [])
        let active: [(Int, GatewayRule)] = rules.enumerated().filter { $1.isActive(at: age) }
        for (position, rule, call, name) in active.flatMap({ position, rule in
            subjects(rule).map { (position, rule, $0, $1) }
        }) {
            var method: String = name
            let isPlain: Bool =
                (1...Self.methodBytesMax).contains(method.utf8.count)
                && method.allSatisfy { $0.isLetter || $0.isNumber || $0 == "_" }
            if !isPlain || (counts[position].count >= Self.methodsMax && counts[position][method] == nil) {
                method = "*"
            }
            let ordinal: UInt64 = counts[position][method, default: 0] + 1
            counts[position][method] = ordinal
            // Only the first method draws. The others still count, so that `methods` and `at` can name this request.
            if rule.unit == .request, rule.ordinals.isEmpty, !drawn.insert(position).inserted { continue }
            let occasion: UInt64 = Self.hash("\(rule.fault.rawValue) \(method) \(ordinal)", with: seed)
            let draw: UInt64 = Self.hash(rule.drawKey, with: occasion) >> (64 - GatewayRule.drawBits)
            let isChosen: Bool = rule.ordinals.isEmpty ? draw < rule.threshold : rule.ordinals.contains(ordinal)
            guard isChosen || watched.contains(position) else { continue }
            decisions.append(
                FaultDecision(
                    rule: rule, position: position, call: call, method: method, ordinal: ordinal, isChosen: isChosen,
                    generator: SeededGenerator(seed: occasion)))
        }
        return decisions
    }

    /// The same in every process, unlike `Hasher`.
    private static func hash(_ text: String, with seed: UInt64) -> UInt64 {
        text.utf8.reduce(SeededGenerator.mix(seed)) { SeededGenerator.mix($0 &+ UInt64($1) &+ 1) }
    }
}
