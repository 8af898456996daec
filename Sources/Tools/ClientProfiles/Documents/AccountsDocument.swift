import Chain
import JSON
import Primitives

extension JSONReader {
    /// The accounts of an object by address, such as the `alloc` of a genesis.
    ///
    /// - Parameter padsAddresses: Whether an address may lack leading zeros.
    func accounts(padsAddresses: Bool = false) throws(JSONMismatch) -> [GenesisAccount] {
        var accounts: [Address: GenesisAccount] = [:]
        for member in members {
            let digits = HexText.prefixed(member.name).dropFirst(2)
            let zeros = String(repeating: "0", count: padsAddresses ? max(0, 40 - digits.count) : 0)
            guard let address = try? Address(hex: "0x\(zeros)\(digits)") else {
                throw invalid(member.name, "expected an address of 40 hex digits")
            }
            guard accounts[address] == nil else { throw invalid(member.name, "this address is listed twice") }
            accounts[address] = try object(of: member).account(at: address)
        }
        return accounts.values.sorted { $0.address < $1.address }
    }

    /// The account that this object describes.
    func account(at address: Address, storageInRLP: Bool = false) throws(JSONMismatch) -> GenesisAccount {
        GenesisAccount(
            address: address, nonce: try optional("nonce", .uint64) ?? 0,
            balance: try optional("balance", .uint256) ?? 0,
            code: try optional("code", .hexData) ?? [], storage: try object("storage")?.slots(inRLP: storageInRLP) ?? []
        )
    }

    private func slots(inRLP: Bool) throws(JSONMismatch) -> [GenesisAccount.StorageSlot] {
        func decoded(_ text: String) -> UInt256? {
            inRLP ? try? UInt256(rlp: Bytes(hex: HexText.prefixed(text))) : HexText.word(text)
        }
        var slots: [UInt256: UInt256] = [:]
        for member in members {
            // Text is hex here, also without its prefix.
            let written = member.value.string
            guard let slot = HexText.word(member.name),
                let word = written == nil ? member.value.word : written.flatMap(decoded)
            else { throw invalid(member.name, "expected a slot and a word in hex") }
            slots[slot] = word
        }
        return slots.sorted { $0.key < $1.key }.map { GenesisAccount.StorageSlot(slot: $0.key, value: $0.value) }
    }
}
