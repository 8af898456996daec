import Chain
import Crypto
import EthRPC
import NIOCore
import Node
import Primitives
import Ranger

/// A client that waits until the peers have confirmed its overrides.
struct OverrideWaiter {
    let era: ChainIdentity
    let serial: UInt64
    let continuation: CheckedContinuation<Void, Never>
    let timer: Scheduled<Void>
}

// Pending overrides between the node, its disk and its clients.
extension Host {
    /// Carries out `OverrideService.submit`. Returns nil, and does nothing, during a rollback.
    func submit(_ changes: [Override.Change]) async -> Result<[UInt64], FaultRefusal>? {
        guard !node.isRollingBack || node.halted != nil else { return nil }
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
        await withCheckedContinuation { continuation in
            let timer = loop.scheduleTask(in: TimeAmount(Node<P256>.overrideTimeout)) {
                self.assumeIsolated { host in host.wakeOverrideWaiters { $0.era == era && $0.serial == serial } }
            }
            overrideWaiters.append(OverrideWaiter(era: era, serial: serial, continuation: continuation, timer: timer))
            wakeConfirmedWaiters()
        }
        guard let failure else { return .success(overrides.map(\.id)) }
        return .failure(FaultRefusal("the cheat code is in effect, but this node could not save it: \(failure)"))
    }

    func wakeConfirmedWaiters() {
        wakeOverrideWaiters { $0.era != node.eras.identity || node.havePeersConfirmed($0.serial, at: uptime) }
    }

    func wakeOverrideWaiters(where isDone: (OverrideWaiter) -> Bool) {
        var waiting: [OverrideWaiter] = []
        for waiter in overrideWaiters {
            guard isDone(waiter) else {
                waiting.append(waiter)
                continue
            }
            waiter.timer.cancel()
            waiter.continuation.resume()
        }
        overrideWaiters = waiting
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
