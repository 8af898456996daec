import Chain
import Configuration
import JSON
import Primitives

extension DocumentFields {
    /// The accounts of an object by address, such as the `alloc` of a genesis.
    ///
    /// - Parameter padsAddresses: Whether an address may lack leading zeros.
    func accounts(padsAddresses: Bool = false) throws(ImportProblem) -> [GenesisAccount] {
        var accounts: [Address: GenesisAccount] = [:]
        for member in members {
            let digits = HexText.prefixed(member.name).dropFirst(2)
            let zeros = String(repeating: "0", count: padsAddresses ? max(0, 40 - digits.count) : 0)
            guard let address = try? Address(hex: "0x\(zeros)\(digits)") else {
                throw wrong(member.name, "expected an address of 40 hex digits")
            }
            guard accounts[address] == nil else { throw wrong(member.name, "this address is listed twice") }
            accounts[address] = try fields(of: member).account(at: address)
        }
        return accounts.values.sorted { $0.address < $1.address }
    }

    /// The account that this object describes.
    func account(at address: Address, storageInRLP: Bool = false) throws(ImportProblem) -> GenesisAccount {
        GenesisAccount(
            address: address, nonce: try number("nonce") ?? 0, balance: try word("balance") ?? 0,
            code: try data("code") ?? [], storage: try fields("storage")?.slots(inRLP: storageInRLP) ?? [])
    }

    private func slots(inRLP: Bool) throws(ImportProblem) -> [GenesisAccount.StorageSlot] {
        func decoded(_ text: String) -> UInt256? {
            inRLP ? try? UInt256(rlp: Bytes(hex: HexText.prefixed(text))) : HexText.word(text)
        }
        var slots: [UInt256: UInt256] = [:]
        for member in members {
            // Text is hex here, also without its prefix.
            let written = member.value.string
            guard let slot = HexText.word(member.name),
                let word = try written == nil ? word(of: member) : written.flatMap(decoded)
            else { throw wrong(member.name, "expected a slot and a word in hex") }
            slots[slot] = word
        }
        return slots.sorted { $0.key < $1.key }.map { GenesisAccount.StorageSlot(slot: $0.key, value: $0.value) }
    }
}
