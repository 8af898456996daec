package import Primitives

/// What has happened to accounts since a checkpoint, without the calls that failed. Each list is in the order of events.
package struct AccountActivity {
    /// Accounts whose balance has grown.
    package var credited: [Address] = []
    /// Contracts that have code and outlast the transaction, and the creator of each.
    package var created: [Address] = []
    package var creators: [Address] = []
    /// The operands of BALANCE, if `Environment.shardTransaction` is set.
    package var balancesRead: [Address] = []

    package init() {}

    package var isEmpty: Bool { credited.isEmpty && created.isEmpty && balancesRead.isEmpty }
}

extension Journal {
    /// - Parameter isComplete: Whether contracts without code count too, and a creator that has destroyed itself is
    ///   replaced by its own creator.
    package func activity(since checkpoint: Checkpoint, isComplete: Bool = false) -> AccountActivity {
        overlay.activity(since: checkpoint, isComplete: isComplete)
    }

    /// Lets the next message start with empty transient storage, like a transaction of its own (EIP-1153).
    package mutating func clearTransientStorage() { overlay.clearTransients() }
}

extension Overlay {
    func activity(since checkpoint: Checkpoint, isComplete: Bool) -> AccountActivity {
        var creatorsOfDestroyed: [Int32: Int32] = [:]
        var (activity, written, read): (AccountActivity, Set<Int32>, Set<Int32>) = (AccountActivity(), [], [])
        for position in checkpoint.undoCount..<undo.count {
            switch undo[position] {
            case .account(let index, let before, _):
                let entry: AccountEntry = accounts[Int(index)]
                guard written.insert(index).inserted, !entry.isDestroyed,
                    entry.current?.balance ?? 0 > before?.balance ?? 0
                else { continue }
                activity.credited.append(entry.address)
            case .created(let index, let creator):
                let entry: AccountEntry = accounts[Int(index)]
                let creator: Int32 = creatorsOfDestroyed[creator] ?? creator
                guard !entry.isDestroyed, isComplete ? entry.current?.nonce ?? 0 > 0 : entry.current?.hasCode == true
                else {
                    if isComplete { creatorsOfDestroyed[index] = creator }
                    continue
                }
                activity.created.append(entry.address)
                activity.creators.append(accounts[Int(creator)].address)
            case .balanceRead(let index) where read.insert(index).inserted:
                activity.balancesRead.append(accounts[Int(index)].address)
            default: continue
            }
        }
        return activity
    }
}
