public import Chain

extension Eras {
    /// Whether no rollback has discarded the fault's height. A fork also ends with a record that names a block on one of
    /// its branches.
    public func isOpen(_ fault: ProvenFault) -> Bool {
        fault.recovery == recovery(at: fault.height) && (fault.kind != .fork || fault.height > latest?.height ?? 0)
    }

    /// Whether honest nodes halt below the fault: a quorum has sealed it, and no recovery has followed.
    public func halts(at fault: ProvenFault) -> Bool { fault.isSealed && isOpen(fault) }

    /// Whether a rollback or a recovery has dealt with the fault. Conflicting votes above a fork end with that fork.
    ///
    /// - Parameter known: All faults that the node knows.
    public func hasClosed(_ fault: ProvenFault, among known: some Sequence<ProvenFault>) -> Bool {
        !isOpen(fault)
            || fault.kind == .pair
                && known.contains {
                    $0.kind == .fork && $0.era == fault.era && $0.height <= fault.height && !isOpen($0)
                }
    }
}
