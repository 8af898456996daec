import Crypto
import OffChain
import Primitives

/// Makes a node's payments (Sources/Features/Channel/README.md).
///
/// A lock stays a liability until it expires, whatever its receiver says. So the payer asks every hop before it locks
/// anything, and uses a new secret for each route.
struct ChannelPayer: Sendable {
    private enum Phase: Sendable {
        /// For its turn, for the chain, or for a route to appear.
        case waiting
        /// These hops have not yet said that they would accept the transfer.
        case probing([RouteFinder.Step], silent: [Address])
        /// The transfer is late, and these hops have not yet said that they have it.
        case tracing(silent: [Address])
        case committed
    }

    private struct Progress: Sendable {
        var payment: ChannelPayment
        var phase: Phase
        var startedAt, phaseSince: UInt64
        /// Tells the answers to the latest probes from earlier ones.
        var round: UInt64 = 0
        var attempts = 0
    }

    private var active: [UInt64: Progress] = [:]
    private var queue: [ChannelPayment] = []
    /// The identifiers in `queue`.
    private var queued: Set<UInt64> = []
    private var finder = RouteFinder()
    private let seed: Hash32
    private var secretCount: UInt64 = 0

    /// - Parameter seed: Random, and different at each start.
    init(seed: Hash32, _ book: inout ChannelBook) {
        self.seed = seed
        for payment: ChannelPayment in book.journal.readAll(.pendingPayment) {
            active[payment.id] = Progress(
                payment: payment, phase: payment.commitment == nil ? .waiting : .committed, startedAt: book.now,
                phaseSince: book.now)
        }
    }

    var pendingCount: Int { active.count + queue.count }
    var locks: [HashLock] { active.keys.sorted().compactMap { active[$0]?.payment.commitment?.lock } }

    func payment(_ id: UInt64, _ book: inout ChannelBook) -> ChannelPayment? {
        active[id]?.payment ?? (queued.contains(id) ? queue.first { $0.id == id } : nil)
            ?? book.journal.read(ChannelJournal.Table.finishedPayment.key(id))
    }

    /// Starts a payment, unless one with this identifier is pending or has succeeded.
    mutating func pay(_ request: ChannelPayment, _ book: inout ChannelBook) throws(ChannelRefusal) -> ChannelPayment {
        if let known = payment(request.id, &book), known.status != .failed {
            guard (known.target, known.amount) == (request.target, request.amount) else { throw .conflictingPayment }
            return known
        }
        guard pendingCount < ChannelLimits.pendingPaymentsMax else {
            throw .limitReached(ChannelLimits.pendingPaymentsMax)
        }
        queue.append(request)
        queued.insert(request.id)
        startQueued(&book)
        return request
    }

    mutating func startQueued(_ book: inout ChannelBook) {
        while !queue.isEmpty, active.count < ChannelLimits.activePaymentsMax {
            let payment = queue.removeFirst()
            queued.remove(payment.id)
            active[payment.id] = Progress(payment: payment, phase: .waiting, startedAt: book.now, phaseSince: book.now)
            findRoute(for: payment.id, &book)
        }
    }

    mutating func channelsChanged(_ facts: ChainFacts) { finder = RouteFinder(facts.channels) }

    private mutating func enter(_ phase: Phase, _ id: UInt64, _ book: ChannelBook) {
        active[id]?.phase = phase
        active[id]?.phaseSince = book.now
        active[id]?.round += 1
    }

    private func store(_ id: UInt64, _ book: inout ChannelBook) {
        book.journal.write(active[id]?.payment, at: ChannelJournal.Table.pendingPayment.key(id))
    }

    // MARK: Routes

    private mutating func findRoute(for id: UInt64, _ book: inout ChannelBook) {
        enter(.waiting, id, book)
        guard book.isCurrent else { return }
        while let progress = active[id], case let payment = progress.payment {
            guard progress.attempts < ChannelLimits.attemptsMax, payment.failures.count < ChannelLimits.failuresMax,
                let route = finder.route(
                    from: book.account, to: payment.target, amount: payment.amount,
                    avoiding: payment.failures + excludedHops(progress, book),
                    // A node that is not connected may be a hub, and is then the reason to report.
                    fee: { book.links[$0].map(\.fee) ?? ForwardingFee(flat: 0, rate: 0) })
            else { return giveUp(id, &book) }
            guard let failure = obstacle(on: route, needsLock: needsLock(id, over: route), book) else {
                return attempt(route, for: id, &book)
            }
            active[id]?.payment.failures.append(failure)
        }
    }

