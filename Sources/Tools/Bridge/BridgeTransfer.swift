internal import Chain
internal import Launcher
package import Primitives
internal import SystemContracts

/// A transfer that the bridge on the source chain has accepted, and how far it has come.
package struct BridgeTransfer: Sendable {
    package enum State: Sendable, Equatable {
        /// The message has not reached the destination chain.
        case inFlight
        /// - Parameter token: The token's address on the destination chain.
        case delivered(token: Address, transaction: Hash32)
        /// The destination chain rejected the transfer, and the refund message has not reached the source chain.
        case refunding(reason: String)
        case refunded(reason: String)
        /// The refund message arrived, but the token refused the transfer to the sender. `giveBack` tries again.
        case refundFailed(reason: String)
        /// Another message was delivered under its number, because the source chain was rolled back.
        case discarded

        /// Whether a message of the transfer is still in flight.
        package var isPending: Bool {
            switch self {
            case .inFlight, .refunding: true
            case .delivered, .refunded, .refundFailed, .discarded: false
            }
        }
    }

    package let destination: BridgeSide.Role
    /// The number of its cross-chain message.
    package let number: UInt64
    package let sender: Address
    package let recipient: Address
    /// On the source chain.
    package let token: BridgeToken
    /// In base units. Less than was asked for if the token charges a fee on transfers.
    package let valueOrID: UInt256
    /// The request on the source chain.
    package let transaction: Hash32
    package var state = State.inFlight

    package var source: BridgeSide.Role { destination.opposite }

    init(request log: BridgeLog, of token: BridgeToken, to destination: BridgeSide.Role) {
        (self.destination, self.token, transaction) = (destination, token, log.transaction)
        (sender, recipient) = (log.address(1), log.address(2))
        (valueOrID, number) = (log.word(1), log.word(2).asUInt64 ?? 0)
    }
}

/// What the logs of both chains say about the transfers in one direction, by message number.
struct TransferOutcomes {
    private let bridge: Address
    private let source: BridgeSide
    private let deliveries: [UInt256: BridgeLog]
    private let arrivals: [UInt256: BridgeLog]
    private let refunds: Set<UInt256>

    /// - Parameter heights: The first block to read on each chain.
    init(
        of client: BridgeClient, to destination: BridgeSide.Role, from heights: (source: Height, target: Height)
    ) async throws(TestnetError) {
        let (source, target) = (client.side(destination.opposite), client.side(destination))
        (self.source, bridge) = (source, client.address)
        // Refunds first, so that the rejection of each is among the deliveries. Arrivals last, for the same reason.
        refunds = Set(try await source.logs(.returned, of: client.address, from: heights.source).map { $0.topic(3) })
        let delivered = try await target.logs(
            .delivered, of: SystemAddress.mailbox, indexed: [UInt256(source.chainID), UInt256(client.address)],
            from: heights.target)
        let handled = try await target.logs(.handled, of: client.address, from: heights.target)
        deliveries = Dictionary(delivered.map { ($0.word(0), $0) }) { $1 }
        arrivals = Dictionary(handled.map { ($0.word(3), $0) }) { $1 }
    }

    /// Only the destination bridge's own event counts as arrival. The mailbox also reports success for a call to an address
    /// without code.
    func state(of transfer: BridgeTransfer) async throws(TestnetError) -> BridgeTransfer.State {
        let number = UInt256(transfer.number)
        let rejection = deliveries[number].flatMap { $0.word(1).isZero ? $0.failureReason : nil }
        if refunds.contains(number) {
            // A forced exit refunds messages that were never rejected.
            let reason = rejection ?? "the chain is frozen"
            // The bridge deletes a request when it has paid the refund.
            let request = try await source.chain.ask(
                bridge, encodedCall("requests(uint64)", [transfer.number.abiValue]))
            return request.allSatisfy { $0 == 0 } ? .refunded(reason: reason) : .refundFailed(reason: reason)
        }
        if let rejection { return .refunding(reason: rejection) }
        guard deliveries[number] != nil else { return .inFlight }
        guard let arrival = arrivals[number], arrival.address(1) == transfer.sender,
            arrival.address(2) == transfer.recipient, arrival.word(2) == transfer.valueOrID
        else { return .discarded }
        return .delivered(token: arrival.address(3), transaction: arrival.transaction)
    }
}
