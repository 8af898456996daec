import Chain
import ChainAccess
import Configuration
import Coordination
import Crypto
import JSON
import Primitives
import Testing

@testable import Launcher

extension Processes {
    /// All nodes of a network go on from a block of its past.
    @Suite(.timeLimit(.minutes(2)))
    struct `A network that goes back` {
        private func transfer(_ network: TestNetwork) async throws -> JSONValue {
            let accounts = network.record.accounts
            let hash = try await network.call(
                network.node("cn1"), "eth_sendTransaction",
                ["from": .string(accounts[0].address.hex), "to": .string(accounts[1].address.hex), "value": "0x1"])
            try await until("the transfer is in a block", within: TestNetwork.blockDeadline) {
                try await !network.call(network.node("cn1"), "eth_getTransactionReceipt", hash).isNull
            }
            return hash
        }

        @Test
        func `hinders no load by what it has left behind a gap`() async throws {
            try await TestNetwork.run(council: 1, rangers: 0) { network in
                let sender = try HDWallet(network.record.mnemonic).account(Provision.loadAccountsFrom)
                _ = try await network.network.fund(sender.address, with: UInt256(1) << 64)
                let leftover = Transaction.signed(
                    Transaction.Content(
                        chainID: network.record.chainID, nonce: 2, maxPriorityFeePerGas: FeePolicy.tip * 2,
                        maxFeePerGas: FeePolicy.tip * 10, to: .zero), by: sender)
                _ = try await network.call(
                    network.node("cn1"), "eth_sendRawTransaction", .string(leftover.envelope.hex))
                let run = try await NodeProgram.run(
                    "load", "--tps", "10", "--duration", "1s", "--senders", "2", "--dir", network.folder.path)
                #expect(run.succeeded && !run.text.contains("rejected"), "\(run.testDescription)")
            }
        }

        @Test
        func `up does not wait for the discarded head of a node that has missed the rollback`() async throws {
            try await TestNetwork.run(council: 1, rangers: 1) { network in
                let rn1 = try network.node("rn1")
                try await network.advance(4, network.record.nodes)
                _ = try await network.network.stop(rn1)
                _ = try await NetworkRollback(network.network).rollBack(from: 1, keepsTransactions: false)
                // So that the node responds before it has heard of the rollback.
                let run = try await NodeProgram.run("delay", "all", "500ms", "--dir", network.folder.path)
                try #require(run.succeeded, "\(run.testDescription)")
                _ = try await network.up()
                #expect(try await network.head(of: rn1) == 1)
            }
        }

        @Test
        func `names the node that a partition has kept from rolling back`() async throws {
            try await TestNetwork.run(council: 1, rangers: 1) { network in
                try await network.advance(1, network.record.nodes)
                let run = try await NodeProgram.run("partition", "cn1", "/", "rn1", "--dir", network.folder.path)
                try #require(run.succeeded, "\(run.testDescription)")
                let outcome = try await NetworkRollback(network.network).rollBack(from: 0, keepsTransactions: false)
                #expect(outcome.absent.map(\.name) == ["rn1"])
            }
        }

