import Chain
import OffChain
package import Primitives

/// Why a hop cannot take part in a payment. The numbers are sent and stored, and the names appear in the API.
package enum FailureReason: UInt64, CodedChoice, CaseIterable, Sendable {
    case noRoute, unreachable, timedOut, chainUnavailable, notAHub, logLost
    // About the hop's channel with the next one.
    case channelNotOpen, insufficientBalance, tooManyLocks, quotaReached, nextHopUnreachable, duplicateLock
    // About what the hop has received from the previous one.
    case incomingChannelNotOpen, transferNotReceived, expiresTooSoon, expiresTooLate, amountTooLow, invalidRoute
    // About a payment that could not be taken back.
    case lockExpired, settledUnpaid
    case invoicePaid, invoiceUnderpaid

    enum Scope {
        case node, outgoing, incoming
    }

    var scope: Scope {
        switch self {
        case .noRoute, .unreachable, .timedOut, .chainUnavailable, .notAHub, .logLost, .lockExpired, .settledUnpaid,
            .invoicePaid, .invoiceUnderpaid:
            .node
        case .channelNotOpen, .insufficientBalance, .tooManyLocks, .quotaReached, .nextHopUnreachable, .duplicateLock:
            .outgoing
        case .incomingChannelNotOpen, .transferNotReceived, .expiresTooSoon, .expiresTooLate, .amountTooLow,
            .invalidRoute:
            .incoming
        }
    }
}

/// The hop at which a payment has failed.
package struct HopFailure: Hashable, Sendable {
    package let hop: Address
    package let reason: FailureReason
    /// The other end of the channel, if the reason concerns one.
    package let neighbor: Address?

    package func text(naming name: (Address) -> String) -> String {
        let (hop, other) = (name(hop), neighbor.map(name) ?? "its neighbor")
        return switch reason {
        case .noRoute: "no open channels lead to \(hop)"
        case .unreachable: "\(hop) is not reachable"
        case .timedOut: "\(hop) did not respond in time"
        case .chainUnavailable: "\(hop) cannot read the chain"
        case .notAHub: "\(hop) does not forward payments"
        case .logLost: "\(hop) has lost its log and signs no payments"
        case .channelNotOpen, .incomingChannelNotOpen: "\(hop) has no usable channel with \(other)"
        case .insufficientBalance: "\(hop) has too little in its channel with \(other)"
        case .tooManyLocks: "\(hop) has too many open locks in its channel with \(other)"
        case .quotaReached: "\(hop) already forwards as many locks to \(other) as it allows one neighbor"
        case .nextHopUnreachable: "\(hop) cannot reach \(other)"
        case .duplicateLock: "\(hop) has already sent \(other) a lock with this hash"
        case .transferNotReceived: "\(hop) has not received the transfer from \(other)"
        case .expiresTooSoon: "the lock that \(hop) received from \(other) expires too soon"
        case .expiresTooLate: "the lock that \(hop) received from \(other) outlasts the settlement timeout"
        case .amountTooLow: "\(hop) received too little from \(other)"
        case .invalidRoute: "\(hop) received a transfer with an invalid route from \(other)"
        case .lockExpired: "\(hop) did not claim the payment before its lock expired"
        case .invoicePaid: "the invoice of \(hop) is paid already"
        case .invoiceUnderpaid: "the invoice of \(hop) asks for more"
        case .settledUnpaid: "the channel with \(hop) was settled without the payment"
        }
    }
}

extension HopFailure: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) { encoder.fields(hop, reason, CodedList(neighbor)) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let neighbors: CodedList<Address>
        (hop, reason, neighbors) = try decoder.fields()
        neighbor = neighbors.elements.first
    }
}

/// Why a message from a peer was rejected. It has then changed nothing.
package enum MessageRejection: String, Error, Sendable {
    case malformed, unknownChannel, channelNotOpen, chainUnavailable, replayed, outOfOrder, wrongSignature
    case invalidAmount, insufficientBalance, tooManyLocks, duplicateLock, unknownLock, lockNotExpired
    case invalidExpiration, withdrawalPending, balancesDiffer, unexpected, limitReached
}

