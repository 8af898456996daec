import Fixtures
import Foundation
import JSON
import Primitives
import Testing

@testable import ChainClient

/// Nothing here opens a connection.
@Suite struct ProviderAddressTests {
    @Test(
        arguments: [
            ("http://a.example", "", 1), ("ws://a.example", "", 1), ("wss://a.example", "", 2),
            ("https://a.example", "*", nil),
            ("http://b.A.example", "x, a.example", nil), ("http://a.example", ".a.example", nil),
            ("http://ba.example", "a.example", 1),
            ("http://a.example:81", "a.example:81", nil), ("http://a.example", "a.example:81", 1),
            ("http://192.0.2.130", "192.0.2.128/25", nil), ("http://192.0.2.1", "192.0.2.128/25,2.1,/,192.0.2.1/-1", 1),
            ("http://[2001:db8::1]", "2001:db8::/32", nil), ("http://[2001:db8::1]", "2001:db8::1", nil),
            ("http://localhost", "", nil), ("http://127.0.0.2", "", nil), ("http://[::1]", "", nil),
            ("http://127.example", "", 1),
        ] as [(String, String, Int?)])
    func `the environment chooses the proxy`(url: String, exceptions: String, port: Int?) throws {
        let lower = ["http_proxy": "proxy:1", "https_proxy": "http://proxy:2/", "no_proxy": exceptions]
        for environment in [lower, Dictionary(uniqueKeysWithValues: lower.map { ($0.uppercased(), $1) })] {
            #expect(try RPCAddress(provider: url, environment: environment).proxy?.endpoint.port == port)
        }
    }

    @Test func `credentials stay with their server`() throws {
        let address = try RPCAddress(provider: "http://me:word@a.example/v3/0123456789ab?x", headers: ["X-Key: 1"])
        for (location, target) in [
            ("/b", "/b"), ("b", "/v3/b"), ("?y", "/v3/0123456789ab?y"), ("https://a.example", "/"),
        ] {
            let next = try address.redirected(to: location)
            #expect(next.target == target && next.headers.count == 2)
        }
        for location in ["//b.example", "http://a.example:81", "https://b.a.example", "http://me:word@b.example"] {
            #expect(try address.redirected(to: location).headers.isEmpty)
        }
        for location in [
            "http://b.example/v3/0123456789ab", "http://localhost", "http://127.1", "http://0x7f000001",
            "ftp://a.example",
        ] {
            #expect(throws: RPCAddressError.self) { try address.redirected(to: location) }
        }
        #expect(throws: RPCAddressError.self) {
            try RPCAddress(provider: "https://a.example").redirected(to: "http://a.example")
        }
    }

    @Test func `a secret of any length is removed from an error, and other words stay`() throws {
        let address = try RPCAddress(
            provider: "http://me:pw@a.example/eth/k3y?key=q7", headers: ["Authorization: Bearer t0k", "X-Key: 1"])
        #expect(address.redacting("key k3y, 'q7', me:pw, Bearer t0k and 1") == "key …, '…', …:…, Bearer … and …")
        #expect(address.redacting("eth_call is a method of 100") == "eth_call is a method of 100")
        let refusal: JSONValue = ["id": 1, "error": ["code": 1, "message": "/eth/k3y"]]
        #expect(address.redactingErrors(in: refusal) == ["id": 1, "error": ["code": 1, "message": "/…/…"]])
        let revert: JSONValue = ["id": 1, "error": ["code": 3, "message": "execution reverted: no eth"]]
        #expect(address.redactingErrors(in: revert) == revert)
    }

    @Test func `aliases come from the nearest foundry toml, and variables also from its env file`() throws {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        func write(_ text: String, _ name: String) throws {
            try Data(text.utf8).write(to: URL(filePath: "\(folder.path)/\(name)"))
        }
        let settings = """
            [profile.default]
            fs_permissions = [{ access = "read", path = "./"}, # a comment
            ]
            note = '''
            [rpc_endpoints]
            plain = "wrong"'''
            [profile.ci]
            rpc_endpoints = { plain = "http://ci" }
            [rpc_endpoints] # more\r
            plain = 'http://a/#b'\r
            "with-key" = "${URL}/${ KEY }"
            table = { endpoint = "http://\\u0074", retries = 3 }
            unset = "http://a/${NONE}"
            [rpc_endpoints.several]
            endpoints = ["http://1", "http://2"]
            """
        try write(settings, "foundry.toml")
        try write("# URL=no\nHOST=h # comment\nexport URL=\"http://$HOST\"\nKEY='file'\n", ".env")
        let aliases = FoundryAliases(directory: "\(folder.path)/test/unit", environment: ["KEY": "k"])
        let found = try ["plain", "with-key", "table", "several", "localhost"].flatMap(aliases.urls)
        #expect(found == ["http://a/#b", "http://h/k", "http://t", "http://1", "http://2", "localhost"])
        #expect(
            try FoundryAliases(directory: folder.path, environment: ["FOUNDRY_PROFILE": "ci"]).urls(for: "plain") == [
                "http://ci"
            ])
        try write("URL=http://chosen\n", "chosen.env")
        func urls(readingVariablesFrom file: String) throws -> [String] {
            try FoundryAliases(directory: folder.path, environment: ["KEY": "k", "FOUNDRY_ENV_FILE": file])
                .urls(for: "with-key")
        }
        #expect(try urls(readingVariablesFrom: "chosen.env") == ["http://chosen/k"])
        #expect(throws: FoundryAliases.AliasError.self) { try urls(readingVariablesFrom: "missing.env") }
        let unset = #expect(throws: FoundryAliases.AliasError.self) { try aliases.urls(for: "unset") }
        #expect(unset?.description.contains("needs NONE") == true)
        try write("[rpc_endpoints]\nplain = \"http://a\n", "foundry.toml")
        let invalid = #expect(throws: FoundryAliases.AliasError.self) { try aliases.urls(for: "plain") }
        #expect(invalid?.description.hasSuffix("line 2") == true)
    }
}
