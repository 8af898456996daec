import OffChain
package import Primitives

/// A request of a node's owner to change a channel.
package struct ChannelRequest: Hashable, Sendable {
    /// The raw values are stored.
    package enum Kind: UInt64, Sendable {
        case open = 1
        case deposit, withdraw, close, forcedClose
    }

    package let kind: Kind
    package let partner: Address
    package let amount: UInt256

    package init(_ kind: Kind, partner: Address, amount: UInt256 = 0) {
        (self.kind, self.partner, self.amount) = (kind, partner, amount)
    }

    fileprivate var terms: Bytes {
        var encoder: RLPEncoder = .init()
        encoder.fields(kind.rawValue, partner, amount)
        return encoder.bytes
    }
}

package enum WithdrawalStatus: String, CaseIterable, Sendable {
    case pending, paidOut, expired
    /// The channel is settled, so the chain no longer shows its withdrawals.
    case unknown
}

/// A request that the node has accepted under an id.
private struct AcceptedRequest: RLPCodable {
    let terms: Bytes
    /// Only for a withdrawal: its channel, and the total that the chain shows once it is paid out.
    var channel: ChannelID?
    var withdrawnTotal: UInt256 = 0
    var hasExpired: Bool = false

    init(terms: Bytes) { self.terms = terms }

    func encode(into encoder: inout RLPEncoder) {
        encoder.fields(terms, CodedList(channel), withdrawnTotal, hasExpired)
    }

    init(from decoder: inout RLPDecoder) throws(RLPError) {
        let channels: CodedList<ChannelID>
        (terms, channels, withdrawnTotal, hasExpired) = try decoder.fields()
        channel = channels.elements.first
    }
}

extension ChannelBook {
    private mutating func accepted(_ id: UInt64) -> AcceptedRequest? {
        journal.read(ChannelJournal.Table.request.key(id))
    }

    mutating func hasAccepted(_ id: UInt64) -> Bool { accepted(id) != nil }

    /// Whether the node has accepted this very request before.
    mutating func isRepetition(_ request: ChannelRequest, id: UInt64) throws(ChannelRefusal) -> Bool {
        guard let known = accepted(id) else { return false }
        guard known.terms == request.terms else { throw .conflictingRequest }
        return true
    }

    /// Stores the id in the same write as the change that the request has just made.
    mutating func noteAccepted(_ request: ChannelRequest, id: UInt64?) {
        var record: AcceptedRequest = .init(terms: request.terms)
        if request.kind == .withdraw, let index = index(with: request.partner), let chain = onChain(index) {
            let (channel, withdrawn): (ChannelID, UInt256) = (channels[index].id, chain[account].withdrawn)
            (record.channel, record.withdrawnTotal) = (channel, withdrawn + request.amount)
            // The payout of this withdrawal must not count for an earlier one that has expired.
            let latestKey: Bytes = ChannelJournal.Table.latestWithdrawal.key(channel.hash.bytes)
            if let latest: UInt64 = journal.read(latestKey), var earlier = accepted(latest),
                earlier.withdrawnTotal > withdrawn
            {
                earlier.hasExpired = true
                journal.write(earlier, at: ChannelJournal.Table.request.key(latest))
            }
            journal.write(id, at: latestKey)
        }
        if let id { journal.write(record, at: ChannelJournal.Table.request.key(id)) }
    }

    /// Nil if no withdrawal has this id.
    mutating func withdrawal(_ id: UInt64) -> WithdrawalStatus? {
        guard let record = accepted(id), let channel = record.channel else { return nil }
        guard !record.hasExpired else { return .expired }
        guard isCurrent else { return .pending }
        guard let index = index(of: channel), let chain = onChain(index), chain.state != .settled else {
            return .unknown
        }
        if chain[account].withdrawn >= record.withdrawnTotal { return .paidOut }
        return chain.state == .open && isWithdrawing(from: index) ? .pending : .expired
    }
}
