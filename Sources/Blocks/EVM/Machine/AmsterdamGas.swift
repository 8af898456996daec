package import Primitives

/// The prices that Amsterdam adds or changes (EIP-8037, EIP-8038).
package enum AmsterdamGas {
    // Execution gas

    package static let coldAccount: Int64 = 3_000
    /// Changing an account's balance, nonce or code.
    package static let accountWrite: Int64 = 9_000
    /// The first change of a slot in a transaction. It is refunded if the slot gets its original value back.
    static let slotWrite: Int64 = 10_000
    /// The refund for clearing a slot.
    static let slotCleared: Int64 = 11_616
    static let callValue: Int64 = accountWrite + DynamicGas.callStipend
    package static let creation: Int64 = accountWrite + coldAccount

    /// The static prices that differ from Osaka's.
    static let opcodes: [Int: Int32] = [
        // EXTCODESIZE and EXTCODECOPY read the account and then its code.
        0x3b: 200, 0x3c: 200,
        // CREATE, CREATE2
        0xf0: Int32(creation), 0xf5: Int32(creation),
    ]

    // State gas, by the bytes that the state grows

    static let stateByte: Gas = 1_530
    package static let newAccount: Gas = 120 * stateByte
    package static let newSlot: Gas = 64 * stateByte
    package static let newDelegation: Gas = 23 * stateByte
}
