import Chain
import Configuration
import Fixtures
import Foundation
import JSON
import Primitives
import Testing

@testable import Launcher

/// What `up` and `prepare` make of a manifest that was edited since the network was made.
struct `A network that exists` {
    private let temporary: TemporaryFolder
    private let folder: NetworkFolder

    init() throws {
        temporary = try TemporaryFolder()
        folder = NetworkFolder("\(temporary.path)/net")
    }

    /// Runs `prepare` with a manifest of this text.
    private func prepare(
        _ manifest: String?, _ change: (inout Up.Wishes) -> Void = { _ in }
    ) throws -> (network: LocalNetwork, report: [String]) {
        var wishes = Up.Wishes()
        wishes.manifest = try manifest.map { try TestnetManifest(file: temporary.write($0, to: "manifest.json")) }
        change(&wishes)
        var report: [String] = []
        let network = try Up(folder, executable: "/bin/false", deadline: .zero).prepare(wishes) { report.append($0) }
        return (network, report)
    }

    private func configuration(of node: String) throws -> NodeConfiguration {
        try NodeConfiguration(file: folder.configPath(of: node))
    }

    @Test(arguments: [
        ("\"limits\": {\"callGasMax\": 30000}", "limits"), ("\"logLevel\": \"debug\"", "logLevel"),
        ("\"blockTime\": \"2s\"", "blockTime"), ("\"basePort\": 9000", "basePort"),
        ("\"rpcHost\": \"0.0.0.0\"", "rpcHost"), ("\"rpcHostNames\": [\"a\"]", "rpcHostNames"),
        ("\"rpcOrigins\": [\"b\"]", "rpcOrigins"), ("\"unlockAccounts\": false", "unlockAccounts"),
        ("\"allowFaultInjection\": false", "allowFaultInjection"), ("\"emptyBlockPeriod\": \"5s\"", "emptyBlockPeriod"),
        ("\"allowUnprotected\": false", "allowUnprotected"), ("\"hosts\": \"{node}.example\"", "hosts"),
        ("\"pruneHistory\": 16", "pruneHistory"), ("\"transactionOrder\": \"fifo\"", "transactionOrder"),
        ("\"rangersChallenge\": false", "rangersChallenge"), ("\"rangersChallenge\": true", "rangersChallenge"),
    ])
    func `takes what can change from the manifest, and takes it back`(member: String, key: String) throws {
        let first = try prepare("{\"rpcToken\": false, \"accounts\": 3}").network
        let before = try first.record.nodes.map { try configuration(of: $0.name) }
        let (changed, report) = try prepare("{\"rpcToken\": false, \"accounts\": 3, \(member)}")
        #expect(report == ["changed in every node's configuration: \(key)"])
        let made = try TestnetManifest(file: "\(temporary.path)/manifest.json")
        for (node, old) in zip(changed.record.nodes, before) {
            let new = try configuration(of: node.name)
            // As if the network had been made with this manifest.
            var expected = Provision(made, in: folder).configuration(of: node, among: changed.record.nodes)
            (expected.keyPath, expected.genesisPath, expected.dataDirectory) = (
                new.keyPath, new.genesisPath, new.dataDirectory
            )
            // A key by which to go back is drawn once, and does nothing where faults are forbidden.
            expected.decisionKey = old.decisionKey
            #expect(new == expected && new != old)
        }
        #expect(changed.record.genesisHash == first.record.genesisHash)
        #expect(changed.record.blockTime == made.blockTime && changed.record.basePort == made.basePort)
        #expect(try LocalNetwork(folder).record.nodes == changed.record.nodes)
        #expect(try prepare("{\"rpcToken\": false, \"accounts\": 3, \(member)}").report == [])
        #expect(try prepare(nil).report == [])

        // Leaving the key out again is an edit too.
        let restored: String = Self.restrictions.contains(key) ? ", \"\(key)\": true" : ""
        #expect(try prepare("{\"rpcToken\": false, \"accounts\": 3\(restored)}").report == report)
        #expect(try first.record.nodes.map { try configuration(of: $0.name) } == before)
    }

