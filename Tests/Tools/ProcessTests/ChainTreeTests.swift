import Chain
import ChainAccess
import ChainClient
import ChildChainAgents
import ChildChainContracts
import Configuration
import Crypto
import Foundation
import JSON
import Primitives
import Testing

@testable import Launcher

/// A root and the chains in its folder, driven by the commands that users run.
private struct Tree {
    let folder: NetworkFolder

    /// The account whose KLAY the tests move.
    var user: AccountKey { get throws { try LocalNetwork(folder).developmentKeys()[9] } }

    func network(_ name: String) throws -> LocalNetwork { try LocalNetwork(name.isEmpty ? folder : folder.child(name)) }

    @discardableResult
    func run(_ words: String..., on name: String = "", succeeds: Bool = true) async throws -> NodeProgram.Run {
        let run = try await NodeProgram.run(words + ["--dir", folder.path] + (name.isEmpty ? [] : ["--child", name]))
        try #require(run.succeeded == succeeds, "\(run.testDescription)")
        return run
    }

    /// Returns when the user's first deposit has arrived.
    func create(_ name: String, rangers: Int = 1) async throws {
        try await run("up", "--validators", "1", "--rangers", "\(rangers)", "--block-time", "150ms", on: name)
        try await until("the deposits arrive on \(name)", within: .seconds(40)) { try await klay(on: name) > 0 }
    }

    /// Rounded up, which hides the fees.
    func klay(on name: String) async throws -> UInt64 {
        let peb = try await network(name).chainClient().balance(of: user.address)
        return ((peb + UInt64(1).klay - 1) / UInt64(1).klay).truncatedToUInt64
    }

    func send(_ klay: UInt64, from source: String, to target: String) async throws {
        let call = try ContractCall.transfer(klay.klay, to: user.address, on: network(target).record.chainID)
        try await network(source).chainClient().send(call, from: user)
    }

    func wait(for klay: UInt64, on name: String) async throws {
        try await until("the user has \(klay) KLAY on \"\(name)\"", within: .seconds(40)) {
            try await self.klay(on: name) == klay
        }
    }

    func waitUntilFrozen(_ name: String, below parent: String = "") async throws {
        try await until("\(name) is frozen", within: .seconds(40)) {
            try await network(parent).chainClient().registration(of: network(name).record.chainID)?.isFrozen == true
        }
    }
}

extension Processes {
    @Suite(.serialized, .timeLimit(.minutes(3)))
    struct `A chain tree` {
        private func withTree(
            _ manifest: TestnetManifest = TestnetManifest(), _ body: (Tree, TestNetwork) async throws -> Void
        ) async throws {
            try await TestNetwork.run(council: 1, rangers: 0, blockTime: .realTime, manifest) {
                try await body(Tree(folder: $0.folder), $0)
            }
        }

        @Test func `has followed a revert of its root when that returns, and relays again`() async throws {
            try await withTree { tree, root in
                try await tree.create("shop", rangers: 2)
                try await tree.create("shop/till")
                let snapshot = try await root.call(root.node("cn1"), "evm_snapshot")
                try await tree.send(5_000, from: "", to: "shop")
                try await tree.wait(for: 5_900, on: "shop")
                try await tree.send(3_000, from: "shop", to: "shop/till")
                try await tree.wait(for: 3_100, on: "shop/till")

                #expect(try await root.call(root.node("cn1"), "evm_revert", snapshot) == true)
                for (name, klay) in [("", 9_000), ("shop", 900), ("shop/till", 100)] as [(String, UInt64)] {
                    #expect(try await tree.klay(on: name) == klay, "on \"\(name)\"")
                }
                try await tree.send(50, from: "", to: "shop")
                try await tree.send(100, from: "shop/till", to: "shop")
                try await tree.wait(for: 1_050, on: "shop")
                try await tree.send(1_050, from: "shop", to: "")
                try await tree.wait(for: 10_000, on: "")
            }
        }

