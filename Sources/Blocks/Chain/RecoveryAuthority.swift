public import Crypto
public import Primitives

/// Shows that a recovery record belongs to the chain of a genesis. Nothing is checked until `authorizes` is called.
///
/// A proof has its record without seals, and anybody can write such a record with their own keys as the council.
public struct RecoveryAuthority: Hashable, Sendable {
    public struct Link: Hashable, Sendable {
        /// The changes of the council since the record of the previous link, or since the genesis.
        public var history: CouncilHistory
        public var decision: Decision

        public init(history: CouncilHistory, decision: Decision) { (self.history, self.decision) = (history, decision) }
    }

    /// The oldest first. The last one has the record in question.
    public var links: [Link]

    public static let linksMax: Int = 64
    public static let empty: RecoveryAuthority = .init(links: [])

    public init(links: [Link]) { self.links = links }

    /// Takes the links that `record` needs from a node's chain.
    ///
    /// It is empty in the era of the genesis, if a rollback has deleted the record, or if the links exceed the limits.
    public init(
        for record: RecoveryRecord?, in eras: Eras, councils: ProvenCouncils, genesis: Genesis,
        scheme: some SignatureScheme
    ) {
        links = []
        guard let record else { return }
        let decisions: [Decision] = eras.decisions
        guard let last = decisions.lastIndex(where: { $0.recovery == record }) else { return }
        for index in (0...last).reversed() {
            let link: Link = .init(history: .empty, decision: decisions[index])
            if link.decision.isAuthorized(after: genesis.council, on: genesis, scheme: scheme) {
                links.insert(link, at: 0)
                break
            }
            let first: Height = link.decision.recovery.height + 1
            let before: ProvenCouncils = councils.inEra(of: index > 0 ? decisions[index - 1].recovery : nil)
            // A test suite leaves thousands of records that keep the council, and the next link needs none of them.
            if links.first?.history == .empty, link.decision.recovery.council == before.council(at: first) {
                links[0].history = before.history.leading(to: first)
            } else {
                links.insert(Link(history: before.history.leading(to: first), decision: link.decision), at: 0)
            }
        }
        if !isWithinLimits { links = [] }
    }

    private var isWithinLimits: Bool {
        links.count <= Self.linksMax && links.reduce(0) { $0 + $1.history.steps.count } <= CouncilHistory.stepsMax
    }

    /// Whether every link is authorized by the council that the links before it lead to, and the last one has `record`.
    public func authorizes(_ record: RecoveryRecord, on genesis: Genesis, scheme: some SignatureScheme) -> Bool {
        guard isWithinLimits, links.last?.decision.recovery == record else { return false }
        var previous: RecoveryRecord?
        for link in links {
            guard let councils = try? ProvenCouncils(genesis, after: previous, checking: link.history, scheme: scheme),
                link.decision.isAuthorized(
                    after: councils.council(at: link.decision.recovery.height + 1), on: genesis, scheme: scheme)
            else { return false }
            previous = link.decision.recovery
        }
        return true
    }
}

extension Decision {
    /// A record that keeps the council needs no signature, because it names no key of its author's choice.
    package func isAuthorized(after council: Council, on genesis: Genesis, scheme: some SignatureScheme) -> Bool {
        recovery.council == council || isSigned(after: council, on: genesis, scheme: scheme)
    }

    /// Whether the genesis' recovery key has signed it, or a quorum of the previous council.
    package func isSigned(after council: Council, on genesis: Genesis, scheme: some SignatureScheme) -> Bool {
        isSigned(
            byOneOf: genesis.rules.recoveryKey.map { [$0] } ?? [], orBy: council, of: genesis.identity, scheme: scheme)
    }
}

extension RecoveryAuthority.Link: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(history)
            list.append(decision)
        }
    }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        var list: RLPDecoder = try decoder.list()
        history = try CouncilHistory(from: &list)
        decision = try Decision(from: &list)
        try list.finish()
    }
}

extension RecoveryAuthority: RLPEncodable, RLPDecodable {
    public func encode(into encoder: inout RLPEncoder) { encoder.append(list: links) }

    public init(from decoder: inout RLPDecoder) throws(RLPError) {
        links = try decoder.array(of: Link.self, max: Self.linksMax)
    }
}
