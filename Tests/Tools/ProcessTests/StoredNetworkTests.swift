import Chain
import ChainClient
import Compression
import Configuration
import Fixtures
import Foundation
import JSON
import Primitives
import Testing
import ToolProfiles

@testable import Launcher

extension Processes {
    /// What users stored with an earlier release.
    @Suite(.serialized, .timeLimit(.minutes(3)))
    struct `A stored network` {
        /// A release, the version of its stores, and where a network that it has made lies.
        struct Release: CustomTestStringConvertible {
            let commit: String
            /// Nil if the test does not check the migration.
            let storeVersion: Int?
            /// Rules version 11 needs a feature beyond the built-in ones.
            var hasSampleFeature = false

            static let all = [
                Release(commit: "35309f5", storeVersion: 2),
                Release(commit: "7a15f71", storeVersion: 3),
                Release(commit: "1ac9b16", storeVersion: 4),
                Release(commit: "2fe3f50", storeVersion: 4),
                Release(commit: "87dd4ef", storeVersion: 4),
                Release(commit: "d302d58", storeVersion: 4),
                Release(commit: "1ee8d18", storeVersion: 4),
                Release(commit: "7dafa8b", storeVersion: 4, hasSampleFeature: true),
                // Its genesis has the entries `shanghai` and `sendersWithCode`.
                Release(commit: "8403adb", storeVersion: 4),
                // The first with store version 5. It has a rollback, and recorded logs and proofs.
                Release(commit: "schema5", storeVersion: 5),
            ]

            var testDescription: String { commit }

            func file(_ name: String) -> URL { Fixtures.checkout.appending(path: "Tests/Stores/\(commit)/\(name)") }
        }

        @Test(arguments: Release.all)
        func `opens whole, and goes on`(release: Release) async throws {
            let folder = try TemporaryFolder()
            let place = NetworkFolder("\(folder.path)/net")
            do {
                try Self.unpack(release, to: folder, place)
                let program = try release.hasSampleFeature ? NodeProgram.samplePath() : NodeProgram.path()
                let up = try await NodeProgram.Job(["up", "--dir", place.path], program: program)
                    .end(within: NodeProgram.runDeadline)
                try #require(up.succeeded, "\(up.testDescription)")
                let network = TestNetwork(network: try LocalNetwork(place), executable: program)
                let expected = try Self.expected(release)
                try await Self.compare(network, expected)
                if expected["answers"] != nil { try await Self.replay(expected, against: network) }
                try await network.advance(2, network.record.nodes)
                try await network.nobodyIsPenalised()
                for node in network.record.nodes {
                    guard let version = release.storeVersion else { continue }
                    let log = try String(contentsOfFile: place.logPath(of: node.name), encoding: .utf8)
                    #expect(
                        log.contains("chain.sqlite from version \(version) to"),
                        "\(node.name) says what it converted")
                }
            } catch {
                await TestNetwork.remove(place)
                throw error
            }
            await TestNetwork.remove(place)
        }

