import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import EVM
import FuzzCases
import Primitives
import ShardAgents
import ShardContracts
import ShardSimulator
import Simulator
import Validation

public struct MessageCaseFailure: Error, CustomStringConvertible {
    public let description: String
}

func demand(_ condition: Bool, _ problem: @autoclosure () -> String) throws {
    guard condition else { throw MessageCaseFailure(description: problem()) }
}

/// A root with shards or with one child chain. Each chain has one node, and the agents that ship relay between them.
struct SmallTree {
    /// The root comes first.
    var worlds: [World] = []
    private(set) var index: RouterIndex
    private var agents: [ShardAgent] = []
    private var relayer: Relayer?
    private var now = Duration.zero
    /// What the router would send again after a move.
    private var pending: [SentTransaction] = []
    private var nonces: [Address: UInt64] = [:]
    private(set) var sent: [Hash32: SentTransaction] = [:]

    static let users = ShardCast.wallets
    private static let stepsMax = 300

    /// - Parameter shards: Nil for a child chain.
    init(
        shards: UInt8?, gasLimit: Gas = 60_000_000, isAmended: Bool = true, accounts: [GenesisAccount] = [],
        seed: UInt64 = 1
    ) async throws {
        let cast = ShardCast(shards: shards ?? 2, rootCouncil: 1, features: [])
        index = RouterIndex(cast.rules)
        let plain =
            shards == nil
            ? [SimulatedNetwork.childGenesis(council: 1, below: [cast.root])] : cast.rules.numbers.map(cast.genesis)
        let children = try plain.map { genesis in
            var rules = genesis.rules
            if !isAmended { rules.features.removeAll { $0 == .isolatedMessages } }
            let own = genesis.accounts.filter { !$0.balance.isZero || $0.address == SystemAddress.shards }
            return try Genesis(
                rules: rules, council: cast.root.council, timestampMilliseconds: genesis.timestampMilliseconds,
                gasLimit: gasLimit, baseFeePerGas: 0, accounts: own + accounts)
        }
        for (level, genesis) in ([cast.root] + children).enumerated() {
            var scenario = SimulatedScenario(seed: Seed(seed &* 32 &+ UInt64(level)))
            (scenario.rangers, scenario.transfers, scenario.blockTime) = (0, 0, .milliseconds(500))
            worlds.append(World(scenario, on: SimulatedNetwork.Origin(genesis, hasElectedCouncil: true)))
        }
        for (position, genesis) in children.enumerated() {
            let (key, lineage) = (
                ShardCast.rangerKeys[position][0], try await LineageGenesis(of: chains(to: position + 1))
            )
            let data =
                shards == nil
                ? RegistryCall.register(genesis, window: 2)
                : ShardRegistryABI.register.data((genesis.rlp, [key.address]))
            worlds[0].send(
                .registry(data, value: TreeAccounts.childStake), gas: 8_000_000, from: ShardCast.operatorKey,
                skipping: UInt64(position))
            if shards == nil {
                relayer = Relayer(key: key, genesis: lineage, checkpointInterval: 8)
            } else {
                agents.append(ShardAgent(key: key, genesis: lineage))
            }
        }
        try await run { tree in children.allSatisfy { tree.worlds[0].sight().isRegistered($0.rules.chainID) } }
    }

    private func chains(to level: Int) throws -> ChainLineage<SimulatedChainView> {
        guard let root = worlds[0].view(), let own = worlds[level].view() else {
            throw MessageCaseFailure(description: "a node is off")
        }
        return ChainLineage(ancestors: [root], child: own)
    }

    func ledger(_ level: Int) -> MemoryLedger {
        worlds[level].machines[0].disk.blocks.last.flatMap { worlds[level].oracle.ledger(after: $0.block.hash) }
            ?? worlds[level].origin.ledger
    }

    /// The state of the account's shard, or of the child chain.
    func ledger(of account: Address) -> MemoryLedger {
        ledger(relayer == nil ? Int(index.placement.home(of: account).shard) : 1)
    }

    var listed: [RoutedTransaction] { index.blocks.flatMap(\.transactions) }

    /// A transaction as through the router, or a message from the root to the child.
    @discardableResult
    mutating func send(_ call: ContractCall, gas: Gas, from key: AccountKey) -> Hash32 {
        let nonce = nonces[key.address, default: 0]
        nonces[key.address] = nonce + 1
        var content = Transaction.Content(
            chainID: index.rules.chainID, nonce: nonce, maxFeePerGas: 0, gasLimit: gas, to: call.to, value: call.value,
            data: call.data)
        if relayer != nil {
            let data = MailboxCall.send(to: worlds[1].genesis.rules.chainID, call.to ?? .zero, gas: gas, call.data)
            content = SimulatedNetwork.content(
                of: .mailbox(data, value: call.value), nonce: nonce, gas: 1_000_000, under: worlds[0].genesis.rules)
        }
        let entry = SentTransaction(.signed(content, by: key), from: key.address)
        pending.append(entry)
        sent[entry.transaction.hash] = entry
        return entry.transaction.hash
    }

    mutating func deploy(_ code: Bytes, from key: AccountKey, gas: Gas = 4_000_000) -> Address {
        defer { send(ContractCall(to: nil, data: creationCode(of: code)), gas: gas, from: key) }
        return createAddress(sender: key.address, nonce: nonces[key.address, default: 0])
    }

