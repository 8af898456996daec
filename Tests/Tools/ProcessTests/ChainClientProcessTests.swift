import Chain
import ChainAccess
import ChainClient
import Configuration
import CourtAgents
import Crypto
import JSON
import Launcher
import Primitives
import Testing

extension Processes {
    @Suite(.serialized, .timeLimit(.minutes(2)))
    struct `The chain client` {
        private let friend = Address(lastBytesOf: keccak256(Bytes("friend".utf8)))

        private func connect(to network: TestNetwork) async throws -> (chain: ChainClient, key: AccountKey) {
            let chain = try await ChainClient([RPCAddress(network.record.nodes[0].rpc)])
            try await chain.discoverNodes()
            return (chain, try AccountKey(network.record.accounts[0].secret.revealed))
        }

        @Test func `a payment arrives exactly once when the node in use is partitioned, paused or killed`() async throws
        {
            try await TestNetwork.run(rangers: 0, blockTime: .realTime) { network in
                let (chain, key) = try await connect(to: network)
                let payment = ContractCall(to: friend, value: 5)
                func nodeInUse() throws -> NodeRecord {
                    let endpoint = chain.address.endpoint
                    return try #require(network.record.nodes.first(where: { $0.rpc == endpoint }))
                }

                _ = try await Links(network.network).partition([["cn1"], ["cn2", "cn3", "cn4"]])
                try await chain.send(payment, from: key)
                #expect(try nodeInUse().name != "cn1")
                try await Links(network.network).heal()
                try await network.advance()

                let paused = try nodeInUse()
                try await network.network.setPaused(true, paused)
                try await chain.send(payment, from: key)
                try await network.network.setPaused(false, paused)
                try await network.advance()

                _ = try await network.network.kill(try nodeInUse())
                let receipt = try await chain.send(payment, from: key)
                #expect(try await chain.balance(of: friend, at: .height(receipt.height)) == 15)
                #expect(try await chain.nonce(of: key.address, at: .pending) == 3)
            }
        }

        @Test func `fund uses a node that follows the chain, and reports the new balance`() async throws {
            try await TestNetwork.run(rangers: 0, blockTime: .realTime) { network in
                _ = try await Links(network.network).partition([["cn1"], ["cn2", "cn3", "cn4"]])
                try await network.advance(3, Array(network.record.nodes.dropFirst()))
                #expect(try await network.network.fund(friend, with: 5) == 5)
            }
        }

        @Test func `catching up leaves a node that is behind, and no other`() async throws {
            try await TestNetwork.run(council: 1, rangers: 1, blockTime: .realTime) { network in
                let (validator, ranger) = (network.record.nodes[0], network.record.nodes[1])
                _ = try await Links(network.network).partition([["cn1"], ["rn1"]])
                try await network.advance(3, [validator])
                for nodes in [[validator, ranger], [ranger, validator]] {
                    let chain = try await ChainClient(nodes.map { RPCAddress($0.rpc) })
                    await chain.catchUp()
                    #expect(chain.address.endpoint == validator.rpc)
                }
            }
        }

        @Test func `a task's default deposit follows the base fee`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0, blockTime: .realTime) { network in
                let (chain, _) = try await connect(to: network)
                let vote = try await NodeProgram.run(
                    "vote", "kip71.lowerboundbasefee", "50000000000", "--dir", network.folder.path)
                try #require(vote.succeeded, "\(vote.testDescription)")
                try await until("the base fee has risen") { try await chain.fees().baseFee == 50_000_000_000 }
                #expect(try await TaskTerms().deposit(on: chain) == UInt256(2 * 50_000_000_000) << 26)
            }
        }

        @Test func `a rollback is noticed, and the next transaction reuses the discarded nonce`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0, blockTime: .realTime) { network in
                let (chain, key) = try await connect(to: network)
                let snapshot = try await chain.requestOnce(RawRequest("evm_snapshot"))
                try await chain.send(ContractCall(to: friend, value: 1), from: key)
                _ = try await chain.requestOnce(RawRequest("evm_setIntervalMining", 0))
                var sender = TransactionSender(key: key)
                try await sender.submit(ContractCall(to: friend, value: 10), on: chain)
                #expect(try await chain.requestOnce(RawRequest("evm_revert", snapshot)) == true)
                #expect(try await chain.settle(&sender).map(\.result) == [.rolledBack])
                #expect(sender.era == 1)

                try await sender.submit(ContractCall(to: friend, value: 100), on: chain)
                #expect(sender.pending.map(\.nonce) == [0])
                _ = try await chain.requestOnce(RawRequest("evm_mine"))
                #expect(try await chain.settle(&sender).map(\.result.failure) == [nil])
                #expect(try await chain.balance(of: friend) == 100)
            }
        }
    }
}
