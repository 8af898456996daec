import Chain
import Coordination
import Crypto
import EthRPC
import NIOCore
import Node
import Primitives
import Ranger
import Waiting

// Pending overrides between the node, its disk and its clients.
extension Host {
    /// After this long, a barrier finds out why a peer has not confirmed.
    private static let confirmationTime: Duration = .milliseconds(200)

    /// Makes the changes pending, and returns their ids and the peers that have confirmed them over their links.
    func submit(_ changes: [Override.Change]) async -> Result<
        (ids: [UInt64], confirmed: [Address], eraID: Hash32), FaultRefusal
    > {
        guard
            await self.changes.wait(
                atMost: NetworkOperation.timeout, until: { !node.isRollingBack || node.halted != nil })
        else {
            return .failure(FaultRefusal("this node is still rolling back: try again"))
        }
        if let reason = node.halted ?? node.standstill?.1.reason, !changes.isEmpty {
            return .failure(FaultRefusal("the chain has halted: \(reason)"))
        }
        guard let overrides = node.numbered(changes) else {
            return .failure(FaultRefusal("too many cheat codes are waiting for a block: mine one first"))
        }
        handle(.overridden(overrides))
        let (era, serial) = (node.eras.identity, node.overrideSerial)
        // A request to mine returns only when its block is on disk.
        let failure = overrides.allSatisfy(\.isMining) ? nil : await overrideJournal?.sync()
        let hasEnded: Bool = await self.changes.wait(atMost: Self.confirmationTime) {
            node.eras.identity != era || !node.expectsConfirmation(of: serial, at: uptime)
        }
        let confirmed: [Address] = hasEnded && node.eras.identity == era ? node.peers(confirming: serial) : []
        guard let failure else { return .success((overrides.map(\.id), confirmed, era.genesis)) }
        return .failure(FaultRefusal("the cheat code is in effect, but this node could not save it: \(failure)"))
    }

    /// Carries out `Action.keepOverrides`.
    func keep(_ overrides: [Override]) {
        board.add(overrides)
        overrideJournal?.append(records(of: overrides))
    }

    /// Removes from the file what blocks have applied, or a rollback has discarded.
    func rewriteOverrides() { overrideJournal?.replace(with: records(of: node.pendingOverrides)) }

    private func records(of overrides: [Override]) -> [OverrideJournal.Record] {
        overrides.map { OverrideJournal.Record(era: node.eras.identity.genesis, head: node.tail.height, entry: $0) }
    }
}
