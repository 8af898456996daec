import OffChain
package import Primitives

/// A hash-locked payment as one hop receives it.
package struct LockedTransfer: Hashable, Sendable {
    let payment: UInt64
    package let lock: HashLock
    let initiator: Address
    /// The hubs and then the target.
    let route: [Address]
}

extension LockedTransfer: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) { encoder.fields(payment, lock, initiator, CodedList(route)) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let hops: CodedList<Address>
        (payment, lock, initiator, hops) = try decoder.fields()
        route = hops.elements
        guard (1...ChannelLimits.hubsMax + 1).contains(route.count) else {
            throw .invalidValue(at: 0, "a route has \(route.count) hops")
        }
    }
}

/// How a balance proof differs from the one before it.
package enum BalanceChange: Hashable, Sendable {
    case direct(payment: UInt64, amount: UInt256)
    case lock(LockedTransfer)
    case unlock(payment: UInt64, secret: Hash32)
    /// Removes a lock that has expired, or that its receiver has refused.
    case expire(secrethash: Hash32)
}

extension BalanceChange: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        switch self {
        case .direct(let payment, let amount): encoder.variant(0, payment, amount)
        case .lock(let transfer): encoder.variant(1, transfer)
        case .unlock(let payment, let secret): encoder.variant(2, payment, secret)
        case .expire(let secrethash): encoder.variant(3, secrethash)
        }
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        var (kind, contents) = try decoder.variant()
        switch kind {
        case 0: self = try contents.make(Self.direct)
        case 1: self = try contents.make(Self.lock)
        case 2: self = try contents.make(Self.unlock)
        case 3: self = try contents.make(Self.expire)
        default: throw .unknownKind(kind, of: "a balance change")
        }
    }
}

/// The next balance proof of a channel. The receiver computes the balance itself, and checks the signature against it.
///
/// Each change takes a nonce. Changes that are sent together share one signature, because a balance includes all before it.
package struct BalanceUpdate: Hashable, Sendable {
    /// That of the last change.
    package let nonce: UInt64
    package let changes: [BalanceChange]
    package let signature: Bytes

    var previousNonce: UInt64 { nonce - UInt64(changes.count) }
}

extension BalanceUpdate: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) { encoder.fields(nonce, CodedList(changes), signature) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let list: CodedList<BalanceChange>
        (nonce, list, signature) = try decoder.fields()
        changes = list.elements
        guard (1...ChannelLimits.outboxMax).contains(changes.count), changes.count <= nonce else {
            throw .invalidValue(at: 0, "an update has \(changes.count) changes")
        }
    }
}

/// A participant's view of a channel. Neither signs a balance proof before it has the other's.
package struct ChannelSync: Hashable, Sendable {
    let sent, received: BalanceProof
    /// The highest nonce that the receiver of this message has acknowledged.
    let acknowledged: UInt64
    let hasLostLog: Bool
    let wantsReply: Bool
}

extension ChannelSync: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(sent, received, acknowledged, hasLostLog, wantsReply)
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        (sent, received, acknowledged, hasLostLog, wantsReply) = try decoder.fields()
    }
}

/// A payer asks a hop whether it would accept a transfer, or whether it has received one.
package struct RouteProbe: Hashable, Sendable {
    let payment, round: UInt64
    /// `next` is zero for the target.
    let previous, next: Address
    let amount: UInt256
    /// Zero before the transfer is sent.
    let secrethash: Hash32
}

extension RouteProbe: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(payment, round, previous, next, amount, secrethash)
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        (payment, round, previous, next, amount, secrethash) = try decoder.fields()
    }
}

/// What a watchtower needs to defend one channel of its client.
package struct WatchRequest: Hashable, Sendable {
    let partner: Address
    /// Signed by the partner.
    let proof: BalanceProof
    let countersignature: Bytes
    /// The locks in the proof whose secrets the client knows.
    let secrets: [KnownSecret]
}

extension WatchRequest: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(partner, proof, countersignature, CodedList(secrets))
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let known: CodedList<KnownSecret>
        (partner, proof, countersignature, known) = try decoder.fields()
        secrets = known.elements
        guard secrets.count <= ChannelLimits.locksMax else { throw .invalidValue(at: 0, "too many secrets") }
    }
}

struct KnownSecret: Hashable, Sendable {
    let secret: Hash32
    let expiration: ChainInstant
}

extension KnownSecret: RLPCodable {
    func encode(into encoder: inout RLPEncoder) { encoder.fields(secret, expiration) }

    init(from decoder: inout RLPDecoder) throws(RLPError) { (secret, expiration) = try decoder.fields() }
}

