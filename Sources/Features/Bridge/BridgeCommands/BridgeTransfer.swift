import ABI
import Chain
import ChainAccess
import ChildChainCommands
import ChildChainContracts
import EVM
import Primitives

/// A transfer that the bridge on the source chain has accepted, and how far it has come.
struct BridgeTransfer: Sendable {
    enum State: Sendable, Equatable {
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
        var isPending: Bool {
            switch self {
            case .inFlight, .refunding: true
            case .delivered, .refunded, .refundFailed, .discarded: false
            }
        }
    }

    let destination: BridgeSide.Role
    /// The number of its cross-chain message.
    let number: UInt64
    let sender: Address
    let recipient: Address
    /// On the source chain.
    let token: BridgeToken
    /// In base units. Less than was asked for if the token charges a fee on transfers.
    let valueOrID: UInt256
    /// The request on the source chain.
    let transaction: Hash32
    var state = State.inFlight

    var source: BridgeSide.Role { destination.opposite }

    init(request log: ChainLog, of token: BridgeToken, to destination: BridgeSide.Role) throws(ChainError) {
        (self.destination, self.token, transaction) = (destination, token, log.transaction)
        let fields = try log.fields { try TokenEscrowABI.requested.decode(topics: $0, data: $1) }
        (_, sender, recipient, _, valueOrID, number, _, _) = fields
    }
}

/// What the logs of both chains say about the transfers in one direction, by message number.
struct TransferOutcomes {
    private let bridge: Address
    private let source: BridgeSide
    /// What the mailbox reported for each delivered message.
    private var deliveries: [UInt64: (succeeded: Bool, output: Bytes)] = [:]
    private var arrivals: [UInt64: Arrival] = [:]
    private var refunds: Set<UInt64> = []

    private struct Arrival {
        let sender, recipient, token: Address
        let valueOrID: UInt256
        let transaction: Hash32
    }

    /// - Parameter heights: The first block to read on each chain.
    init(
        of client: BridgeClient, to destination: BridgeSide.Role, from heights: (source: Height, target: Height)
    ) async throws(ChainError) {
        let (source, target) = (client.side(destination.opposite), client.side(destination))
        (self.source, bridge) = (source, client.address)
        // Refunds first, so that the rejection of each is among the deliveries. Arrivals last, for the same reason.
        for log in try await source.logs([BridgeABI.returned.topic], of: bridge, from: heights.source) {
            let (_, _, _, _, number, _, _) = try log.fields { try BridgeABI.returned.decode(topics: $0, data: $1) }
            refunds.insert(number)
        }
        let topics = [MailboxABI.delivered.topic, UInt256(source.chainID).hash, UInt256(bridge).hash]
        for log in try await target.logs(topics, of: SystemAddress.mailbox, from: heights.target) {
            let (_, _, number, succeeded, output) = try log.fields {
                try MailboxABI.delivered.decode(topics: $0, data: $1)
            }
            deliveries[number] = (succeeded, output)
        }
        for log in try await target.logs([BridgeABI.handled.topic], of: bridge, from: heights.target) {
            let (_, _, sender, recipient, token, valueOrID, number, _, _) = try log.fields {
                try BridgeABI.handled.decode(topics: $0, data: $1)
            }
            arrivals[number] = Arrival(
                sender: sender, recipient: recipient, token: token, valueOrID: valueOrID, transaction: log.transaction)
        }
    }

    /// The mailbox truncates long reasons, which then stay in hex.
    private static func reason(in output: Bytes) -> String {
        output.isEmpty ? "no reason given" : RevertReason(output)?.description.printable ?? output.hex
    }

    /// Only the destination bridge's own event counts as arrival. The mailbox also reports success for a call to an address
    /// without code.
    func state(of transfer: BridgeTransfer) async throws(ChainError) -> BridgeTransfer.State {
        let number = transfer.number
        let rejection = deliveries[number].flatMap { $0.succeeded ? nil : Self.reason(in: $0.output) }
        if refunds.contains(number) {
            // A forced exit refunds messages that were never rejected.
            let reason = rejection ?? "the chain is frozen"
            // The bridge deletes a request when it has paid the refund.
            let request = try await source.chain.call(bridge, BridgeABI.requests.data(number))
            return request.allSatisfy { $0 == 0 } ? .refunded(reason: reason) : .refundFailed(reason: reason)
        }
        if let rejection { return .refunding(reason: rejection) }
        guard deliveries[number] != nil else { return .inFlight }
        guard let arrival = arrivals[number], arrival.sender == transfer.sender,
            arrival.recipient == transfer.recipient, arrival.valueOrID == transfer.valueOrID
        else { return .discarded }
        return .delivered(token: arrival.token, transaction: arrival.transaction)
    }
}
