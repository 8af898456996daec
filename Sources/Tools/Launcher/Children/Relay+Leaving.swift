internal import Chain
internal import ChainClient
internal import Configuration
public import Primitives
internal import SystemContracts

// A chain whose whole council has lied is frozen. Its parent keeps what people had there.
extension Relay {
    /// Takes home what accounts had by the child's last good block, and the letters that it has not taken.
    ///
    /// - Returns: A line for each account that has got something, and for letters that have come back.
    /// - Throws: Where the child is not frozen, or its nodes do not know that block any more.
    public func leave(_ accounts: [Address]) async throws(TestnetError) -> [String] {
        guard try await parent.standing(of: child.id)?.isFrozen == true else {
            throw .operation(
                "cannot force an exit from chain \(child.id)",
                reason: "it is not frozen. Withdraw with a cross-chain message instead"
            )
        }
        let height = try await parent.committedHeight(of: child.id)
        // It counts a few blocks later.
        for _ in 0..<Self.looksMax where try await parent.finalHeight(of: child.id) < height {
            await pause(.milliseconds(250))
        }
        // The genesis has no seals, and nobody has anything there.
        let header =
            height == 0 ? try await child.genesis().block().header : try await child.block(at: height).block.header
        var lines = try await takeBack(header)
        let left = try await parent.storage(
            of: SystemAddress.mailbox, accounts.map { MailboxCall.slot(of: $0, leaving: child.id) },
            at: parent.head())
        for (account, hasLeft) in zip(accounts, left) {
            let balance = try await child.balance(of: account, at: height)
            guard !balance.isZero, hasLeft.isZero else { continue }
            let witness = try await child.witness(of: account, [], at: height)
            try await parent.send(
                MailboxCall.leave(child.id, account, header: header.rlp, witness: witness), to: SystemAddress.mailbox)
            lines.append("withdrew \(balance.formattedKLAY) of \(account) from chain \(child.id) to chain \(parent.id)")
        }
        return lines
    }

    private func takeBack(_ header: Header) async throws(TestnetError) -> [String] {
        let height = header.number
        let slot = Lane(to: parent.id).receivedSlot
        var first = try await child.letters(to: parent.id, at: height).received + 1
        let done = try await parent.storage(
            of: SystemAddress.mailbox, [Lane(to: child.id).takenBackSlot], at: parent.head())[0]
        first = max(first, (done.asUInt64 ?? 0) + 1)
        let witness = try await child.witness(of: SystemAddress.mailbox, [slot], at: height)
        let head = try await parent.head()
        let sent = try await parent.letters(to: child.id, at: head).sent
        var lines: [String] = []
        while first <= sent {
            let letters = try await parent.letters(
                to: child.id, from: first, countMax: Self.takenBackMax, through: head)
            guard !letters.isEmpty else { break }
            try await parent.send(
                MailboxCall.takeBack(letters, from: child.id, header: header.rlp, witness: witness),
                to: SystemAddress.mailbox)
            lines.append(
                letters.count == 1
                    ? "returned message \(first) to its sender"
                    : "returned messages \(first) to \(first + UInt64(letters.count) - 1) to their senders")
            first += UInt64(letters.count)
        }
        return lines
    }

    /// Looks at whether the last good block counts yet: for a minute.
    private static let looksMax = 240
    /// Letters of one call, of which each may call a contract.
    private static let takenBackMax = 50
}
