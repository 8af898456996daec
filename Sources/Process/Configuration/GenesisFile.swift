public import Chain
internal import Crypto
internal import EthJSON
public import JSON
internal import Primitives

/// A genesis as a JSON document.
///
///     {
///       "chainId": 1337,
///       "timestampMilliseconds": 1760000000000,
///       "gasLimit": 60000000,
///       "baseFeePerGas": "1000000000",
///       "rules": { "blockReward": "9600000000000000000", "pocFund": "0x…", "kirFund": "0x…", … },
///       "council": [ { "publicKey": "0x… (64 bytes)", "rewardAddress": "0x…" } ],
///       "alloc": { "0x…": { "balance": "10000000000000000000000" } }
///     }
///
/// Amounts are decimal digits or 0x quantities in strings. Keys under `rules` other than the two funds, and
/// `gasLimit` and `baseFeePerGas`, have the chain's defaults. `alloc` is that of geth's genesis files.
public struct GenesisFile: Sendable {
    public let genesis: Genesis

    /// A genesis can hold all accounts of a state file.
    private static let bytesMax: Int = 4 << 30
    /// From this size on, a file takes so long to parse and hash that it gets a summary, and a node reports its progress.
    package static let largeBytes: Int = 1 << 20
    /// How that report starts.
    package static let progressPrefix: String = "loading a genesis"

    public init(_ genesis: Genesis) {
        self.genesis = genesis
    }

    /// Parses and hashes the whole genesis in `file`. For a network's own file, use `GenesisSummary`.
    public init(file: String) throws(ConfigurationError) {
        try self.init(text: Self.text(of: file), file: file)
    }

    init(text: Bytes, file: String) throws(ConfigurationError) {
        genesis = try Self.parse(text, file: file, Self.genesis)
    }

    /// Reads a parsed document; `file` names it in errors.
    public init(document: JSONValue, file: String) throws(ConfigurationError) {
        genesis = try Self.genesis(UncheckedGenesis.format.load(document, file: file), file: file)
    }

    /// Takes everything but the accounts from `outline`, and parses those in `text` at their first use.
    ///
    /// - Precondition: `text` is a valid genesis file with this outline and state root.
    init(outline: JSONValue, stateRoot: Hash32, accountsIn text: Bytes, file: String) throws(ConfigurationError) {
        let fields: UncheckedGenesis = try UncheckedGenesis.format.load(outline, file: file)
        let read: Genesis = try fields.validated(file: file) { council throws(GenesisError) in
            try Genesis(
                rules: fields.rules, council: council, timestampMilliseconds: fields.timestampMilliseconds,
                gasLimit: fields.gasLimit, baseFeePerGas: fields.baseFeePerGas, stateRoot: stateRoot
            ) {
                do throws(ConfigurationError) { return try Self.parse(text, file: file, Self.accounts) } catch {
                    preconditionFailure("\(GenesisSummary.fileName) has the digest of an invalid file: \(error)")
                }
            }
        }
        genesis = Genesis(read, runID: fields.runID)
    }

    static func text(of file: String) throws(ConfigurationError) -> Bytes {
        try SettingsFile.read(file, bytesMax: bytesMax)
    }

    private static func parse<Value>(
        _ text: Bytes, file: String, _ make: (UncheckedGenesis, String) throws(ConfigurationError) -> Value
    ) throws(ConfigurationError) -> Value {
        // After an error the file is read as a whole, so that the message has the right line.
        if let (accounts, rest) = AllocationLines.read(text),
            var fields = try? UncheckedGenesis.format.load(
                JSONValue(settings: rest, file: file, limits: .state), file: file)
        {
            fields.alloc = accounts + fields.alloc
            if let found = try? make(fields, file) { return found }
        }
        let document: JSONValue = try .init(settings: text, file: file, limits: .state)
        do throws(ConfigurationError) {
            return try make(UncheckedGenesis.format.load(document, file: file), file)
        } catch {
            throw error.placed { JSONParser.place(of: $0, in: text) }
        }
    }

    private static func genesis(_ fields: UncheckedGenesis, file: String) throws(ConfigurationError) -> Genesis {
        let read: Genesis = try fields.validated(file: file) { council throws(GenesisError) in
            try Genesis(
                rules: fields.rules, council: council, timestampMilliseconds: fields.timestampMilliseconds,
                gasLimit: fields.gasLimit, baseFeePerGas: fields.baseFeePerGas, accounts: fields.alloc)
        }
        return Genesis(read, runID: fields.runID)
    }