        @Test
        func `does so together, whichever node is asked, and a late one follows`() async throws {
            try await TestNetwork.run { network in
                let (cn1, cn2, cn4, rn1) = (
                    try network.node("cn1"), try network.node("cn2"), try network.node("cn4"), try network.node("rn1")
                )
                let account = network.record.accounts[1].address
                // A block may come between the two, and reverting to the earlier one would discard the later.
                let earlier = try await network.call(cn2, "evm_snapshot")
                let first = try await network.call(cn1, "evm_snapshot")
                #expect(first != earlier)
                let filter = try await network.call(rn1, "eth_newBlockFilter")
                let before = try await network.balance(account, at: network.head(of: cn1), of: cn1)
                let hash = try await transfer(network)
                #expect(try await network.network.stop(cn4) != .wasNotRunning)
                #expect(try await network.call(rn1, "evm_revert", first) == true)
                let running = network.record.nodes.filter { $0 != cn4 }
                for node in running {
                    let head = try await network.head(of: node)
                    #expect(try await network.balance(account, at: head, of: node) == before, "by \(node.name)")
                    #expect(try await network.call(node, "eth_getTransactionByHash", hash).isNull, "by \(node.name)")
                }
                try await network.advance(2, running)
                let height = try await network.head(of: rn1)
                let told = try #require(try await network.call(rn1, "eth_getFilterChanges", filter).array)
                #expect(told.contains(.string(try await network.hash(ofBlock: height, at: rn1))))
                // What one node has confirmed is in a snapshot of any other.
                for _ in 0..<5 {
                    let sealed = try await transfer(network)
                    let moment = try await network.call(rn1, "evm_snapshot")
                    #expect(try await network.call(cn2, "evm_revert", moment) == true)
                    #expect(try await !network.call(cn1, "eth_getTransactionReceipt", sealed).isNull)
                }
                // Another moment, and the same one again.
                #expect(try await network.call(cn1, "evm_revert", earlier) == true)
                #expect(try await network.call(cn1, "evm_revert", "0x1234567") == false)
                _ = try await network.up()
                try await network.advance(3, network.record.nodes)
                let last = try await network.head(of: cn4)
                try await network.reach(last - 1)
                let ends = try await network.record.nodes.asyncMap { try await network.hash(ofBlock: last - 1, at: $0) }
                #expect(Set(ends).count == 1)
                try await network.nobodyIsPenalised()
                for node in network.record.nodes {
                    #expect(try await network.call(node, "ranger_getFaults").array == [], "by \(node.name)")
                }
                // Nor does anybody who follows the network from outside.
                let folder = network.network.folder
                let report = try await NodeProgram.run(
                    "follow", cn1.url, "--genesis", folder.genesisPath, "--dir", "\(folder.path)/follow", "--until",
                    "\(last)", "--listen", "none")
                #expect(report.output.contains("everything agrees"), "\(report.testDescription)")
            }
        }

        /// Whoever has the genesis alone can check a fault of a council that came later, also when the chain has left it.
        private func expectEvidence(
            in network: TestNetwork, recovering recover: () async throws -> NodeProgram.Run
        ) async throws {
            let height = try await network.inject("wrong-state-root", level: "S")
            let flags = try await network.flagged(at: height) { $0["kind"]?.string == "EXEC" }
            let id = try #require(flags.first?["id"]?.string)
            try await network.rangersHalt(below: height)
            let (folder, file) = (network.folder.path, "\(network.folder.path)/evidence")
            for _ in 1...2 {
                let saved = try await NodeProgram.run("faults", "save", id, file, "--dir", folder)
                #expect(saved.succeeded, "\(saved.testDescription)")
                let verdict = try await NodeProgram.run(
                    "verify-fault", file, "--genesis", network.network.folder.genesisPath)
                #expect(verdict.succeeded, "\(verdict.testDescription)")
                let recovery = try await recover()
                #expect(recovery.succeeded, "\(recovery.testDescription)")
            }
        }

