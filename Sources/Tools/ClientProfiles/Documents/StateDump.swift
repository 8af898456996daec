public import Chain
import Configuration
import Crypto
import JSON
import Primitives
import Validation

/// Reads all accounts after some block: an object by address, or what `geth dump` and `debug_dumpBlock` print.
public enum StateDump {
    /// - Throws: Also if the accounts do not add up to the state root that the dump names.
    public static func accounts(in file: String) throws(ImportProblem) -> [GenesisAccount] {
        let text = withoutPreamble(try ImportedFile.text(of: file, limit: ImportLimits.documentBytesMax))
        let documents = try DocumentFields.all(in: text, file: file)
        let top = documents[0].object("result") ?? documents[0]
        let entries: [(Address, DocumentFields)]
        if let listed = try top.fields("accounts") {
            guard !top.has("next") else { throw top.wrong("next", "the state has more accounts than this file") }
            entries = try self.entries(of: listed)
        } else if top.has("root") || documents.count > 1 {
            // One account per line, after a line with the root.
            entries = try documents.filter { $0.has("balance") }.map { line throws(ImportProblem) in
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
        throw top.wrong(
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

    private static func entries(of listed: DocumentFields) throws(ImportProblem) -> [(Address, DocumentFields)] {
        try listed.members.map { member throws(ImportProblem) in
            guard let address = try? Address(hex: HexText.prefixed(member.name)) else {
                throw listed.wrong(member.name, member.name.hasPrefix("pre(") ? missingPreimage : "expected an address")
            }
            return (address, try listed.fields(of: member))
        }
    }

    /// geth omits the address of the zero account as well as one whose preimage it lacks; the key tells them apart.
    private static func address(of line: DocumentFields) throws(ImportProblem) -> Address {
        if let address = try line.address("address") { return address }
        guard try line.hash("key").map({ $0 == keccak256(Address.zero.bytes) }) != false else {
            throw line.wrong("key", missingPreimage)
        }
        return .zero
    }

    private static func accounts(
        of entries: [(Address, DocumentFields)], storageInRLP: Bool
    ) throws(ImportProblem) -> [GenesisAccount] {
        var accounts: [Address: GenesisAccount] = [:]
        for (address, fields) in entries {
            guard accounts[address] == nil else { throw fields.wrong("address", "\(address) is listed twice") }
            let account = try fields.account(at: address, storageInRLP: storageInRLP)
            if let hash = hash(in: fields, "codeHash"), hash != keccak256(account.code) {
                throw fields.wrong(
                    "codeHash", "the code of \(address) is missing or damaged: make the dump without --nocode")
            }
            accounts[address] = account
        }
        return accounts.values.sorted { $0.address < $1.address }
    }

    /// A hash that the dump gives for checking; nil if it gives none.
    private static func hash(in fields: DocumentFields, _ name: String) -> Hash32? {
        fields.member(name)?.value.string.flatMap { try? Hash32(hex: HexText.prefixed($0)) }
    }

    private static func stateRoot(of accounts: [GenesisAccount]) -> Hash32 {
        GenesisState(holding: accounts).settlement.stateRoot
    }
}
