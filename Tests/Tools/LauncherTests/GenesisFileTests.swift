import Chain
import Configuration
import Crypto
import EthJSON
import Fixtures
import JSON
import Primitives
import Testing

struct `A genesis file` {
    private static let keys = (0..<4).map { _ in NodeKey() }

    private static func genesis() throws -> Genesis {
        let members = keys.map { key in
            CouncilMember(publicKey: key.publicKey, rewardAddress: Address(lastBytesOf: keccak256(key.publicKey.bytes)))
        }
        let rules = ChainRules(
            chainID: 1337, pocFund: Address(Bytes(repeating: 1, count: 20)),
            kirFund: Address(Bytes(repeating: 2, count: 20)))
        return try Genesis(
            rules: rules, council: Council(members), timestampMilliseconds: 1_760_000_000_123,
            accounts: [
                GenesisAccount(address: Address(Bytes(repeating: 3, count: 20)), balance: 10),
                GenesisAccount(
                    address: Address(Bytes(repeating: 4, count: 20)), nonce: 1, balance: UInt256.max, code: [0x60, 0],
                    storage: [GenesisAccount.StorageSlot(slot: 1, value: 2)]),
            ])
    }

    @Test
    func `with one account per line is the same chain after any edit of its layout`() throws {
        let (genesis, folder): (Genesis, TemporaryFolder) = (try Self.genesis(), try TemporaryFolder())
        var others: JSONObject = try #require(GenesisFile(genesis).json.object)
        others["alloc"] = nil
        let bytes: Bytes = AllocationLines.text(of: genesis.accounts, followedBy: JSONValue.object(others).json())
        #expect(AllocationLines.read(bytes)?.accounts == genesis.accounts)
        let text: String = String(decoding: bytes, as: UTF8.self)
        for edited in [text, "\u{feff}" + text, text.split(separator: "\n").joined(separator: "\r\n")] {
            #expect(try GenesisFile(file: folder.write(edited, to: "g.json")).genesis.hash == genesis.hash)
        }
        for length in stride(from: 0, to: bytes.count, by: 97) {
            let file: String = try folder.write(String(text.prefix(length)), to: "g.json")
            #expect(throws: ConfigurationError.self) { try GenesisFile(file: file) }
        }
    }

    @Test
    func `reads back as the same chain`() throws {
        let genesis = try Self.genesis()
        let read = try GenesisFile(document: GenesisFile(genesis).json, file: "g.json").genesis
        #expect(read.hash == genesis.hash)
        #expect(read.rules == genesis.rules)
        #expect(read.accounts == genesis.accounts)
    }

    /// The same account as tools and people write it.
    @Test(arguments: [
        #"{"0x00000000000000000000000000000000000000AB": {"balance": "0x3635c9adc5dea00000", "nonce": "0x2", "#
            + #""code": "0x5F54", "storage": {"0x0A": "0x2a"}}}"#,
        #"{"00000000000000000000000000000000000000AB": {"balance": 1000000000000000000000, "nonce": 2, "code": "5f54", "#
            + #""storage": {"0x000000000000000000000000000000000000000000000000000000000000000a": 42}}}"#,
        #"{"0X00000000000000000000000000000000000000ab": {"balance": "1000000000000000000000", "nonce": "2", "#
            + #""code": "0x5f54", "storage": {"000000000000000000000000000000000000000000000000000000000000000A": "#
            + #""000000000000000000000000000000000000000000000000000000000000002a", "7": "0"}}}"#,
    ])
    func `takes accounts as geth writes them, and as people do`(alloc: String) throws {
        let folder = try TemporaryFolder()
        let read = try JSONValue(file: folder.write(alloc, to: "alloc.json"))
        let genesis = try GenesisFile(document: Self.document(setting: "alloc", to: read), file: "g.json").genesis
        let address = try Address(hex: "0x00000000000000000000000000000000000000ab")
        #expect(
            genesis.accounts.first { $0.address == address }
                == GenesisAccount(
                    address: address, nonce: 2, balance: 1_000 * 1_000_000_000_000_000_000, code: [0x5f, 0x54],
                    storage: [GenesisAccount.StorageSlot(slot: 10, value: 42)]))
    }

    @Test
    func `names the fixed base fee only where there is one, so that older programs read the others`() throws {
        var rules = try Self.genesis().rules
        for isFixed in [false, true] {
            rules.hasFixedBaseFee = isFixed
            let genesis = try Genesis(
                rules: rules, council: Self.genesis().council, timestampMilliseconds: 1, baseFeePerGas: 0, accounts: [])
            let document = GenesisFile(genesis).json
            #expect(document["rules"]?["fixedBaseFee"] == (isFixed ? true : nil))
            #expect(try GenesisFile(document: document, file: "g.json").genesis.hash == genesis.hash)
        }
    }

    private static func document(setting key: String, to value: JSONValue?) throws -> JSONValue {
        guard case .object(var members) = GenesisFile(try genesis()).json else { return .null }
        members[key] = value
        return .object(members)
    }

    @Test(
        arguments: [
            ("council", [["publicKey": "0x00", "rewardAddress": "0x00"]], "council[0].publicKey: expected a P-256"),
            ("council", [], "council: expected a valid council, found a council needs at least one member"),
            (
                "alloc", ["0x0000000000000000000000000000000000000009": ["balance": "ten"]],
                "9.balance: expected an amount"
            ),
            ("alloc", ["0x0000000000000000000000000000000000000009": [:]], "9.balance is missing"),
            ("alloc", ["nine": ["balance": "1"]], "alloc.nine: expected an address as the key"),
            (
                "alloc",
                ["0x00000000000000000000000000000000000000ab": "1", "00000000000000000000000000000000000000AB": "1"],
                "expected unique addresses"
            ),
            (
                "alloc", ["0x0000000000000000000000000000000000000009": ["nonce": 1, "storage": ["10": "1"]]],
                "storage.10: expected a storage slot as the key: 0x"
            ),
            (
                "alloc",
                ["0x0000000000000000000000000000000000000009": ["nonce": 1, "storage": ["0x1": "1", "0x01": "1"]]],
                "expected unique storage slots"
            ),
            (
                "alloc", ["0x0000000000000000000000000000000000000009": ["balance": "0"]],
                "it needs a nonce, a balance or code"
            ),
            ("chainId", 0, "chainId: expected an integer from 1"),
            ("gasLimit", 1, "the gas limit must be at least 5,000"),
            ("rules", ["kirFund": "0x0000000000000000000000000000000000000009"], "rules.pocFund is missing"),
            ("difficulty", 1, "unknown key difficulty"),
        ] as [(String, JSONValue, String)])
    func `names what is wrong in it`(key: String, value: JSONValue, message: String) throws {
        let document = try Self.document(setting: key, to: value)
        let error = try #require(throws: ConfigurationError.self) {
            try GenesisFile(document: document, file: "g.json")
        }
        #expect(error.description.hasPrefix("g.json: "))
        #expect(error.description.contains(message), "\(error.description)")
    }

    @Test(arguments: ["chainId", "timestampMilliseconds", "rules", "council", "alloc"])
    func `names what is missing in it`(key: String) throws {
        let document = try Self.document(setting: key, to: nil)
        let error = try #require(throws: ConfigurationError.self) {
            try GenesisFile(document: document, file: "g.json")
        }
        #expect(error.description.contains(key))
    }
}