/// Why a node does not accept a request of its owner.
package enum ChannelRefusal: Error, Hashable, Sendable {
    case invalidAmount
    case invalidPartner
    /// A watchtower has no channels.
    case wrongRole
    case chainUnavailable
    case noChannel
    case channelExists
    /// It is being opened, closed or restored.
    case channelNotOpen
    case partnerUnreachable
    case insufficientFunds(available: UInt256)
    case withdrawalPending
    case logLost
    /// The identifier belongs to a payment with another target or amount.
    case conflictingPayment
    /// The identifier belongs to a request with other terms.
    case conflictingRequest
    case limitReached(Int)
}

/// Something that a channel node reports.
package struct ChannelEvent: Hashable, Sendable {
    package enum Kind: String, CaseIterable, Sendable {
        case paymentSucceeded, paymentFailed, paymentReceived, paymentForwarded
        /// One attempt has failed, and the payment looks for another route.
        case hopFailed
        case channelOpened, deposited, withdrawn, channelClosed, channelSettled
        /// The partner has closed the channel, and its balance proof is now on chain.
        case closeAnswered
        /// A lock was not paid off chain in time, so its secret is on chain.
        case secretRegistered
        case lockExpired, quotaReached
        /// A rollback has undone the opening, a deposit or the closing of the channel.
        case channelRolledBack
        case logLost, messageRejected
    }

    package let kind: Kind
    package var peer: Address?
    package var amount: UInt256?
    package var fee: UInt256?
    package var payment: UInt64?
    package var failure: HopFailure?
    package var rejection: MessageRejection?
    /// For a watchtower: the client whose channel it concerns.
    package var client: Address?

    /// A clause whose subject is the node.
    package func text(naming name: (Address) -> String) -> String {
        let (peer, amount) = (peer.map(name) ?? "a peer", (amount ?? 0).formattedKLAY)
        let reason: String = failure?.text(naming: name) ?? rejection?.rawValue ?? ""
        return switch kind {
        case .paymentSucceeded: "paid \(amount) to \(peer)"
        case .paymentFailed: "could not pay \(amount) to \(peer): \(reason)"
        case .paymentReceived: "received \(amount) from \(peer)"
        case .paymentForwarded: "forwarded \(amount) to \(peer)"
        case .hopFailed: "gave up a route in mid-payment: \(reason)"
        case .channelOpened: "has a new channel with \(peer)"
        case .deposited: "deposited \(amount) in its channel with \(peer)"
        case .withdrawn: "withdrew \(amount) from its channel with \(peer)"
        case .channelClosed: "saw its channel with \(peer) closed on chain"
        case .channelSettled: "was paid \(amount) in total from its settled channel with \(peer)"
        case .closeAnswered:
            "saw \(peer) close \(client.map { "on \(name($0))" } ?? "their channel"), and the newest balance proof "
                + "that it has from \(peer) is now on chain"
        case .secretRegistered: "was not paid \(amount) by \(peer) in time, and the secret is now on chain"
        case .lockExpired: "saw a lock of \(amount) from \(peer) expire"
        case .quotaReached: "refused a lock from \(peer), which has used up its quota"
        case .channelRolledBack: "saw a rollback change its channel with \(peer), and restores its part"
        case .logLost: "has lost its log of the channel with \(peer), and signs no more payments in it"
        case .messageRejected: "rejected a message from \(peer): \(reason)"
        }
    }
}

/// What a node does wrong on purpose.
package enum ChannelMisbehavior: String, CaseIterable, Sendable {
    /// A hub is paid and does not pay the next hop. A payer does not reveal its secrets.
    case withholdSecret = "withhold-secret"
    /// A hub stops for good when it receives its next lock.
    case disappear
}
