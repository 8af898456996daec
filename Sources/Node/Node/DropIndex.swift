import Primitives

/// The drops in `PendingOverrides`: the latest entry for each transaction. Their order of arrival does not matter.
struct DropIndex: Sendable {
    private var latest: [Hash32: TransactionDrop] = [:]
    /// Also has superseded entries, until it is compacted.
    private var arrivals: [(serial: UInt64, entry: TransactionDrop)] = []
    /// Entries up to this id are forgotten, and ignored from then on.
    private var forgottenID: UInt64 = 0

    var isEmpty: Bool { latest.isEmpty }

    /// In their order of arrival.
    var all: [TransactionDrop] { arrivals.map(\.entry).filter(isLatest) }

    subscript(transaction: Hash32) -> TransactionDrop? { latest[transaction] }

    func isDropped(_ transaction: Hash32) -> Bool { latest[transaction]?.isLifted == false }

    /// Whether it could at most lift a drop.
    func knowsID(of entry: TransactionDrop) -> Bool { entry.id <= max(forgottenID, latest[entry.transaction]?.id ?? 0) }

    /// Returns whether it is the latest for its transaction, and was not before.
    mutating func add(_ entry: TransactionDrop, serial: UInt64) -> Bool {
        guard entry.id > forgottenID, latest[entry.transaction].map(entry.supersedes) ?? true else { return false }
        if arrivals.count >= 2 * TransactionDrop.rememberedMax { compact() }
        latest[entry.transaction] = entry
        arrivals.append((serial, entry))
        return true
    }

    mutating func remove(ids: Set<UInt64>) {
        latest = latest.filter { !ids.contains($0.value.id) }
        arrivals.removeAll { [latest] in latest[$0.entry.transaction] != $0.entry }
    }

    /// The entries that were added after `confirmed`, as many as one batch takes.
    ///
    /// - Returns: Also the serial that they reach, if some are left.
    func batch(after confirmed: UInt64) -> (drops: [TransactionDrop], end: UInt64?) {
        let first: Int = arrivals.lastIndex { $0.serial <= confirmed }.map { $0 + 1 } ?? 0
        var taken: [TransactionDrop] = []
        for (serial, entry) in arrivals[first...] where isLatest(entry) {
            guard taken.count < OverrideBatch.dropsMax else { return (taken, serial - 1) }
            taken.append(entry)
        }
        return (taken, nil)
    }

    private func isLatest(_ entry: TransactionDrop) -> Bool { latest[entry.transaction] == entry }

    private mutating func compact() {
        let ids: [UInt64] = latest.values.map(\.id).sorted()
        let excess: ArraySlice<UInt64> = ids.dropLast(TransactionDrop.rememberedMax)
        forgottenID = max(forgottenID, excess.last ?? 0)
        remove(ids: Set(excess))
    }
}
