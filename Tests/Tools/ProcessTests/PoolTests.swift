import Chain
import Commands
import Configuration
import Crypto
import JSON
import Primitives
import Testing

@testable import Launcher

extension Processes {
    @Suite(.serialized, .timeLimit(.minutes(2)))
    struct `What waits in a node's pool` {
        /// How many transactions of account 0 wait behind a gap.
        private func queued(_ network: TestNetwork, _ node: NodeRecord) async throws -> UInt64? {
            try await network.call(node, "txpool_status")["queued"]?.unsigned
        }

        @Test
        func `outlives a kill where a client sent it, and is told again to those that have forgotten`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                let wallet = try TestAccounts(network)
                let (home, council) = (try network.node("rn1"), network.record.nodes.filter { $0.name.hasPrefix("cn") })
                let late = try await wallet.transfer(from: 0, nonce: 1, through: home)
                for node in network.record.nodes {
                    try await until("it waits at \(node.name)") { try await queued(network, node) == 1 }
                }
                // Nobody but the ranger has written it down.
                for node in [home] + council {
                    #expect(try await network.network.kill(node) == .killed)
                }
                for node in council + [home] {
                    _ = try await network.network.start(node, executable: network.executable)
                }
                for node in [home] + council {
                    try await until("it waits at \(node.name) again") { try await queued(network, node) == 1 }
                }
                let content = try await network.call(home, "txpool_contentFrom", .string(wallet.keys[0].address.hex))
                #expect(content["queued"]?["1"]?["hash"]?.string == late)

                _ = try await wallet.transfer(from: 0, nonce: 0, through: network.node("cn2"))
                for node in network.record.nodes {
                    try await until("\(node.name) has the receipt", within: TestNetwork.blockDeadline) {
                        try await !network.call(node, "eth_getTransactionReceipt", .string(late)).isNull
                    }
                    let status = try await network.call(node, "txpool_status")
                    #expect(status["pending"]?.unsigned == 0 && status["queued"]?.unsigned == 0)
                }
                try await network.nobodyIsPenalised()
            }
        }

        /// Sends transfers of one account through `node` until `end`, whether that runs or not. Returns how many it has taken.
        private func insist(
            _ wallet: TestAccounts, account: Int, from first: UInt64, through node: NodeRecord,
            until end: ContinuousClock.Instant
        ) async -> UInt64 {
            var nonce = first
            while ContinuousClock.now < end {
                do {
                    _ = try await wallet.transfer(from: account, nonce: nonce, through: node)
                    nonce += 1
                } catch {
                    // It has taken it before without an answer; else it does not run, or is catching up.
                    if "\(error)".contains("already known") || "\(error)".contains("nonce too low") { nonce += 1 }
                }
            }
            return nonce
        }

        @Test
        func `comes again after a way back, though it counts on what others sent`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                let node = try network.node("cn1")
                func sealed(_ hash: JSONValue) async throws {
                    try await until("\(hash) is in a block", within: TestNetwork.blockDeadline) {
                        try await network.call(node, "eth_getTransactionReceipt", hash)["status"] == "0x1"
                    }
                }
                let people = network.record.accounts.map { JSONValue.string($0.address.hex) }
                let deployment = try await network.call(
                    node, "eth_sendTransaction", ["from": people[1], "data": "0x60015ff3"])
                try await sealed(deployment)
                let receipt = try await network.call(node, "eth_getTransactionReceipt", deployment)
                let contract = try #require(receipt["contractAddress"])
                let call = try await network.call(
                    node, "klay_sendTransaction",
                    ["typeInt": .integer(48), "from": people[2], "to": contract, "value": "0x0", "input": "0x01"])
                try await sealed(call)
                let rewind = try await NodeProgram.run(
                    "rollback", "1", "--keep-transactions", "--dir", network.folder.path)
                #expect(rewind.succeeded, "\(rewind.testDescription)")
                try await sealed(call)
            }
        }

        @Test
        func `is in blocks later, though the node that took it has lost its disk and its era`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                let (wallet, home) = (try TestAccounts(network), try network.node("cn2"))
                func counts() async throws -> [UInt64] {
                    try await wallet.keys.asyncMap { key in
                        try await network.call(
                            network.node("cn1"), "eth_getTransactionCount", .string(key.address.hex), "latest"
                        ).unsigned ?? 0
                    }
                }
                let rewind = try await NodeProgram.run(
                    "rollback", "1", "--keep-transactions", "--dir", network.folder.path)
                #expect(rewind.succeeded, "\(rewind.testDescription)")
                for _ in 1...5 {
                    let end = ContinuousClock.now + .seconds(3)
                    let senders = try await counts().enumerated().map { account, first in
                        Task { await insist(wallet, account: account, from: first, through: home, until: end) }
                    }
                    try await network.advance(1)
                    _ = try await network.network.resync(
                        home, after: ChainCopies.requireCopy, executable: network.executable
                    ) { _ in }
                    let accepted = try await senders.asyncMap { await $0.value }
                    try await until("\(accepted) transactions are in blocks", within: TestNetwork.blockDeadline) {
                        zip(try await counts(), accepted).allSatisfy { $0 >= $1 }
                    }
                }
            }
        }
    }
}
