import Calls
import Chain
import ChainClient
import ChainRPC
import ClientProfiles
import Crypto
import EthRPC
import EthereumChain
import Fixtures
import Foundation
import JSON
import NIOCore
import NIOPosix
import Primitives
import RPCCases
import SealMaker
import Seals
import Synchronization
import Testing

@testable import Commands
@testable import Follower

/// A small network of known keys, with transfers and a contract that counts and leaves events.
enum Landscape {
    static let senders = (1...3).map { AccountKey.known(100 + $0) }
    static let counter = Address(word0: 0, word1: 0, word2: 0xc0)
    /// Keeps the parent's hash in slot 1, adds one to slot 0, and leaves an event with the sum: BLOCKHASH, SSTORE, SLOAD,
    /// ADD, SSTORE, LOG1.
    private static let code: Bytes = [
        0x60, 0x01, 0x43, 0x03, 0x40, 0x60, 0x01, 0x55,
        0x60, 0x01, 0x60, 0x00, 0x54, 0x01, 0x80, 0x60, 0x00, 0x55, 0x60, 0x00, 0x52, 0x60, 0x07, 0x60, 0x20, 0x60,
        0x00, 0xa1, 0x00,
    ]

    static var accounts: [GenesisAccount] {
        senders.map {
            GenesisAccount(address: $0.address, nonce: 0, balance: 1_000_000_000_000_000_000, code: [], storage: [])
        } + [GenesisAccount(address: counter, nonce: 1, balance: 0, code: code, storage: [])]
    }

    static func transaction(_ sender: Int, nonce: UInt64, to target: Address? = nil, value: UInt64 = 5) -> Transaction {
        .signed(
            .init(
                kind: .legacy, chainID: SealedChain.chainID, nonce: nonce, maxFeePerGas: 1_000_000_000,
                gasLimit: 100_000, to: target ?? senders[(sender + 1) % senders.count].address, value: UInt256(value)),
            by: senders[sender])
    }

    /// One of GoQuorum whose content only some nodes know: marked after it was signed.
    static func hidden(_ sender: Int, nonce: UInt64) -> Transaction {
        var content = transaction(sender, nonce: nonce).content
        content.chainID = nil
        let signature = Transaction.signed(content, by: senders[sender]).signature
        content.chainID = 1
        return Transaction(content, signature: signature)
    }

    /// A chain of so many blocks; each has a transfer and a call.
    static func chain(_ format: SealFormat = .qbft, blocks: UInt64, value: UInt64 = 5) throws -> MadeChain {
        var chain = try MadeChain(format)
        try chain.extend(to: blocks, value: value)
        return chain
    }
}

/// A chain with all its blocks.
struct MadeChain: Sendable {
    private(set) var sealed: SealedChain
    private(set) var blocks: [EthereumBlock] = []

    init(_ format: SealFormat, under rules: PermissionedRules = PermissionedRules()) throws {
        sealed = try SealedChain(format, under: rules, holding: Landscape.accounts)
    }

    /// One whose validators a contract names.
    init(namingValidatorsAt contract: Address) throws {
        let names = try SealedChain(.qbft, holding: []).watch.validators
        let words = [UInt256(32), UInt256(UInt64(names.count))].map(\.bigEndianBytes)
        let answer = (words + names.map { Bytes(repeating: 0, count: 12) + $0.bytes }).flatMap(\.self)
        // CODECOPY and RETURN of what stands behind these 12 bytes.
        let size = UInt8(answer.count)
        let code: Bytes = [0x60, size, 0x60, 12, 0x60, 0, 0x39, 0x60, size, 0x60, 0, 0xf3]
        let account = GenesisAccount(address: contract, nonce: 1, balance: 0, code: code + answer, storage: [])
        sealed = try SealedChain(.qbft, by: contract, holding: Landscape.accounts + [account])
    }

    mutating func seal(_ transactions: [Transaction] = [], vote: ValidatorVote? = nil) throws {
        blocks.append(try sealed.seal(transactions, vote: vote))
    }

    mutating func extend(to height: UInt64, value: UInt64 = 5) throws {
        for height in UInt64(blocks.count) + 1...height {
            try seal([
                Landscape.transaction(0, nonce: height - 1, value: value),
                Landscape.transaction(1, nonce: height - 1, to: Landscape.counter, value: 0),
            ])
        }
    }
}

extension AccountKey {
    static func known(_ number: Int) -> AccountKey {
        do { return try AccountKey(Hash32(0, 0, 0, UInt64(number))) } catch { fatalError("\(error)") }
    }
}

extension MadeChain {
    var network: FollowedNetwork { .ethereum(ethereum) }

    /// The same, executed from the block on after which there are these accounts.
    func network(holding accounts: [GenesisAccount]) -> FollowedNetwork {
        .ethereum(
            EthereumNetwork(
                genesis: sealed.genesis, accounts: accounts, rules: sealed.rules, seals: sealed.settings))
    }

    var ethereum: EthereumNetwork {
        EthereumNetwork(
            genesis: sealed.genesis, accounts: sealed.accounts, rules: sealed.rules, seals: sealed.settings)
    }

