import ABI
import Chain
import ChainAccess
import ChildChainAgents
import ChildChainContracts
import Crypto
import EVM
import Governance
import Primitives
import ShardAgents
import ShardContracts
import ShardSimulator
import Simulator
import Testing
import Validation

@testable import MessageCases

struct MessageTests {
    private static func user(on shard: UInt8, _ position: Int = 0) -> AccountKey {
        SmallTree.users.filter { $0.address.word2 % 2 + 1 == shard }[position]
    }

    let near = user(on: 1)
    let far = user(on: 2)

    private func resident(_ number: UInt64, _ code: Bytes) -> GenesisAccount {
        GenesisAccount(address: Address(truncating: UInt256(0x10000 + 2 * number)), nonce: 1, code: code)
    }

    private func results(of tree: SmallTree, _ shards: UInt8?) async throws -> [Bool] {
        shards == nil
            ? try await tree.deliveries().map(\.succeeded)
            : tree.sent.values.sorted { $0.transaction.nonce < $1.transaction.nonce }.map { sent in
                tree.listed.contains { $0.hash == sent.transaction.hash && $0.succeeded }
            }
    }

    @Test(arguments: UInt64(1)...4) func `random programs do what they do on a plain chain`(seed: UInt64) async throws {
        var run = MessageCase(seed: seed)
        #expect(try await run.runOnShards().compared > 8)
        #expect(try await run.runOnChild().succeeded > 0)
    }

