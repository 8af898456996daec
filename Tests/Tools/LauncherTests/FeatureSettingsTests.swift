import Chain
import Configuration
import Crypto
import EVM
import Fixtures
import JSON
import NativeCalls
import Primitives
import Testing

@testable import Launcher

struct `The features of a manifest` {
    private static let account = GenesisAccount.native(Address(truncating: 0x4f0))

    init() {
        let feature = ChainFeature(
            name: "ledger", versions: 1...2, accounts: { _ in [Self.account] }, contracts: { _ in [] })
        InstalledFeatures.install([feature])
    }

    private func manifest(_ features: JSONValue) throws -> TestnetManifest {
        try TestnetManifest(document: ["features": features], file: "m.json")
    }

    private func genesis(_ manifest: TestnetManifest) throws -> Genesis {
        let folder = try TemporaryFolder()
        let place = NetworkFolder("\(folder.path)/net")
        let record = try Provision(manifest, in: place).write(timestampMilliseconds: 1_760_000_000_000)
        let genesis = try GenesisFile(file: "\(folder.path)/net/genesis.json").genesis
        #expect(genesis.hash == record.genesisHash)
        return genesis
    }

    @Test(
        arguments: [
            true, ["version": 2], ["parameters": "0x010203"],
            ["version": 1, "parameters": ["window": 60, "bond": "5 KLAY"]],
        ] as [JSONValue])
    func `reach the genesis file with their accounts`(setting: JSONValue) throws {
        let manifest = try manifest(["ledger": setting])
        let genesis = try genesis(manifest)
        #expect(genesis.rules.version == 11 && genesis.rules.features.withoutAmendments == manifest.features)
        #expect(genesis.accounts.contains(Self.account))
    }

    @Test func `leave only the recovery key in the rules if none is enabled`() throws {
        var settings: [String: JSONValue] = ["ledger": false]
        for amendment in ChainFeature.amendments { settings[amendment.name] = false }
        #expect(try genesis(manifest(.object(settings))).rules.features.map(\.name) == [FeatureEntry.recoveryKeyName])
    }

    @Test func `have named parameters`() throws {
        let entry = try #require(manifest(["ledger": ["parameters": ["window": 60]]]).features.first)
        #expect(FeatureParameters(bytes: entry.parameters)?["window"] == 60)
    }

    @Test(
        arguments: [
            (["legder": true], "this program does not have the feature legder"),
            (["ledger": ["version": 3]], "does not have version 3 of the feature ledger"),
            (["court": true], "court is built in"), (["two words": true], "expected a feature name"),
            (["ledger": 1], "features.ledger: expected true, false, or an object"),
            (["ledger": ["parameters": ["A": 1]]], "features.ledger.parameters: expected a name"),
        ] as [(JSONValue, String)])
    func `are checked when it is read`(features: JSONValue, message: String) {
        let error = #expect(throws: ConfigurationError.self) { try manifest(features) }
        #expect(error?.description.contains(message) == true)
    }
}
