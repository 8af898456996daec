import ChainClient
import Configuration
import Fixtures
import Foundation
import JSON
import Launcher
import Primitives
import Testing

/// `node follow`, on chains that others have made and `node import` serves.
@Suite(.enabled(if: Fixtures.arePresent))
struct FollowProgramTests {
    private static let allForks = "all-forks-2026-07"

    private static func path(_ name: String) throws -> String {
        try #require(Fixtures.folder).appending(path: "rpc/\(name)").path(percentEncoded: false)
    }

    private static func withServer(
        of chain: String = allForks, _ body: (_ port: Int, _ genesis: String, _ head: UInt64) async throws -> Void
    ) async throws {
        let port = try FreePorts.base(nodes: 2)
        let genesis = try path("\(chain)/genesis.json")
        let job = try NodeProgram.Job([
            "import", "--trust-seals", try path("\(chain)/chain.rlp"), "--genesis", genesis, "--listen",
            "127.0.0.1:\(port)",
        ])
        defer { withExtendedLifetime(job) {} }
        let client = RPCClient(Endpoint(host: "127.0.0.1", port: port))
        try await until("the chain is served", within: NodeProgram.runDeadline) {
            (try? await client.call("eth_blockNumber")) != nil
        }
        let head = try await client.call("eth_blockNumber").string.flatMap { try? UInt256(hex: $0) }?.asUInt64
        try await body(port, genesis, try #require(head))
    }

    @Test(arguments: [allForks, "prague-genesis-2025-02"])
    func `a chain that others made is followed to its head, and everything agrees`(chain: String) async throws {
        try await Self.withServer(of: chain) { port, genesis, head in
            let folder = try TemporaryFolder()
            defer { withExtendedLifetime(folder) {} }
            let run = try await NodeProgram.run(
                "follow", "http://127.0.0.1:\(port)", "--genesis", genesis, "--dir", "\(folder.path)/net", "--until",
                "\(head)", "--compare", "all", "--listen", "none")
            #expect(run.status == 0 && run.output.contains("blocks 1 to \(head)"), "\(run)")
            #expect(run.output.hasSuffix("everything agrees\n"), "\(run)")
        }
    }

    @Test func `what was checked is served, with states of the past`() async throws {
        try await Self.withServer { port, genesis, head in
            let folder = try TemporaryFolder()
            defer { withExtendedLifetime(folder) {} }
            let own = port + 1
            let job = try NodeProgram.Job([
                "follow", "127.0.0.1:\(port)", "--genesis", genesis, "--dir", "\(folder.path)/net", "--listen",
                "127.0.0.1:\(own)",
            ])
            defer { withExtendedLifetime(job) {} }
            let (theirs, ours) = (
                RPCClient(Endpoint(host: "127.0.0.1", port: port)), RPCClient(Endpoint(host: "127.0.0.1", port: own))
            )
            try await until("all is checked", within: NodeProgram.runDeadline) {
                (try? await ours.call("eth_blockNumber"))?.string == "0x\(String(head, radix: 16))"
            }
            for (method, parameters) in [
                ("eth_getBlockByNumber", ["0x2a", true]), ("eth_getBlockReceipts", ["0x2a"]),
                ("eth_getBalance", ["0x7dcd17433742f4c0ca53122ab541d0ba67fc27df", "0x10"]),
                ("eth_getProof", ["0x7dcd17433742f4c0ca53122ab541d0ba67fc27df", [], "0x30"]),
            ] as [(String, [JSONValue])] {
                let call = RawRequest(method, parameters: parameters)
                #expect(try await ours.call(call) == theirs.call(call), "\(method)")
            }
            #expect(try await ours.call("ranger_verdict", "0x2a")["verdict"]?.string == "valid")
        }
    }

    @Test func `it begins with a state that was given, and says what it does not know`() async throws {
        try await Self.withServer { port, genesis, head in
            let folder = try TemporaryFolder()
            defer { withExtendedLifetime(folder) {} }
            let arguments = [
                "follow", "127.0.0.1:\(port)", "--genesis", genesis, "--dir", "\(folder.path)/net", "--state",
                try Self.path("\(Self.allForks)/state_after_block_41.json.gz"),
            ]
            let audit = try await NodeProgram.Job(arguments + ["--listen", "none", "--until", "\(head)"])
                .end(within: NodeProgram.runDeadline)
            #expect(audit.status == 0 && audit.output.contains("blocks 42 to \(head)"), "\(audit.testDescription)")
            let own = Endpoint(host: "127.0.0.1", port: port + 1)
            let job = try NodeProgram.Job(arguments + ["--listen", own.description])
            defer { withExtendedLifetime(job) {} }
            let client = RPCClient(own)
            try await until("it is served", within: NodeProgram.runDeadline) {
                (try? await client.call("eth_blockNumber")) != nil
            }
            let address: JSONValue = "0x7dcd17433742f4c0ca53122ab541d0ba67fc27df"
            _ = try await client.call("eth_getBalance", address, "0x29")
            #expect(try await client.call("eth_getBlockReceipts", "0x2a").array?.isEmpty == false)
            #expect(try await client.call("eth_getBlockByNumber", "0x1", true)["hash"] != nil)
            for (method, parameters) in [
                ("eth_getBalance", [address, "0x28"]), ("eth_getBlockReceipts", ["0x1"]),
                ("eth_getProof", [address, [], "0x1"]), ("eth_call", [["to": address], "0x20"]),
            ] as [(String, [JSONValue])] {
                let answers = try await client.batch([RawRequest(method, parameters: parameters)])
                guard case .failure(let refusal) = answers[0] else {
                    Issue.record("\(method) answers of what is not there")
                    continue
                }
                #expect(refusal.message.contains("execution began after block 41"), "\(refusal)")
            }
        }
    }

    @Test func `an audit that cannot end says why and exits with 2`() async throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let port = try FreePorts.base(nodes: 2)
        let genesis = try Self.path("\(Self.allForks)/genesis.json")
        let run = try await NodeProgram.run(
            "follow", "http://user:secret@127.0.0.1:\(port)/v3/0123456789", "--genesis", genesis, "--dir",
            "\(folder.path)/net", "--until", "5", "--listen", "none", "--timeout", "1s")
        #expect(run.status == 2 && run.errors.contains("cannot reach"), "\(run)")
        #expect(!"\(run.output)\(run.errors)".contains("secret") && !run.errors.contains("0123456789"), "\(run)")
    }
}
