import ClientProfiles
import EthereumChain
import Fixtures
import Primitives
import Seals
import Testing

/// The genesis files of permissioned networks, as the clients' manuals write them.
struct NetworkGenesisTests {
    private static let one = "0x1111111111111111111111111111111111111111"
    private static let two = "0x2222222222222222222222222222222222222222"

    private func genesis(_ config: String) throws -> EthereumGenesis {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        let file = try folder.write(
            "{\"config\": {\"chainId\": 1337, \"berlinBlock\": 0, \(config)}, \"gasLimit\": \"0x1c9c380\"}",
            to: "genesis.json")
        return try EthereumGenesis(file: file)
    }

    @Test(arguments: [
        ("\"qbft\": {\"epochlength\": 30000, \"blockperiodseconds\": 5}", SealFormat.qbft),
        ("\"QBFT\": {\"epochLength\": 30000, \"blockPeriodSeconds\": 5}", .qbft),
        ("\"ibft2\": {\"epochlength\": 30000, \"blockperiodseconds\": 5}", .ibft2),
        ("\"istanbul\": {\"epoch\": 30000, \"policy\": 0}, \"isQuorum\": true", .istanbul),
        ("\"ibft\": {\"epochlength\": 30000, \"blockperiodseconds\": 5}", .istanbul),
        ("\"clique\": {\"period\": 5, \"epoch\": 30000}", .clique),
        ("\"clique\": {\"blockperiodseconds\": 5, \"epochlength\": 30000}", .clique),
        ("\"transitions\": [{\"block\": 0, \"algorithm\": \"qbft\", \"blockperiodseconds\": 5}]", .qbft),
    ])
    func `each client's way to say how blocks are sealed is understood`(config: String, format: SealFormat) throws {
        let seals = try #require(try genesis(config).seals)
        #expect(seals.format[1] == format && seals.epochLength[1] == 30_000)
        #expect(seals.blockPeriod[1] == (format == .istanbul && !config.contains("ibft") ? 0 : 5))
    }

    @Test func `a genesis without validators has nobody's seals`() throws {
        let genesis = try genesis("\"londonBlock\": 0")
        #expect(genesis.seals == nil && genesis.rules.permissioned == nil)
    }

    @Test func `where one proposes as long as it works, nobody misses a turn`() throws {
        #expect(try genesis("\"istanbul\": {\"policy\": 1}").seals?.takesTurns == false)
        #expect(try genesis("\"istanbul\": {\"policy\": 0}").seals?.takesTurns == true)
    }

    @Test func `a network moves from one format to another`() throws {
        let seals = try #require(
            try genesis("\"ibft2\": {\"blockperiodseconds\": 2}, \"qbft\": {\"startblock\": 100}").seals)
        #expect(seals.format[99] == .ibft2 && seals.format[100] == .qbft && seals.blockPeriod[99] == 2)
        // A section does not inherit from the one before it.
        #expect(seals.blockPeriod[100] == 1)
    }

    @Test func `what operators agree on later holds from its block on`() throws {
        let genesis = try genesis(
            """
            "zeroBaseFee": true, "contractSizeLimit": 50000,
            "qbft": {"blockperiodseconds": 5, "blockreward": "0x5", "validatorcontractaddress": "\(Self.one)"},
            "transitions": {"qbft": [
                {"block": 10, "validatorselectionmode": "blockheader", "validators": ["\(Self.one)", "\(Self.two)"]},
                {"block": 20, "blockreward": "7", "miningbeneficiary": "\(Self.two)", "blockperiodseconds": 1}
            ]}
            """)
        let (seals, rules) = (try #require(genesis.seals), try #require(genesis.rules.permissioned))
        let (one, two) = (try Address(hex: Self.one), try Address(hex: Self.two))
        #expect(seals.contract[9] == one && seals.contract[10] == .some(nil))
        #expect(seals.overrides == [10: [one, two]] && seals.blockPeriod[20] == 1)
        #expect(rules[9].blockReward == 5 && rules[20].blockReward == 7)
        #expect(rules[19].beneficiary == nil && rules[20].beneficiary == two)
        #expect(rules[0].baseFee == .fixed(0) && rules[0].codeBytesMax == 50_000)
    }

    @Test(arguments: [
        ("\"transitions\": [{\"block\": 0, \"algorithm\": \"raft\"}]", "algorithm"),
        ("\"transitions\": [{\"algorithm\": \"qbft\"}]", "block"),
        ("\"qbft\": {\"validatorcontractaddress\": \"0x12\"}", "qbft.validatorcontractaddress"),
        ("\"isQuorum\": true, \"qbft\": {\"validatorselectionmode\": \"dice\"}", "qbft.validatorselectionmode"),
    ])
    func `what cannot be is refused by its name`(config: String, name: String) throws {
        let problem = try #require(throws: ImportProblem.self) { try genesis(config) }
        #expect("\(problem)".contains(name) && "\(problem)".contains("line 1, column "), "\(problem)")
    }

    @Test func `a genesis may have comments, and a syntax error is located`() throws {
        let commented = try genesis("// the validators\n\"qbft\": {} /* defaults */,")
        #expect(commented.seals?.format[1] == .qbft)
        let problem = try #require(throws: ImportProblem.self) { try genesis("\n\n  \"qbft\" {}") }
        #expect("\(problem)".contains("line 3, column 10"), "\(problem)")
    }
}