        @Test func `follows a rollback that it has missed, even one to before its registration`() async throws {
            try await withTree { tree, root in
                let snapshot = try await root.call(root.node("cn1"), "evm_snapshot")
                try await tree.create("shop")
                try await tree.run("down", on: "shop")
                #expect(try await root.call(root.node("cn1"), "evm_revert", snapshot) == true)
                // This registers the chain again, and repeats the deposits.
                try await tree.run("up")
                try await tree.send(7, from: "", to: "shop")
                try await tree.wait(for: 1_007, on: "shop")
                try await tree.send(1_007, from: "shop", to: "")
                try await tree.wait(for: 10_000, on: "")
            }
        }

        @Test func `keeps a child's council through a rollback, and restores a ranger that has missed it`() async throws
        {
            try await withTree { tree, root in
                try await tree.create("shop")
                let snapshot = try await root.call(root.node("cn1"), "evm_snapshot")
                try await tree.send(5_000, from: "", to: "shop")
                try await tree.wait(for: 6_000, on: "shop")
                try await tree.run("add", "validator", on: "shop")
                try await tree.run("remove", "cn1", on: "shop")
                try await tree.run("stop", "rn1", on: "shop")
                #expect(try await root.call(root.node("cn1"), "evm_revert", snapshot) == true)
                try await tree.run("snapshot", "save", "after")
                try await tree.run("snapshot", "restore", "after")
                try await tree.send(1_000, from: "shop", to: "")
                try await tree.wait(for: 10_000, on: "")
            }
        }

        @Test func `withdraws nothing to a root that has sealed an invalid block, until that has recovered`()
            async throws
        {
            try await TestNetwork.run(council: 1, rangers: 1, blockTime: .realTime) { root in
                let tree = Tree(folder: root.folder)
                try await tree.create("shop")
                try await tree.run("inject", "wrong-state-root", "--wait", "30s")
                try await tree.run("reset", on: "shop", succeeds: false)
                try await tree.run("recover", "--keep-validators")
                try await tree.run("reset", on: "shop")
                #expect(try await tree.klay(on: "") == 10_000)
            }
        }

        @Test func `is saved, restored, stopped and started as a whole`() async throws {
            try await withTree { tree, root in
                try await tree.create("shop")
                try await tree.run("snapshot", "save", "before")
                try await tree.run("snapshot", "save", "own", on: "shop", succeeds: false)
                try await tree.send(400, from: "shop", to: "")
                try await tree.wait(for: 9_400, on: "")

                let copy = Tree(folder: NetworkFolder(root.folder.path + "/copy"))
                do {
                    try await tree.run("snapshot", "restore", "before", "--to", copy.folder.path)
                    try await copy.send(100, from: "shop", to: "")
                    try await copy.wait(for: 9_100, on: "")
                    try await copy.folder.reset()
                } catch {
                    if FileManager.default.fileExists(atPath: copy.folder.path) { try await copy.folder.reset() }
                    throw error
                }
                #expect(try await tree.klay(on: "shop") == 600)

                try await tree.run("snapshot", "restore", "before")
                try await tree.run("down")
                #expect(try tree.network("shop").runningNodes.isEmpty)
                try await tree.run("up")
                try await tree.wait(for: 1_000, on: "shop")
                try await tree.send(1_000, from: "shop", to: "")
                try await tree.wait(for: 10_000, on: "")
            }
        }

        @Test func `refuses a rollback that a child with funds cannot follow`() async throws {
            let manifest = try TestnetManifest(document: ["features": ["chainTree": false]], file: "manifest")
            try await withTree(manifest) { tree, root in
                try await tree.run("snapshot", "save", "before")
                try await tree.create("shop")
                try await tree.run("rollback", "1", succeeds: false)
                try await tree.run("snapshot", "restore", "before", succeeds: false)
                #expect(try await root.network.chainClient().latestRecovery() == nil)
                let height = try await root.network.chainClient().height()
                try await tree.run("reset", on: "shop")
                try await tree.run("rollback", "\(height)", succeeds: false)
                try await tree.run("rollback", "1")
            }
        }

