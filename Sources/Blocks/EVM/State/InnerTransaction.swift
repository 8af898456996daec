package import Primitives

/// The state of a transaction that is set aside while a message runs inside it like a transaction of its own.
package struct SuspendedTransaction {
    fileprivate var accounts: [(index: Int, isWarm: Bool, isCreated: Bool)] = []
    fileprivate var cells: [(index: Int, isWarm: Bool, atStart: UInt256)] = []
    fileprivate var transients: [Overlay.TransientEntry] = []
    fileprivate var refund: Int64
}

extension Journal {
    package var isInInnerTransaction: Bool { overlay.isInInnerTransaction }

    /// From here on nothing is warm or newly created, transient storage is empty, and every slot has its original value.
    /// No checkpoint from before may be reverted until `endInnerTransaction`.
    ///
    /// - Returns: Nil inside another inner transaction, or after a SELFDESTRUCT that would take effect at the outer end.
    package mutating func beginInnerTransaction() -> SuspendedTransaction? { overlay.suspend() }

    /// Removes the destroyed accounts, and resumes the outer transaction, which can still revert everything.
    ///
    /// - Parameter refundMax: How much of the inner transaction's refund the outer one gets.
    package mutating func endInnerTransaction(resuming outer: SuspendedTransaction, refundMax: Gas) {
        overlay.resume(outer, refundMax: refundMax)
    }
}

extension Overlay {
    fileprivate mutating func suspend() -> SuspendedTransaction? {
        guard !isInInnerTransaction else { return nil }
        var outer: SuspendedTransaction = SuspendedTransaction(refund: refund)
        for position in 0..<listedAccounts.count {
            let index: Int = Int(listedAccounts[position])
            guard !accounts[index].isDestroyed else { return nil }
            outer.accounts.append((index, accounts[index].isWarm, accounts[index].isCreated))
        }
        for position in 0..<listedCells.count {
            let index: Int = Int(listedCells[position])
            outer.cells.append((index, cells[index].isWarm, cells[index].atStart))
            cells[index].atStart = cells[index].current
        }
        for index in 0..<transients.count where !transients[index].word.isZero {
            outer.transients.append(transients[index])
        }
        clearTransactionState()
        (refund, isInInnerTransaction) = (0, true)
        return outer
    }

    fileprivate mutating func resume(_ outer: SuspendedTransaction, refundMax: Gas) {
        for position in 0..<listedCells.count {
            let index: Int = Int(listedCells[position])
            if accounts[Int(cells[index].account)].isDestroyed, !cells[index].current.isZero { set(cell: index, to: 0) }
        }
        for position in 0..<listedAccounts.count where accounts[Int(listedAccounts[position])].isDestroyed {
            set(Int(listedAccounts[position]), to: accounts[Int(listedAccounts[position])].remainder)
        }
        clearTransactionState()
        for (index, isWarm, isCreated) in outer.accounts {
            accounts[index].isWarm = isWarm
            accounts[index].isCreated = isCreated
        }
        for (index, isWarm, atStart) in outer.cells {
            cells[index].isWarm = isWarm
            cells[index].atStart = atStart
        }
        for entry in outer.transients { setTransient(entry.slot, in: Int(entry.account), to: entry.word) }
        (refund, isInInnerTransaction) = (outer.refund + min(max(0, refund), Int64(refundMax)), false)
    }

    private mutating func clearTransactionState() {
        for position in 0..<listedAccounts.count {
            let index: Int = Int(listedAccounts[position])
            accounts[index].isWarm = false
            accounts[index].isCreated = false
            accounts[index].isDestroyed = false
        }
        for position in 0..<listedCells.count { cells[Int(listedCells[position])].isWarm = false }
        clearTransients()
    }
}