    @Test func `the comparison notices the rules without the amendment`() async {
        await #expect(throws: MessageCaseFailure.self) {
            for seed: UInt64 in 1...8 {
                var run = MessageCase(seed: seed, isAmended: false)
                _ = try await run.runOnShards()
            }
        }
    }

    @Test(arguments: [2, nil], [true, false]) func `a payment survives an earlier self-destruction`(
        shards: UInt8?, isAmended: Bool
    ) async throws {
        let factory = resident(0, factoryCode)
        var tree = try await SmallTree(shards: shards, isAmended: isAmended, accounts: [factory])
        let sweeper = try #require(
            SmallTree.users.map { sweeperCode(to: $0.address) }.first {
                product(of: factory.address, $0).word2 % 2 == 0
            })
        let deposit = product(of: factory.address, sweeper)
        tree.send(ContractCall(to: factory.address, data: sweeper), gas: 200_000, from: far)
        tree.send(ContractCall(to: deposit, value: 5), gas: 21_000, from: far)
        try await tree.settle()
        #expect(try await results(of: tree, shards) == [true, true])
        #expect(try tree.ledger(1).account(deposit)?.balance == 5)
    }

    @Test(arguments: [2, nil]) func `calls that read much wait or fail, and block no lane`(shards: UInt8?) async throws
    {
        // Reads the code size of each account in its data.
        let reader = resident(0, [0x36, 0x5b, 0x60, 32, 0x90, 0x03, 0x80, 0x35, 0x3b, 0x50, 0x80, 0x60, 1, 0x57])
        var tree = try await SmallTree(shards: shards, gasLimit: 260_000_000, accounts: [reader])
        // Each has 24 KiB of code that begins with its address.
        let creation = ContractCall(to: nil, data: [0x30, 0x5f, 0x52, 0x61, 0x60, 0x00, 0x5f, 0xf3])
        for count in stride(from: UInt64(40), through: 360, by: 40) {
            for skipped: UInt64 in 0..<40 {
                tree.worlds[1].send(creation, gas: 5_100_000, from: near, skipping: skipped)
            }
            try await tree.run { $0.worlds[1].sight().account(near.address).nonce == count }
        }
        for nonces: Range<UInt64> in [0..<120, 120..<240, 240..<360, 0..<360, 0..<1] {
            let data = nonces.flatMap { UInt256(createAddress(sender: near.address, nonce: $0)).hash.bytes }
            tree.send(ContractCall(to: reader.address, data: data, value: 1), gas: 1_500_000, from: far)
        }
        try await tree.settle()
        #expect(try await results(of: tree, shards) == [true, true, true, false, true])
        #expect(try tree.ledger(1).account(reader.address)?.balance == 4)
    }

    @Test(arguments: [2, nil]) func `generous gas limits block no lane of a small chain`(shards: UInt8?) async throws {
        let contract = resident(0, [0x00])
        var tree = try await SmallTree(shards: shards, gasLimit: 5_000_000, accounts: [contract])
        for gas: Gas in [4_900_000, 2_500_000, 2_500_000] {
            tree.send(
                ContractCall(to: contract.address, data: Bytes(repeating: 1, count: 16_000), value: 1), gas: gas,
                from: far)
        }
        try await tree.settle()
        #expect(try await results(of: tree, shards) == [shards != nil, true, true])
    }

    @Test func `a large group moves on a small chain`() async throws {
        var tree = try await SmallTree(shards: 2, gasLimit: 5_000_000)
        // Stores its gas at that slot, until little is left.
        let filler = tree.deploy([0x5b, 0x5a, 0x80, 0x55, 0x61, 0xff, 0xff, 0x5a, 0x11, 0x5f, 0x57], from: near)
        for offset: Gas in 0..<5 { tree.send(ContractCall(to: filler), gas: 4_900_000 + offset, from: near) }
        for _ in 0..<30 { _ = tree.deploy(Bytes(repeating: 0, count: 22_000), from: near, gas: 4_900_000) }
        try await tree.settle()
        let count = tree.ledger(1).allWords(of: filler).count
        tree.move(near.address, to: 2)
        try await tree.settle()
        #expect(count > 1_000 && tree.ledger(2).allWords(of: filler).count == count)
        #expect(tree.index.placement.moves.map(\.contracts) == [31])
    }

    @Test func `blockhash returns the hashes of the router`() async throws {
        var tree = try await SmallTree(shards: 2)
        // Stores the hash of every block at its number.
        let contract = tree.deploy(
            [0x43, 0x5b, 0x60, 1, 0x90, 0x03, 0x80, 0x40, 0x81, 0x55, 0x80, 0x60, 1, 0x57], from: near)
        try await tree.run { $0.index.head > 20 }
        tree.send(ContractCall(to: contract), gas: 2_000_000, from: far)
        try await tree.settle()
        let hashes = tree.ledger(1).allWords(of: contract).map(\.word.hash)
        #expect(hashes.count > 20 && tree.index.blocks.map(\.summary.hash).starts(with: hashes))
    }

    @Test func `groups that call each other are linked, and fail together once they are apart`() async throws {
        var tree = try await SmallTree(shards: 2)
        let (other, callee) = (Self.user(on: 1, 1), tree.deploy([0x00], from: near))
        // It ignores the result of its call.
        let caller = tree.deploy([0x5f, 0x5f, 0x5f, 0x5f, 0x73] + callee.bytes + [0x5a, 0xfa], from: other)
        try await tree.settle()
        #expect(tree.index.linkedGroups.isEmpty)
        for isTogether in [true, false] {
            tree.send(ContractCall(to: caller), gas: 100_000, from: far)
            try await tree.settle()
            #expect(
                tree.listed.last?.succeeded == isTogether && tree.index.linkedGroups == [near.address, other.address])
            tree.move(near.address, to: 2)
            try await tree.settle()
        }
    }

    @Test func `the payee of a factory's contract is the sender, and never the relayer`() async throws {
        let (factory, codes) = (resident(0, factoryCode), [creationCode(of: [0]), creationCode(of: [0, 0])])
        var tree = try await SmallTree(shards: nil, accounts: [factory])
        tree.send(ContractCall(to: factory.address, data: codes[0]), gas: 200_000, from: far)
        tree.worlds[1].send(ContractCall(to: factory.address, data: codes[1]), gas: 200_000, from: near)
        try await tree.settle()
        let payees = codes.map {
            tree.worlds[1].sight().read(
                MailboxABI.beneficiary, product(of: factory.address, $0), of: SystemAddress.mailbox)
        }
        #expect(payees == [far.address, near.address])
    }
}

extension MessageTests {
    @Test(arguments: [2, nil]) func `a council can vote neither for minting nor for fees on a shard`(shards: UInt8?)
        async throws
    {
        let view = try #require(try await SmallTree(shards: shards).worlds[1].view())
        let accepted = [ChainParameter.gasLimit, .blockReward, .baseFeeMin].map {
            let call = ContractCall(
                to: SystemAddress.council, data: CouncilDecision.set($0, [10_000_000], from: 0).vote(agrees: true))
            return (try? view.estimateGas(of: call, from: TreeAccounts.voters[0].address)) != nil
        }
        #expect(accepted == [true, false, shards == nil])
    }
}
