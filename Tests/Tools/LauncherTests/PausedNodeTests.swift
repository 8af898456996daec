import ChainAccess
import ChainClient
import Configuration
import Fixtures
import JSON
import Platform
import Primitives
import Testing

@testable import Launcher

/// Both nodes are stub servers. The second has a process that can be paused, and is slow but ahead of the first.
struct `A client of a network with a paused node` {
    private typealias Scene = (chain: ChainClient, second: StubServer, process: NodeProcess)

    private static func response(to body: String, height: Int) -> String {
        let calls: [JSONValue] = (try? JSONParser.parse(Bytes(body.utf8)))?.array ?? []
        let results: [String: String] = ["eth_chainId": "0x1", "eth_blockNumber": "0x\(height)"]
        let answers: [String] = calls.map { call in
            let id: Int64 = call["id"]?.int64 ?? 0
            let result: String? = results[call["method"]?.string ?? ""].map { #""result":"\#($0)""# }
            return #"{"id":\#(id),\#(result ?? #""error":{"code":-32601,"message":"no such method"}"#)}"#
        }
        return "[\(answers.joined(separator: ","))]"
    }

    private func run(preferring index: Int, _ body: (Scene) async throws -> Void) async throws {
        let folder: TemporaryFolder = try TemporaryFolder()
        let servers: [StubServer] = [
            try await StubServer.start { .ok(Self.response(to: $0, height: 1)) },
            try await StubServer.start { .later(.milliseconds(50), Self.response(to: $0, height: 2)) },
        ]
        let nodes: [NodeRecord] = zip(["cn1", "cn2"], servers).map {
            NodeRecord(name: $0, role: .council, address: .zero, rpc: $1.endpoint, listen: $1.endpoint)
        }
        let record: NetworkRecord = NetworkRecord(
            chainID: 1, genesisHash: .zero, basePort: 1, blockTime: .seconds(1), mnemonic: "", nodes: nodes,
            accounts: [])
        let network: LocalNetwork = LocalNetwork(folder: NetworkFolder(folder.path), record: record)
        let process: NodeProcess = network.process(nodes[1])
        try System.makeDirectory(network.folder.directory(of: "cn2"))
        let identity: ProcessIdentity = try process.start(
            executable: folder.write("#!/bin/sh\nexec sleep 600\n", to: "program", mode: 0o755))
        defer {
            // A zombie would block the exit tests, which share this process in a plain `swift test`.
            withExtendedLifetime(folder) { if identity.send(SIGKILL) { waitpid(identity.id, nil, 0) } }
        }
        try await body((ChainClient(nodes.map(network.address), chainID: 1, startingAt: index), servers[1], process))
        for server in servers { try await server.stop() }
    }

    @Test
    func `sends it no probe, but awaits its slow response once it is resumed`() async throws {
        try await run(preferring: 0) { scene in
            try await scene.process.setPaused(true)
            await scene.chain.catchUp()
            try await ChainClient.requireSoundChain(at: scene.chain.addresses)
            #expect(try await scene.chain.height() == 1)
            #expect(scene.second.connections == 0)

            try await scene.process.setPaused(false)
            await scene.chain.catchUp()
            #expect(try await scene.chain.height() == 2)
        }
    }

    @Test
    func `leaves it before the first request`() async throws {
        try await run(preferring: 1) { scene in
            try await scene.process.setPaused(true)
            #expect(try await scene.chain.height() == 1)
            #expect(scene.second.connections == 0)
        }
    }

    @Test
    func `does not take a chain for sound if no other node responds`() async throws {
        try await run(preferring: 0) { scene in
            try await scene.process.setPaused(true)
            await #expect(throws: ChainError.self) {
                try await ChainClient.requireSoundChain(at: [scene.chain.addresses[1]])
            }
        }
    }
}
