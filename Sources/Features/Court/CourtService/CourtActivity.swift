import Chain
import ChainClient
import CourtContracts
import NodeHost
import Primitives

/// Detects new moves in the court from inside a node, so that an idle challenger costs almost nothing.
package struct CourtActivity: Sendable {
    /// Changes with every new move and every rollback.
    struct Mark: Equatable {
        let rollbacks: Int
        let moves: UInt256
    }

    let node: NodeContext
    let follower: ChainFollower = ChainFollower()

    /// Nil if the store cannot be read. The challenger then uses JSON-RPC, which reports the error.
    var mark: Mark? {
        try? Mark(rollbacks: node.rollbackCount, moves: node.storage(of: SystemAddress.court, CourtStorage.countSlot))
    }

    var hasMoves: Bool { mark?.moves.isZero != true }
}