        /// The first network has an economy, a rollback with slashing, fee-delegated transfers, a task and a child chain.
        /// The second has the amendments, and a child that has followed a rollback. The answers are filed under the
        /// JSON-RPC port of the ranger that gave them.
        @Test(
            arguments: [
                (Release(commit: "1259834", storeVersion: nil), ["28204", "28302"]),
                (Release(commit: "a156e17", storeVersion: nil), ["28401", "28421"]),
            ])
        func `returns the recorded answers and resumes, with its child chain`(release: Release, ports: [String])
            async throws
        {
            let folder = try TemporaryFolder()
            let parent = NetworkFolder("\(folder.path)/net")
            let child = try parent.child("shop")
            do {
                try Self.unpack(release, to: folder, parent)
                let expected = try Self.expected(release)
                for (place, port, options) in [(parent, ports[0], []), (child, ports[1], ["--child", "shop"])] {
                    let up = try await NodeProgram.run(["up", "--dir", parent.path] + options)
                    try #require(up.succeeded, "\(up.testDescription)")
                    let network = TestNetwork(network: try LocalNetwork(place), executable: try NodeProgram.path())
                    try await Self.replay(try #require(expected[port]), against: network)
                    try await network.advance(2, network.record.nodes)
                    try await network.nobodyIsPenalised()
                }
                let rewind = try await NodeProgram.run("rollback", "1", "--dir", parent.path)
                let canFollow = try LocalNetwork(child).genesis().rules.hasTreeRules
                #expect(rewind.succeeded == canFollow, "\(rewind.testDescription)")
            } catch {
                for place in [child, parent] { await TestNetwork.remove(place) }
                throw error
            }
            for place in [child, parent] { await TestNetwork.remove(place) }
        }

        /// Its channel nodes have made a direct payment, one over a hub, a withdrawal and a settlement.
        @Test func `keeps its payment channels and their payments`() async throws {
            try await Self.resume("66317a7") { expected, _, run in
                Self.expect(try await run(["channel", "up"]), "the channel nodes", has: expected["status"])
                let repeated = try await run(["channel", "pay", "alice", "bob", "1", "--id", "7"])
                Self.expect(repeated, "the repeated payment", has: expected["payment"])
                let closed = try await run(["channel", "close", "alice", "hub1"])
                #expect(closed["state"] == "settled")
                #expect(closed["net"] == "-1004016064257028112")
            }
        }

        /// Its wallets have paid each other, and have truncated one coin and exited another.
        @Test func `keeps its Plasma coins and their histories`() async throws {
            try await Self.resume("3258f32") { expected, _, run in
                _ = try await run(["plasma", "up"])
                Self.expect(try await run(["plasma", "coins"]), "the coins", has: expected["coins"])
                _ = try await run(["plasma", "pay", "alice", "bob", "2"])
                #expect(try await run(["plasma", "exit", "bob", "--all"])["amount"] == "3000000000000000000")
            }
        }

        /// Each has messages between two shards, and contracts that have moved from shard 1 to shard 2. The second has
        /// the `isolatedMessages` amendment.
        @Test(arguments: ["7908b38", "e809c19"])
        func `keeps its shards, their receipts and their accounts`(commit: String) async throws {
            try await Self.resume(commit) { expected, place, run in
                // Nothing becomes final until one of these two has executed every stored block again.
                for ranger in ["rn2", "rn3"] {
                    let resync = try await NodeProgram.run(["resync", ranger, "--child", "shard1", "--dir", place.path])
                    try #require(resync.succeeded, "\(resync.testDescription)")
                }
                #expect(try await run(["shards", "locate", "0"])["shard"]?.unsigned == 2)
                #expect(try await run(["shards", "move", "0", "--to", "1"])["shard"]?.unsigned == 1)
                let url = try #require(try await run(["shards"])["url"]?.string)
                try await Self.replay(expected, at: RPCAddress(parsing: url).endpoint)
            }
        }

        /// It has the amendments of rules 11, a fault proof, payment channels and Plasma coins.
        @Test func `keeps its blocks, its fault, its channels and its coins together`() async throws {
            let file = Release(commit: "575a88c", storeVersion: nil).file("off-chain.json")
            let offChain = try JSONDecoder().decode([String: Set<[String?]>].self, from: Data(contentsOf: file))
            try await Self.resume("575a88c") { expected, place, run in
                let network = TestNetwork(network: try LocalNetwork(place), executable: try NodeProgram.path())
                // The answers are those of cn1, which signed the invalid block. The ranger also has the proof of that.
                let sealed = "0xb56ce1f45394daa792d42fd0b304bad96eaae1ae0463fe7140099c7051784068"
                try await Self.replay(try #require(expected["27700"]), against: network, otherFaults: [sealed])
                let channels = try #require(try await run(["channel", "up"]).array).flatMap { node in
                    (node["status"]?["channels"]?.array ?? []).map {
                        [node["name"], $0["partner"], $0["net"], $0["deposit"]].map { $0?.string }
                    }
                }
                #expect(Set(channels) == offChain["channels"])
                _ = try await run(["plasma", "up"])
                let coins = try #require(try await run(["plasma", "coins"]).array).map { coin in
                    ["id", "wallet", "amount", "status"].map { coin[$0]?.string }
                }
                #expect(Set(coins) == offChain["coins"])
                _ = try await run(["channel", "pay", "alice", "bob", "1"])
                #expect(try await run(["plasma", "exit", "bob", "--all"])["amount"] == "4000000000000000000")
            }
        }

