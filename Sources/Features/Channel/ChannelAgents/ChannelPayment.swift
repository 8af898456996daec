import OffChain
package import Primitives

/// A payment that a node makes, from the request to the result.
package struct ChannelPayment: Hashable, Sendable {
    package enum Status: UInt64, CodedChoice, Sendable {
        case pending, succeeded, failed
    }

    /// What the node has signed for the payment. It is stored before the partner gets it.
    struct Commitment: Hashable, Sendable {
        let channel: ChannelID
        let nonce: UInt64
        /// Both nil for a direct payment.
        let lock: HashLock?
        let secret: Hash32?
        /// Each attempt has a secret of its own, and only one of them is ever revealed.
        var isRevealed = false
    }

    package let id: UInt64
    package let target: Address
    package let amount: UInt256
    /// An invoice is paid under a lock even to a neighbor, so that its issuer can refuse a second payment.
    var isForInvoice = false
    /// The neighbor through which the first attempt must go. Not stored.
    var preferredHop: Address?
    package var status = Status.pending
    /// Of the latest attempt: the hubs and then the target.
    package var route: [Address] = []
    package var fee: UInt256 = 0
    /// The hops that have failed, oldest first.
    package var failures: [HopFailure] = []
    var commitment: Commitment?
}

extension ChannelPayment.Commitment: RLPCodable {
    func encode(into encoder: inout RLPEncoder) {
        encoder.fields(channel, nonce, CodedList(lock), CodedList(secret), isRevealed)
    }

    init(from decoder: inout RLPDecoder) throws(RLPError) {
        let optional: (CodedList<HashLock>, CodedList<Hash32>)
        (channel, nonce, optional.0, optional.1, isRevealed) = try decoder.fields()
        (lock, secret) = (optional.0.elements.first, optional.1.elements.first)
    }
}

extension ChannelPayment: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(
            id, target, amount, isForInvoice, status, CodedList(route), fee, CodedList(failures), CodedList(commitment))
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let lists: (CodedList<Address>, CodedList<HopFailure>, CodedList<Commitment>)
        (id, target, amount, isForInvoice, status, lists.0, fee, lists.1, lists.2) = try decoder.fields()
        (route, failures, commitment) = (lists.0.elements, lists.1.elements, lists.2.elements.first)
    }
}

/// A request to be paid. A payment with its identifier and at least its amount pays it.
package struct ChannelInvoice: Hashable, Sendable {
    package let id: UInt64
    package let amount: UInt256
    package let memo: String
    package var payer: Address?

    /// Why a payment with this identifier must not be accepted. Nil also if there is no such invoice.
    static func objection(to id: UInt64, amount: UInt256, in journal: inout ChannelJournal) -> FailureReason? {
        guard let invoice: ChannelInvoice = journal.read(ChannelJournal.Table.invoice.key(id)) else { return nil }
        return invoice.payer != nil ? .invoicePaid : amount < invoice.amount ? .invoiceUnderpaid : nil
    }

    static func markPaid(_ id: UInt64, amount: UInt256, by payer: Address, in journal: inout ChannelJournal) {
        let key = ChannelJournal.Table.invoice.key(id)
        guard var invoice: ChannelInvoice = journal.read(key), invoice.payer == nil, amount >= invoice.amount else {
            return
        }
        invoice.payer = payer
        journal.write(invoice, at: key)
    }
}

extension ChannelInvoice: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(id, amount, Bytes(memo.utf8), CodedList(payer))
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        let rest: (Bytes, CodedList<Address>)
        (id, amount, rest.0, rest.1) = try decoder.fields()
        (memo, payer) = (String(decoding: rest.0, as: UTF8.self), rest.1.elements.first)
    }
}