    private static func accounts(_ fields: UncheckedGenesis, file: String) throws(ConfigurationError)
        -> [GenesisAccount]
    {
        try fields.validated(file: file) { council throws(GenesisError) in
            try Genesis.allAccounts(given: fields.alloc, fields.rules, council)
        }
    }

    /// The content of the file, which `GenesisSummary` writes.
    var text: Bytes {
        guard genesis.start.stateFile != nil, var others = outline.object else { return json.json(pretty: true) }
        others["alloc"] = nil
        let rest: Bytes = JSONValue.object(others).json(pretty: true)
        return AllocationLines.text(of: genesis.writtenAccounts, followedBy: rest)
    }

    /// The document with an empty `alloc`.
    var outline: JSONValue { json(with: []) }

    /// The document that `init(document:file:)` reads.
    public var json: JSONValue { json(with: genesis.writtenAccounts) }

    private func json(with accounts: [GenesisAccount]) -> JSONValue {
        UncheckedGenesis(
            chainID: genesis.rules.chainID, timestampMilliseconds: genesis.timestampMilliseconds,
            gasLimit: genesis.gasLimit, baseFeePerGas: genesis.baseFeePerGas, rules: genesis.rules,
            council: genesis.council.members, alloc: accounts, runID: genesis.runID
        ).json
    }
}

extension Genesis {
    /// Those that do not follow from the rules.
    fileprivate var writtenAccounts: [GenesisAccount] {
        let implied = Set(Genesis.accounts(impliedBy: rules, council).map(\.address))
        return accounts.filter {
            !implied.contains($0.address) || ($0.address == SystemAddress.accountKeys && !$0.storage.isEmpty)
        }
    }
}

/// The content of the file before it is validated. A `Genesis` is always valid, so it cannot be read field by field.
private struct UncheckedGenesis: JSONDocument {
    var chainID: UInt64 = 0
    var timestampMilliseconds: UInt64 = 0
    var gasLimit: Gas = 60_000_000
    var baseFeePerGas: UInt256 = TestnetManifest.defaultBaseFee
    var rules: ChainRules = .defaults
    var council: [CouncilMember] = []
    var alloc: [GenesisAccount] = []
    var runID: Hash32?

    static let format: JSONFormat<UncheckedGenesis> = .settings("GenesisFile", blank: .init()) { fields in
        fields.required("council", \.council, .array(member, max: Council.memberMax))
        fields.required("chainId", \.chainID, .integer(in: 1...Transaction.chainIDMax))
        fields.required("rules", \.rules, .chainRules)
        fields.required("alloc", \.alloc, .allocation())
        fields.required("timestampMilliseconds", \.timestampMilliseconds, .unsigned)
        fields.defaulted("gasLimit", \.gasLimit, .unsigned)
        fields.defaulted("baseFeePerGas", \.baseFeePerGas, .amount)
        fields.optional("runId", \.runID, .hash)
        fields.check { file, _ in file.rules.chainID = file.chainID }
    }

    /// Validates the council, and reports an error of `make` as one of `file`.
    func validated<Value>(file: String, _ make: (Council) throws(GenesisError) -> Value) throws(ConfigurationError)
        -> Value
    {
        let valid: Council
        do throws(CouncilError) {
            valid = try Council(council)
        } catch {
            throw .wrong(file: file, keyPath: "council", expected: "a valid council", found: "\(error)")
        }
        do throws(GenesisError) {
            return try make(valid)
        } catch {
            throw .wrong(file: file, keyPath: "", expected: "a valid genesis", found: "\(error)")
        }
    }

    private struct MemberFields {
        var publicKey: NodePublicKey?
        var rewardAddress: Address = .zero
    }

    private static let member: JSONFormat<CouncilMember> = JSONFormat<MemberFields>.settings(
        "GenesisValidator", blank: .init()
    ) { fields in
        fields.required("publicKey", \.publicKey, .optional(.nodePublicKey))
        fields.required("rewardAddress", \.rewardAddress, .lowercaseAddress)
    }.map { member in
        guard let key = member.publicKey else { preconditionFailure("the public key is a required field") }
        return CouncilMember(publicKey: key, rewardAddress: member.rewardAddress)
    } back: {
        MemberFields(publicKey: $0.publicKey, rewardAddress: $0.rewardAddress)
    }
}
