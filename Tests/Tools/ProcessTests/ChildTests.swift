import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainCommands
import ChildChainContracts
import ChildChainService
import Configuration
import Crypto
import Foundation
import JSON
import Primitives
import Testing

@testable import Launcher

extension Processes {
    @Suite(.serialized, .timeLimit(.minutes(2)))
    struct `A chain below another one` {
        private static let klay = UInt64(1).klay

        /// A network with chains below it, each below the one before. Their nodes carry the letters.
        private func family(
            _ generations: Int = 2, council: Int = 4, _ body: ([TestNetwork]) async throws -> Void
        ) async throws {
            var top = TestnetManifest()
            // As a parent that has run for days: it has more blocks than one question for logs may cover.
            top.limits[.logBlocksMax] = 32
            try await TestNetwork.run(rangers: 0, blockTime: .realTime, top) {
                try await below([$0], generations, council, body)
            }
        }

        private func below(
            _ family: [TestNetwork], _ generations: Int, _ council: Int, _ body: ([TestNetwork]) async throws -> Void
        ) async throws {
            guard let parent = family.last, family.count < generations else { return try await body(family) }
            if family.count > 1 { try await waitForDeposits(on: parent) }
            var manifest = TestnetManifest()
            manifest.stand(below: try await parent.network.chainClient().placement())
            (manifest.parentNode, manifest.children) = (parent.record.nodes[0].url, true)
            try await TestNetwork.run(council: council, rangers: 1, blockTime: .realTime, manifest) { child in
                #expect(try await child.network.settle())
                #expect(try await !child.network.settle(), "once is enough")
                try await below(family + [child], generations, council, body)
            }
        }

        private func balance(_ network: TestNetwork, _ account: Address) async throws -> UInt256 {
            try await JSONFormat<UInt256>.quantity.read(
                network.call(network.record.nodes[0], "eth_getBalance", .string(account.hex), "latest"))
        }

        /// Returns when `account` has that much.
        private func wait(for peb: UInt256, of account: Address, on network: TestNetwork) async throws {
            try await until("\(account) has \(peb.inKLAY)", within: .seconds(40)) {
                try await balance(network, account) == peb
            }
        }

        /// The first deposits are sent concurrently, so the arrival of one says nothing about the others.
        private func waitForDeposits(on child: TestNetwork) async throws {
            for account in child.record.accounts.map(\.address) {
                try await until("\(account) has its deposit", within: .seconds(40)) {
                    try await balance(child, account) > 0
                }
            }
        }

        /// What the accounts of a child have together, which its parent keeps for them.
        private func sum(_ child: TestNetwork, below parent: TestNetwork) async throws -> UInt256 {
            var sum: UInt256 = 0
            let settings = try NodeConfiguration(file: child.folder.configPath(of: "rn1"))
            let relay = try AccountKey(#require(settings.relayKey).revealed).address
            for account in child.record.accounts.map(\.address) + [relay] {
                sum = sum + (try await balance(child, account))
            }
            let answer = try await parent.network.chainClient().call(
                SystemAddress.mailbox, MailboxCall.lane(to: child.record.chainID))
            #expect(sum == UInt256(try Hash32(checking: answer.suffix(32))), "what people have below is kept above")
            return sum
        }

        private func send(_ amount: UInt256, of index: Int, from network: TestNetwork, to other: TestNetwork)
            async throws
        {
            let key = try AccountKey(network.record.accounts[index].secret.revealed)
            try await network.network.chainClient()
                .send(.transfer(amount, to: key.address, on: other.record.chainID), from: key)
        }

        @Test
        func `has its money from there, and can send it home`() async throws {
            try await family { chains in
                let (parent, child) = (chains[0], chains[1])
                let account = child.record.accounts[3].address
                try await wait(for: 1_000 * Self.klay, of: account, on: child)
                let before = try await balance(parent, account)
                try await send(400 * Self.klay, of: 3, from: child, to: parent)
                try await wait(for: before + 400 * Self.klay, of: account, on: parent)
                try await waitForDeposits(on: child)
                _ = try await sum(child, below: parent)
            }
        }

        @Test
        func `goes back when its parent says so, without those who sealed a wrong block`() async throws {
            try await family { chains in
                let (parent, child) = (chains[0], chains[1])
                try await wait(for: 1_000 * Self.klay, of: child.record.accounts[9].address, on: child)
                try await waitForDeposits(on: child)
                let before = try await sum(child, below: parent)
                let height = try await child.inject("wrong-state-root", level: "S")
                try await child.reach(height + 2, child.record.nodes)
                let members = try await child.call(child.node("rn1"), "istanbul_getValidators").array ?? []
                #expect((1...3).contains(members.count), "who signed it has no seat any more")
                #expect(try await sum(child, below: parent) == before, "nobody has lost anything")
                let standing = try #require(
                    try await parent.network.chainClient().registration(of: child.record.chainID))
                #expect(standing.era == 1 && standing.bond < 400 * Self.klay)
                // The parent takes what the others seal, and letters go on.
                let account = child.record.accounts[5].address
                let rest = try await balance(child, account)
                try await send(5 * Self.klay, of: 5, from: parent, to: child)
                try await wait(for: rest + 5 * Self.klay, of: account, on: child)
            }
        }

