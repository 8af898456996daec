import ChainAccess
import OffChain
import Primitives

/// Holds the newest countersigned balance proof of each client's channel, and submits it if the partner closes.
struct Watchtower: Sendable {
    fileprivate struct Watch: Sendable {
        let channel: ChannelID
        let client: Address
        let request: WatchRequest
        /// Not stored.
        var receivedAt: UInt64 = 0

        var key: Bytes { ChannelJournal.Table.watch.key(channel.hash.bytes + client.bytes) }
    }

    /// In the order of their arrival.
    private var watches: [Watch]
    private var positions: [Bytes: Int] = [:]

    init(_ book: inout ChannelBook) {
        watches = book.journal.readAll(.watch)
        for (position, watch) in watches.enumerated() { positions[watch.key] = position }
    }

    var count: Int { watches.count }

    mutating func receive(
        _ request: WatchRequest, for channel: ChannelID, from client: Address, _ book: inout ChannelBook
    ) throws(MessageRejection) {
        guard book.settings.role == .watchtower else { throw .unexpected }
        guard book.facts.channels[channel]?.partner(of: client) == request.partner else { throw .unknownChannel }
        let (watch, format) = (
            Watch(channel: channel, client: client, request: request, receivedAt: book.now), book.settings.format
        )
        let submission = request.proof.submission(as: .update, in: channel, format)
        guard request.proof.isSigned(by: request.partner, in: channel, format),
            RaidenFormat.signer(of: submission, signature: request.countersignature) == client
        else { throw .wrongSignature }
        if let position = positions[watch.key] {
            guard request.version >= watches[position].request.version else { throw .replayed }
            watches[position] = watch
        } else {
            guard watches.count < ChannelLimits.watchesMax else { throw .limitReached }
            positions[watch.key] = watches.count
            watches.append(watch)
        }
        book.journal.write(watch, at: watch.key)
        guard book.facts.canPayGas else { return }
        book.send(.watchConfirmation(channel, nonce: request.version.0, secretCount: request.version.1), to: client)
    }

    /// Tells the clients that it protects nothing. They repeat their requests until it confirms them again.
    func revokeConfirmations(_ book: inout ChannelBook) {
        for watch in watches where book.facts.channels[watch.channel] != nil {
            book.send(.watchConfirmation(watch.channel, nonce: 0, secretCount: 0), to: watch.client)
        }
    }

    /// Reports the closings that have been answered since `old`.
    func reportAnswers(since old: ChainFacts, _ book: inout ChannelBook) {
        for watch in watches {
            let (partner, proof) = (watch.request.partner, watch.request.proof)
            guard let chain = book.facts.channels[watch.channel], chain.closer == partner,
                chain[partner].nonce == proof.nonce,
                old.channels[watch.channel].map({ $0[partner].nonce }) ?? .max < proof.nonce
            else { continue }
            book.journal.report(
                ChannelEvent(
                    kind: .closeAnswered, peer: partner, amount: proof.balance.transferred, client: watch.client))
        }
    }

    func locks(_ book: ChannelBook) -> [HashLock] {
        watches.flatMap(\.request.secrets).filter { !book.facts.now.hasReached($0.expiration) }.map {
            HashLock(amount: 0, expiration: $0.expiration, secrethash: HashLock.secrethash(of: $0.secret))
        }
    }

    func secretsToRegister(_ book: ChannelBook) -> [Hash32] {
        watches.flatMap { watch in
            let isOverdue = book.now - watch.receivedAt >= 2 * ChannelLimits.retryInterval
            return watch.request.secrets.filter {
                book.facts.needsRegistration($0, margin: book.margin, isOverdue: isOverdue)
            }.map(\.secret)
        }
    }

    func dueCalls(_ book: ChannelBook) -> [DueCall] {
        watches.compactMap { watch in
            let request = watch.request
            guard book.facts.channels[watch.channel]?.lacks(request.proof, of: request.partner) == true else {
                return nil
            }
            let inputs = ChannelABI.submission(
                of: request.proof, signedBy: request.partner, for: watch.client, in: watch.channel,
                countersignature: request.countersignature)
            return DueCall(
                purpose: .answer(watch.channel),
                call: ContractCall(ChannelABI.update, inputs, to: book.settings.contracts.network))
        }
    }
}

extension Watchtower.Watch: RLPCodable {
    func encode(into encoder: inout RLPEncoder) { encoder.fields(channel, client, request) }

    init(from decoder: inout RLPDecoder) throws(RLPError) { (channel, client, request) = try decoder.fields() }
}

extension WatchRequest {
    /// Between two proofs a client only learns secrets, so this rises with every change.
    var version: (UInt64, UInt64) { (proof.nonce, UInt64(secrets.count)) }
}

/// Keeps a node's watchtower up to date. The payments of one durable write share a countersignature.
struct WatchtowerClient: Sendable {
    private struct Delivery: Sendable {
        var confirmed: (UInt64, UInt64) = (0, 0)
        var sent: (UInt64, UInt64) = (0, 0)
        var sentAt: UInt64 = 0
    }

    private var deliveries: [ChannelID: Delivery] = [:]

    private static func version(of side: ChannelSide) -> (UInt64, UInt64) {
        (side.proof.nonce, UInt64(side.locks.count { $0.hasSecret }))
    }

    /// Whether the watchtower has stored everything that the node has received in this channel.
    func isProtected(_ channel: PaymentChannel) -> Bool {
        deliveries[channel.id]?.confirmed ?? (0, 0) >= Self.version(of: channel.received)
    }

    mutating func update(_ book: inout ChannelBook) {
        guard let tower = book.settings.watchtower, book.isLinked(tower) else { return }
        for index in book.channels.indices where book.onChain(index).map({ $0.state != .settled }) ?? false {
            let channel = book.channels[index]
            let (version, delivery) = (Self.version(of: channel.received), deliveries[channel.id] ?? Delivery())
            guard !isProtected(channel),
                version > delivery.sent || book.now - delivery.sentAt >= ChannelLimits.retryInterval
            else { continue }
            deliveries[channel.id] = Delivery(confirmed: delivery.confirmed, sent: version, sentAt: book.now)
            let request = WatchRequest(
                partner: channel.partner, proof: channel.received.proof,
                countersignature: book.countersignature(in: index),
                secrets: channel.received.locks.compactMap(\.known))
            book.send(.watch(channel.id, request), to: tower)
        }
    }

    mutating func noteConfirmation(of channel: ChannelID, version: (UInt64, UInt64)) {
        guard let delivery = deliveries[channel], version > delivery.confirmed || version == (0, 0) else { return }
        deliveries[channel]?.confirmed = version
    }

    /// A watchtower that connects again may have lost its log.
    mutating func reset() { deliveries = [:] }
}
