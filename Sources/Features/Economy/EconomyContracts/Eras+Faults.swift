public import Chain
public import FaultProofs

extension Eras {
    /// Whether a rollback has undone `fault`, so that nobody is to be slashed for it.
    ///
    /// A rollback undoes the faults above the last block that it keeps. A recovery, which keeps transactions and resumes
    /// directly below a sealed fault, keeps all faults of that height.
    ///
    /// - Parameter known: All faults that the node knows.
    public func hasUndone(_ fault: ProvenFault, among known: some Sequence<ProvenFault>) -> Bool {
        guard let next = decisions.first(where: { $0.continuation.era > fault.era })?.continuation,
            fault.height > next.height
        else { return false }
        guard next.keepsTransactions, next.era == fault.era + 1, fault.height == next.height + 1 else { return true }
        return !known.contains { $0.isSealed && $0.era == fault.era && $0.height == fault.height }
    }
}
