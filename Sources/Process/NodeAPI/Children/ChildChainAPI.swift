package import JSON
package import Primitives

/// The methods about a chain's parent and children.
package enum ChildChainAPI {
    package static let parent: MethodDeclaration<Void, ParentReport?> = .init(
        NetworkMethod.council_parent,
        "Returns the parent chain, the parent node that this node uses, the number of cross-chain messages sent "
            + "and received, and any problem between the two chains. Null if there is no parent chain.",
        result: "object or null", .nullable(ParentReport.format))

    package static let children: MethodDeclaration<Void, [ChildReport]> = .init(
        NetworkMethod.council_children,
        "Returns each child chain's last checkpointed and finalized blocks, the number of cross-chain messages "
            + "sent and received, and its bond and user deposits in peb. If a block has been demanded, also "
            + "returns the missing block and the deadline for publishing it, as a height of this chain. `rangers` "
            + "lists the accounts that endorse checkpoints, and `unendorsed` the blocks that wait for that.",
        result: "array of objects", .array(ChildReport.format))

    package static let followParent: MethodDeclaration<Void, Height?> = .init(
        NetworkMethod.council_followParent,
        "Discards the blocks of this node that depend on messages that a rollback of the root chain has discarded, "
            + "and returns the last block kept. Null if there are none. Nodes also do this by themselves.",
        result: "quantity or null", .nullable(.quantity))
}

/// What a node knows about the parent of its chain.
package struct ParentReport: JSONDocument {
    package var chainID: UInt64
    package var nodeURL: String?
    package var problem: String?
    package var sent: UInt64 = 0
    package var received: UInt64 = 0
    package var rewardToken: RewardTokenReport?

    package init(chainID: UInt64) { self.chainID = chainID }

    package static let format: JSONFormat<Self> = .object("ParentChain", blank: Self(chainID: 0)) { fields in
        fields.required("chainId", \.chainID, .quantity)
        fields.nullable("node", \.nodeURL, .string, "The JSON-RPC URL of the parent node that this node uses.")
        fields.nullable("trouble", \.problem, .string, "A problem between the two chains.")
        fields.required("sent", \.sent, .quantity)
        fields.required("received", \.received, .quantity)
        fields.optional("rewardToken", \.rewardToken, RewardTokenReport.format, "This chain's own token.")
    }
}

/// What the contracts of a chain record about one of its children.
package struct ChildReport: JSONDocument {
    package var chainID: UInt64
    package var name: String?
    package var url: String?
    package var era: UInt64 = 0
    package var isFrozen: Bool = false
    package var checkpointed: Height = 0
    package var finalized: Height = 0
    package var sent: UInt64 = 0
    package var received: UInt64 = 0
    package var bond: UInt256 = 0
    package var deposits: UInt256 = 0
    package var missingBlock: Height?
    package var missingBlockDeadline: Height?
    /// It is nil if the node is of a release without endorsements.
    package var rangers: [Address]?
    package var unendorsed: [Height] = []
    package var rewardToken: RewardTokenReport?

    package init(chainID: UInt64) { self.chainID = chainID }

    /// Whether the chain has ended, and all funds have left it.
    package var isClosed: Bool {
        isFrozen && deposits.isZero && bond.isZero
            && rewardToken.map { $0.circulating >= $0.perBlock &* UInt256(checkpointed) } ?? true
    }

    package static let format: JSONFormat<Self> = .object("ChildChain", blank: Self(chainID: 0)) { fields in
        fields.required("chainId", \.chainID, .quantity)
        fields.nullable("name", \.name, .string, "Null unless the chain was launched in this network's directory.")
        fields.nullable("url", \.url, .string)
        fields.required("era", \.era, .quantity)
        fields.required("frozen", \.isFrozen, .bool)
        fields.required("committed", \.checkpointed, .quantity, "The last checkpointed block.")
        fields.required("final", \.finalized, .quantity)
        fields.required("sent", \.sent, .quantity)
        fields.required("received", \.received, .quantity)
        fields.required("bond", \.bond, .quantity)
        fields.required("held", \.deposits, .quantity, "The deposits of its users, in peb.")
        fields.nullable("missing", \.missingBlock, .quantity, "The block that has been demanded.")
        fields.nullable("shownUntil", \.missingBlockDeadline, .quantity, "The deadline for publishing that block.")
        fields.optional("rangers", \.rangers, .array(.address))
        fields.defaulted("unendorsed", \.unendorsed, .array(.quantity))
        fields.optional("rewardToken", \.rewardToken, RewardTokenReport.format)
    }
}
