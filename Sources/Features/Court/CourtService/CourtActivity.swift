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

    /// The shortest challenge period lasts more than a second.
    private static let interval = Duration.milliseconds(250)

    /// Nil if the store cannot be read. The challenger then uses JSON-RPC, which reports the error.
    var mark: Mark? {
        try? Mark(rollbacks: node.rollbackCount, moves: node.storage(of: SystemAddress.court, CourtStorage.countSlot))
    }

    func wait(while isUnchanged: (Mark) -> Bool) async {
        while !Task.isCancelled, let mark, isUnchanged(mark) { await pause(Self.interval) }
    }
}