        @Test
        func `is judged for a wrong block right after its council has changed`() async throws {
            try await family(council: 3) { chains in
                let (parent, child) = (chains[0], chains[1])
                try await wait(for: 1_000 * Self.klay, of: child.record.accounts[9].address, on: child)
                func command(_ words: String..., on network: TestNetwork) async throws -> Bool {
                    try await NodeProgram.run(words + ["--dir", network.folder.path]).succeeded
                }
                #expect(try await !command("remove", "rn1", on: child), "nobody else has the key of the relay")
                // So it hears of the change only when the fault is there.
                try #require(try await command("down", on: parent))
                try #require(try await command("add", "validator", on: child))
                try #require(try await command("inject", "hidden-mint", "--wait", "30s", on: child))
                try #require(try await command("up", on: parent))
                try await until("it is sent back", within: .seconds(40)) {
                    try await parent.network.chainClient().registration(of: child.record.chainID)?.era
                        == 1
                }
            }
        }

        @Test
        func `has its parent show the blocks that its council gives nobody`() async throws {
            try await family { chains in
                let (parent, child) = (chains[0], chains[1])
                try await wait(for: 1_000 * Self.klay, of: child.record.accounts[9].address, on: child)
                // The council goes on among itself. Somebody else commits to what it seals, though not to each block:
                // the registry remembers 64 commitments.
                let ranger = try child.node("rn1")
                _ = try await Links(child.network).partition([["cn1", "cn2", "cn3", "cn4"], ["rn1"]])
                let before = try await child.head(of: ranger)
                let key = try AccountKey(parent.record.accounts[0].secret.revealed)
                let chains = try await ChainLineage(
                    ancestors: [parent.network.chainClient()],
                    child: ChainClient([RPCAddress(child.record.nodes[0].rpc)]))
                var council = try await Relayer(key: key, genesis: LineageGenesis(of: chains), checkpointInterval: 10)
                let start = ContinuousClock.now
                try await until("the ranger has the next block from above", within: .seconds(40)) {
                    // Whoever comes second finds the work done.
                    _ = await council.step(on: chains, at: .now - start)
                    return try await child.head(of: ranger) > before
                }
            }
        }