    /// As `node import` serves it.
    func served() throws -> LocalRPC {
        let genesis = EthereumGenesis(
            rules: sealed.rules, seals: sealed.settings, block: sealed.genesis, accounts: sealed.accounts)
        let file = ChainFile("made here", blocks)
        let imported = try ImportedChain(genesis, [file], state: nil)
        return LocalRPC(
            RPCConfiguration(port: 0, clientVersion: "test", profile: ChainProfile(sealed.rules)), chain: imported,
            node: ImportedNode(imported))
    }
}

/// Takes the place of a node's sockets, below the client that `follow` uses.
protocol ScriptedNode: UpstreamTransport {
    var name: String { get }
    func answer(_ request: Bytes) async throws -> Bytes
}

extension ScriptedNode {
    private var endpoint: Endpoint { Endpoint(host: "127.0.0.1", port: 1) }

    func post(_ request: Bytes) async throws(RPCClientError) -> RPCClient.Relayed {
        do { return (200, try await answer(request), nil) } catch {
            Issue.record(error)
            throw .closed(endpoint)
        }
    }

    func remote(clock: VirtualClock = VirtualClock()) -> RemoteNode {
        RemoteNode(
            Upstream(name: name, address: RPCAddress(endpoint), transport: self), timeout: .seconds(1), requestsMax: 1,
            clock: clock)
    }
}

extension Height {
    /// As JSON.
    var quoted: String { "\"\(quantity)\"" }
}

/// A node of the network, in this process. What it answers may be changed on the way.
final class NearbyNode: ScriptedNode {
    let name: String
    private let state: Mutex<State>

    /// Gets the method, its parameters and the result; gives back another result as JSON, "!" and the code of an error,
    /// nothing for a method that is unknown, or nil.
    typealias Change = @Sendable (String, [JSONValue], JSONValue) -> String?

    private struct State {
        var chain: LocalRPC
        var change: Change?
    }

    init(serving chain: LocalRPC, name: String = "node one") {
        self.name = name
        state = Mutex(State(chain: chain))
    }

    convenience init(_ chain: MadeChain, name: String = "node one") throws {
        self.init(serving: try chain.served(), name: name)
    }

    func turn(to chain: MadeChain) throws { replace(with: try chain.served()) }

    func replace(with served: LocalRPC) { state.withLock { $0 = State(chain: served) } }

    func change(_ change: @escaping Change) { state.withLock { $0.change = change } }

    func answer(_ request: Bytes) async throws -> Bytes {
        let (chain, change) = state.withLock { ($0.chain, $0.change) }
        let answer = await chain.answer(request)
        guard let change else { return answer }
        return try Self.changed(answer, to: request, by: change)
    }

    private static func changed(_ answer: Bytes, to request: Bytes, by change: Change) throws -> Bytes {
        let (request, answer) = (try JSONParser.parse(request), try JSONParser.parse(answer))
        let calls = request.array ?? [request]
        let results = zip(calls, answer.array ?? [answer]).map { call, answer in
            let parameters = call["params"]?.array ?? []
            guard let text = change(call["method"]?.string ?? "", parameters, answer["result"] ?? .null) else {
                return answer.text
            }
            let code = text.isEmpty ? "-32601" : text.first == "!" ? String(text.dropFirst()) : nil
            let outcome = code.map { #""error":{"code":\#($0),"message":"no"}"# } ?? "\"result\":\(text)"
            return "{\"jsonrpc\":\"2.0\",\"id\":\(call["id"]?.int64 ?? 0),\(outcome)}"
        }
        return Bytes((request.array == nil ? results[0] : "[\(results.joined(separator: ","))]").utf8)
    }

    /// Shows `block` as the one above the head of its chain.
    func show(_ block: EthereumBlock, balance: (of: Address, is: String)? = nil) {
        let height = "0x" + String(block.header.number, radix: 16)
        let (encoding, hash) = (block.rlp.hex, block.hash.hex)
        change { method, parameters, _ in
            switch method {
            case "eth_blockNumber": "\"\(height)\""
            case "debug_getRawBlock" where parameters.first?.string == height: "\"\(encoding)\""
            case "eth_getBlockByNumber" where parameters.first?.string == height: "{\"hash\":\"\(hash)\"}"
            case "eth_getBalance" where parameters == [.string(balance?.of.hex ?? ""), .string(height)]:
                balance.map { "\"\($0.is)\"" }
            default: nil
            }
        }
    }
}

extension JSONValue {
    var text: String {
        var writer = JSONWriter()
        writer.value(self)
        return String(decoding: writer.finish().readableBytesView, as: UTF8.self)
    }
}

/// Follows `nodes` up to `last`.
func follow(
    _ network: FollowedNetwork, _ nodes: [any ScriptedNode], in folder: TemporaryFolder, until last: Height,
    _ compares: FollowOptions.Comparison = .all, patience: Duration = .zero, clock: VirtualClock = VirtualClock()
) async throws -> FollowEnd {
    var options = FollowOptions()
    (options.last, options.compares) = (last, compares)
    (options.patience, options.clock) = (patience, clock)
    let thread = MultiThreadedEventLoopGroup.singleton.next()
    return try await Follower(
        network, from: nodes.map { $0.remote(clock: clock) }, keeping: "\(folder.path)/chain.sqlite", options,
        on: thread.executor
    ) { _ in }.run()
}