    private static let restrictions: [String] = [
        "unlockAccounts", "allowFaultInjection", "development", "allowUnprotected",
    ]

    @Test(arguments: restrictions)
    func `lifts a restriction only if a manifest asks for that`(key: String) throws {
        _ = try prepare("{\"\(key)\": true}")
        let permissive: NodeConfiguration = try configuration(of: "cn1")
        _ = try prepare("{\"\(key)\": false}")
        let restricted: NodeConfiguration = try configuration(of: "cn1")
        #expect(restricted != permissive)
        for _ in 0..<2 {
            _ = try prepare("{}")
            #expect(try configuration(of: "cn1") == restricted)
        }
        _ = try prepare("{\"\(key)\": true}")
        #expect(try configuration(of: "cn1") == permissive)
    }

    @Test
    func `stays locked, and loses a permission, if the next manifest omits their keys`() throws {
        _ = try prepare("{\"unlockAccounts\": true, \"development\": true}") { $0.unlockAccounts = false }
        _ = try prepare("{\"allowFaultInjection\": false}")
        #expect(try configuration(of: "cn1").developmentAccounts == nil)
        #expect(try !configuration(of: "cn1").servesCheatCodes)
    }

    @Test(arguments: [
        ("\"council\": 7", "4 validators"), ("\"rangers\": 0", "2 rangers"), ("\"chainId\": 7", "chain id 1337"),
        ("\"gasLimit\": 30000000", "a gas limit of 60,000,000"),
        ("\"baseFeePerGas\": 0", "an initial base fee of 1,000,000,000 peb"),
        ("\"blockReward\": 1", "a block reward of 9.6 KLAY"),
        ("\"rewardSplit\": {\"proposer\": 100, \"pocFund\": 0, \"kirFund\": 0}", "a different reward split"),
        ("\"committeeSizeMax\": 4", "a maximum committee size of 22"), ("\"accounts\": 11", "10 development accounts"),
        ("\"accountBalance\": 5", "different balances in its development accounts"),
        (
            "\"mnemonic\": \"legal winner thank year wave sausage worth useful legal winner thank yellow\"",
            "accounts from a different mnemonic"
        ),
        (
            "\"alloc\": {\"0x0000000000000000000000000000000000000c0d\": 5}",
            "genesis accounts that differ from alloc"
        ),
    ])
    func `refuses what only a new chain can have, and says what it has`(member: String, difference: String) throws {
        let first = try prepare("{}").network
        let error = try #require(throws: TestnetError.self) { try prepare("{\(member)}") }
        #expect(error.description.contains("has \(difference): "), "\(error)")
        #expect(try LocalNetwork(folder).record.genesisHash == first.record.genesisHash)

        // One that was made so goes on, also where the same is written in another way, and refuses the way back.
        try FileManager.default.removeItem(atPath: folder.path)
        _ = try prepare("{\(member)}")
        #expect(try prepare("{ /* the same */ \(member), }").report == [])
        // A later manifest need not repeat a secret.
        if !member.contains("mnemonic") { #expect(throws: TestnetError.self) { try prepare("{}") } }
    }

    @Test(arguments: [
        ("{}", ChallengePolicy.fallback), ("{\"rangersChallenge\": \"fallback\"}", .fallback),
        ("{\"rangersChallenge\": true}", .immediately), ("{\"rangersChallenge\": false}", .never),
        ("{\"court\": false}", .never),
    ])
    func `funds its rangers if they challenge`(manifest: String, policy: ChallengePolicy) throws {
        let genesis = try prepare(manifest).network.genesis()
        let ranger = try configuration(of: "rn2")
        let address = try Provision.challengerAddress(of: NodeKeyFile.read(ranger.keyPath))
        #expect(ranger.rangersChallenge == policy)
        #expect(
            genesis.accounts.first { $0.address == address }?.balance == (policy == .never ? nil : UInt64(1_000).klay))
    }

