public import Chain
import Crypto
import JSON
import Primitives
import Validation

/// Reads all accounts after some block: an object by address, or what `geth dump` and `debug_dumpBlock` print.
public enum StateDump {
    /// - Throws: Also if the accounts do not add up to the state root that the dump names.
    public static func accounts(in file: String) throws(ImportProblem) -> [GenesisAccount] {
        let text = withoutPreamble(try ImportedFile.text(of: file, limit: ImportLimits.documentBytesMax))
        let source: ImportedJSON = try .init(text, file: file)
        do { return try accounts(in: source.objects) } catch { throw source.problem(error) }
    }

    private static func accounts(in documents: [JSONReader]) throws(JSONMismatch) -> [GenesisAccount] {
        let top = documents[0].section("result") ?? documents[0]
        let entries: [(Address, JSONReader)]
        if let listed = try top.object("accounts") {
            guard !top.has("next") else { throw top.invalid("next", "the state has more accounts than this file") }
            entries = try self.entries(of: listed)
        } else if top.has("root") || documents.count > 1 {
            // One account per line, after a line with the root.
            entries = try documents.filter { $0.has("balance") }.map { line throws(JSONMismatch) in
                (try address(of: line), line)
            }
        } else {
            return try top.accounts()
        }
        guard let expected = hash(in: top, "root") else { return try accounts(of: entries, storageInRLP: false) }
        // Old versions of geth print storage values as the trie has them, in RLP. The root shows which form this is.
        for isRLP in [false, true] {
            if let accounts = try? accounts(of: entries, storageInRLP: isRLP), stateRoot(of: accounts) == expected {
                return accounts
            }
        }
        let found = stateRoot(of: try accounts(of: entries, storageInRLP: false))
        throw top.invalid(
            "root",
            "the accounts in this file give the state root \(found), so the dump is incomplete: make it without "
                + "--nostorage, --start or --limit, on a node that has stored preimages (--cache.preimages)")
    }

    /// geth 1.9 prints `false ` before the JSON, and with `--incompletes` a warning before that. Blanks keep the lines
    /// and columns of errors right.
    private static func withoutPreamble(_ text: Bytes) -> Bytes {
        guard let start = text.firstIndex(of: UInt8(ascii: "{")),
            ["false ", "true "].contains(where: { text[..<start].suffix($0.utf8.count).elementsEqual($0.utf8) })
        else { return text }
        return text[..<start].map { $0 == UInt8(ascii: "\n") ? $0 : UInt8(ascii: " ") } + text[start...]
    }

    private static let missingPreimage =
        "the dump does not have this account's address: make it on a node that has stored preimages (--cache.preimages)"

    private static func entries(of listed: JSONReader) throws(JSONMismatch) -> [(Address, JSONReader)] {
        try listed.members.map { member throws(JSONMismatch) in
            guard let address = try? Address(hex: HexText.prefixed(member.name)) else {
                throw listed.invalid(
                    member.name, member.name.hasPrefix("pre(") ? missingPreimage : "expected an address")
            }
            return (address, try listed.object(of: member))
        }
    }

    /// geth omits the address of the zero account as well as one whose preimage it lacks; the key tells them apart.
    private static func address(of line: JSONReader) throws(JSONMismatch) -> Address {
        if let address = try line.optional("address", .hexAddress) { return address }
        guard try line.optional("key", .hexHash).map({ $0 == keccak256(Address.zero.bytes) }) != false else {
            throw line.invalid("key", missingPreimage)
        }
        return .zero
    }

    private static func accounts(
        of entries: [(Address, JSONReader)], storageInRLP: Bool
    ) throws(JSONMismatch) -> [GenesisAccount] {
        var accounts: [Address: GenesisAccount] = [:]
        for (address, fields) in entries {
            guard accounts[address] == nil else { throw fields.invalid("address", "\(address) is listed twice") }
            let account = try fields.account(at: address, storageInRLP: storageInRLP)
            if let hash = hash(in: fields, "codeHash"), hash != keccak256(account.code) {
                throw fields.invalid(
                    "codeHash", "the code of \(address) is missing or damaged: make the dump without --nocode")
            }
            accounts[address] = account
        }
        return accounts.values.sorted { $0.address < $1.address }
    }

    /// A hash that the dump gives for checking; nil if it gives none.
    private static func hash(in fields: JSONReader, _ name: String) -> Hash32? {
        fields.value(name)?.string.flatMap { try? Hash32(hex: HexText.prefixed($0)) }
    }

    private static func stateRoot(of accounts: [GenesisAccount]) -> Hash32 {
        GenesisState(holding: accounts).settlement.stateRoot
    }
}