    private func excludedHops(_ progress: Progress, _ book: ChannelBook) -> [HopFailure] {
        guard let preferred = progress.payment.preferredHop, progress.attempts == 0 else { return [] }
        return book.channels.filter { $0.partner != preferred }.map {
            HopFailure(hop: book.account, reason: .channelNotOpen, neighbor: $0.partner)
        }
    }

    private func needsLock(_ id: UInt64, over route: [RouteFinder.Step]) -> Bool {
        route.count > 1 || active[id]?.payment.isForInvoice == true
    }

    private func obstacle(on route: [RouteFinder.Step], needsLock: Bool, _ book: ChannelBook) -> HopFailure? {
        if let absent = route.last(where: { !book.isLinked($0.hop) }) {
            return HopFailure(hop: absent.hop, reason: .unreachable, neighbor: nil)
        }
        return book.obstacle(toSending: route[0].amount, to: route[0].hop, needsLock: needsLock).map {
            HopFailure(hop: book.account, reason: $0, neighbor: route[0].hop)
        }
    }

    private mutating func giveUp(_ id: UInt64, _ book: inout ChannelBook) {
        guard let progress = active[id] else { return }
        guard book.now - progress.startedAt >= ChannelLimits.routeSearchTime else { return }
        let noRoute = HopFailure(hop: progress.payment.target, reason: .noRoute, neighbor: nil)
        finish(id, failure: progress.payment.failures.isEmpty ? noRoute : nil, isPaid: false, &book)
    }

    private mutating func attempt(_ route: [RouteFinder.Step], for id: UInt64, _ book: inout ChannelBook) {
        active[id]?.payment.route = route.map(\.hop)
        active[id]?.payment.fee = route[0].amount - route[route.count - 1].amount
        guard needsLock(id, over: route) else { return commit(to: route, for: id, &book) }
        enter(.probing(route, silent: route.map(\.hop)), id, book)
        sendProbes(for: id, &book)
    }

    private func sendProbes(for id: UInt64, _ book: inout ChannelBook) {
        guard let progress = active[id] else { return }
        let route = progress.payment.route
        let (steps, silent): ([RouteFinder.Step], [Address])
        switch progress.phase {
        case .probing(let probed, let hops): (steps, silent) = (probed, hops)
        case .tracing(let hops): (steps, silent) = ([], hops)
        case .waiting, .committed: return
        }
        for (position, hop) in route.enumerated() where silent.contains(hop) {
            let probe = RouteProbe(
                payment: id, round: progress.round, previous: position == 0 ? book.account : route[position - 1],
                next: route.dropFirst(position + 1).first ?? .zero, amount: steps.isEmpty ? 0 : steps[position].amount,
                secrethash: progress.payment.commitment?.lock?.secrethash ?? .zero)
            book.send(.probe(probe), to: hop)
        }
    }

    mutating func receiveAnswer(
        to id: UInt64, round: UInt64, refusal: FailureReason?, from hop: Address, _ book: inout ChannelBook
    ) {
        guard let progress = active[id], progress.round == round, progress.payment.route.contains(hop) else { return }
        switch progress.phase {
        case .probing(let route, let silent):
            if let refusal { return abandon(id, at: hop, refusal, &book) }
            active[id]?.phase = .probing(route, silent: silent.filter { $0 != hop })
            if silent == [hop] { commit(to: route, for: id, &book) }
        case .tracing(let silent):
            // A later hop lacks the transfer too if an earlier one is at fault, so answers count in the route's order.
            guard silent.first == hop else { return }
            if let refusal { return abandon(id, at: hop, refusal, &book) }
            active[id]?.phase = .tracing(silent: Array(silent.dropFirst()))
        case .waiting, .committed: break
        }
    }

    /// Gives up the current route. Its secret is forgotten, so nobody can claim its locks.
    private mutating func abandon(_ id: UInt64, at hop: Address, _ reason: FailureReason, _ book: inout ChannelBook) {
        guard let payment = active[id]?.payment, payment.commitment.map({ $0.lock != nil && !$0.isRevealed }) ?? true,
            let position = payment.route.firstIndex(of: hop)
        else { return }
        let neighbor: Address? =
            switch reason.scope {
            case .node: nil
            case .outgoing: payment.route.dropFirst(position + 1).first
            case .incoming: position == 0 ? book.account : payment.route[position - 1]
            }
        // A target that names a next hop would otherwise be tried for ever.
        let failure = HopFailure(
            hop: hop, reason: neighbor == nil && reason.scope != .node ? .unreachable : reason, neighbor: neighbor)
        active[id]?.payment.failures.append(failure)
        active[id]?.payment.commitment = nil
        if payment.commitment != nil {
            store(id, &book)
            book.journal.report(ChannelEvent(kind: .hopFailed, peer: hop, payment: id, failure: failure))
        }
        findRoute(for: id, &book)
    }

