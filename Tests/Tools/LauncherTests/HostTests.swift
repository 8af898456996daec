import Configuration
import Fixtures
import JSON
import Primitives
import Testing

@testable import Launcher

/// Networks whose nodes have an address each: in containers, pods or on machines of their own.
struct `A network on hosts of its own` {
    private let folder: TemporaryFolder

    init() throws {
        folder = try TemporaryFolder()
    }

    private func prepare(_ manifest: String?, inContainers: Bool = false) throws -> LocalNetwork {
        var wishes = Up.Wishes()
        if inContainers { (wishes.hosts, wishes.rpcHost) = (.byName, "0.0.0.0") }
        wishes.manifest = try manifest.map { try TestnetManifest(file: folder.write($0, to: "manifest.json")) }
        return try Up(NetworkFolder("\(folder.path)/net"), executable: "/bin/false").prepare(wishes) { _ in }
    }

    @Test
    func `has nodes that listen everywhere and find each other by name, also where it was made for one machine`() throws
    {
        let local = try prepare("{\"rpcHost\": \"0.0.0.0\"}")
        #expect(local.record.nodes[1].listen.description == "127.0.0.1:10546")
        let network = try prepare(nil, inContainers: true)
        #expect(network.record.genesisHash == local.record.genesisHash)
        #expect(network.record.nodes.map(\.url).prefix(2) == ["http://cn1:8545", "http://cn2:8546"])
        let settings = try NodeConfiguration(file: network.folder.configPath(of: "cn2"))
        #expect(settings.listen.description == "0.0.0.0:10546" && settings.rpc.description == "0.0.0.0:8546")
        #expect(settings.announced?.description == "cn2:10546")
        #expect(settings.peers.map(\.description) == ["cn1:10545", "cn3:10547", "cn4:10548"])
        #expect(try prepare(nil, inContainers: true).record.nodes == network.record.nodes)
    }

    @Test
    func `may name each host, and is started there`() async throws {
        let hosts = "\"hosts\": {\"cn1\": \"192.0.2.1\", \"rn1\": \"2001:db8::1\"}"
        let manifest = "{\"council\": 1, \"rangers\": 1, \(hosts)}"
        let network = try prepare(manifest)
        let settings = try NodeConfiguration(file: network.folder.configPath(of: "rn1"))
        #expect(settings.listen.description == "[::]:10546" && settings.peers.map(\.host) == ["192.0.2.1"])
        #expect(try LocalNetwork(network.folder).record.hosts == network.record.hosts)
        let up = Up(network.folder, executable: "/bin/false")
        let error = await #expect(throws: TestnetError.self) { try await up.run(.init()) { _ in } }
        #expect(error?.description.contains("separate hosts") == true, "\(String(describing: error))")
        await #expect(throws: TestnetError.self) { try await network.stop(network.record.nodes[0]) }
    }

    @Test(arguments: ["\"a:1\"", "\"a b\"", "\"\"", "\"{name}\"", "7", "{\"cn1\": \"a\"}", "{\"cn1\": \"{node}\"}"])
    func `refuses what is no host, and a network with a node that has none`(hosts: String) throws {
        let error = try #require(throws: ConfigurationError.self) { try prepare("{\"hosts\": \(hosts)}") }
        #expect(error.description.contains("hosts") && error.description.contains("a host"), "\(error)")
    }

    @Test
    func `has names that nodes can tell each other`() throws {
        let name = String(repeating: "n", count: 56)
        let path = try prepare("{\"hosts\": \"\(name)\"}").folder.configPath(of: "cn1")
        let text = try String(decoding: SettingsFile.read(path), as: UTF8.self)
        #expect(try NodeConfiguration(file: path).announced?.host == name)
        let settings = try folder.write(text.replacing("n:", with: "nnnn:"), to: "config.json")
        let manifest = try folder.write("{\"hosts\": \"n\(name)\"}", to: "long.json")
        for read in [{ _ = try NodeConfiguration(file: settings) }, { _ = try TestnetManifest(file: manifest) }] {
            let error = try #require(throws: ConfigurationError.self) { try read() }
            #expect(error.description.contains("at most"), "\(error)")
        }
    }

    @Test
    func `gives Kubernetes the same genesis if an editor has saved it as UTF-16`() throws {
        let network = try prepare("{\"rangers\": 0}")
        let expected = try Kubernetes(network, image: "firetower").yaml()
        let ascii = try SettingsFile.read(network.folder.genesisPath)
        try SettingsFile.write([0xff, 0xfe] + ascii.flatMap { [$0, 0] }, to: network.folder.genesisPath)
        #expect(try Kubernetes(network, image: "firetower").yaml() == expected)
    }

    @Test
    func `is written for Kubernetes as text that YAML reads back`() throws {
        let network = try prepare("{\"rangers\": 0}")
        let text = try Kubernetes(network, image: "registry.example:5000/firetower:1").yaml()
        #expect(text.contains("image: \"registry.example:5000/firetower:1\"\n"))
        #expect(text.contains("    \"peers\" : [\n") && text.contains("      \"cn1:10545\",\n"))
        #expect(text.split(separator: "\n---\n").count == 1 + 3 * 4 + 2)
        let tricky: JSONValue = [
            "a": ["no", "1", "x y", "", " b", "b\n", "é\n"], "b": [:], "c": [[1, ["d": .null]]], "n": "ok",
        ]
        #expect(
            tricky.yaml == """
                a:
                  - "no"
                  - "1"
                  - "x y"
                  - ""
                  - " b"
                  - "b\\n"
                  - "é\\n"
                b: {}
                c:
                  - - 1
                    - d: null
                "n": ok

                """)
    }
}
