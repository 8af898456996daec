import Chain
import ChainAccess
import ChainClient
import Crypto
import JSON
import Launcher
import Load
import NodeAPI
import Platform
import Primitives
import ShardAgents
import ShardService

/// The accounts of a load on shards: who sends next, and to whom.
struct LoadSenders {
    let addresses: [Address]
    private let keys: [AccountKey]
    private var nonces: [UInt64]
    private var homes: [Address: UInt8] = [:]
    /// The indices of the accounts on each shard.
    private var residents: [UInt8: [Int]] = [:]
    /// The running sum of the senders' weights. Empty if they take turns.
    private let weights: [Double]
    private let (chainID, crossingPercent): (UInt64, Int?)
    private let senderCount: Int
    private var turn: Int = 0
    /// Contracts that are called, whose homes are asked for too.
    private var contracts: Set<Address> = []

    /// With a Zipf distribution, one in so many senders is among the busiest, who all start on shard 1.
    private static let busiestShare: Int = 100

    init(_ options: LoadOptions, in network: ShardNetwork, onlyShard: UInt8?) async throws {
        let rules: ShardRules = network.rules
        var (keys, seed): ([AccountKey], Hash32) = (
            [], keccak256(Bytes(("load " + network.root.record.mnemonic.revealed).utf8))
        )
        // The accounts after the senders only receive, so that every shard has somebody to pay.
        let busiest: Int = options.zipfExponent == nil ? 0 : max(1, options.senders / Self.busiestShare)
        while keys.count < options.senders + Int(rules.count) {
            seed = keccak256(seed.bytes)
            let key = try AccountKey(seed)
            let wanted: UInt8? =
                keys.count >= options.senders
                ? UInt8(keys.count - options.senders + 1) : onlyShard ?? (keys.count < busiest ? 1 : nil)
            if wanted ?? rules.defaultHome(of: key.address) == rules.defaultHome(of: key.address) { keys.append(key) }
        }
        (self.keys, addresses, senderCount) = (keys, keys.map(\.address), options.senders)
        (chainID, crossingPercent) = (rules.chainID, options.crossingPercent)
        var sum: Double = 0
        weights =
            options.zipfExponent.map { exponent in
                (1...options.senders).map { rank in
                    sum += pow(Double(rank), -exponent)
                    return sum
                }
            } ?? []
        _ = try await network.ask(EthAPI.blockNumber())
        nonces = try await network.router.request(addresses.map { EthAPI.nonce($0, .pending) })
        try await locate(addresses, in: network)
    }

    private mutating func locate(_ accounts: [Address], in network: ShardNetwork) async throws {
        let found = try await network.router.request(accounts.map { ShardAPI.locate($0) })
        let known: [Address: UInt8] = homes
        for (account, place) in zip(accounts, found) { homes[account] = place.shard }
        if homes != known { residents = Dictionary(grouping: addresses.indices) { homes[addresses[$0]] ?? 0 } }
    }

    /// Follows the moves.
    mutating func refreshHomes(in network: ShardNetwork) async {
        // If the router does not respond, the share of crossing transfers is off for a moment.
        let moves: [AccountPlacement.Move] = (try? await network.ask(ShardAPI.status()))?.moves ?? []
        let moved: [Address] = moves.filter { homes[$0.owner] != nil && homes[$0.owner] != $0.to }.map(\.owner)
        // The next refresh locates these accounts again.
        try? await locate(moved + contracts, in: network)
    }

    mutating func nextPair() -> (sender: Int, recipient: Int, isAcross: Bool) {
        turn += 1
        var sender: Int = turn % senderCount
        if let total = weights.last {
            let point: Double = .random(in: 0..<total)
            var range: Range<Int> = weights.indices
            while range.count > 1 {
                let middle: Int = (range.lowerBound + range.upperBound) / 2
                range = weights[middle - 1] <= point ? middle..<range.upperBound : range.lowerBound..<middle
            }
            sender = range.lowerBound
        }
        let home: UInt8? = homes[addresses[sender]]
        var recipient: Int = .random(in: addresses.indices)
        if let crossingPercent {
            let isAcross: Bool = Int.random(in: 0..<100) < crossingPercent
            recipient =
                residents.filter { ($0.key != home) == isAcross }.values.randomElement()?.randomElement() ?? sender
        }
        return (sender, recipient, homes[addresses[recipient]] != home)
    }

    mutating func isAcross(_ sender: Int, _ contract: Address?) -> Bool {
        guard let contract else { return false }
        contracts.insert(contract)
        return homes[contract] != homes[addresses[sender]]
    }

    mutating func sign(_ call: ContractCall, gas: Gas, by sender: Int) -> Transaction {
        defer { nonces[sender] += 1 }
        let content = Transaction.Content(
            chainID: chainID, nonce: nonces[sender], maxFeePerGas: 0, gasLimit: gas, to: call.to, value: call.value,
            data: call.data)
        return .signed(content, by: keys[sender])
    }
}