/// What channel nodes send each other over an authenticated link (Sources/Features/Channel/README.md).
package enum ChannelMessage: Hashable, Sendable {
    case sync(ChannelID, ChannelSync)
    case update(ChannelID, BalanceUpdate)
    case acknowledgement(ChannelID, nonce: UInt64)
    case probe(RouteProbe)
    case probeAccepted(payment: UInt64, round: UInt64)
    case probeRefused(payment: UInt64, round: UInt64, FailureReason)
    /// To the previous hop, which may then remove the lock, and to the initiator.
    case lockRefused(secrethash: Hash32, FailureReason)
    case secretRequest(payment: UInt64, HashLock)
    case secretReveal(payment: UInt64, secret: Hash32)
    /// The target has stored the secret, and has time to claim its lock.
    case secretConfirmation(payment: UInt64, secrethash: Hash32)
    /// A request if the sender is the one that withdraws, and otherwise the confirmation.
    case withdrawal(ChannelID, participant: Address, ChannelWithdrawal)
    /// The two withdrawals of a cooperative settlement, as a request or with all signatures.
    case settlement(ChannelID, ofSender: ChannelWithdrawal, ofReceiver: ChannelWithdrawal)
    /// From a node that has lost its log.
    case closeRequest(ChannelID)
    case watch(ChannelID, WatchRequest)
    case watchConfirmation(ChannelID, nonce: UInt64, secretCount: UInt64)

    /// The most messages in one frame.
    package static let perFrameMax = 256

    package static func frame(_ messages: some Sequence<ChannelMessage>) -> Bytes {
        var encoder = RLPEncoder(capacity: 512)
        encoder.append(list: messages)
        return encoder.bytes
    }

    package static func messages(in frame: Bytes) throws(RLPError) -> [ChannelMessage] {
        var decoder = RLPDecoder(frame)
        let messages = try decoder.array(of: ChannelMessage.self, max: perFrameMax)
        try decoder.finish()
        return messages
    }
}

extension ChannelMessage: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        switch self {
        case .sync(let channel, let sync): encoder.variant(0, channel, sync)
        case .update(let channel, let update): encoder.variant(1, channel, update)
        case .acknowledgement(let channel, let nonce): encoder.variant(2, channel, nonce)
        case .probe(let probe): encoder.variant(3, probe)
        case .probeAccepted(let payment, let round): encoder.variant(4, payment, round)
        case .probeRefused(let payment, let round, let reason): encoder.variant(5, payment, round, reason)
        case .lockRefused(let secrethash, let reason): encoder.variant(6, secrethash, reason)
        case .secretRequest(let payment, let lock): encoder.variant(7, payment, lock)
        case .secretReveal(let payment, let secret): encoder.variant(8, payment, secret)
        case .secretConfirmation(let payment, let secrethash): encoder.variant(9, payment, secrethash)
        case .withdrawal(let channel, let participant, let terms): encoder.variant(10, channel, participant, terms)
        case .settlement(let channel, let first, let second): encoder.variant(11, channel, first, second)
        case .closeRequest(let channel): encoder.variant(12, channel)
        case .watch(let channel, let request): encoder.variant(13, channel, request)
        case .watchConfirmation(let channel, let nonce, let count): encoder.variant(14, channel, nonce, count)
        }
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        var (kind, contents) = try decoder.variant()
        switch kind {
        case 0: self = try contents.make(Self.sync)
        case 1: self = try contents.make(Self.update)
        case 2: self = try contents.make(Self.acknowledgement)
        case 3: self = try contents.make(Self.probe)
        case 4: self = try contents.make(Self.probeAccepted)
        case 5: self = try contents.make(Self.probeRefused)
        case 6: self = try contents.make(Self.lockRefused)
        case 7: self = try contents.make(Self.secretRequest)
        case 8: self = try contents.make(Self.secretReveal)
        case 9: self = try contents.make(Self.secretConfirmation)
        case 10: self = try contents.make(Self.withdrawal)
        case 11: self = try contents.make(Self.settlement)
        case 12: self = try contents.make(Self.closeRequest)
        case 13: self = try contents.make(Self.watch)
        case 14: self = try contents.make(Self.watchConfirmation)
        default: throw .unknownKind(kind, of: "a message")
        }
    }
}

/// The first frame on a link: the account's signature of the sender's TLS key.
package struct LinkGreeting: Hashable, Sendable {
    let signature: Bytes
    /// Nil unless the sender is a hub.
    package let fee: ForwardingFee?

    package init(_ settings: ChannelSettings, linkKey: Address) {
        signature = RaidenFormat.sign(settings.format.link(to: linkKey), with: settings.key)
        fee = settings.role == .hub ? settings.fee : nil
    }

    /// A greeting that was made for another key or network gives an account that nobody has.
    package func account(linkKey: Address, _ format: RaidenFormat) -> Address? {
        RaidenFormat.signer(of: format.link(to: linkKey), signature: signature)
    }
}

extension LinkGreeting: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) { encoder.fields(signature, CodedList(fee)) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let fees: CodedList<ForwardingFee>
        (signature, fees) = try decoder.fields()
        fee = fees.elements.first
    }
}