        @Test func `refuses a rollback that puts funds back on a deleted grandchild, and no other`() async throws {
            try await withTree { tree, root in
                let client = root.network.chainClient()
                try await tree.create("shop")
                let beforeDeposit = try await client.height()
                try await tree.send(1, from: "", to: "shop")
                try await tree.wait(for: 1_001, on: "shop")
                try await tree.create("shop/till")
                let withFunds = try await client.height()
                // A rollback that discards this deposit takes shop back to before the withdrawals from till.
                try await tree.send(2, from: "", to: "shop")
                try await tree.wait(for: 903, on: "shop")
                let afterDeposit = try await client.height()
                try await tree.run("reset", on: "shop/till")

                try await tree.run("down", on: "shop")
                try await tree.run("rollback", "\(withFunds)", succeeds: false)
                try await tree.run("snapshot", "save", "deleted")
                try FileManager.default.removeItem(atPath: root.folder.deletedChainsPath)
                try await tree.run("snapshot", "restore", "deleted")
                try await tree.run("rollback", "\(withFunds)", succeeds: false)
                try await tree.run("rollback", "\(afterDeposit)")
                #expect(try await tree.klay(on: "shop") == 1_003)
                try await tree.run("rollback", "\(beforeDeposit)")
                try await tree.wait(for: 1_000, on: "shop")
                // The blocks that the deletion depended on are gone.
                try await until("the root has grown again") { try await client.height() > afterDeposit }
                try await tree.run("rollback", "\(withFunds)")
            }
        }

        @Test func `is deleted although it has burned a slashed stake, but not while a stranger has KLAY`() async throws
        {
            try await withTree { tree, root in
                try await tree.create("shop")
                try await tree.create("shop/till")
                let (client, shop) = (root.network.chainClient(), try tree.network("shop").chainClient())
                try await tree.run("inject", "hidden-mint", on: "shop/till")
                try await tree.waitUntilFrozen("shop/till", below: "shop")
                let stranger = try AccountKey(keccak256([7]))
                try await shop.send(ContractCall(to: stranger.address, value: UInt64(3).klay), from: tree.user)
                let holders = try await shop.holders(at: .latest)
                #expect(holders.first { $0.account == stranger.address }?.balance == UInt64(3).klay)

                let refusal = try await tree.run("reset", on: "shop", succeeds: false)
                #expect(refusal.errors.lowercased().contains(stranger.address.hex))
                let refund = try ContractCall.transfer(UInt64(3).klay, to: tree.user.address, on: client.chainID)
                try await shop.send(refund, from: stranger, fees: .minimal)
                try await tree.run("reset", on: "shop")
                #expect(try await tree.klay(on: "") == 10_000)
                #expect(try await client.registration(of: shop.chainID)?.bond == 0)
                // Half of the stake of till's council, which was 40% of the first account's KLAY on shop.
                #expect(try await client.messageCounts(with: shop.chainID).held > UInt64(100).klay)
                let health = try await root.call(root.node("cn1"), "council_health")
                #expect(health["findings"]?.array?.contains { $0["code"] == "child.frozen" } == false)
            }
        }

        @Test func `has no child with fees from the start, whose first deposits nobody could deliver`() async throws {
            try await withTree { tree, root in
                let manifest = root.folder.path + "/fees.json"
                try SettingsFile.write(Bytes(#"{"baseFeePerGas": "1000000000"}"#.utf8), to: manifest)
                try await tree.run("up", "--manifest", manifest, on: "shop", succeeds: false)
                #expect(root.folder.children.isEmpty)
            }
        }

        @Test func `has a later ranger stop a forgery, and pays the users of the frozen chain's child`() async throws {
            try await withTree { tree, root in
                try await tree.create("shop", rangers: 0)
                for _ in 1...2 { try await tree.run("add", "ranger", on: "shop") }
                try await tree.run("remove", "rn1", on: "shop")
                let (client, id) = (root.network.chainClient(), try tree.network("shop").record.chainID)
                #expect(try await client.rangers(of: id).count == 1)
                try await tree.create("shop/till")
                // These are in transit, in one block or another, when the chain is frozen.
                try await tree.send(10, from: "shop/till", to: "shop")
                try await tree.send(20, from: "shop", to: "")
                try await tree.run("inject", "hidden-mint", on: "shop")
                try await tree.waitUntilFrozen("shop")

                try await tree.run("reset", on: "shop")
                #expect(try await tree.klay(on: "") == 10_000)
                #expect(try await client.messageCounts(with: id).held == 0)
            }
        }
    }
}