        @Test
        func `knows who has come into the council above, and who asks it when a node there is gone`() async throws {
            try await family { chains in
                let (parent, child) = (chains[0], chains[1])
                let account = child.record.accounts[5].address
                try await wait(for: 1_000 * Self.klay, of: account, on: child)
                let addition = try await NodeProgram.run("add", "validator", "--dir", parent.folder.path)
                #expect(addition.succeeded, "\(addition.testDescription)")
                try await send(5 * Self.klay, of: 5, from: parent, to: child)
                try await wait(for: 1_005 * Self.klay, of: account, on: child)
                let first = try parent.node("cn1")
                #expect(try await parent.network.kill(first) == .killed)
                try await send(5 * Self.klay, of: 5, from: parent, to: child)
                try await wait(for: 1_010 * Self.klay, of: account, on: child)
            }
        }

        @Test
        func `gets messages while the parent's node in its configuration is partitioned off`() async throws {
            try await family(council: 1) { chains in
                let (parent, child) = (chains[0], chains[1])
                let key = try AccountKey(parent.record.accounts[5].secret.revealed)
                try await wait(for: 1_000 * Self.klay, of: key.address, on: child)
                _ = try await Links(parent.network).partition([["cn1"], ["cn2", "cn3", "cn4"]])
                try await ChainClient([RPCAddress(parent.node("cn2").rpc)])
                    .send(.transfer(5 * Self.klay, to: key.address, on: child.record.chainID), from: key)
                try await wait(for: 1_005 * Self.klay, of: key.address, on: child)
            }
        }

        @Test
        func `relays to its parent after a node of the root has crashed, also after a restart`() async throws {
            try await family(3, council: 1) { chains in
                let (root, middle, last) = (chains[0], chains[1], chains[2])
                let account = last.record.accounts[9].address
                try await wait(for: 100 * Self.klay, of: account, on: last)
                #expect(try await root.network.kill(root.node("cn1")) == .killed)
                try await send(40 * Self.klay, of: 9, from: last, to: middle)
                try await wait(for: 940 * Self.klay, of: account, on: middle)
                // The middle chain's configuration names only the node that has crashed.
                for command in ["down", "up"] {
                    let run = try await NodeProgram.run(command, "--dir", middle.folder.path)
                    try #require(run.succeeded, "\(run.testDescription)")
                }
                try await send(60 * Self.klay, of: 9, from: last, to: middle)
                try await wait(for: 1_000 * Self.klay, of: account, on: middle)
            }
        }

