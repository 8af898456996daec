package import Coordination
package import JSON
package import Primitives

/// The methods that take snapshots of a whole network and roll it back.
package enum RollbackAPI {
    package static let snapshot: MethodDeclaration<Void, UInt256> = snapshot(named: CheatCodeMethod.evm_snapshot)
    package static let anvilSnapshot: MethodDeclaration<Void, UInt256> = snapshot(named: snapshot.inNamespace("anvil"))
    package static let revert: MethodDeclaration<UInt256, Bool> = revert(named: CheatCodeMethod.evm_revert)
    package static let anvilRevert: MethodDeclaration<UInt256, Bool> = revert(named: revert.inNamespace("anvil"))

    package static let savepoint: MethodDeclaration<Void, String> = .init(
        NetworkMethod.testnet_savepoint,
        "Saves the state of all chains and their run-time settings, for `firetower restore-savepoint`.",
        result: "savepoint id", .string)

    package static let treeSnapshot: MethodDeclaration<Void, UInt256> = .init(
        NetworkMethod.testnet_treeSnapshot,
        "Takes a snapshot of this chain and its descendants. Savepoints and the parent's nodes call it.",
        result: "snapshot id", .quantity)

    package static let treeRevert: MethodDeclaration<(UInt256, Bool?), Bool> = .init(
        NetworkMethod.testnet_treeRevert,
        "Reverts to such a snapshot, including the mining mode. With check, only reports whether it can.",
        .required("snapshot", snapshotID), .optional("check", .flagArgument), result: "true or false", .bool)

    private static var snapshotID: JSONFormat<UInt256> {
        JSONFormat(.wideQuantity, read: looseWideQuantity) { .string($0.quantity) }
    }

    package static let snapshotContent: MethodDeclaration<UInt64, Bytes?> = .init(
        NetworkMethod.testnet_snapshotContent,
        "Returns the RLP of what was pending at a snapshot that this node has taken. Nodes call it on each other.",
        .required("key", .quantityArgument), result: "data or null", .nullable(.data))

    package static let setHead: MethodDeclaration<BlockReference, Void> = .init(
        NetworkMethod.debug_setHead, "Rolls the whole network back to the given block.",
        .required("block", .block), result: "null", .null)

    package static let rollBack: MethodDeclaration<RollbackOrder, RollbackReceipt> = .init(
        NetworkMethod.testnet_goOn,
        "Rolls the whole network back to a block and resumes from there: {block, without?, keepTransactions?, keepBranch?}. "
            + "Validators listed in without are removed from the council. keepTransactions replays the "
            + "transactions of the discarded blocks. With keepBranch, block is the last one before a fork, "
            + "and the branch of the receiving node stays.",
        .required("order", RollbackOrder.format.described(as: "object: block, without, keepTransactions, keepBranch")),
        result: "object: era, height, hash, absent", RollbackReceipt.format)

    private static func snapshot(named name: any NamedMethod) -> MethodDeclaration<Void, UInt256> {
        MethodDeclaration(
            name, "Takes a snapshot of the whole network and returns its id for evm_revert.", result: "snapshot id",
            .quantity)
    }

    private static func revert(named name: any NamedMethod) -> MethodDeclaration<UInt256, Bool> {
        MethodDeclaration(
            name,
            "Rolls the whole network back to a snapshot, with the cheat codes and transactions that were pending then. "
                + "A snapshot can be reused. Returns false if its block is no longer in the chain.",
            .required("snapshot", snapshotID), result: "true or false", .bool)
    }
}

/// A rollback as a client requests it.
package struct RollbackOrder: Sendable {
    package var block: BlockReference
    package var without: [Address]
    package var keepsTransactions: Bool
    package var keepsBranch: Bool = false

    package init(to block: BlockReference, without: [Address] = [], keepsTransactions: Bool = false) {
        (self.block, self.without, self.keepsTransactions) = (block, without, keepsTransactions)
    }

    static let format: JSONFormat<Self> = .object("RollbackOrder", blank: Self(to: .latest)) { fields in
        fields.required("block", \.block, .blockOrHash)
        fields.sparse("without", \.without, .array(.addressArgument))
        fields.sparse("keepTransactions", \.keepsTransactions, .flagArgument)
        fields.sparse("keepBranch", \.keepsBranch, .flagArgument)
    }
}

/// The era that a rollback has begun, and the last block that it has kept.
package struct RollbackReceipt: Sendable {
    package var era: UInt64
    package var height: Height
    package var hash: Hash32
    package var absent: [Absence]

    package init(era: UInt64, height: Height, hash: Hash32, absent: [Absence]) {
        (self.era, self.height, self.hash, self.absent) = (era, height, hash, absent)
    }

    static let format: JSONFormat<Self> = .object(
        "RollbackReceipt", blank: Self(era: 0, height: 0, hash: .zero, absent: [])
    ) { fields in
        fields.required("era", \.era, .quantity)
        fields.required("height", \.height, .quantity)
        fields.required("hash", \.hash, .hash)
        fields.defaulted("absent", \.absent, [Absence].format)
    }
}
