public import Crypto
public import Primitives

/// Which council was in force at which height, as far as genesis and sealed headers show it.
///
/// This is a light client that skips: a council that holds at some height vouches by its seals for the next one, so
/// only the headers that change it are needed. As in every such chain of trust, a quorum that lies can seal a change
/// that never took effect, so whoever convicts by a later council must see that the accused took it for theirs.
public struct ProvenCouncils: Hashable, Sendable {
    private struct Term: Hashable, Sendable {
        let first: Height
        let council: Council
        /// The decision that begins it; nil where the chain itself does.
        var recovery: RecoveryRecord?
    }

    /// In ascending order; the first is that of genesis.
    private var terms: [Term]
    /// What proves those that the chain itself begins, but the first.
    private var steps: [CouncilHistory.Step] = []

    /// Those of a chain whose council has never changed.
    public init(_ genesis: Genesis) {
        self.init(of: genesis.council)
    }

    /// One council at all heights: enough to judge a single one.
    ///
    /// - Parameter recovery: The decision that began the era in which that height lies.
    public init(of council: Council, in recovery: RecoveryRecord? = nil) {
        terms = [Term(first: 0, council: council, recovery: recovery)]
    }

    /// Checks `history` from genesis on: each step is sealed by a quorum of the council in force at its height, and
    /// names the next one.
    ///
    /// - Parameter recovery: The decision from which on it tells; nil: from genesis.
    public init(
        _ genesis: Genesis, after recovery: RecoveryRecord? = nil, checking history: CouncilHistory,
        scheme: some SignatureScheme
    ) throws(CouncilHistoryError) {
        guard history.steps.count <= CouncilHistory.stepsMax else {
            throw .tooManySteps(limit: CouncilHistory.stepsMax, found: history.steps.count)
        }
        self.init(genesis)
        if let recovery { begin(recovery) }
        let identity = recovery?.identity(of: genesis.identity) ?? genesis.identity
        for step in history.steps {
            let last = terms[terms.count - 1]
            add(
                step,
                before: try step.check(
                    sealedBy: last.council, after: last.first == 0 ? 0 : last.first - 1, genesis, identity, scheme))
        }
    }

    /// The changes of the council in the latest era.
    public var history: CouncilHistory {
        let base = terms.last { $0.recovery != nil }?.recovery?.height ?? 0
        return CouncilHistory(steps: steps.filter { $0.sealed.header.number > base })
    }

    private mutating func add(_ step: CouncilHistory.Step, before next: Council) {
        let term = Term(first: step.sealed.header.number + 1, council: next)
        // What was decided may lie ahead of a node that is still fetching the chain.
        terms.insert(term, at: terms.firstIndex { $0.first >= term.first } ?? terms.count)
        steps.append(step)
    }

    /// Takes the next sealed block of the chain into account, whose seals and extension were checked. What blocks above it
    /// have said is forgotten, what was decided about later heights is not.
    public mutating func follow(_ head: ChainHead) {
        let above = (terms.lastIndex { $0.first <= head.header.number } ?? 0) + 1
        if above < terms.count {
            terms[above...] = ArraySlice(terms[above...].filter { $0.recovery != nil })
        }
        while let last = steps.last, last.sealed.header.number >= head.header.number { steps.removeLast() }
        guard let next = head.extension.nextCouncil, let certificate = head.certificate else { return }
        let sealed = CertifiedHeader(header: head.header, certificate: certificate)
        add(CouncilHistory.Step(sealed: sealed, extension: head.extension), before: next)
    }

    /// The chain goes on by a decision, which names the council.
    public mutating func begin(_ recovery: RecoveryRecord) {
        let first = recovery.height + 1
        // Whom the last block itself names is what counts in earlier eras.
        while let last = terms.last, last.first > first || (last.first == first && last.recovery != nil) {
            terms.removeLast()
        }
        while let last = steps.last, last.sealed.header.number > recovery.height { steps.removeLast() }
        terms.append(Term(first: first, council: recovery.council, recovery: recovery))
    }

    /// Those of the era that `recovery` began, as far as they are known; of the first where nil. Councils that came in
    /// blocks that the chain has left are not.
    public func inEra(of recovery: RecoveryRecord?) -> ProvenCouncils {
        var found = self
        guard let start = terms.firstIndex(where: { $0.recovery == recovery }) else {
            found.terms = [terms[0]]
            found.steps = []
            if let recovery { found.begin(recovery) }
            return found
        }
        guard let end = terms[(start + 1)...].firstIndex(where: { $0.recovery != nil }) else { return found }
        found.terms = Array(terms[..<end])
        found.steps.removeAll { $0.sealed.header.number >= terms[end].first }
        return found
    }

    /// The council that seals `height`; above the last block that was followed, the one that seals the next.
    public func council(at height: Height) -> Council {
        terms[position(of: height)].council
    }

    /// Whether genesis itself names the council that seals `height`.
    public func isFirst(at height: Height) -> Bool {
        position(of: height) == 0
    }

    /// Whether `address` had a seat at any height in `range`.
    public func hasSeated(_ address: Address, in range: ClosedRange<Height>) -> Bool {
        (position(of: range.lowerBound)...position(of: range.upperBound)).contains {
            terms[$0].council.member(address) != nil
        }
    }

    private func position(of height: Height) -> Int {
        (terms.lastIndex { $0.first <= height }) ?? 0
    }
}

extension CouncilHistory.Step {
    /// What costs nothing first, signatures last.
    ///
    /// - Returns: The next council.
    fileprivate func check(
        sealedBy current: Council, after earlier: Height, _ genesis: Genesis, _ identity: ChainIdentity,
        _ scheme: some SignatureScheme
    ) throws(CouncilHistoryError) -> Council {
        let height = sealed.header.number
        guard height > earlier, height < .max else { throw .notAscending(height: height, after: earlier) }
        guard let next = `extension`.nextCouncil, next != current else { throw .unchanged(height: height) }
        let found = `extension`.hash
        guard sealed.header.extraData == found.bytes else {
            throw .unboundExtension(height: height, expected: sealed.header.extraData, found: found)
        }
        let committee = current.committee(
            at: height, parent: sealed.header.parentHash, sizeMax: genesis.rules.committeeSizeMax)
        do throws(CertificateError) {
            try sealed.verifySeals(committee: committee, chain: identity, scheme: scheme)
        } catch {
            throw .certificate(height: height, error)
        }
        return next
    }
}
