import Chain
import EthereumChain
import Fixtures
import JSON
import NodeAPI
import Primitives
import SealMaker
import Synchronization
import Testing

@testable import Follower

/// A node, or whoever stands before it, that changes one thing in what a network's nodes tell.
struct MeddlingTests {
    /// What is changed, and in which answers it stands.
    enum Target: String, CaseIterable {
        case block = "debug_getRawBlock"
        case receipt = "eth_getBlockReceipts"
        case balance = "eth_getBalance"
        case nonce = "eth_getTransactionCount"
        case slot = "eth_getStorageAt"
    }

    private static let height: Height = 8

    @Test func `every random change is found and explained`() async throws {
        let chain = try Landscape.chain(blocks: Self.height)
        let node = try NearbyNode(chain)
        for seed in 0..<SearchSize.of(1_000) as Range<UInt64> {
            var numbers = SeededNumbers(seed: seed)
            let target = Target.allCases[Int(seed) % Target.allCases.count]
            let height = Height.random(in: 2...Self.height, using: &numbers)
            let place = Double.random(in: 0..<1, using: &numbers)
            let change = UInt8.random(in: 1...15, using: &numbers)
            node.change { method, parameters, result in
                guard method == target.rawValue,
                    [parameters.first?.string, parameters.last?.string].contains("0x" + String(height, radix: 16))
                else { return nil }
                return Self.changed(result.text, at: place, by: change, in: Self.isValue).json
            }
            let folder = try TemporaryFolder()
            let end = try await follow(chain.network, [node], in: folder, until: Self.height)
            let finding = end.findings.first
            #expect(finding != nil, "seed \(seed): \(target) of block \(height) at \(place) by \(change)")
            let isFair = finding.map { $0.height <= height && !$0.sentence.isEmpty && $0.guilty.isEmpty }
            #expect(isFair != false, "seed \(seed): \(end.findings)")
        }
    }

    @Test func `so is every one in a block of a node that has JSON alone`() async throws {
        let chain = try Landscape.chain(blocks: Self.height)
        let node = try NearbyNode(chain)
        for seed in 0..<SearchSize.of(200) as Range<UInt64> {
            var numbers = SeededNumbers(seed: seed)
            let height = Height.random(in: 2...Self.height, using: &numbers)
            let place = Double.random(in: 0..<1, using: &numbers)
            let change = UInt8.random(in: 1...15, using: &numbers)
            let written = Mutex("")
            node.change { method, parameters, result in
                if method == "debug_getRawBlock" { return "" }
                guard method == "eth_getBlockByNumber", parameters == [.string("0x" + String(height, radix: 16)), true]
                else { return nil }
                let changed = Self.changed(result.text, at: place, by: change, in: Self.isNeeded)
                written.withLock { $0 = changed.place }
                return changed.json
            }
            let folder = try TemporaryFolder()
            let end = try await follow(chain.network, [node], in: folder, until: Self.height)
            #expect(!end.findings.isEmpty, "seed \(seed): \(written.withLock(\.self))")
        }
    }

    /// `json` with one digit of a value in hex changed, and what stands there then.
    private static func changed(
        _ json: String, at place: Double, by change: UInt8, in isWanted: (Bytes, Int) -> Bool
    ) -> (json: String, place: String) {
        var bytes = Bytes(json.utf8)
        let digits = bytes.split(separator: UInt8(ascii: "\""))
            .filter { $0.starts(with: "0x".utf8) && isWanted(bytes, $0.startIndex - 1) }
            .flatMap { $0.indices.dropFirst(2) }
        let index = digits[Int(place * Double(digits.count))]
        let digit = (hexValue(bytes[index]) ?? 0) ^ change
        bytes[index] = Bytes("0123456789abcdef".utf8)[Int(digit)]
        let around = bytes[max(0, index - 90)...index]
        return (String(decoding: bytes, as: UTF8.self), String(decoding: around, as: UTF8.self))
    }

    /// What names the block and the transaction is not looked at: it was asked for.
    private static func isValue(_ json: Bytes, _ quote: Int) -> Bool {
        let name = String(decoding: json[..<quote].suffix(24), as: UTF8.self)
        return !name.contains(":") || ["\"data\":", "\"topics\":[", "\"address\":"].contains { name.hasSuffix($0) }
    }

    /// What follows from the rest of the block: its size and the time of each transaction's block.
    private static func isNeeded(_ json: Bytes, _ quote: Int) -> Bool {
        let name = String(decoding: json[..<quote].suffix(24), as: UTF8.self)
        return !["\"size\":", "\"blockTimestamp\":"].contains { name.hasSuffix($0) }
    }
}
