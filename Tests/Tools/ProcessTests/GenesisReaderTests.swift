import Chain
import ClientProfiles
import Configuration
import Fixtures
import Foundation
import Primitives
import Testing

struct `The genesis file of another client` {
    private static let account: String = String(repeating: "a1", count: 20)

    /// The accounts that `anvil --init` and `import` find. Nil if the file is refused.
    private func accounts(in text: String) throws -> [[GenesisAccount]?] {
        let folder: TemporaryFolder = try .init()
        defer { withExtendedLifetime(folder) {} }
        return accounts(inFile: try folder.write(text, to: "genesis.json"))
    }

    private func accounts(inFile file: String) -> [[GenesisAccount]?] {
        var manifest: TestnetManifest = .init()
        let isApplied: Bool = (try? GenesisDocument(file: file).apply(to: &manifest)) != nil
        return [isApplied ? manifest.alloc : nil, try? EthereumGenesis(file: file).accounts]
    }

    @Test(arguments: [
        #"{"config": {"chainId": 7}, "baseFeePerGas": null, "number": null, "alloc": {"\#(account)": {"balance": "0x2a", "code": null}}}"#,
        #"{"config": {"chainID": 7, "qbft": {}, "zeroBaseFee": true}, "alloc": {"a1": {"balance": "42", "privateKey": "01", "comment": ""}}}"#,
        #"{"config": {"chainId": "0x7", "isQuorum": true}, "alloc": {"0x\#(account)": {"balance": 4.2e1, "nonce": "0x1", "storage": {"01": "ff"}}}}"#,
    ])
    func `gives anvil and import the same accounts`(text: String) throws {
        let found: [[GenesisAccount]?] = try accounts(in: text)
        #expect(found[0] == found[1] && found[0]?.map(\.balance) == [42])
    }

    @Test(.enabled(if: Fixtures.include("../clients")))
    func `gives both the same accounts if it is a public or a recorded one`() throws {
        let shared: String = Fixtures.path + "/../"
        func files(in folder: String, _ suffix: String = "/genesis.json") throws -> [String] {
            try FileManager.default.contentsOfDirectory(atPath: shared + folder).map {
                "\(shared)\(folder)/\($0)\(suffix)"
            }
        }
        let all: [String] =
            try files(in: "fixtures/rpc") + files(in: "clients/networks") + files(in: "clients/genesis", "")
        var acceptedCount: Int = 0
        // `import` has another reader for Kaia, whose accounts may have keys.
        for file in all where (try? GenesisDocument(file: file))?.kaiaEvidence(servedBy: []) == nil {
            let found: [[GenesisAccount]?] = accounts(inFile: file)
            #expect(found[0] == found[1], "\(file)")
            if found[0] != nil { acceptedCount += 1 }
        }
        #expect(acceptedCount > 50)
    }

    @Test(arguments: [
        "{}", #"{"config": {"chainId": 7}, "alloc": {"a1": {"balance": "1"}}}"#,
        #"{"config": {"chainId": 7}, "alloc": {"\#(account)": "5 KLAY"}}"#,
        #"{"config": {"chainId": 7, "londonBlock": "soon"}, "alloc": {}}"#,
        #"{"config": {"chainId": 7}, "extraData": "text", "alloc": {}}"#,
    ])
    func `is refused by both if it is invalid`(text: String) throws { #expect(try accounts(in: text) == [nil, nil]) }
}