    // MARK: Transfers

    private mutating func commit(to route: [RouteFinder.Step], for id: UInt64, _ book: inout ChannelBook) {
        let isLocked = needsLock(id, over: route)
        guard book.isCurrent, obstacle(on: route, needsLock: isLocked, book) == nil,
            let index = book.index(with: route[0].hop)
        else {
            return findRoute(for: id, &book)
        }
        var (lock, secret): (HashLock?, Hash32?)
        if !isLocked {
            book.commit(.direct(payment: id, amount: route[0].amount), in: index)
        } else {
            (lock, secret) = sendLock(over: route, for: id, in: index, &book)
        }
        active[id]?.payment.commitment = ChannelPayment.Commitment(
            channel: book.channels[index].id, nonce: book.channels[index].sent.proof.nonce, lock: lock, secret: secret)
        active[id]?.attempts += 1
        enter(.committed, id, book)
        store(id, &book)
    }

    private mutating func sendLock(
        over route: [RouteFinder.Step], for id: UInt64, in index: Int, _ book: inout ChannelBook
    ) -> (HashLock, Hash32) {
        secretCount += 1
        let secret = keccak256(seed, UInt256(secretCount).hash)
        // One margin for each hub, two for the target, and one for hops that have seen a later block.
        let lock = HashLock(
            amount: route[0].amount, expiration: book.facts.now.advanced(by: book.margin * UInt64(route.count + 2)),
            secrethash: HashLock.secrethash(of: secret))
        book.commit(
            .lock(LockedTransfer(payment: id, lock: lock, initiator: book.account, route: route.map(\.hop))), in: index)
        return (lock, secret)
    }

    /// An injected fault: sends locks whose secrets nobody will ever learn.
    ///
    /// - Returns: How many it has sent.
    mutating func jam(_ hub: Address, toward target: Address, _ book: inout ChannelBook) -> Int {
        guard let needed = book.links[hub]?.fee?.needed(toForward: 1), let index = book.index(with: hub) else {
            return 0
        }
        let route = [RouteFinder.Step(hop: hub, amount: needed), RouteFinder.Step(hop: target, amount: 1)]
        var count = 0
        while obstacle(on: route, needsLock: true, book) == nil {
            _ = sendLock(over: route, for: 0, in: index, &book)
            count += 1
        }
        return count
    }

    /// - Returns: False if the lock must stay, because the target may have its secret.
    mutating func noteRefusal(
        of secrethash: Hash32, _ reason: FailureReason, from hop: Address, _ book: inout ChannelBook
    ) -> Bool {
        guard
            let payment = active.values.first(where: { $0.payment.commitment?.lock?.secrethash == secrethash })?.payment
        else { return true }
        if payment.commitment?.isRevealed == true, let lock = payment.commitment?.lock, payment.route.contains(hop),
            book.facts.isDiscarded(lock.expiration, margin: book.margin)
        {
            // The target has given the lock up before the secret came.
            finish(payment.id, failure: HopFailure(hop: hop, reason: .lockExpired, neighbor: nil), isPaid: false, &book)
            return true
        }
        abandon(payment.id, at: hop, reason, &book)
        return payment.commitment?.isRevealed == false
    }

    mutating func receiveSecretRequest(
        for id: UInt64, _ lock: HashLock, from peer: Address, _ book: inout ChannelBook
    ) {
        // Targets keep asking for the secrets of abandoned attempts.
        guard let payment = active[id]?.payment, let commitment = payment.commitment, let secret = commitment.secret,
            commitment.lock?.secrethash == lock.secrethash, peer == payment.target, book.misbehavior != .withholdSecret
        else { return }
        if !commitment.isRevealed {
            guard lock.amount >= payment.amount else { return abandon(id, at: peer, .amountTooLow, &book) }
            guard !book.facts.now.advanced(by: book.margin).hasReached(lock.expiration) else {
                return abandon(id, at: peer, .expiresTooSoon, &book)
            }
            active[id]?.payment.commitment?.isRevealed = true
            enter(.committed, id, book)
            store(id, &book)
        }
        book.send(.secretReveal(payment: id, secret: secret), to: peer)
    }

    mutating func receiveConfirmation(
        of id: UInt64, _ secrethash: Hash32, from peer: Address, _ book: inout ChannelBook
    ) {
        guard let payment = active[id]?.payment, let commitment = payment.commitment, commitment.isRevealed,
            commitment.lock?.secrethash == secrethash, peer == payment.target
        else { return }
        finish(id, failure: nil, isPaid: true, &book)
    }

