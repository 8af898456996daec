import ABI
import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Crypto
import Primitives

// The KLAY that is in transit between a descendant of a frozen chain and its parent, and the descendant's stake.
extension ExitLine {
    /// Messages in one call.
    private static let refundsMax = 50

    /// Pays the stake to the account that registered the descendant, and refunds the messages in transit.
    func settleDescendant(paidBy key: AccountKey) async throws(ChainError) -> [String] {
        var lines = try await refund(toParent: false, paidBy: key) + refund(toParent: true, paidBy: key)
        var prover = ExitProver(self)
        let slots = RegistryCall.bondSlots(of: id)
        let bond = try await prover.words([slots.bond, slots.owner], of: SystemAddress.chainRegistry, on: last - 1)[0]
        guard !bond.isZero, try await prover.progress(of: .bond).isZero else { return lines }
        let data = MailboxABI.releaseDescendantBond.data((ids, headers, prover.proof.witness))
        try await payer.send(.mailbox(data), from: key)
        lines.append("withdrew the stake of chain \(id), \(bond.formattedKLAY), to chain \(payer.chainID)")
        return lines
    }

    private func refund(toParent: Bool, paidBy key: AccountKey) async throws(ChainError) -> [String] {
        let (source, target) = ends(toParent: toParent)
        var start = ExitProver(self)
        let done = try await start.progress(of: toParent ? .withdrawals : .deposits)
        try await start.received(toParent: toParent)
        var rest = try await messagesInTransit(toParent: toParent).drop { UInt256($0.number) <= done }
        var lines: [String] = []
        while let first = rest.first?.number {
            let (messages, lane) = (rest.prefix(Self.refundsMax).map(\.message), Lane(to: client(target).chainID))
            var prover = start
            let slots = [first - 1, first - 1 + UInt64(messages.count)].map(lane.slot(ofLetter:))
            try await prover.words(slots, of: SystemAddress.mailbox, on: source)
            for message in messages where !message.value.isZero {
                try await prover.words([], of: message.refundee, on: home(of: message, toParent: toParent))
            }
            let data = MailboxABI.refundDescendant.data(
                (ids, headers, prover.proof.witness, toParent, messages.map(\.rlp)))
            try await payer.send(.mailbox(data), from: key)
            lines.append(
                "refunded \(messages.count.counted("message")) from chain \(client(source).chainID) to chain "
                    + "\(lane.chain) on chain \(payer.chainID)")
            rest = rest.dropFirst(messages.count)
        }
        return lines
    }
}