        @Test
        func `leaves a bad sealed block behind, and notices the next one`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                let place = ["--dir", network.folder.path]
                func run(_ words: String...) async throws -> NodeProgram.Run {
                    try await NodeProgram.Job(words + place).end(within: NodeProgram.runDeadline)
                }
                /// The network with those who have come and without those who have left.
                func changed() throws -> TestNetwork {
                    TestNetwork(network: try LocalNetwork(network.folder), executable: network.executable)
                }
                try await network.advance(2)
                for turn in 1...2 {
                    let height = try await network.inject("wrong-state-root", level: "S")
                    let flags = try await network.flagged(at: height) { $0["kind"]?.string == "EXEC" }
                    #expect(flags.count == network.rangers.count, "turn \(turn)")
                    try await network.rangersHalt(below: height)
                    let recovery = try await run("recover", "--keep-validators")
                    #expect(recovery.succeeded, "\(recovery.testDescription)")
                    try await network.advance(2, network.record.nodes)
                }
                #expect(try await run("add", "validator").succeeded)
                let grown = try changed()
                let height = try await grown.inject("wrong-reward", level: "S")
                // One proposed it, and those who sealed it are convicted together.
                _ = try await grown.flagged(at: height) { $0["guilty"]?.array?.count ?? 0 > 1 }
                let recovery = try await run("recover")
                #expect(recovery.succeeded, "\(recovery.testDescription)")
                let members = try await network.call(network.node("rn1"), "istanbul_getValidators").array ?? []
                #expect(members.count == 1, "four of five have signed it")
                // Whoever comes later fetches blocks of all three councils.
                let newcomer = try await run("add", "ranger")
                #expect(newcomer.succeeded, "\(newcomer.testDescription)")
                let now = try changed()
                try await now.advance(2, now.record.nodes)
                #expect(try await now.call(now.node("rn3"), "ranger_status")["rejectedReports"]?.unsigned == 0)
                // Whose turn it was decides who is left: the last member cannot go, and need not come.
                let left = try #require(
                    now.record.nodes.first { $0.address.hex == members.first?.string?.lowercased() }
                ).name
                for name in ["rn3", "cn5"] where name != left {
                    let removal = try await run("remove", name)
                    #expect(removal.succeeded, "\(left) is left: \(removal.testDescription)")
                }
                // The contract knows who is left: it can take others in again.
                let addition = try await run("add", "validator", left == "cn1" ? "cn2" : "cn1")
                #expect(addition.succeeded, "\(addition.testDescription)")
                let last = try changed()
                try await last.advance(2, last.record.nodes)
                try await expectEvidence(in: last) { try await run("recover", "--keep-validators") }
                _ = try await last.network.down()
                _ = try await last.up()
                try await last.advance(2, last.record.nodes)
            }
        }

        @Test
        func `does so by itself after a bad sealed block, where its manifest says so`() async throws {
            var manifest = TestnetManifest()
            manifest.recoverByItself = true
            try await TestNetwork.run(blockTime: .realTime, manifest) { network in
                try await network.advance(2)
                let height = try await network.inject("wrong-state-root", level: "S")
                try await network.reach(height + 2, network.record.nodes)
                // A validator that sealed the bad block may have reached that height before its rollback.
                let recovered: String = try await network.hash(ofBlock: height + 2, at: network.node("rn1"))
                for node in network.record.council {
                    try await until("\(node.name) follows the recovered chain", within: TestNetwork.blockDeadline) {
                        try await network.block(height + 2, of: node)["hash"]?.string == recovered
                    }
                }
                let members = try await network.call(network.node("rn1"), "istanbul_getValidators").array ?? []
                #expect((1...3).contains(members.count), "who signed it has no seat any more")
                let hashes = try await network.record.nodes.asyncMap { try await network.hash(ofBlock: height, at: $0) }
                #expect(Set(hashes).count == 1)
            }
        }

        @Test
        func `does so by a decision on paper, which its operators sign one after the other`() async throws {
            try await TestNetwork.run(rangers: 1) { network in
                try await network.advance(4)
                _ = try await network.network.down()
                let decision = "\(network.folder.path)/decision.json"
                func go(_ node: String, _ words: String...) async throws -> NodeProgram.Run {
                    let place = ["--config", network.folder.configPath(of: node), "--record", decision]
                    return try await NodeProgram.Job(["apply-recovery"] + place + words).end(
                        within: NodeProgram.runDeadline)
                }
                let leaving = try network.node("cn4").address.hex
                let written = try await go("cn1", "--from", "2", "--exclude", leaving)
                #expect(written.succeeded, "\(written.testDescription)")
                for node in ["cn2", "cn3"] {
                    let signed = try await go(node, "--sign")
                    #expect(signed.succeeded, "\(signed.testDescription)")
                }
                // Those who do not take it by hand follow those who do.
                for node in ["cn1", "cn2", "cn3"] {
                    let taken = try await go(node)
                    #expect(taken.output.contains("A quorum of the council has signed"), "\(taken.testDescription)")
                }
                _ = try await network.up()
                try await network.reach(6, network.record.nodes)
                let members = try await network.call(network.node("rn1"), "istanbul_getValidators").array ?? []
                #expect(members.count == 3)
                let again = try await go("cn1")
                #expect(!again.succeeded)
            }
        }
    }
}

extension Array {
    func asyncMap<Value>(_ transform: (Element) async throws -> Value) async throws -> [Value] {
        var values: [Value] = []
        for element in self { values.append(try await transform(element)) }
        return values
    }
}