    private mutating func finish(_ id: UInt64, failure: HopFailure?, isPaid: Bool, _ book: inout ChannelBook) {
        guard var payment = active.removeValue(forKey: id)?.payment else { return }
        if isPaid, let commitment = payment.commitment, let lock = commitment.lock, let secret = commitment.secret,
            let index = book.index(of: commitment.channel),
            let position = book.channels[index].sent.position(of: lock.secrethash)
        {
            book.owe(at: position, in: index, secret: secret)
        }
        // After a crash, a direct payment is acknowledged again. Any other result must not be forgotten.
        let isUrgent = !isPaid || payment.commitment?.lock != nil
        (payment.status, payment.commitment) = (isPaid ? .succeeded : .failed, nil)
        if let failure { payment.failures.append(failure) }
        if !isPaid { (payment.route, payment.fee) = ([], 0) }
        book.journal.delete(ChannelJournal.Table.pendingPayment.key(id), isUrgent: isUrgent)
        book.journal.write(payment, at: ChannelJournal.Table.finishedPayment.key(id), isUrgent: isUrgent)
        book.journal.report(
            ChannelEvent(
                kind: isPaid ? .paymentSucceeded : .paymentFailed, peer: payment.target, amount: payment.amount,
                fee: payment.fee, payment: id, failure: isPaid ? nil : payment.failures.last))
    }

    // MARK: Time

    /// Ends the payments that the chain has decided.
    mutating func review(_ book: inout ChannelBook) {
        reviewDirectPayments(&book)
        for id in active.keys.sorted() {
            guard let payment = active[id]?.payment, let commitment = payment.commitment, let lock = commitment.lock
            else { continue }
            if book.facts.claimingSecret(of: lock) != nil {
                finish(id, failure: nil, isPaid: true, &book)
            } else if commitment.isRevealed, book.facts.hasExpired(lock) {
                let failure = HopFailure(hop: payment.target, reason: .lockExpired, neighbor: nil)
                finish(id, failure: failure, isPaid: false, &book)
            }
        }
    }

    /// A direct payment cannot be taken back. It is pending until it is acknowledged or its channel is settled.
    mutating func reviewDirectPayments(_ book: inout ChannelBook) {
        let direct: [UInt64] = active.compactMap { $0.value.payment.commitment?.lock == nil ? $0.key : nil }
        for id in direct.sorted() {
            guard let payment = active[id]?.payment, let commitment = payment.commitment,
                let index = book.index(of: commitment.channel)
            else { continue }
            if book.channels[index].acknowledgedNonce >= commitment.nonce {
                finish(id, failure: nil, isPaid: true, &book)
            } else if let chain = book.onChain(index), chain.state == .settled {
                let isPaid = chain[book.account].nonce >= commitment.nonce
                let failure = HopFailure(hop: payment.target, reason: .settledUnpaid, neighbor: nil)
                finish(id, failure: isPaid ? nil : failure, isPaid: isPaid, &book)
            }
        }
    }

    mutating func noteLinkLoss(of peer: Address, _ book: inout ChannelBook) {
        for id in active.keys.sorted() {
            if case .waiting? = active[id]?.phase { continue }
            abandon(id, at: peer, .unreachable, &book)
        }
    }

    /// Repeats what has had no answer, and gives up on hops that stay silent.
    mutating func retry(_ book: inout ChannelBook) {
        for id in active.keys.sorted() {
            guard let progress = active[id], case let payment = progress.payment else { continue }
            let waited = book.now - progress.phaseSince
            switch progress.phase {
            case .waiting where !book.isCurrent:
                guard waited >= ChannelLimits.chainTimeout else { continue }
                let failure = HopFailure(hop: book.account, reason: .chainUnavailable, neighbor: nil)
                finish(id, failure: failure, isPaid: false, &book)
            case .waiting:
                // Only a hop that has failed with a lock stays excluded.
                if progress.attempts == 0 { active[id]?.payment.failures = [] }
                findRoute(for: id, &book)
            case .probing(_, let silent), .tracing(let silent):
                guard waited >= ChannelLimits.responseTimeout else {
                    if waited >= ChannelLimits.retryInterval { sendProbes(for: id, &book) }
                    continue
                }
                abandon(id, at: silent.first ?? payment.target, .timedOut, &book)
            case .committed:
                guard let commitment = payment.commitment, let secret = commitment.secret else { continue }
                if commitment.isRevealed, waited >= ChannelLimits.retryInterval {
                    book.send(.secretReveal(payment: id, secret: secret), to: payment.target)
                } else if !commitment.isRevealed, waited >= ChannelLimits.responseTimeout {
                    enter(.tracing(silent: payment.route), id, book)
                    sendProbes(for: id, &book)
                }
            }
        }
    }
}
