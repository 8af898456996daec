import Chain
import ChainAccess
import ChainClient
import Configuration
import CourtContracts
import Health
import NodeHost
import Primitives
import Synchronization

/// Detects new moves in the court from inside a node, so that an idle challenger costs almost nothing.
package final class CourtActivity: Sendable {
    /// Changes with every new move and every rollback.
    struct Mark: Equatable {
        let rollbacks: Int
        let moves: UInt256
    }

    let node: NodeContext
    let follower: ChainFollower = ChainFollower()
    /// Why the challenger cannot make a move that is due.
    let problem: Mutex<InclusionObstacle?> = Mutex(nil)
    let falseClaims: FalseClaims

    init(node: NodeContext) { (self.node, falseClaims) = (node, FalseClaims(in: node.settings.dataDirectory)) }

    /// Nil if the store cannot be read. The challenger then uses JSON-RPC, which reports the error.
    var mark: Mark? {
        try? Mark(rollbacks: node.rollbackCount, moves: node.storage(of: SystemAddress.court, CourtStorage.countSlot))
    }

    var hasMoves: Bool { mark?.moves.isZero != true }

    /// Only the latest moves are checked.
    private static let movesMax: UInt64 = 256

    func blockWaits(at height: Height, timestamp: UInt64) throws -> [BlockWait] {
        let count: UInt64 = try node.storage(of: SystemAddress.court, CourtStorage.countSlot).truncatedToUInt64
        return try (count - min(count, Self.movesMax)..<count).map { index in
            let word: UInt256 = try node.storage(of: SystemAddress.court, CourtStorage.slot(ofMove: index + 1))
            return BlockWait(
                subject: "court", "the challenge period of move \(index + 1)",
                blocks: CourtStorage.blocksLeft(ofMoveIn: word, at: height, timestamp: timestamp))
        }
    }
}
