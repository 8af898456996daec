package import Chain
package import JSON
package import Primitives

/// The cheat codes that are our own, or that our own clients call.
package enum CheatCodeAPI {
    /// A node confirms with null or true, depending on the tool that it emulates.
    private static let confirmation: JSONFormat<Void> = JSONFormat<JSONValue>.any.map({ _ in }, back: { .null })

    package static let mine: MethodDeclaration<MiningOptions?, String> = .init(
        CheatCodeMethod.evm_mine, "Mines a block immediately, optionally with the given timestamp.",
        .optional("timestamp", MiningOptions.format), result: "text", .string)

    package static let mineBlocks: MethodDeclaration<(UInt64?, UInt64?), Void> = .init(
        CheatCodeMethod.anvil_mine,
        "Mines a number of blocks immediately, with the given number of seconds between their timestamps.",
        .optional("blocks", .looseNumber), .optional("secondsBetween", .looseNumber), result: "null", confirmation)

    package static let setAutomine: MethodDeclaration<Bool, Void> = .init(
        CheatCodeMethod.evm_setAutomine,
        "Turns automine on or off. If on, a block is mined as soon as a transaction is pending, and only then. "
            + "If off, blocks are mined on request.", .required("automine", .flagArgument), result: "null", confirmation
    )

    package static let setIntervalMining: MethodDeclaration<UInt64, Void> = .init(
        CheatCodeMethod.evm_setIntervalMining,
        "Sets the block interval in milliseconds, or in seconds on a network like anvil. "
            + "With 0, blocks are mined only on request.", .required("interval", .looseNumber), result: "null",
        confirmation)

    package static let setIntervalSeconds: MethodDeclaration<UInt64, Void> = .init(
        CheatCodeMethod.anvil_setIntervalMining,
        "Sets the block interval in seconds. With 0, blocks are mined only on request.",
        .required("seconds", .looseNumber), result: "null", confirmation)

    package static let setMiningPaused: MethodDeclaration<Bool, Void> = .init(
        CheatCodeMethod.anvil_setMiningPaused,
        "Pauses or resumes automine and interval mining. Blocks can still be mined on request.",
        .required("paused", .flagArgument), result: "null", confirmation)

    package static let addBalance: MethodDeclaration<(Address, UInt256), Void> = .init(
        CheatCodeMethod.anvil_addBalance, "Adds to the balance of an account, in peb.",
        .required("address", .addressArgument),
        .required("amount", .looseNumber.documented(as: .wideQuantity)), result: "null", confirmation)

    package static let setCoinbase: MethodDeclaration<Address, Void> = .init(
        CheatCodeMethod.anvil_setCoinbase, "Sets the beneficiary of the next block and later ones.",
        .required("address", .addressArgument), result: "null", confirmation)

    package static let setNextBaseFee: MethodDeclaration<UInt256, Void> = .init(
        CheatCodeMethod.anvil_setNextBlockBaseFeePerGas, "Sets the base fee of the next block, in peb per gas.",
        .required("baseFee", .looseNumber), result: "null", confirmation)

    package static let repeatCheatCodes: MethodDeclaration<[Override.Change], Void> = .init(
        NetworkMethod.testnet_repeatCheatCodes, "Applies a result of testnet_cheatCodes again.",
        .required("cheatCodes", cheatCodes.result.documented(as: .words)), result: "null", confirmation)

    package static let cheatCodes: MethodDeclaration<Height, [Override.Change]> = .init(
        NetworkMethod.testnet_cheatCodes,
        "Returns the lasting cheat codes that were used while a block was the head, each as RLP.",
        .required("number", .quantityArgument), result: "array of strings", .array(.rlp))

    package static let dumpState: MethodDeclaration<(DumpCursor?, [Address]?, Bool?, UInt64?), DumpPart> = .init(
        NetworkMethod.testnet_dumpState,
        "Returns a part of a dump's JSON as gzipped `text`, and the cursor of the `next` part or null.",
        .optional("cursor", DumpCursor.format.described(as: "object: next of the previous part")),
        .optional(
            "accounts",
            .array(.addressArgument).described(as: "array of addresses that are listed even if they are empty")),
        .optional("withHistory", .flagArgument), .optional("recentBlocks", .looseNumber),
        result: "object", DumpPart.format)

    package static let selectTransactions: MethodDeclaration<PoolSelection, [Hash32]> = .init(
        NetworkMethod.testnet_selectTransactions,
        "Returns the hashes of the matching transactions in this node's pool: {hash}, {from}, or {} for all.",
        .required("filter", PoolSelection.format), result: "array of hashes", .array(.hash))

}

/// The argument of `evm_mine`: a timestamp, or anvil's object.
package struct MiningOptions: JSONDocument {
    package var timestamp: UInt64?
    package var blocks: UInt64 = 1

    package init(timestamp: UInt64? = nil) { self.timestamp = timestamp }

    private static let object: JSONFormat<Self> = .object("MiningOptions", blank: Self()) { fields in
        fields.optional("timestamp", \.timestamp, .looseNumber)
        fields.defaulted("blocks", \.blocks, .looseNumber)
    }

    package static let format: JSONFormat<Self> = .init(
        .miningOptions,
        read: { json throws(JSONMismatch) in
            try json.object == nil ? Self(timestamp: looseQuantity(json)) : object.read(json)
        }, write: object.write)
}
