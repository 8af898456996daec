internal import Chain
internal import Configuration
internal import Crypto
internal import EVM
internal import Launcher
internal import Primitives
internal import SystemContracts

/// One log of the bridge or the mailbox. All of their events start with fields of one word each.
struct BridgeLog {
    enum Event: String {
        /// On the source chain. Topics: sender, recipient, token. Words: type, value or id, message number.
        case requested = "RequestValueTransfer(uint8,address,address,address,uint256,uint64,uint256,bytes)"
        /// On the destination chain. Topics: sender, recipient, token. Words: hash, type, value or id, message number.
        case handled = "HandleValueTransfer(bytes32,uint8,address,address,address,uint256,uint64,uint64,bytes)"
        /// On the source chain. Topics: sender, token, message number.
        case returned = "ReturnValueTransfer(uint8,address,address,uint256,uint64,bool,bytes)"
        /// Of the destination chain's mailbox. Topics: source chain, receiver. Words: message number, success, output.
        case delivered = "Delivered(uint64,address,uint64,bool,bytes)"

        var topic: Hash32 { keccak256(Bytes(rawValue.utf8)) }
    }

    let emitter: Address
    let transaction: Hash32
    private let topics: [Hash32]
    private let data: Bytes

    init(_ log: JSONTree) throws(TestnetError) {
        emitter = Address(lastBytesOf: try Self.hash(log["address"]))
        transaction = try Self.hash(log["transactionHash"])
        topics = try (log["topics"]?.items ?? []).map(Self.hash)
        data = try ChainEnd.bytes(log["data"] ?? .null)
    }

    /// Pads an address to a word.
    private static func hash(_ field: JSONTree?) throws(TestnetError) -> Hash32 {
        UInt256(bigEndian: try ChainEnd.bytes(field ?? .null).suffix(32)).hash
    }

    func isOf(_ event: Event) -> Bool { topics.first == event.topic }

    /// The indexed field at `position`, counted from 1.
    func topic(_ position: Int) -> UInt256 { topics.dropFirst(position).first.map { UInt256($0) } ?? 0 }

    func address(_ position: Int) -> Address { Address(truncating: topic(position)) }

    /// The word of the data at `position`, counted from 0.
    func word(_ position: Int) -> UInt256 { UInt256(bigEndian: data.dropFirst(32 * position).prefix(32)) }

    /// Why the call of a `delivered` event failed. The mailbox truncates long reasons, which then stay in hex.
    var failureReason: String {
        let values = try? ABIValue.decode(data[...], as: [.uint64, .bool, .bytes])
        guard case .bytes(let output) = values?.last, !output.isEmpty else { return "no reason given" }
        return RevertReason(output)?.description.printable ?? output.hex
    }
}

extension BridgeSide {
    /// The logs of an event from block `first` to the head, oldest first.
    ///
    /// - Parameter indexed: The values that its first indexed fields must have.
    func logs(
        _ event: BridgeLog.Event, of contract: Address, indexed: [UInt256] = [], from first: Height
    ) async throws(TestnetError) -> [BridgeLog] {
        let head = try await chain.head()
        guard first <= head else { return [] }
        var found: [BridgeLog] = []
        let topics = ([event.topic] + indexed.map(\.hash)).map { JSONTree.string($0.hex) }
        try await chain.readLogs(of: contract, topics, in: first...head) { (logs) throws(TestnetError) in
            found += try logs.map(BridgeLog.init)
            return true
        }
        return found
    }
}
