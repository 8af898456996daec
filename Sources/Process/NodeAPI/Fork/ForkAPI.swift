package import JSON
package import Primitives

/// The methods that only the nodes of a fork have.
package enum ForkAPI {
    package static let status: MethodDeclaration<Void, ForkStatus> = .init(
        NetworkMethod.fork_status,
        "Returns the origin of a fork: origin, chainId, number, hash, cachedValues, problem; and its genesisHash.",
        result: "object", ForkStatus.format)

    package static let setURL: MethodDeclaration<String, Void> = .init(
        CheatCodeMethod.anvil_setRpcUrl, "Makes all nodes of a fork use another URL. It must have the pinned block.",
        .required("url", .textArgument.documented(as: Parameter.Kind("string"))), result: "null", .null)

    package static let suspend: MethodDeclaration<Void, Void> = .init(
        NetworkMethod.testnet_suspendForReplacement,
        "Closes this node's files, but not its connections, while anvil_loadState or anvil_reset on another node "
            + "replaces the chain. It fails at any other time.", result: "null", .null)

    package static let fixNextBlock: MethodDeclaration<[Bytes], Void> = .init(
        NetworkMethod.fork_fixNextBlock,
        "Makes this node build its next block from exactly these transactions. --fork-transaction-hash calls it on every validator.",
        .required(
            "transactions",
            JSONFormat<[Bytes]>.array(.dataArgument, max: fixedTransactionsMax).documented(
                as: Parameter.Kind("array of bytes"))), result: "null", .null)

    private static let fixedTransactionsMax: Int = 16_384
}

package struct ForkStatus: JSONDocument {
    package var origin: String = ""
    package var chainID: UInt64 = 0
    package var number: Height = 0
    package var hash: Hash32 = .zero
    package var cachedValues: UInt64 = 0
    package var genesisHash: Hash32 = .zero
    package var problem: String?

    package init() {}

    package static let format: JSONFormat<Self> = .object("ForkStatus", blank: .init()) { fields in
        fields.required("origin", \.origin, .string)
        fields.required("chainId", \.chainID, .quantity, "The chain id of the origin.")
        fields.required("number", \.number, .quantity, "The number of the pinned block.")
        fields.required("hash", \.hash, .hash, "The hash of the pinned block.")
        fields.required("cachedValues", \.cachedValues, .quantity)
        fields.required("genesisHash", \.genesisHash, .hash)
        fields.nullable("problem", \.problem, .string, "Why this node cannot fetch from the origin.")
    }
}
