import Chain
import ClientProfiles
import Configuration
import Fixtures
import Primitives
import Testing

struct `The genesis file of another client` {
    private static let account: String = String(repeating: "a1", count: 20)

    /// The accounts that `anvil --init` and `import` find. Nil if the file is refused.
    private func accounts(in text: String) throws -> [[GenesisAccount]?] {
        let folder: TemporaryFolder = try .init()
        defer { withExtendedLifetime(folder) {} }
        let file: String = try folder.write(text, to: "genesis.json")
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

    @Test(arguments: [
        "{}", #"{"config": {"chainId": 7}, "alloc": {"a1": {"balance": "1"}}}"#,
        #"{"config": {"chainId": 7}, "alloc": {"\#(account)": "5 KLAY"}}"#,
    ])
    func `is refused by both if it is invalid`(text: String) throws { #expect(try accounts(in: text) == [nil, nil]) }
}