        @Test
        func `reprices a checkpoint that the parent's base fee has overtaken`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0, blockTime: .realTime, TestnetManifest()) { parent in
                try await below([parent], 2, 1) { chains in
                    let (child, node, client) = (chains[1], parent.record.nodes[0], parent.network.chainClient())
                    let account = child.record.accounts[9].address
                    try await wait(for: 1_000 * Self.klay, of: account, on: child)
                    let (fee, from): (UInt256, Height) = (25_000_000_000, try await client.height() + 30)
                    let vote = try await NodeProgram.run(
                        "vote", "kip71.lowerboundbasefee", "\(fee)", "--height", "\(from)", "--dir", parent.folder.path)
                    try #require(vote.succeeded, "\(vote.testDescription)")
                    _ = try await parent.call(node, "evm_setAutomine", false)
                    try await until("a checkpoint is pending") {
                        try await parent.call(node, "txpool_status")["pending"]?.unsigned ?? 0 > 0
                    }
                    try #require(try await client.fees().baseFee < fee / 2, "the checkpoint has the old price")
                    // Until the vote takes effect, a cheat code keeps the checkpoint out of the blocks.
                    try await until("the next block has the new base fee") {
                        _ = try await parent.call(node, "anvil_setNextBlockBaseFeePerGas", .string("\(fee)"))
                        _ = try await parent.call(node, "evm_mine")
                        return try await client.height() >= from - 1
                    }
                    _ = try await parent.call(node, "evm_setIntervalMining", 100)
                    let before = try await balance(parent, account)
                    try await send(5 * Self.klay, of: 9, from: child, to: parent)
                    try await wait(for: before + 5 * Self.klay, of: account, on: parent)
                }
            }
        }

        @Test
        func `is healthy only while its messages are relayed`() async throws {
            try await family(council: 1) { chains in
                let (parent, child) = (chains[0], chains[1])
                func status(_ network: TestNetwork) async throws -> NodeProgram.Run {
                    try await NodeProgram.run("status", "--check", "--json", "--dir", network.folder.path)
                }
                try await wait(for: 1_000 * Self.klay, of: child.record.accounts[9].address, on: child)
                for network in chains { try await until("it is healthy") { try await status(network).succeeded } }
                _ = try await child.network.stop(child.node("rn1"))
                let (above, below) = (try await status(parent), try await status(child))
                // The child has a launcher of its own, so the parent says that it has not checked its nodes.
                #expect(above.output.contains("child.remote"), "\(above.testDescription)")
                #expect(below.status == 1 && below.output.contains("link.noRelayer"), "\(below.testDescription)")
                try await send(Self.klay, of: 9, from: parent, to: child)
                try await until("the validator reports the message", within: .seconds(60)) {
                    let findings = try await child.call(child.record.nodes[0], "council_health")["findings"]?.array
                    return findings?.contains { $0["code"] == "link.messageOverdue" } == true
                }
            }
        }

        @Test
        func `gives everybody their money above when its whole council has lied`() async throws {
            try await family(council: 1) { chains in
                let (parent, child) = (chains[0], chains[1])
                let accounts = child.record.accounts.map(\.address)
                try await wait(for: 1_000 * Self.klay, of: accounts[9], on: child)
                _ = try await child.inject("hidden-mint", level: "S")
                let client = parent.network.chainClient()
                try await until("it is frozen") {
                    try await client.registration(of: child.record.chainID)?.isFrozen == true
                }
                let before = try await balance(parent, accounts[9])
                let payer = try AccountKey(parent.record.accounts[0].secret.revealed)
                let exit = try await ForcedExit(parent: client, child: ChainClient([RPCAddress(child.node("rn1").rpc)]))
                // Where the last good block is older than the letter that brought it, that comes back.
                #expect(try await !exit.withdraw([accounts[9]], paidBy: payer).lines.isEmpty)
                #expect(try await balance(parent, accounts[9]) == before + 1_000 * Self.klay)
                // Whoever has left is refused, but not if the letter was all there was.
                _ = try? await exit.withdraw([accounts[9]], paidBy: payer)
                #expect(try await balance(parent, accounts[9]) == before + 1_000 * Self.klay, "once is enough")
            }
        }

        @Test
        func `sends all money home before it is removed, also what comes while it does`() async throws {
            try await family { chains in
                let (parent, child) = (chains[0], chains[1])
                let accounts = child.record.accounts.map(\.address)
                let before = try await balance(parent, accounts[9])
                // Its letters are still under way, and one more is sent.
                try await send(5 * Self.klay, of: 8, from: parent, to: child)
                try await child.folder.goHome { _ in }
                let end = parent.network.chainClient()
                #expect(try await end.messageCounts(with: child.record.chainID).held == 0)
                let standing = try #require(try await end.registration(of: child.record.chainID))
                #expect(standing.isFrozen && standing.bond == 0)
                #expect(try await balance(parent, accounts[9]) == before + 1_000 * Self.klay)
                #expect(child.network.runningNodes.isEmpty)
            }
        }

        @Test
        func `can stand below a chain that is below others itself, and outlasts it when it goes back`() async throws {
            try await family(3) { chains in
                let (middle, last) = (chains[1], chains[2])
                let account = last.record.accounts[9].address
                try await wait(for: 100 * Self.klay, of: account, on: last)
                try await waitForDeposits(on: last)
                let height = try await middle.inject("wrong-state-root", level: "S")
                try await middle.reach(height + 2, middle.record.nodes)
                _ = try await sum(last, below: middle)
                try await send(100 * Self.klay, of: 9, from: last, to: middle)
                try await wait(for: 1_000 * Self.klay, of: account, on: middle)
            }
        }
    }
}
