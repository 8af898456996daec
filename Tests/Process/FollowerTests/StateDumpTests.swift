import Chain
import ClientProfiles
import Crypto
import Fixtures
import Primitives
import Testing
import Validation

/// The forms in which `geth dump` prints a state.
struct StateDumpTests {
    private static let contract = GenesisAccount(
        address: Address(word0: 0, word1: 0, word2: 0xc0), nonce: 7, balance: 1_000_000_000_000_000_000,
        code: [0x60, 1], storage: [.init(slot: 1, value: 500), .init(slot: 2, value: .max)])
    private static let accounts = [GenesisAccount(address: .zero, balance: 1), contract]
    private static let root = GenesisState(holding: accounts).settlement.stateRoot.hex

    private static func fields(_ account: GenesisAccount, inRLP: Bool = false) -> String {
        let slots = account.storage.map { entry in
            let value = inRLP ? entry.value.rlp : Bytes(entry.value.bigEndianBytes.drop { $0 == 0 })
            return "\"\(entry.slot.hash)\": \"\(value.hex.dropFirst(2))\""
        }
        return """
            "balance": "\(account.balance)", "nonce": \(account.nonce), "codeHash": "\(keccak256(account.code))", \
            "code": "\(account.code.hex.dropFirst(2))", "storage": {\(slots.joined(separator: ", "))}
            """
    }

    private static func object(_ accounts: [GenesisAccount] = accounts, inRLP: Bool = false, rest: String = "")
        -> String
    {
        let entries = accounts.map { "\"\($0.address)\": {\(fields($0, inRLP: inRLP))}" }
        return "{\n\"root\": \"\(root.dropFirst(2))\",\n\"accounts\": {\(entries.joined(separator: ",\n"))}\(rest)}\n"
    }

    /// geth leaves out the address of the zero account.
    private static let lines = """
        {"root": "\(root)"}
        {\(fields(accounts[0])), "key": "\(keccak256(Address.zero.bytes))"}
        {\(fields(contract)), "address": "\(contract.address)", "key": "\(keccak256(contract.address.bytes))"}

        """

    private func read(_ text: String) throws -> [GenesisAccount] {
        let folder = try TemporaryFolder()
        defer { withExtendedLifetime(folder) {} }
        return try StateDump.accounts(in: try folder.write(text, to: "state.json"))
    }

    @Test(arguments: [
        object(), "false " + object(), "false " + object(inRLP: true), "A warning about preimages.\ntrue " + object(),
        lines, "\u{feff}" + lines.replacing("\n", with: "\r\n"), "{\"jsonrpc\": \"2.0\", \"result\": \(object())}",
        "{\(accounts.map { "\"\($0.address)\": {\(fields($0))}" }.joined(separator: ","))}",
    ])
    func `every form gives the same accounts`(text: String) throws {
        #expect(try read(text) == Self.accounts)
    }

    @Test(arguments: [
        (object(rest: ", \"next\": \"AAE=\""), "next"), (object([contract]), "--nostorage"),
        (object().replacing("\"6001\"", with: "\"\""), "--nocode"),
        (object().replacing(contract.address.description, with: "pre(0x12)"), "--cache.preimages"),
        (lines.replacing("\"address\"", with: "\"other\""), "--cache.preimages"), (lines + "{\"balance\" 1}", "line 4"),
    ])
    func `an incomplete dump is refused with the cause`(text: String, cause: String) throws {
        let problem = try #require(throws: ImportProblem.self) { try read(text) }
        #expect("\(problem)".contains(cause), "\(problem)")
    }
}
