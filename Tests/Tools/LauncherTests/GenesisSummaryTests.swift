import Chain
import Configuration
import Crypto
import Fixtures
import JSON
import Primitives
import Testing

struct GenesisSummaryTests {
    private let folder: TemporaryFolder
    private let genesis: Genesis
    private var file: String { "\(folder.path)/genesis.json" }
    private var summary: String { "\(folder.path)/\(GenesisSummary.fileName)" }

    init() throws {
        (folder, genesis) = (try TemporaryFolder(), try Self.genesis(codeBytes: GenesisFile.largeBytes / 2))
        try GenesisSummary.write(genesis, to: file)
    }

    private static func genesis(codeBytes: Int) throws -> Genesis {
        let member: CouncilMember = .init(publicKey: NodeKey().publicKey, rewardAddress: address(1))
        let contracts: [GenesisAccount] = (0..<32).map {
            GenesisAccount(
                address: address(100 - $0), balance: 1_234_567, code: Bytes(repeating: 0, count: codeBytes / 32))
        }
        return try Genesis(
            rules: ChainRules(chainID: 1337, pocFund: address(2), kirFund: address(3)), council: Council([member]),
            timestampMilliseconds: 1_760_000_000_123, accounts: contracts)
    }

    private static func address(_ byte: UInt8) -> Address { Address(Bytes(repeating: byte, count: 20)) }

    private func replace(_ old: String, with new: String, in path: String) throws {
        let text: String = String(decoding: try SettingsFile.read(path), as: UTF8.self)
        let range: Range<String.Index> = try #require(text.firstRange(of: old))
        try SettingsFile.write(Bytes((text[..<range.lowerBound] + new + text[range.upperBound...]).utf8), to: path)
    }

    @Test func `a summarized genesis keeps its accounts when the file changes later`() throws {
        let read: Genesis = try GenesisSummary.genesis(in: file)
        try SettingsFile.remove(file)
        #expect(read.hash == genesis.hash && read.accounts == genesis.accounts && read.rlp == genesis.rlp)
    }

    @Test func `a file with the summary's digest is not parsed`() throws {
        let (old, garbage): (Bytes, Bytes) = (
            try SettingsFile.read(file), Bytes(repeating: 0, count: GenesisFile.largeBytes)
        )
        try SettingsFile.write(garbage, to: file)
        try replace(sha256(old).hex, with: sha256(garbage).hex, in: summary)
        #expect(try GenesisSummary.genesis(in: file).hash == genesis.hash)
        #expect(throws: ConfigurationError.self) { try GenesisFile(file: file) }
    }

    @Test func `the rules of a known hash need no genesis file`() throws {
        try SettingsFile.remove(file)
        #expect(GenesisSummary.rules(of: genesis.hash, besides: file) == genesis.rules)
        #expect(GenesisSummary.rules(of: .zero, besides: file) == nil)
    }

    @Test func `an edit that keeps the size is noticed`() throws {
        try replace(Self.address(100).hex, with: Self.address(101).hex, in: file)
        let edited: Hash32 = try GenesisFile(file: file).genesis.hash
        #expect(edited != genesis.hash)
        #expect(try GenesisSummary.genesis(in: file).hash == edited)
        #expect(try GenesisSummary.refresh(for: file).hash == edited)
        #expect(GenesisSummary.rules(of: edited, besides: file) != nil)
    }

    @Test func `a damaged summary is ignored and written again`() throws {
        let intact: Bytes = try SettingsFile.read(summary)
        let damages: [(String, String)] = [
            ("{", ""), ("1337", "1338"), ("1760000000123", "1760000000124"), (Release.version, "0.0.1"),
            (genesis.block().header.stateRoot.hex, Hash32.zero.hex), (genesis.hash.hex, Hash32.zero.hex),
            (Self.address(1).hex, Self.address(9).hex), (Self.address(2).hex, Self.address(9).hex),
        ]
        for (old, new) in damages {
            try replace(old, with: new, in: summary)
            #expect(GenesisSummary.rules(of: genesis.hash, besides: file) == nil, "\(old)")
            #expect(try GenesisSummary.refresh(for: file).hash == genesis.hash)
            #expect(try SettingsFile.read(summary) == intact)
        }
    }

    @Test func `a small genesis has no summary`() throws {
        try GenesisSummary.write(Self.genesis(codeBytes: 32), to: file)
        #expect(throws: ConfigurationError.self) { try SettingsFile.read(summary) }
    }
}