        /// Starts a stored network. The body gets its expected values, and runs commands for their JSON.
        private static func resume(
            _ commit: String,
            _ body: (JSONValue, NetworkFolder, _ run: ([String]) async throws -> JSONValue) async throws -> Void
        ) async throws {
            let release = Release(commit: commit, storeVersion: nil)
            let folder = try TemporaryFolder()
            let place = NetworkFolder("\(folder.path)/net")
            func run(_ words: [String]) async throws -> NodeProgram.Run {
                let run = try await NodeProgram.run(words + ["--dir", place.path])
                try #require(run.succeeded, "\(run.testDescription)")
                return run
            }
            do {
                try unpack(release, to: folder, place)
                _ = try await run(["up"])
                try await body(expected(release), place) { try await run($0 + ["--json"]).json() }
            } catch {
                await TestNetwork.remove(place)
                throw error
            }
            await TestNetwork.remove(place)
        }

        private static func replay(_ recording: JSONValue, at endpoint: Endpoint) async throws {
            let answers = try #require(recording["answers"]?.array)
            try #require(!answers.isEmpty)
            let client = RPCClient(endpoint, timeout: .seconds(10))
            defer { client.close() }
            for (index, answer) in answers.enumerated() {
                let method = try #require(answer["method"]?.string)
                let request = RawRequest(method, parameters: try #require(answer["params"]?.array))
                let found = try await client.batch([request])[0].get()
                expect(found, "call \(index) (\(method)) at \(endpoint)", has: answer["result"])
            }
        }

        /// Every node gives the recorded answer to each recorded call, and rangers still have the recorded faults.
        private static func replay(_ recording: JSONValue, against network: TestNetwork, otherFaults: [String] = [])
            async throws
        {
            for node in network.record.nodes { try await replay(recording, at: node.rpc) }
            let faults = try #require(recording["faults"]?.array).compactMap(\.string) + otherFaults
            for ranger in network.rangers {
                let found = try #require(try await network.call(ranger, "ranger_getFaults").array)
                #expect(found.compactMap { $0["id"]?.string }.sorted() == faults.sorted(), "faults at \(ranger.rpc)")
            }
        }

        private static func expected(_ release: Release) throws -> JSONValue {
            let file = release.file("expected.json.gz")
            return try JSONValue(parsing: gunzipped(Bytes(Data(contentsOf: file)), limit: 64 << 20), file: file.path)
        }

        /// Every node says what was said of its blocks, receipts and balances; rangers know the faults that they knew.
        private static func compare(_ network: TestNetwork, _ expected: JSONValue) async throws {
            let blocks = try #require(expected["blocks"]?.array)
            try #require(!blocks.isEmpty)
            // Like anvil, a network shows no header fields of later hardforks.
            let settings = try NodeConfiguration(file: network.folder.configPath(of: "cn1"))
            let hidden =
                try settings.tool == .anvil && network.network.genesis().rules.hardfork < .cancun
                ? ["blobGasUsed", "excessBlobGas", "parentBeaconBlockRoot", "requestsHash"] : []
            guard case .object(let balances)? = expected["balances"] else { throw Unexpected.noBalances }
            for node in network.record.nodes {
                for (height, stored) in blocks.enumerated() {
                    let number = JSONValue.string(UInt64(height).quantity)
                    let block = try await network.call(node, "eth_getBlockByNumber", number, true)
                    var fields = try #require(stored["block"]?.object)
                    for name in hidden { fields[name] = nil }
                    expect(block, "block \(height) of \(node.name)", has: .object(fields))
                    let receipts = try await network.call(node, "eth_getBlockReceipts", number)
                    expect(receipts, "receipts of block \(height) of \(node.name)", has: stored["receipts"])
                }
                for (place, balance) in balances.sortedFields {
                    let parts = place.split(separator: "@")
                    let height = try #require(UInt64(parts[1]))
                    let found = try await network.call(
                        node, "eth_getBalance", .string(String(parts[0])), .string(height.quantity))
                    #expect(found == balance, "\(place) at \(node.name)")
                }
            }
            for ranger in network.rangers {
                let faults = try await network.call(ranger, "ranger_getFaults")
                expect(faults, "faults of \(ranger.name)", has: expected["faults"])
            }
        }

        private enum Unexpected: Error { case noBalances }

        /// A later release may tell more than an earlier one, and nothing else.
        private static func expect(_ found: JSONValue?, _ what: String, has expected: JSONValue?) {
            switch (found, expected) {
            case (.object(let found), .object(let expected)):
                for (name, value) in expected.sortedFields { expect(found[name], "\(what), \(name)", has: value) }
            case (.array(let found), .array(let expected)) where found.count == expected.count:
                for (index, (found, expected)) in zip(found, expected).enumerated() {
                    expect(found, "\(what), \(index)", has: expected)
                }
            case (.string(let found), .string(let expected)) where what.hasSuffix(", summary"):
                // Text for people may be reworded, but must name the same validators and heights.
                #expect(numbers(in: found) == numbers(in: expected), "\(what)")
            default:
                #expect(found == expected, "\(what)")
            }
        }

        private static func numbers(in text: String) -> [Substring] {
            text.matches(of: #/0x[0-9a-f]+|[0-9]+/#).map(\.output)
        }

        // MARK: Making room for it

        private static func unpack(_ release: Release, to folder: TemporaryFolder, _ place: NetworkFolder) throws {
            let archive = release.file("network.tar.xz").path(percentEncoded: false)
            // Python knows xz everywhere; tar needs another program for it.
            let python = try Process.run(
                URL(filePath: "/usr/bin/env"), arguments: ["python3", "-m", "tarfile", "-e", archive, folder.path])
            python.waitUntilExit()
            try #require(python.terminationStatus == 0, "python3 did not unpack \(archive)")
            try FileManager.default.moveItem(atPath: "\(folder.path)/sample", toPath: place.path)
            try useFreePorts(place)
        }

        /// Somebody else may have the ports that the network was made with.
        private static func useFreePorts(_ root: NetworkFolder) throws {
            let places = [root] + root.children.map(\.folder)
            // A child's nodes also name a port of the parent, so one table covers all chains.
            var ports: [Int: Int] = [:]
            for record in try places.map({ try $0.record() }) {
                let base = try FreePorts.base(nodes: record.nodes.count)
                // JSON-RPC, WebSocket and peer ports are 1,000 apart.
                for offset in [0, 1_000, 2_000].flatMap({ $0..<$0 + Self.nodesMax }) {
                    ports[record.basePort + offset] = base + offset
                }
            }
            for place in places {
                let record = try place.record()
                let base = try #require(ports[record.basePort])
                for path in [place.recordPath] + record.nodes.map({ place.configPath(of: $0.name) }) {
                    let file = URL(filePath: path)
                    let text = try String(contentsOf: file, encoding: .utf8)
                        .replacing(#/127\.0\.0\.1:(\d+)/#) { match in
                            "127.0.0.1:\(Int(match.1).flatMap { ports[$0] } ?? 0)"
                        }
                        .replacing("\"basePort\" : \(record.basePort)", with: "\"basePort\" : \(base)")
                    try text.write(to: file, atomically: true, encoding: .utf8)
                }
            }
        }

        /// Maximum number of nodes that a stored chain ever had.
        private static let nodesMax = 16
    }
}
