import ChainClient
import Configuration
import Foundation
import JSON
import Primitives
import Testing

@testable import Launcher

extension Processes {
    /// `snapshot save` and `snapshot restore`.
    @Suite(.timeLimit(.minutes(2)))
    struct `A snapshot of a network` {
        private let account: JSONValue = "0x00000000000000000000000000000000000a11ce"

        private func balance(_ network: LocalNetwork, of node: String = "cn1") async throws -> UInt64? {
            let client = network.client(try network.record.node(node))
            defer { client.close() }
            return try await client.call("eth_getBalance", account, "latest").unsigned
        }

        @Test
        func `goes on beside the network, in its place, and where it was carried to`() async throws {
            try await TestNetwork.run { network in
                let copy = "\(network.network.folder.path)/copy"
                do {
                    try await check(network, copy)
                } catch {
                    // Whatever went wrong, its nodes end.
                    _ = try await NodeProgram.run("reset", "--dir", copy)
                    throw error
                }
            }
        }

        @Test
        func `that fails names the file and leaves nothing behind`() async throws {
            try await TestNetwork.run { network in
                let folder = network.network.folder.path
                try FileManager.default.moveItem(atPath: "\(folder)/cn2/key", toPath: "\(folder)/cn2/moved")
                let failed = try await NodeProgram.run("snapshot", "save", "one", "--dir", folder)
                #expect(failed.status == 1 && failed.errors.contains("cn2/key"), "\(failed.testDescription)")
                #expect(try FileManager.default.contentsOfDirectory(atPath: "\(folder)/snapshots") == [])
            }
        }

        @Test
        func `keeps the blocks that stopped nodes have missed`() async throws {
            try await TestNetwork.run { network in
                for name in ["cn4", "rn2"] { _ = try await network.network.stop(network.node(name)) }
                _ = try await network.network.fund(Address(hex: account.string ?? ""), with: 5)
                try await network.advance(3, [network.node("cn1")])
                let head = try await network.head(of: network.node("cn1"))
                #expect(try await saveAndRestore(network) >= head)
                for node in network.record.nodes { #expect(try await balance(network.network, of: node.name) == 5) }
            }
        }

        @Test
        func `ends before an invalid block`() async throws {
            try await TestNetwork.run(blockTime: .realTime) { network in
                let height = try await network.inject("wrong-state-root", level: "S")
                try await network.rangersHalt(below: height)
                #expect(try await saveAndRestore(network) == height - 1)
                try await network.reach(height + 1)
            }
        }

        /// - Returns: The height that the snapshot names.
        private func saveAndRestore(_ network: TestNetwork) async throws -> Height {
            for verb in ["save", "restore"] {
                let run = try await NodeProgram.run("snapshot", verb, "one", "--dir", network.folder.path)
                try #require(run.succeeded, "\(run.testDescription)")
            }
            let note = try JSONValue(file: "\(network.folder.path)/snapshots/one/snapshot.json")
            return try #require(note["height"]?.unsigned)
        }

        private func check(_ network: TestNetwork, _ copy: String) async throws {
            let (folder, local) = (network.network.folder.path, network.network)
            let address = try Address(hex: account.string ?? "")
            _ = try await local.fund(address, with: 5)
            let saved = try await NodeProgram.run("snapshot", "save", "one", "--dir", folder)
            #expect(saved.succeeded && saved.output.contains("saved one at block"), "\(saved.testDescription)")
            _ = try await local.fund(address, with: 7)

            let beside = try await NodeProgram.run("snapshot", "restore", "one", "--to", copy, "--dir", folder)
            #expect(beside.succeeded, "\(beside.testDescription)")
            let other = try LocalNetwork(NetworkFolder(copy))
            #expect(try await balance(other, of: "rn1") == 5)
            #expect(try await balance(local) == 12)
            _ = try await other.fund(address, with: 1)
            #expect(try await balance(other) == 6)
            #expect(try await NodeProgram.run("reset", "--dir", copy).succeeded)

            let again = try await NodeProgram.run("snapshot", "restore", "one", "--dir", folder)
            #expect(again.succeeded, "\(again.testDescription)")
            #expect(try await balance(local) == 5)
            for node in network.record.nodes {
                #expect(try await network.call(node, "ranger_getFaults").array == [], "by \(node.name)")
            }

            // Elsewhere there is no network yet.
            let carried = try await NodeProgram.run(
                "snapshot", "restore", "\(folder)/snapshots/one", "--to", copy, "--dir", "\(folder)/nothing")
            #expect(carried.succeeded, "\(carried.testDescription)")
            #expect(try await balance(LocalNetwork(NetworkFolder(copy))) == 5)
            #expect(try await NodeProgram.run("reset", "--dir", copy).succeeded)
            #expect(try await !NodeProgram.run("snapshot", "restore", "two", "--dir", folder).succeeded)
            #expect(try await !NodeProgram.run("snapshot", "save", "../one", "--dir", folder).succeeded)
        }
    }
}
