public import Chain
internal import Crypto
internal import EthJSON
public import JSON
internal import Primitives
internal import Synchronization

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
    /// From this size on, a file takes so long to read and hash that a process does it once, and reports its progress.
    package static let largeBytes: Int = 1 << 20
    /// How that report starts.
    package static let progressPrefix: String = "loading a genesis"
    private static let lastLarge: Mutex<(version: FileVersion, genesis: Genesis)?> = .init(nil)

    public init(_ genesis: Genesis) {
        self.genesis = genesis
    }

    /// Reads the genesis in `file`.
    public init(file: String) throws(ConfigurationError) {
        if let known = Self.lastLarge.withLock({ $0 }), known.version == FileVersion(of: file) {
            self.init(known.genesis)
            return
        }
        let version: FileVersion? = FileVersion(of: file)
        let text: Bytes = try SettingsFile.read(file, bytesMax: Self.bytesMax)
        // After an error the file is read as a whole, so that the message has the right line.
        if let (accounts, rest) = AllocationLines.read(text),
            let found = try? Self(
                document: JSONValue(settings: rest, file: file, limits: .state), adding: accounts, file: file)
        {
            self = found
        } else {
            let document: JSONValue = try .init(settings: text, file: file, limits: .state)
            do { self = try Self(document: document, file: file) } catch {
                throw error.placed { JSONParser.place(of: $0, in: text) }
            }
        }
        remember(as: version)
    }

    private func remember(as version: FileVersion?) {
        Self.lastLarge.withLock { $0 = version.flatMap { $0.size >= Self.largeBytes ? ($0, genesis) : nil } }
    }

    /// Reads a parsed document; `file` names it in errors.
    public init(document: JSONValue, file: String) throws(ConfigurationError) {
        try self.init(document: document, adding: [], file: file)
    }

    private init(document: JSONValue, adding accounts: [GenesisAccount], file: String) throws(ConfigurationError) {
        let fields: UncheckedGenesis = try UncheckedGenesis.format.load(document, file: file)
        let council: Council
        do throws(CouncilError) {
            council = try Council(fields.council)
        } catch {
            throw .wrong(file: file, keyPath: "council", expected: "a valid council", found: "\(error)")
        }
        do throws(GenesisError) {
            genesis = try Genesis(
                rules: fields.rules, council: council, timestampMilliseconds: fields.timestampMilliseconds,
                gasLimit: fields.gasLimit, baseFeePerGas: fields.baseFeePerGas, accounts: accounts + fields.alloc)
        } catch {
            throw .wrong(file: file, keyPath: "", expected: "a valid genesis", found: "\(error)")
        }
    }

    public func write(to file: String) throws(ConfigurationError) {
        guard genesis.start.stateFile != nil, var others = json(with: []).object else {
            return try SettingsFile.write(json.json(pretty: true), to: file)
        }
        others["alloc"] = nil
        let rest: Bytes = JSONValue.object(others).json(pretty: true)
        try SettingsFile.write(AllocationLines.text(of: genesis.writtenAccounts, followedBy: rest), to: file)
        remember(as: FileVersion(of: file))
    }

    /// The document that `init(document:file:)` reads.
    public var json: JSONValue { json(with: genesis.writtenAccounts) }

    private func json(with accounts: [GenesisAccount]) -> JSONValue {
        UncheckedGenesis(
            chainID: genesis.rules.chainID, timestampMilliseconds: genesis.timestampMilliseconds,
            gasLimit: genesis.gasLimit, baseFeePerGas: genesis.baseFeePerGas, rules: genesis.rules,
            council: genesis.council.members, alloc: accounts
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

    static let format: JSONFormat<UncheckedGenesis> = .settings("GenesisFile", blank: .init()) { fields in
        fields.required("council", \.council, .array(member, max: Council.memberMax))
        fields.required("chainId", \.chainID, .integer(in: 1...Transaction.chainIDMax))
        fields.required("rules", \.rules, .chainRules)
        fields.required("alloc", \.alloc, .allocation())
        fields.required("timestampMilliseconds", \.timestampMilliseconds, .unsigned)
        fields.defaulted("gasLimit", \.gasLimit, .unsigned)
        fields.defaulted("baseFeePerGas", \.baseFeePerGas, .amount)
        fields.check { file, _ in file.rules.chainID = file.chainID }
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
