import Chain
import Configuration
import Fixtures
import Foundation
import JSON
import Primitives
import Testing

@testable import Launcher

extension Processes {
    @Suite(.serialized, .timeLimit(.minutes(2)))
    struct `A network that begins with a contract and without fees` {
        private static let contract = Address(Bytes(repeating: 0xc0, count: 20))
        /// Returns slot 0.
        private static let code: Bytes = [0x5f, 0x54, 0x5f, 0x52, 0x60, 0x20, 0x5f, 0xf3]
        private static let word = "0x" + String(repeating: "0", count: 62) + "2a"

        private static var manifest: TestnetManifest {
            var manifest = TestnetManifest()
            manifest.alloc = [
                GenesisAccount(address: contract, code: code, storage: [GenesisAccount.StorageSlot(slot: 0, value: 42)])
            ]
            manifest.baseFeePerGas = 0
            // One transfer is more than half of it: a fee would rise.
            manifest.gasLimit = 40_000
            return manifest
        }

        @Test
        func `has both at every node, at once and after full blocks`() async throws {
            try await TestNetwork.run(council: 1, rangers: 1, Self.manifest) { network in
                try await expectContract(network, at: "0x0")
                for _ in 0..<2 { try await expectFreeTransfer(network) }
                try await network.advance(1, network.record.nodes)
                try await expectContract(network, at: "latest")
                try await network.nobodyIsPenalised()
            }
        }

        /// An earlier release made chains without fees by rules that let the fee rise to one.
        @Test
        func `is free from the height on at which its council takes up the rules that make it so`() async throws {
            let folder = try TemporaryFolder()
            let place = NetworkFolder("\(folder.path)/net")
            do {
                try await Self.prepareWithEarlierRules(folder, place)
                let up = try await NodeProgram.run("up", "--dir", place.path)
                try #require(up.succeeded, "\(up.testDescription)")
                let network = TestNetwork(network: try LocalNetwork(place), executable: try NodeProgram.path())
                // Either fills more than half of its block, after which a fee rises.
                let priced = try await transfer(on: network, gasPrice: "0x2")
                #expect(try #require(priced["blockNumber"]?.unsigned) < Self.change)
                try await network.reach(Self.change + 1)
                let node = try network.node("cn1")
                #expect(try await network.block(Self.change - 1, of: node)["baseFeePerGas"]?.string == "0x1")
                #expect(try await network.block(Self.change, of: node)["baseFeePerGas"]?.string == "0x0")
                let free = try #require(try await transfer(on: network)["blockNumber"])
                let history = try await network.call(node, "eth_feeHistory", "0x1", free, [])
                #expect(history["baseFeePerGas"]?.array?.map(\.string) == ["0x0", "0x0"])
                #expect(try await !network.call(node, "debug_executionWitness", free).isNull)
            } catch {
                await TestNetwork.remove(place)
                throw error
            }
            await TestNetwork.remove(place)
        }

        private static let change: Height = 20

        /// The receipt of a transfer, for which the node names the price if the caller does not.
        private func transfer(on network: TestNetwork, gasPrice: JSONValue? = nil) async throws -> JSONValue {
            let (node, account) = (try network.node("cn1"), JSONValue.string(network.record.accounts[0].address.hex))
            var transfer = ["from": account, "to": account]
            transfer["gasPrice"] = gasPrice
            let hash = try await network.call(node, "eth_sendTransaction", .object(transfer))
            var receipt = JSONValue.null
            try await until("the transfer is in a block", within: TestNetwork.blockDeadline) {
                receipt = try await network.call(node, "eth_getTransactionReceipt", hash)
                return !receipt.isNull
            }
            return receipt
        }

        private static func prepareWithEarlierRules(_ folder: TemporaryFolder, _ place: NetworkFolder) async throws {
            let manifest = """
                {"council": 1, "rangers": 0, "blockTime": "250ms", "basePort": \(try FreePorts.base(nodes: 1)),
                 "children": false, "klaytnTransactions": false, "court": false, "features": {"blobs": false},
                 "gasLimit": 40000, "baseFeePerGas": 0, "rulesChange": {"version": 3, "height": \(change)}}
                """
            let file = "\(folder.path)/manifest.json"
            try manifest.write(toFile: file, atomically: true, encoding: .utf8)
            let prepared = try await NodeProgram.run("prepare", "--manifest", file, "--dir", place.path)
            try #require(prepared.succeeded, "\(prepared.testDescription)")
            let genesis = try String(contentsOfFile: place.genesisPath, encoding: .utf8)
            let earlier = genesis.replacing(#/"(intervalIncreases|overrides|recoveryKey)"\s*:\s*\{[^}]*\},?/#, with: "")
                .replacing(#/"(fixedBaseFee|councilVotes|parameterVotes|development)"\s*:\s*true,?/#, with: "")
            try #require(earlier != genesis)
            try earlier.write(toFile: place.genesisPath, atomically: true, encoding: .utf8)
        }

        private func expectContract(_ network: TestNetwork, at block: JSONValue) async throws {
            let address = JSONValue.string(Self.contract.hex)
            let account = try #require(network.genesis.accounts.first { $0.address == Self.contract })
            for node in network.record.nodes {
                #expect(try await network.call(node, "eth_getCode", address, block).string == Self.code.hex)
                #expect(try await network.call(node, "eth_getStorageAt", address, "0x0", block).string == Self.word)
                #expect(try await network.call(node, "eth_call", ["to": address], block).string == Self.word)
                let proof = try await network.call(node, "eth_getProof", address, ["0x0"], block)
                #expect(proof["codeHash"]?.string == account.codeHash.hex)
                #expect(proof["storageHash"]?.string == account.leaf.storageRoot.hex)
                #expect(proof["storageProof"]?.array?.first?["value"]?.string == "0x2a")
            }
        }

        /// Sends as a wallet does that asks the node for the price.
        private func expectFreeTransfer(_ network: TestNetwork) async throws {
            let (node, account) = (try network.node("cn1"), JSONValue.string(network.record.accounts[0].address.hex))
            #expect(try await network.call(node, "eth_gasPrice").string == "0x0")
            let balance = try await network.call(node, "eth_getBalance", account, "latest")
            let receipt = try await transfer(on: network)
            #expect(receipt["effectiveGasPrice"]?.string == "0x0" && receipt["status"]?.string == "0x1")
            #expect(try await network.call(node, "eth_getBalance", account, "latest") == balance)
            let history = try await network.call(node, "eth_feeHistory", "0x4", "latest", [])
            #expect(try #require(history["baseFeePerGas"]?.array).allSatisfy { $0.string == "0x0" })
        }
    }
}
