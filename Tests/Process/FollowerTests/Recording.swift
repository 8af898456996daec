import Calls
import ChainRPC
import ClientProfiles
import EthRPC
import Fixtures
import Foundation
import JSON
import Primitives
import RPCCases
import Testing

@testable import Commands
@testable import Follower
@testable import NodeHost

/// A network that was recorded from a running client. It is read in place, from `clients/networks` beside the fixtures.
struct Recording: Sendable {
    let name: String
    let head: Height
    /// By method and parameters.
    private let answers: [String: JSONValue]

    static let real = [
        "geth-clique-a", "geth-clique-churn", "geth-no-petersburg-block", "goquorum-clique", "goquorum-empty-account",
        "goquorum-ibft-a", "goquorum-ibft-to-qbft", "goquorum-no-ceil2nby3", "goquorum-precompile-twice",
        "goquorum-private", "goquorum-qbft-a", "goquorum-qbft-beneficiary", "goquorum-qbft-beneficiary-mode",
        "goquorum-qbft-churn", "goquorum-qbft-contract", "goquorum-qbft-quickstart", "goquorum-qbft-slow-links",
        "goquorum-qbft-transition-validators", "goquorum-quickstart-genesis", "goquorum-small-gas-limit",
        "goquorum-testqbftblock", "goquorum-vote-in-epoch-block",
    ]

    static func path(_ name: String) throws -> String {
        try #require(Fixtures.folder).appending(path: "../clients/\(name)").path(percentEncoded: false)
    }

    init(_ name: String) throws {
        self.name = name
        var (answers, head) = ([String: JSONValue](), Height(0))
        for line in try Fixtures.data("../clients/networks/\(name)/rpc.jsonl.gz").split(separator: 10) {
            let call = try JSONParser.parse(Bytes(line))
            answers[Self.key(call)] = call["result"]
            guard call["method"]?.string == "eth_getBlockByNumber" else { continue }
            let height = try UInt256(hex: call["params"]?.array?.first?.string ?? "")
            head = max(head, try #require(height.asUInt64))
        }
        (self.answers, self.head) = (answers, head)
    }

    private static func key(_ call: JSONValue) -> String {
        (call["method"]?.string ?? "") + (call["params"]?.text ?? "")
    }

    /// The last block that an audit can reach: in Clique, most signers must have built on it.
    var last: Height { name.contains("clique") || name.hasPrefix("geth") ? head - min(3, head / 4) : head }

    var genesis: String { get throws { try Self.path("networks/\(name)/genesis.json") } }

    func block(at height: Height) -> JSONValue? { answers["eth_getBlockByNumber[\(height.quoted),true]"] }

    /// The recordings have no balances. These come from `import` of the same chain, whose state roots they match.
    func state() throws -> LocalRPC {
        let start: EthereumGenesis = try .init(file: genesis)
        let file = try ChainFile(try Self.path("networks/\(name)/chain.rlp.gz"), under: start.rules)
        let imported = try ImportedChain(start, [file], state: nil)
        return LocalRPC(
            RPCConfiguration(port: 0, clientVersion: "test", profile: ChainProfile(imported.rules)), chain: imported,
            node: ImportedNode(imported))
    }

    /// Replays the recording.
    struct Node: ScriptedNode {
        let name = "recorded node"
        let recording: Recording
        var state: LocalRPC?
        /// Gets the call and the result as JSON, and returns the result to give.
        var alter: @Sendable (JSONValue, String) -> String = { $1 }

        func answer(_ request: Bytes) async throws -> Bytes {
            let parsed = try JSONParser.parse(request)
            var replies: [String] = []
            for call in parsed.array ?? [parsed] {
                let outcome = await result(of: call).map { "\"result\":\(alter(call, $0))" }
                replies.append("{\"id\":\(call["id"]?.int64 ?? 0),\(outcome ?? #""error":{"code":-32601}"#)}")
            }
            return Bytes((parsed.array == nil ? replies[0] : "[\(replies.joined(separator: ","))]").utf8)
        }

        private func result(of call: JSONValue) async -> String? {
            switch call["method"]?.string {
            case "eth_blockNumber": return recording.head.quoted
            case "eth_getBalance", "eth_getTransactionCount", "eth_getStorageAt":
                guard let answer = await state?.answer(Bytes(call.text.utf8)) else { return nil }
                return (try? JSONParser.parse(answer))?["result"]?.text
            case "eth_getBlockByNumber": return recording.answers[Recording.key(call)]?.text ?? "null"
            default: return recording.answers[Recording.key(call)]?.text
            }
        }
    }
}
