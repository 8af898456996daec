internal import Configuration
internal import Crypto
internal import Primitives
internal import SystemContracts

// What contracts/TokenBridge.vy keeps on this chain.
extension ChainEnd {
    private static let requestTopic = keccak256(
        Bytes("RequestValueTransfer(uint8,address,address,address,uint256,uint64,uint256,bytes)".utf8))
    /// The `tokenType` of ERC-721.
    private static let collectible: UInt8 = 2

    /// A token of this chain that somebody has taken to `child` and not brought back; nil where there is none.
    func tokenAway(on child: UInt64) async throws(TestnetError) -> Address? {
        var questions: [Address: [Bytes: Address]] = [:]
        try await readLogs(of: nil, [.string(Self.requestTopic.hex)], in: 0...head()) { (logs) throws(TestnetError) in
            for log in logs {
                let data = try Self.bytes(log["data"] ?? .null)
                guard data.count >= 64, let bridge = log["address"]?.number, let topic = log["topics"]?.items?.last
                else { continue }
                let token = Address(lastBytesOf: topic.number.hash)
                let question =
                    data[31] == Self.collectible
                    ? encodedCall("isKept(address,uint256)", [token.abiValue, Hash32(data[32..<64]).abiValue])
                    : encodedCall("locked(address)", [token.abiValue])
                questions[Address(lastBytesOf: bridge.hash), default: [:]][question] = token
            }
            return true
        }
        for (bridge, questions) in questions {
            // Klaytn's own bridge has the same event, and no neighbour.
            guard (try? await UInt64(answer: ask(bridge, encodedCall("neighbour()", [])))) == child else { continue }
            for (question, token) in questions where try await ask(bridge, question).contains(where: { $0 != 0 }) {
                return token
            }
        }
        return nil
    }
}
