import ClientProfiles
import EthereumChain
import Fixtures
import Foundation
import JSON
import NodeAPI
import Primitives
import Testing

@testable import Commands
@testable import Follower

/// Chains recorded from geth and GoQuorum, and public genesis files. All of these networks are honest.
@Suite(.enabled(if: Fixtures.arePresent))
struct RecordingTests {
    private func network(of recording: Recording, as client: String? = nil, genesis: String? = nil) async throws
        -> FollowedNetwork
    {
        let identity = await RemoteIdentity(of: Recording.Node(recording: recording).remote())
        return try AuditSubject(
            genesis: try genesis ?? recording.genesis, as: client.flatMap { ClientProfile($0) }, servedBy: [identity]
        ).network
    }

    @Test func `each public genesis gives the block 0 that was computed independently`() throws {
        let index = try Fixtures.object("../clients/genesis/INDEX.json")
        #expect(index.count >= 25)
        for (name, entry) in index {
            let expected = try Hash32(hex: try #require((entry as? [String: Any])?["block0"] as? String))
            let network = try GenesisDocument(file: try Recording.path("genesis/\(name)")).network(as: nil).network
            #expect(network.genesis.hash == expected && network.genesisDoubt == nil, "\(name)")
        }
    }

    @Test(arguments: Recording.real)
    func `under the wrong client an honest network is verified or not, but never accused`(name: String) async throws {
        let recording = try Recording(name)
        for client in ["besu", "geth", "goquorum@2.5"] {
            let network: FollowedNetwork
            do {
                network = try await self.network(of: recording, as: client)
            } catch is Doubt {
                continue
            }
            let folder = try TemporaryFolder()
            defer { withExtendedLifetime(folder) {} }
            let node = Recording.Node(recording: recording)
            let end = try await follow(network, [node], in: folder, until: recording.last, .none)
            #expect(end.findings.isEmpty && (end.isComplete || end.doubt != nil), "\(client): \(end)")
        }
    }

    @Test(
        arguments: [
            ("goquorum-testqbftblock", "\"testQBFTBlock\"", 12), ("goquorum-qbft-a", "\"berlinBlock\"", nil),
            ("geth-clique-a", "\"istanbulBlock\"", nil),
        ] as [(String, String, Height?)])
    func `a genesis that lacks a key of the network's ends the audit without a finding`(
        name: String, key: String, height: Height?
    ) async throws {
        let recording = try Recording(name)
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let text = try String(contentsOfFile: recording.genesis, encoding: .utf8).replacing(key, with: "\"_removed\"")
        let network = try await network(of: recording, genesis: try folder.write(text, to: "genesis.json"))
        let end = try await follow(
            network, [Recording.Node(recording: recording)], in: folder, until: recording.last, .none)
        let doubt = try #require(end.doubt, "\(end)")
        #expect(end.findings.isEmpty && doubt.height == end.height + 1 && doubt.height == height ?? doubt.height)
    }

    // MARK: Alterations

    private enum Target: CaseIterable {
        case field, seal, transaction, balance
    }

    /// With the 22 recordings, more than 1,000 in the full search.
    private static let alterationsEach = SearchSize.of(46)

    @Test(arguments: Array(Recording.real.enumerated()))
    func `each random alteration is found and accuses nobody, and without one everything agrees`(
        number: Int, name: String
    ) async throws {
        let recording = try Recording(name)
        let (network, honest) = (
            try await network(of: recording), Recording.Node(recording: recording, state: try recording.state())
        )
        var numbers = SeededNumbers(seed: UInt64(number))
        let busy = (1...recording.last).filter { recording.block(at: $0)?["transactions"]?.array?.isEmpty == false }
        var trials: [(height: Height, target: Target)] = []
        for index in 0..<Self.alterationsEach {
            let target = Target.allCases[index % (busy.isEmpty ? 2 : 4)]
            let heights = target == .field || target == .seal ? Array(1...recording.last) : busy
            trials.append((try #require(heights.randomElement(using: &numbers)), target))
        }
        let verified = try TemporaryFolder()
        defer { withExtendedLifetime(verified) {} }
        for (height, target) in trials.sorted(by: { $0.height < $1.height }) {
            // Each trial starts from a copy of the honest audit, two blocks earlier.
            let before = try await follow(network, [honest], in: verified, until: max(height, 2) - 2)
            try #require(before.isComplete && before.findings.isEmpty && before.untold.isEmpty, "\(before)")
            let copy = try TemporaryFolder()
            defer { withExtendedLifetime(copy) {} }
            for file in try FileManager.default.contentsOfDirectory(atPath: verified.path) {
                try FileManager.default.copyItem(atPath: "\(verified.path)/\(file)", toPath: "\(copy.path)/\(file)")
            }
            var node = honest
            let place: String
            (node.alter, place) = try Self.alteration(
                of: target, in: try #require(recording.block(at: height)), &numbers)
            let end = try await follow(network, [node], in: copy, until: height)
            let isFair = end.findings.allSatisfy { $0.height == height && $0.guilty.isEmpty && $0.bundle == nil }
            #expect(!end.findings.isEmpty && isFair && end.doubt == nil, "\(place) of block \(height): \(end)")
        }
        let end = try await follow(network, [honest], in: verified, until: recording.last)
        #expect(end.isComplete && end.findings.isEmpty && end.untold.isEmpty && end.doubt == nil, "\(end)")
    }

    /// Changes one hex digit of one value in `block`, or adds one to the balances after it.
    private static func alteration(
        of target: Target, in block: JSONValue, _ numbers: inout SeededNumbers
    ) throws -> (@Sendable (JSONValue, String) -> String, String) {
        let height = try #require(block["number"])
        guard target != .balance else {
            let alter: @Sendable (JSONValue, String) -> String = { call, result in
                guard call["method"]?.string == "eth_getBalance", call["params"]?.array?.last == height,
                    let balance = try? UInt256(hex: result.filter { $0 != "\"" })
                else { return result }
                return "\"\((balance + 1).quantity)\""
            }
            return (alter, "a balance")
        }
        let object =
            target == .transaction ? try #require(block["transactions"]?.array?.randomElement(using: &numbers)) : block
        // Size and total difficulty are not part of a block.
        let fields = try #require(object.object).members.filter {
            $0.value.string?.count ?? 0 > 2 && !["size", "totalDifficulty"].contains($0.name)
        }
        let field = try #require(
            target == .seal ? fields.first { $0.name == "extraData" } : fields.randomElement(using: &numbers))
        var digits = Bytes(try #require(field.value.string).utf8)
        let index = Int.random(in: (target == .seal ? digits.count - 130 : 2)..<digits.count, using: &numbers)
        digits[index] =
            Bytes("0123456789abcdef".utf8)[Int((hexValue(digits[index]) ?? 0) ^ .random(in: 1...15, using: &numbers))]
        let changed = object.text.replacing(
            "\"\(field.name)\":\(field.value.text)",
            with: "\"\(field.name)\":\"\(String(decoding: digits, as: UTF8.self))\"")
        let text = block.text.replacing(object.text, with: changed)
        let alter: @Sendable (JSONValue, String) -> String = { call, result in
            call["method"]?.string == "eth_getBlockByNumber" && call["params"]?.array == [height, true] ? text : result
        }
        return (alter, "\(target) \(field.name), digit \(index)")
    }
}
