import EthRPC
import JSON
import NodeAPI
import Primitives
import RPCServer

/// `evm_snapshot` and `evm_revert`, which also exist on a chain without other cheat codes.
func snapshotCheatCodes(_ timeline: ChainTimeline, _ eras: any RollbackService, _ overrides: (any OverrideService)?)
    -> [RPCMethod]
{
    var table: [RPCMethod] = [RollbackAPI.snapshot, RollbackAPI.anvilSnapshot].map { method in
        RPCMethod(
            method.description,
            .asking { arguments, writer throws(RPCError) in
                writer.quantity(try await timeline.snapshot(inDialect: arguments.usesDialect, by: eras))
            })
    }
    table += [RollbackAPI.revert, RollbackAPI.anvilRevert].map { method in
        RPCMethod(
            method.description,
            .asking { arguments, writer throws(RPCError) in
                let id: UInt256 = try arguments.parameters(of: method)
                writer.bool(try await timeline.revert(to: id, as: arguments.usesDialect ? .tool : .ownClient, by: eras))
            })
    }
    guard let overrides else { return table }
    let content: RPCMethod = .asking(RollbackAPI.snapshotContent) { key throws(RPCError) in
        try await overrides.savedWork(key, askingOthers: false).orRPCError()?.rlp
    }
    return table + [content]
}

/// The methods that savepoints call on a root chain, and that a chain's nodes call on its children.
func treeSnapshotMethods(_ timeline: ChainTimeline, _ eras: any RollbackService) -> [RPCMethod] {
    [
        .asking(RollbackAPI.treeSnapshot) { _ throws(RPCError) in
            try await timeline.snapshot(inDialect: false, by: eras)
        },
        .asking(RollbackAPI.treeRevert) { id, isOnlyChecking throws(RPCError) in
            if isOnlyChecking == true { return try await timeline.canRevert(to: id, by: eras) }
            return try await timeline.revert(to: id, as: .tree, by: eras)
        },
    ]
}
