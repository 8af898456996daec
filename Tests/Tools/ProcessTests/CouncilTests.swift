import ABI
import Chain
import ChainAccess
import ChainClient
import Configuration
import Crypto
import JSON
import Primitives
import Testing

@testable import Launcher

extension Processes {
    /// Members of the council vote on who comes and who goes, while the chain goes on.
    @Suite(.timeLimit(.minutes(2)))
    struct `A council that votes` {
        @Test
        func `takes in a node that has watched so far, and lets another go`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                try await waitForRewards(in: network)
                let load = try NodeProgram.Job(
                    ["load", "--tps", "50", "--duration", "8s", "--dir", network.folder.path])
                let (joining, leaving) = (try network.node("rn1"), try network.node("cn4"))
                let key = try NodeKeyFile.read(network.folder.keyPath(of: joining.name)).publicKey
                let reward = Address(Bytes(repeating: 0x77, count: 20))
                try await vote(
                    "voteToAdd(bytes32,bytes32,address,bool)",
                    [key.x.abiValue, key.y.abiValue, .address(reward), .bool(true)], nonce: 0, in: network)
                try await until("\(joining.name) seals", within: TestNetwork.blockDeadline) {
                    try await sealers(network).contains(joining.address)
                }
                try await vote(
                    "voteToRemove(address,bool)", [.address(leaving.address), .bool(true)], nonce: 1, in: network)
                try await until("\(leaving.name) has left", within: TestNetwork.blockDeadline) {
                    let members = try await network.call(network.node("cn1"), "istanbul_getValidators").array ?? []
                    return members.count == 4 && !members.contains(.string(leaving.address.hex))
                }
                try await network.advance(6, network.record.nodes)
                #expect(try await !sealers(network).contains(leaving.address))
                try await until("a block by \(joining.name) is sealed", within: TestNetwork.blockDeadline) {
                    try await network.block(network.head(of: joining), of: joining)["miner"].map(
                        JSONFormat.address.read) == reward
                }
                #expect(try await network.balance(reward, at: try await network.head(of: joining), of: joining) > 0)
                let loaded = try await load.end(within: NodeProgram.runDeadline)
                #expect(loaded.succeeded, "\(loaded.testDescription)")
                try await network.nobodyIsPenalised()
                for node in network.record.nodes {
                    #expect(try await network.call(node, "ranger_getFaults").array == [], "by \(node.name)")
                }
            }
        }

        @Test
        func `grows from four members to seven and shrinks to three, under load`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                let place = ["--dir", network.folder.path]
                let load = try NodeProgram.Job(["load", "--tps", "50", "--duration", "15s"] + place)
                let grown = try await run(["add", "validator", "--count", "3"] + place)
                #expect(grown.succeeded, "\(grown.testDescription)")
                let shrunk = try await run(["remove", "cn2", "cn3", "cn5", "cn7"] + place)
                #expect(shrunk.succeeded, "\(shrunk.testDescription)")
                let now = TestNetwork(network: try LocalNetwork(network.folder), executable: network.executable)
                #expect(now.record.nodes.map(\.name) == ["cn1", "cn4", "cn6", "rn1", "rn2"])
                try await now.advance(3, now.record.nodes)
                let members = try await now.call(now.node("rn1"), "istanbul_getValidators").array ?? []
                #expect(try Set(members.map(JSONFormat.address.read)) == Set(now.record.council.map(\.address)))
                let loaded = try await load.end(within: NodeProgram.runDeadline)
                #expect(loaded.succeeded, "\(loaded.testDescription)")
                for node in now.record.nodes {
                    #expect(try await now.call(node, "ranger_getFaults").array == [], "by \(node.name)")
                }
            }
        }

        /// No validator can pay for its vote, and without a vote there is no block to earn from.
        @Test
        func `grows on a chain without empty blocks`() async throws {
            var manifest = TestnetManifest()
            manifest.blockReward = 1
            try await TestNetwork.run(council: 2, rangers: 0, blockTime: .realTime, manifest) { network in
                _ = try await network.call(network.node("cn1"), "evm_setAutomine", true)
                let grown = try await run(["add", "validator", "--dir", network.folder.path])
                #expect(grown.succeeded, "\(grown.testDescription)")
                // The new council has not sealed a block yet.
                #expect(try await network.network.chainClient().council(sealing: .pending).members.count == 3)
            }
        }

        @Test
        func `votes on parameters too, and faults are proven under them`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                try await waitForRewards(in: network)
                let place = ["--dir", network.folder.path]
                for words in [
                    ["block.gaslimit", "60000000", "--height", "+20"], ["kip71.lowerboundbasefee", "25000000000"],
                    ["reward.mintingamount", "1000"], ["istanbul.committeesize", "3"],
                ] {
                    let vote = try await run(["vote"] + words + place)
                    #expect(vote.succeeded, "\(vote.testDescription)")
                }
                // Members vote by the names of Klaytn as well.
                let watcher = try network.node("rn1")
                let refusal = await #expect(throws: (any Error).self) {
                    try await network.call(network.node("cn1"), "istanbul_propose", .string(watcher.address.hex), true)
                }
                #expect("\(try #require(refusal))".contains("pass its reward address"))
                _ = try await network.call(
                    network.node("cn1"), "istanbul_propose", .string(watcher.address.hex), true,
                    .string(Address(Bytes(repeating: 0x77, count: 20)).hex))
                for name in [watcher.name, "cn2", "cn3"] {
                    try await until("the motion is open on \(name)", within: TestNetwork.blockDeadline) {
                        let motions = try await network.call(network.node(name), "governance_votes").array ?? []
                        return motions.count == 1 && motions[0]["Value"]?.string?.lowercased() == watcher.address.hex
                    }
                }
                for name in ["cn2", "cn3"] {
                    _ = try await network.call(
                        network.node(name), "istanbul_propose", .string(watcher.address.hex), true)
                }
                try await until("\(watcher.name) has a seat", within: TestNetwork.blockDeadline) {
                    try await network.call(watcher, "klay_getCouncilSize") == 5
                }
                try await network.advance(20, network.record.nodes)
                let block = try await network.call(watcher, "eth_getBlockByNumber", "latest", false)
                #expect(block["gasLimit"]?.string == UInt64(60_000_000).quantity)
                #expect(try await network.call(watcher, "klay_getRewards")["minted"] == 1000)
                #expect(try await network.call(watcher, "klay_getCommitteeSize") == 3)
                // The proof tells by which votes three members were enough.
                let fault = try await run(["inject", "wrong-state-root", "--level", "P", "--wait", "20s"] + place)
                #expect(fault.succeeded, "\(fault.testDescription)")
            }
        }

        private func run(_ words: [String]) async throws -> NodeProgram.Run {
            try await NodeProgram.Job(words).end(within: NodeProgram.runDeadline)
        }

        /// Waits until every validator has a block reward, which pays for its votes. A failed round pays none.
        private func waitForRewards(in network: TestNetwork) async throws {
            try await network.advance(6)
            let cn1 = try network.node("cn1")
            for node in network.record.council {
                let account: Address = try #require(node.rewardAddress)
                try await until("\(node.name) has a block reward", within: TestNetwork.blockDeadline) {
                    try await network.balance(account, at: network.head(of: cn1), of: cn1) > 0
                }
            }
        }

        /// Three of the first four members vote for it.
        private func vote(
            _ signature: String, _ values: [ABIValue], nonce: UInt64, in network: TestNetwork
        ) async throws {
            let wallet = HDWallet(network.record.mnemonic)
            for member in 0..<3 as Range<UInt32> {
                let content = Transaction.Content(
                    chainID: network.record.chainID, nonce: nonce, maxPriorityFeePerGas: 1,
                    maxFeePerGas: 10_000_000_000, gasLimit: 1_000_000, to: SystemAddress.council,
                    data: abiSelector(of: signature).selectorBytes + ABIValue.encode(values))
                let envelope = Transaction.signed(
                    content, by: try wallet.account(Provision.rewardAccountsFrom + member)
                ).envelope
                _ = try await network.call(network.node("cn1"), "eth_sendRawTransaction", .string(envelope.hex))
            }
        }

        private func sealers(_ network: TestNetwork) async throws -> [Address] {
            let certificate = try await network.call(network.node("rn2"), "council_certificate", "latest")
            return (certificate["seals"]?.array ?? []).compactMap {
                $0["validator"]?.string.flatMap(Address.init(hexText:))
            }
        }
    }
}
