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
        discardedRecoveries(keeping: fault, among: known) == nil
    }

    /// The recoveries after `fault` whose own first block a further recovery has discarded, latest first. Nil if a
    /// rollback has undone the fault.
    public func discardedRecoveries(
        keeping fault: ProvenFault, among known: some Sequence<ProvenFault>
    ) -> [RecoveryRecord]? {
        guard var record = decisions.first(where: { $0.recovery.era > fault.era })?.recovery,
            fault.height > record.height
        else { return [] }
        let sealed = known.filter { $0.isSealed && $0.height == fault.height }
        var discarded: [RecoveryRecord] = []
        while record.keepsTransactions, record.height + 1 == fault.height,
            let cause = sealed.first(where: { $0.era + 1 == record.era })
        {
            guard cause.era > fault.era, let earlier = cause.recovery else { return discarded }
            discarded.append(earlier)
            record = earlier
        }
        return nil
    }
}
