public import Chain
import Consensus
public import Crypto
import FaultCatalog
import FaultProofs
import Incidents
public import Node
public import Primitives
import Ranger
import Validation

/// A node that can be told to break the rules: an honest `Node`, whose events and actions are rewritten on their way.
///
/// Process and simulator run this same value. Without an order and a habit of lying everything passes unchanged.
public struct ByzantineNode<Scheme: SignatureScheme>: Sendable {
    /// Events that wait until the node is to know of them; further ones it gets at once.
    static var earlyMax: Int { 512 }

    public private(set) var node: Node<Scheme>
    /// How it lies without having been told to.
    public var habit: Habit?
    /// An account with money, which is fee payer where a fault takes one. Its nonce stays as it is.
    public let sponsor: AccountKey?
    /// What it was told to do, and what became of that.
    var orders = OrderBook()
    /// What was ordered for the height above the head.
    var stage: Stage?
    var activeRules: [ActiveRules] = []
    var fork: StagedFork?
    var parted: PartedHalf?
    /// The latest height at which this validator seals a wrong block with its eyes shut.
    var laxHeight: Height?
    /// The latest heights at which this validator signs and announces nothing.
    var silentHeights: [Height] = []
    /// A transaction that is in the chain, for replaying it.
    public var lastIncluded: SentTransaction?
    /// The drill that this node is to hold, and the header of the block that it circulated last.
    var drill: DrillOrder?
    public internal(set) var circulated: Header?
    var slander: Slander?
    var censorship: ActiveCensorship = .init()
    var forgedSidecars: [ForgedSidecar] = []
    /// The edited proposals that this node is validating, with their injections.
    var ownProposals: [SignedVote: Injection] = [:]
    /// The injections that this node has missed and is about to try again.
    var missedTurns: [Injection] = []
    var now: Duration = .zero

    private let sign: @Sendable (Vote) -> SignedVote
    private var early: [Event] = []
    /// What the node is shown next.
    private var events: [Event] = []
    private var out: [Action] = []

    /// - Parameter sign: Signs with the node's own key, whatever the vote says.
    public init(
        _ node: Node<Scheme>, sponsor: AccountKey? = nil, signing sign: @escaping @Sendable (Vote) -> SignedVote
    ) {
        self.node = node
        self.sign = sign
        self.sponsor = sponsor
    }

    /// Without the proofs that a colluder keeps from its node.
    public var pendingEvidenceCount: Int {
        max(0, node.pendingEvidenceCount - early.count { if case .verified = $0 { true } else { false } })
    }

    /// Whether it has a proof against this sealed block, even one that it keeps from its node.
    public func hasProof(against block: Hash32, at height: Height) -> Bool {
        node.ranger.desk.hasConvictedSealers(of: block, in: node.eras.recovery(at: height))
            || early.contains {
                if case .verified(_, _, .proven(let fault)) = $0 { fault.block == block } else { false }
            }
    }

    /// Applies `event` and returns what the host must do, in this order.
    public mutating func handle(_ event: Event, at now: Duration) -> [Action] {
        if takesRetry(from: event) { return act(at: now) }
        guard isUpToSomething else {
            let actions = node.handle(event, at: now)
            for case .append(let block) in actions { remember(block) }
            return actions
        }
        events.append(event)
        return act(at: now)
    }

    /// Takes an order to misbehave; a lying ranger starts at once.
    ///
    /// It may come to nothing: `refusal(of:)` says so beforehand as far as it can be known, and `injections`
    /// afterwards.
    public mutating func inject(_ injection: Injection, at now: Duration) -> [Action] {
        take(injection)
        return act(at: now)
    }

    private var isUpToSomething: Bool {
        !orders.ahead.isEmpty || fork != nil || parted != nil || laxHeight != nil || habit != nil || !early.isEmpty
            || drill != nil || slander != nil || !activeRules.isEmpty || !ownProposals.isEmpty || !missedTurns.isEmpty
            || !forgedSidecars.isEmpty || !censorship.injections.isEmpty || censorship.delayedBuild != nil
    }

    /// Shows the node what has happened, as far as it is to know, and rewrites what it wants done.
    mutating func act(at now: Duration) -> [Action] {
        self.now = max(self.now, now)
        forgedSidecars.removeAll { $0.expiry < now }
        sayWhatIsDue()
        var position = 0
        while position < events.count {
            if let event = rewritten(events[position]) {
                for action in node.handle(event, at: now) { rewrite(action) }
                buildUnasked()
                reviewFork()
            }
            position += 1
        }
        events = []
        spreadSlander()
        reviewRules()
        beginRetries()
        defer { out = [] }
        return out
    }

