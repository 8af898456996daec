import Chain
package import ChainAccess
package import ChildChainContracts
package import Primitives

// What the mailbox of a chain says about its cross-chain messages.
extension ChainView {
    /// The messages sent to and received from a neighbor, and the peb that this chain holds for the neighbor's users.
    package func messageCounts(
        with neighbor: UInt64, at block: BlockID = .latest
    ) async throws(ChainError) -> (sent: UInt64, received: UInt64, held: UInt256) {
        let output = try await call(SystemAddress.mailbox, MailboxCall.lane(to: neighbor), at: block)
        guard let counts = MailboxCall.counts(in: output) else {
            throw .failed(
                "chain \(chainID) has no mailbox", reason: "it was created without support for parent or child chains")
        }
        return counts
    }

    /// Up to `countMax` messages to `neighbor`, from number `first` on, that were sent by block `height`.
    package func messages(
        to neighbor: UInt64, from first: UInt64, countMax: Int, through height: Height
    ) async throws(ChainError) -> [Letter] {
        var messages: [Letter] = []
        try await readMessages(to: neighbor, from: first, through: height) { number, message in
            if number == first + UInt64(messages.count) { messages.append(message) }
            return messages.count < countMax
        }
        return messages
    }

    /// Passes the messages to `neighbor` and their numbers to `consume` until it returns false. It begins with the
    /// block that has message `first`.
    package func readMessages(
        to neighbor: UInt64, from first: UInt64, through height: Height, _ consume: (UInt64, Letter) -> Bool
    ) async throws(ChainError) {
        let low = try await firstBlock(sending: first, to: neighbor, through: height)
        let topics = [[MailboxCall.sentTopic], [UInt256(neighbor).hash]]
        try await readLogs(matching: LogQuery(contract: SystemAddress.mailbox, topics: topics), in: low...height) {
            $0.allSatisfy { log in
                var number: UInt64 = 0
                guard let message = Letter(topics: log.topics, data: log.data, number: &number) else { return true }
                return consume(number, message)
            }
        }
    }

    /// The block that sent message `number` to `neighbor`, or `height` if no earlier one did.
    func firstBlock(sending number: UInt64, to neighbor: UInt64, through height: Height) async throws(ChainError)
        -> Height
    {
        try await firstBlock(through: height) { block throws(ChainError) in
            try await messageCounts(with: neighbor, at: block).sent >= number
        }
    }

    /// The first block after which `condition` is true, or `height` if no earlier one is. It must stay true from there.
    ///
    /// It counts as false for pruned blocks. They are older than every child chain, because registering one stops pruning.
    package func firstBlock(
        through height: Height, where condition: (BlockID) async throws(ChainError) -> Bool
    ) async throws(ChainError) -> Height {
        nonisolated(nonsending) func isTrue(at height: Height) async throws(ChainError) -> Bool {
            do { return try await condition(.height(height)) } catch {
                guard error.rejection == .pruned else { throw error }
                return false
            }
        }
        var (low, high) = (Height(0), height)
        // The block is usually a recent one.
        for distance: Height in [1, 2, 4, 16] where distance < height {
            guard try await isTrue(at: height - distance) else {
                low = height - distance + 1
                break
            }
            high = height - distance
        }
        while low < high {
            let middle = low + (high - low) / 2
            if try await isTrue(at: middle) { high = middle } else { low = middle + 1 }
        }
        return low
    }

    /// Whether these blocks sent a message to any chain.
    func hasSentMessages(in heights: ClosedRange<Height>) async throws(ChainError) -> Bool {
        var hasSent = false
        let query = LogQuery(contract: SystemAddress.mailbox, topics: [[MailboxCall.sentTopic]])
        try await readLogs(matching: query, in: heights) { logs in
            hasSent = !logs.isEmpty
            return !hasSent
        }
        return hasSent
    }
}

extension ContractCall {
    package static func mailbox(_ data: Bytes, value: UInt256 = 0) -> ContractCall {
        ContractCall(to: SystemAddress.mailbox, data: data, value: value)
    }

    /// Sends `amount` peb to `account` on a parent or child chain.
    package static func transfer(_ amount: UInt256, to account: Address, on chain: UInt64) -> ContractCall {
        mailbox(MailboxCall.send(to: chain, account, gas: 0), value: amount)
    }
}