    @Test
    func `does not get challengers if it was created before they were the default`() throws {
        _ = try prepare("{\"rangersChallenge\": false}")
        try SettingsFile.write(Bytes("{}".utf8), to: folder.manifestPath)
        _ = try prepare("{\"logLevel\": \"debug\"}")
        #expect(try configuration(of: "rn1").rangersChallenge == .never)
    }

    @Test
    func `tells the accounts of challengers from an alloc entry with the same balance`() throws {
        let entry = "\"0x0000000000000000000000000000000000000c0d\""
        _ = try prepare("{\"alloc\": {\(entry): \"1000 KLAY\"}}")
        _ = try prepare("{\"alloc\": {\(entry): {\"balance\": \"1000 KLAY\"}}, \"rangersChallenge\": false}")
        #expect(throws: TestnetError.self) { try prepare("{\"rangersChallenge\": true}") }
    }

    @Test
    func `takes options as it takes a manifest, and forgets neither`() throws {
        _ = try prepare("{\"blockTime\": \"2s\"}") { $0.unlockAccounts = false }
        #expect(try prepare("{\"blockTime\": \"2s\"}").report == [])
        #expect(try configuration(of: "rn2").developmentAccounts == nil)
        let (network, report) = try prepare(nil) { ($0.blockTime, $0.basePort) = (.milliseconds(250), 9_000) }
        #expect(report == ["changed in every node's configuration: basePort, blockTime"])
        #expect(network.record.nodes.map(\.rpc.port) == Array(9_000..<9_006))
        #expect(throws: TestnetError.self) { try prepare(nil) { $0.council = 7 } }
    }

    @Test
    func `that was made before manifests were kept, with any text for a mnemonic, goes on`() throws {
        _ = try prepare("{\"rpcToken\": false, \"accounts\": 3}")
        let path = folder.recordPath
        let old = try String(contentsOfFile: path, encoding: .utf8).replacing("test test", with: "best text")
        try SettingsFile.write(Bytes(old.utf8), to: path)
        try FileManager.default.removeItem(atPath: folder.manifestPath)
        let words = try LocalNetwork(folder).record.mnemonic
        #expect(try prepare("{\"rpcToken\": false, \"accounts\": 3, \"mnemonic\": \"\(words.revealed)\"}").report == [])
        #expect(try prepare(nil).network.record.mnemonic == words)
    }

    @Test
    func `follows its genesis file where somebody has edited that`() throws {
        let first = try prepare("{\"accounts\": 2}").network
        guard case .object(var members) = try JSONValue(file: folder.genesisPath),
            case .object(var alloc) = members["alloc"]
        else {
            Issue.record("no alloc")
            return
        }
        alloc["0x0000000000000000000000000000000000000c0d"] = [
            "balance": "0", "code": "0x00", "storage": ["0x0": "0x2a"],
        ]
        alloc[first.record.accounts[0].address.hex] = ["balance": "7"]
        members["alloc"] = .object(alloc)
        try SettingsFile.write(JSONValue.object(members).json(), to: folder.genesisPath)
        let hash = try GenesisFile(file: folder.genesisPath).genesis.hash
        let (network, report) = try prepare("{\"accounts\": 2}")
        #expect(report == ["\(folder.genesisPath) was edited: block 0 is now \(hash.hex)"])
        #expect(network.record.genesisHash == hash && hash != first.record.genesisHash)
        #expect(network.record.accounts[0].balance == 7)
        #expect(try temporary.text("net/.env").contains("GENESIS_HASH=\(hash.hex)"))

        try SettingsFile.write(Bytes("{ \"alloc\": }".utf8), to: folder.genesisPath)
        let error = try #require(throws: TestnetError.self) { try prepare(nil) }
        #expect(error.description.contains("genesis.json: line 1, column 12: expected a value"), "\(error)")
    }
}