    private var isCollusionNear: Bool {
        orders.ahead.contains { $0.level.needsQuorum && $0.height <= node.tail.height + 2 }
    }

    private mutating func rewritten(_ event: Event) -> Event? {
        switch event {
        case .received(let frame, let number):
            // What is no message costs its sender the connection: the node sees to that.
            guard isSelective || isCollusionNear, let message = try? Message(decoding: frame) else { return event }
            return rewritten(.heard(message, from: number))
        case .heard(let message, let number):
            if ignores(message) { return nil }
            guard isSelective else { return event }
            if isTooEarly(message), postpone(event) { return nil }
            return isKeptFromNode(message, from: number) ? nil : event
        case .built(let block, let height, let round):
            return isForMisconduct(block, height: height, round: round) ? nil : event
        case .verified(_, _, .proven(let fault)):
            return isTooEarly(fault) && postpone(event) ? nil : event
        case .examined(let proposal, let result): return finishExaminingOwn(proposal, result) ? nil : event
        case .timer(.blockDue):
            releaseDelayedBuild()
            return event
        case .timer(.round): return extendsRound() ? nil : event
        case .timer(.maintenance) where !missedTurns.isEmpty:
            show(.survey)
            return event
        default: return event
        }
    }

    private mutating func rewrite(_ action: Action) {
        switch action {
        case .build(let request, let round, let executor): build(request, round: round, by: executor)
        case .validate(let request):
            perform(.validate(rewritten(request)))
            // Colluders vote for their block without having its blobs.
            if stage?.spoiled.contains(request.block.hash) == true {
                node.excusedSidecars.formUnion(request.block.transactionsNeedingSidecars(under: node.rules).map(\.hash))
            }
        case .persist(let records):
            perform(action)
            for case .vote(let vote) in records where vote.kind == .prepare { contradict(vote) }
        // An unsent commit would still reach others, in the certificate that this node serves.
        case .sign(let vote) where silentHeights.contains(vote.height):
            if vote.height == stage?.height { stage?.hasWithheldVote = true }
            // A height that the silence stalls is never sealed, so the fault is recorded at the timeout.
            if vote.kind == .roundChange, let order = part(in: .silentValidator) {
                settle(order, .applied, at: (order.height, vote.round))
            }
        case .send(let message, let numbers): say(message, to: numbers)
        case .serveBlocks(let from, let count, let number): serve(from: from, count: count, to: number)
        case .append(let block):
            if stage?.spoiled.contains(block.hash) == true, let storing = node.beginStoringRequests() {
                perform(storing)
            }
            perform(action)
            remember(block)
            node.excusedSidecars = []
            headMoved(to: block)
            habit?.headMoved()
            // Those that still come too early are put off again.
            events += early
            early = []
        default: perform(action)
        }
    }

    private mutating func remember(_ block: SealedBlock) {
        guard let transaction = block.block.transactions.last, let sender = block.validated.senders.last else { return }
        lastIncluded = SentTransaction(transaction, from: sender)
    }

    /// Puts an event off until the head has moved. Returns whether there is room for it.
    private mutating func postpone(_ event: Event) -> Bool {
        guard early.count < Self.earlyMax else { return false }
        early.append(event)
        return true
    }

    // MARK: What all lies need

    var address: Address { node.address }

    mutating func perform(_ action: Action) {
        if case .send(let message, _) = action { recordSending(message) }
        out.append(action)
    }

    /// Lets the node know of `event` once it is done with the present one.
    mutating func show(_ event: Event) { events.append(event) }

    mutating func remark(_ text: String) { out.append(.note(.remark(text))) }

    /// Sends what the node has not said, or not so.
    mutating func send(_ message: Message, to numbers: [PeerNumber]) {
        let numbers: [PeerNumber] = applyRules(to: message, for: numbers)
        if !numbers.isEmpty { perform(.send(message, to: numbers)) }
    }

    func signed(_ vote: Vote) -> SignedVote { sign(vote) }

    func peer(_ number: PeerNumber) -> Peer? { node.peers.first { $0.number == number } }

    var rangerNumbers: [PeerNumber] { node.peers.filter { !$0.isCouncil }.map(\.number) }

    /// - Parameter validators: nil: all of them.
    func councilNumbers(_ validators: [Address]?) -> [PeerNumber] {
        node.peers.filter { $0.isCouncil && validators?.contains($0.address) ?? true }.map(\.number)
    }
}
