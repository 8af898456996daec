import Configuration
import Fixtures
import Foundation
import JSON
import NIOHTTP1
import Primitives
import Testing

@testable import ChainClient
@testable import Launcher

/// https, against a server with a certificate that the test has made.
@Suite(.timeLimit(.minutes(2))) struct SecureServiceTests {
    /// What comes of a call of a server with a certificate for `names`.
    private func call(
        _ names: [String], host: String = "127.0.0.1", lastDay: String = "99991231235959Z", trusting: Bool = true
    ) async throws -> Result<String?, RPCClientError> {
        let terms = try WebServerTerms(names: names, lastDay: lastDay)
        let folder = try TemporaryFolder()
        // It goes with its last use, and the client reads it with the first call.
        defer { withExtendedLifetime(folder) {} }
        var options = RPCClientOptions()
        if trusting { options.authorities = try folder.write(terms.pem, to: "authorities.pem") }
        let server = try await StubServer.start(terms: terms) { _ in .ok(#"{"id":1,"result":"0x2a"}"#) }
        let client = RPCClient(try RPCAddress(parsing: "https://\(host):\(server.endpoint.port)/key"), options)
        let outcome: Result<String?, RPCClientError>
        do throws(RPCClientError) {
            // Twice: the second call has the connection as the first has left it.
            _ = try await client.call("x")
            outcome = .success(try await client.call("x").string)
            #expect(server.connections == 1 && server.heads.allSatisfy { $0.uri == "/key" })
            #expect(server.names == [host == "127.0.0.1" ? nil : host])
        } catch {
            outcome = .failure(error)
            #expect(server.heads.isEmpty, "nothing is asked of a server that has not proved who it is")
        }
        client.close()
        try await server.stop()
        return outcome
    }

    @Test(arguments: ["127.0.0.1", "localhost"])
    func `a server with a certificate for its name is asked`(host: String) async throws {
        #expect(try await call(["localhost", "127.0.0.1"], host: host).get() == "0x2a")
    }

    @Test(arguments: [
        (["localhost"], "127.0.0.1", "IP address mismatch"), (["127.0.0.1"], "localhost", "hostname mismatch"),
        (["other.example", "local*"], "localhost", "hostname mismatch"),
    ])
    func `a server with a certificate for another name is not`(
        names: [String], host: String, why: String
    ) async throws {
        try refused(await call(names, host: host), why, host)
    }

    @Test func `a certificate that has ended, or that nobody known has signed, proves nothing`() async throws {
        let names = ["localhost", "127.0.0.1"]
        try refused(await call(names, lastDay: "20200101000000Z"), "certificate has expired", "127.0.0.1")
        try refused(await call(names, trusting: false), "self-signed certificate", "127.0.0.1")
    }

    private func refused(_ outcome: Result<String?, RPCClientError>, _ why: String, _ host: String) throws {
        guard case .failure(.unreachable(_, let reason)) = outcome else {
            Issue.record("found \(outcome)")
            return
        }
        #expect(reason.lowercased().contains(why.lowercased()) && reason.contains("certificate of \(host)"))
    }

    @Test func `certificates to trust that are not there are named`() async throws {
        var options = RPCClientOptions()
        options.authorities = "/nowhere/authorities.pem"
        let client = RPCClient(try RPCAddress(parsing: "https://127.0.0.1:1"), options)
        let error = try await #require(throws: RPCClientError.self) { try await client.call("x") }
        #expect(error.description.contains("/nowhere/authorities.pem"))
    }

    @Test func `a server that speaks http where https is meant is an error at once`() async throws {
        let server = try await StubServer.start { _ in .ok("{}") }
        let client = RPCClient(try RPCAddress(parsing: "https://\(server.endpoint)"))
        let error = try await #require(throws: RPCClientError.self) { try await client.call("x") }
        guard case .unreachable = error else {
            Issue.record("found \(error)")
            return
        }
        client.close()
        try await server.stop()
    }
}