    mutating func move(_ owner: Address, to shard: UInt8) {
        let order = ContractCall(
            ShardOrdersABI.move, (owner, index.placement.home(of: owner).shard, shard), to: SystemAddress.shards)
        worlds[0].send(order, gas: 1_000_000, from: ShardCast.operatorKey)
    }

    /// Runs until every transaction has a receipt, and every message and every move has arrived.
    mutating func settle() async throws {
        // An order to move is in no lane and no index for a few blocks.
        try await run(steadily: 5) { tree in
            guard tree.pending.isEmpty,
                tree.relayer != nil || tree.sent.keys.allSatisfy({ tree.index.place(of: $0) != nil }),
                tree.index.placement.moves.allSatisfy({ $0.arrivedAt != nil })
            else { return false }
            let sights = tree.worlds.map { (id: $0.genesis.rules.chainID, sight: $0.sight()) }
            return sights.allSatisfy { one in
                one.sight.read(ShardABI.moves, (), of: SystemAddress.shards)?.isEmpty != false
                    && sights.allSatisfy { one.sight.letters(to: $0.id).sent == $0.sight.letters(to: one.id).received }
            }
        }
    }

    mutating func run(steadily count: Int = 1, until isDone: (SmallTree) -> Bool) async throws {
        var done = 0
        for _ in 0..<Self.stepsMax {
            try await step()
            done = isDone(self) ? done + 1 : 0
            if done == count { return }
        }
        try demand(
            false, "no progress: \(pending.count) pending, \(agents.flatMap(\.problems) + (relayer?.problems ?? []))")
    }

    /// One block of each chain.
    mutating func step() async throws {
        pending = try pending.filter { entry in
            let level = relayer == nil ? Int(index.placement.home(of: entry.sender).shard) : 0
            guard try ledger(level).account(entry.sender)?.nonce ?? 0 <= entry.transaction.nonce else { return false }
            worlds[level].offerToSome(entry.transaction)
            return true
        }
        now += .milliseconds(500)
        for level in worlds.indices {
            _ = worlds[level].run(until: now)
            worlds[level].now = now
            if let violation = worlds[level].oracle.violation { try demand(false, "\(violation)") }
        }
        if relayer == nil { try await followRoot() }
        for level in worlds.indices.dropFirst() {
            let (chains, ledger) = (try chains(to: level), ledger(level))
            if relayer == nil {
                let world = ShardSurroundings(chains: chains, shards: worlds.dropFirst().map { $0.view() }) {
                    ledger.allWords(of: $0).map(\.slot)
                }
                _ = await agents[level - 1].step(in: world, at: now)
            }
            _ = await relayer?.step(on: chains, at: now)
            worlds[0].accept(chains.root)
            worlds[level].accept(chains.child)
        }
    }

    private mutating func followRoot() async throws {
        let root = try chains(to: 1).root
        while let summary = root.summary(of: .height(Height(index.blocks.count))) {
            var final: [[FinalShardBlock]] = []
            for (position, world) in worlds.dropFirst().enumerated() {
                let last = try await root.finalShardBlock(of: world.genesis.rules.chainID, at: summary.height).height
                final.append(
                    world.oracle.sealedBlocks[Int(index.blocks.last?.heights[position] ?? 0)..<Int(last)].map {
                        FinalShardBlock($0.block, receipts: world.receipts[$0.block.hash] ?? [])
                    })
            }
            index.append(summary, final: final) { _ in nil }
        }
    }

    /// The messages that the child has received, in their order, with their results.
    func deliveries() async throws -> [(message: Letter, succeeded: Bool, logs: [Log])] {
        let chains = try chains(to: 1)
        var messages = try await chains.root.messages(
            to: chains.child.chainID, from: 1, countMax: .max, through: chains.root.height())[...]
        var (found, logs): ([(Letter, Bool, [Log])], [Log]) = ([], [])
        for entry in chains.child.logs(matching: LogQuery(contract: nil, topics: []), in: 0...Height.max) {
            if entry.address != SystemAddress.mailbox {
                logs.append(entry.log)
            } else if let (_, _, _, succeeded, _) = try MailboxABI.delivered.decode(
                topics: entry.topics, data: entry.data)
            {
                found.append((messages.removeFirst(), succeeded, logs))
                logs = []
            }
        }
        return found
    }
}

/// PUSH2 length, DUP1, PUSH1 10, PUSH0, CODECOPY, PUSH0, RETURN
func creationCode(of code: Bytes) -> Bytes {
    [0x61, UInt8(code.count >> 8), UInt8(code.count & 0xff), 0x80, 0x60, 0x0a, 0x5f, 0x39, 0x5f, 0xf3] + code
}

/// Runs its call data as creation code, with CREATE2 and the salt 0.
let factoryCode: Bytes = [0x36, 0x5f, 0x5f, 0x37, 0x5f, 0x36, 0x5f, 0x34, 0xf5]

/// Creation code that passes its balance on and destroys itself.
func sweeperCode(to heir: Address) -> Bytes { [0x73] + heir.bytes + [0xff] }

func product(of factory: Address, _ code: Bytes) -> Address {
    Address(lastBytesOf: keccak256([0xff] + factory.bytes + Hash32.zero.bytes + keccak256(code).bytes))
}
