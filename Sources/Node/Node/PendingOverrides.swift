import Chain
import Primitives
import Validation

/// The log of cheat codes: the overrides that wait for a block, and the drops of transactions.
///
/// It also knows the overrides that recent blocks have applied, so that each is applied once, and never over a later one.
struct PendingOverrides: Sendable {
    /// Applied overrides that are remembered. Beyond that, the older half is forgotten.
    static let appliedMax: Int = 4 * BlockCheats.overridesMax
    /// An id ends in this many bits of its origin's address.
    private static let originBits: UInt64 = 16
    /// The rest of an id counts these parts of a millisecond, which suffices until 2109. Each override takes one. With
    /// whole milliseconds, a burst would run minutes ahead of the clock, and overwrite later overrides of other nodes.
    private static let idsPerMillisecond: UInt64 = 64
    /// Drops count as an origin of their own, which differs from their node's in this bit.
    private static let dropBit: UInt64 = 1 << (originBits - 1)

    /// In ascending order of id.
    private(set) var all: [Override] = []
    /// What all of them together set.
    private(set) var settings = OverriddenSettings()
    private(set) var state = OverriddenState()
    private(set) var hasMining = false
    private(set) var drops: DropIndex = DropIndex()
    /// The latest id of this node that the validators have refused.
    private(set) var refusedID: UInt64 = 0
    /// Grows with each entry that is added, and with each request that peers must confirm.
    private(set) var serial: UInt64 = 0
    /// `applied` is complete for the blocks above this height.
    private(set) var knownSince: Height
    /// The pending ones in the order in which they were added, so that sending the newest does not read all.
    /// The head is one at which the sender had the override as pending.
    private var arrivals: [(serial: UInt64, head: Height, entry: Override)] = []
    private var ids: Set<UInt64> = []
    private var weight = 0
    private var applied: [UInt64: Height] = [:]
    private var sealed: SealedOverrides = SealedOverrides()
    /// The pending additions.
    private var additions: SealedOverrides = SealedOverrides()
    private var highestID: UInt64 = 0
    /// By origin: its latest pending override.
    private var latest: [UInt64: UInt64] = [:]
    /// By origin: its latest drop.
    private var latestDrops: [UInt64: UInt64] = [:]
    /// By origin: its latest drop or void override. No block shows those, and a later entry may have replaced them.
    private var marks: [UInt64: UInt64] = [:]

    init(head: Height) { knownSince = head }

    /// Whether peers have nothing to learn from it.
    var isEmpty: Bool { all.isEmpty && drops.isEmpty && marks.isEmpty }

    /// Whether a client may add these. A request to mine must get in even after a merge, because only a block makes room.
    func hasRoom(for overrides: [Override], among nodes: Int, within limits: PoolLimits) -> Bool {
        overrides.contains(where: \.isMining)
            ? hasRoomForMerge(among: nodes, within: limits)
            : overrides.reduce(weight) { $0 + $1.weight } <= limits.overrideWeightMax
    }

    /// Whether a peer may add a batch. During a partition, the clients of every node can have filled it separately.
    func hasRoomForMerge(among nodes: Int, within limits: PoolLimits) -> Bool {
        weight < (nodes + 1) * limits.overrideWeightMax
    }

    func isPending(_ id: UInt64) -> Bool { ids.contains(id) }

    /// Whether it is pending with this very change.
    func contains(_ entry: Override) -> Bool {
        var (low, high): (Int, Int) = (0, all.count)
        while low < high {
            let middle: Int = (low + high) / 2
            if all[middle].id < entry.id { low = middle + 1 } else { high = middle }
        }
        return low < all.count && all[low] == entry
    }

    /// The height of the block that applied it. Nil if it is pending or forgotten.
    func height(of id: UInt64) -> Height? { applied[id] }

    /// Entries spread in the order of their origin, so a node that has these has all pending overrides and all drops.
    var latestIDs: [UInt64] { (Array(latest.values) + latestDrops.values).sorted() }

    /// Whether this node has an entry that was pending at `height`, or need not get it. A forgotten block counts as
    /// having it.
    func has(_ id: UInt64, pendingAt height: Height) -> Bool {
        isPending(id) || applied[id] != nil || knownSince > height || id <= marks[Self.origin(of: id)] ?? 0
    }

    /// Whether a block has applied a later addition to the value that the entry sets, and none has applied the entry.
    func isOvertaken(_ entry: Override, pendingAt height: Height) -> Bool {
        !isPending(entry.id) && applied[entry.id] == nil && knownSince <= height
            && sealed.overtakes(entry, pendingAt: height)
    }

    /// Whether one of the entries is pending, and a peer has found it void or another origin has a later addition to it.
    func isContested(_ entries: [Override]) -> Bool {
        // An origin sends its entries in order, so its own additions overtake none of them.
        let origins: Set<UInt64> = Set(entries.map { Self.origin(of: $0.id) })
        let hasOtherOrigin: Bool = origins.count > 1 || latest.keys.contains { !origins.contains($0) }
        return entries.contains { entry in
            isPending(entry.id)
                && (entry.id <= marks[Self.origin(of: entry.id)] ?? 0
                    || hasOtherOrigin && additions.overtakes(entry, pendingAt: 0))
        }
    }

    /// A pending entry that a block with these overrides would overtake.
    func firstOvertaken(by overrides: [Override]) -> Override? {
        var block: SealedOverrides = SealedOverrides()
        block.add(additionsAmong: overrides)
        guard !block.isEmpty else { return nil }
        let included: Set<UInt64> = Set(overrides.map(\.id))
        return all.first { !included.contains($0.id) && block.overtakes($0, pendingAt: 0) }
    }

    /// The ids in the batch that could have an effect here, in ascending order.
    func unknownIDs(in batch: OverrideBatch) -> [UInt64] {
        let overrides: [UInt64] = batch.overrides.map(\.id).filter { !isPending($0) && applied[$0] == nil }
        return Set(overrides + batch.drops.filter { !drops.knowsID(of: $0) }.map(\.id)).sorted()
    }

    /// Gives `changes` ids above all that this node has seen.
    func numbered(_ changes: [Override.Change], by origin: Address, at unixMilliseconds: UInt64) -> [Override] {
        let first: UInt64 = nextID(by: origin, at: unixMilliseconds)
        return changes.enumerated().map { Override(id: first &+ UInt64($0) << Self.originBits, $1) }
    }

    func dropID(by origin: Address, at unixMilliseconds: UInt64) -> UInt64 {
        nextID(by: origin, at: unixMilliseconds) ^ Self.dropBit
    }

    private func nextID(by origin: Address, at unixMilliseconds: UInt64) -> UInt64 {
        let tick: UInt64 = max(unixMilliseconds * Self.idsPerMillisecond, (highestID >> Self.originBits) + 1)
        return tick << Self.originBits | Self.origin(of: UInt64(origin.word2))
    }

    private static func origin(of id: UInt64) -> UInt64 { id & (1 << originBits - 1) }

    /// The Unix millisecond to which an id belongs.
    static func millisecond(of id: UInt64) -> UInt64 { (id >> originBits) / idsPerMillisecond }

    /// Returns those that are new, and not void.
    ///
    /// - Parameter head: Of the node that has them as pending.
    mutating func add(_ overrides: [Override], pendingAt head: Height) -> [Override] {
        var (added, isOrdered) = ([Override](), true)
        for entry in overrides where !isPending(entry.id) && applied[entry.id] == nil {
            guard !sealed.supersedes(entry, pendingAt: head) else {
                mark([entry.id])
                continue
            }
            if let last = all.last, last.id > entry.id { isOrdered = false }
            serial += 1
            highestID = max(highestID, entry.id)
            ids.insert(entry.id)
            arrivals.append((serial, head, entry))
            all.append(entry)
            added.append(entry)
            summarize(entry)
        }
        guard !isOrdered else { return added }
        all.sort { $0.id < $1.id }
        summarizeAll()
        return added
    }

    /// Returns those that are new, and not superseded.
    mutating func add(drops entries: [TransactionDrop]) -> [TransactionDrop] {
        var added: [TransactionDrop] = []
        for entry in entries where drops.add(entry, serial: serial + 1) {
            serial += 1
            highestID = max(highestID, entry.id)
            summarize(entry)
            added.append(entry)
        }
        return added
    }

    /// Notes that this node lacks nothing of each id's origin up to that id.
    mutating func mark(_ ids: [UInt64]) {
        for id in ids where id > marks[Self.origin(of: id)] ?? 0 {
            marks[Self.origin(of: id)] = id
            serial += 1
        }
    }

    /// The log after a rollback. Drops remain, because a node that has missed one may keep its pool.
    func restarted(at head: Height) -> PendingOverrides {
        var next: PendingOverrides = PendingOverrides(head: head)
        _ = next.add(drops: drops.all)
        next.mark(next.latestIDs)
        return next
    }

    /// Removes those of the entries that come from `origin`, and returns their ids.
    mutating func withdraw(_ refused: Set<UInt64>, of origin: Address) -> Set<UInt64> {
        let own: Set<UInt64> = refused.filter {
            Self.origin(of: $0 ^ UInt64(origin.word2)) & ~Self.dropBit == 0
        }
        guard let last = own.max() else { return [] }
        refusedID = max(refusedID, last)
        remove(own)
        drops.remove(ids: own)
        latestDrops = [:]
        for entry in drops.all { summarize(entry) }
        return own
    }

    /// Starts a request that peers must confirm although it adds nothing.
    mutating func advanceSerial() { serial += 1 }

    /// Removes the overrides of a sealed block, and those that it makes void. Returns the ids of the latter.
    @discardableResult
    mutating func sealed(_ overrides: [Override], at height: Height) -> Set<UInt64> {
        guard !overrides.isEmpty else { return [] }
        if applied.count >= Self.appliedMax {
            knownSince = applied.values.sorted()[applied.count / 2]
            applied = applied.filter { [knownSince] in $0.value > knownSince }
            sealed.forget(through: knownSince)
        }
        for entry in overrides {
            (applied[entry.id], highestID) = (height, max(highestID, entry.id))
            ids.remove(entry.id)
        }
        sealed.add(overrides, at: height)
        let void: [UInt64] = arrivals.filter {
            isPending($0.entry.id) && sealed.supersedes($0.entry, pendingAt: $0.head)
        }
        .map(\.entry.id)
        mark(void)
        remove(Set(void))
        return Set(void)
    }

    private mutating func remove(_ removed: Set<UInt64>) {
        ids.subtract(removed)
        all.removeAll { [ids] in !ids.contains($0.id) }
        arrivals.removeAll { [ids] in !ids.contains($0.entry.id) }
        summarizeAll()
    }

    /// The overrides of the next block: all up to the first request to mine, as far as they fit.
    ///
    /// - Returns: Also whether some did not fit. Transactions must then wait, because they may depend on those.
    func next(within limits: (count: Int, weight: Int), mayMine: Bool) -> (overrides: [Override], isFull: Bool) {
        var (taken, weight) = ([Override](), 0)
        for entry in all where taken.last?.isMining != true {
            if entry.isMining, !mayMine { break }
            weight += entry.weight
            guard taken.count < limits.count, weight <= limits.weight else { return (taken, true) }
            taken.append(entry)
        }
        return (taken, false)
    }

    /// The entries that were added after `confirmed`, as many as one batch takes.
    func batch(after confirmed: UInt64, head: Height, informed: [Address]) -> OverrideBatch {
        let unconfirmed: (drops: [TransactionDrop], end: UInt64?) = drops.batch(after: confirmed)
        let first: Int = arrivals.lastIndex { $0.serial <= confirmed }.map { $0 + 1 } ?? 0
        var end: UInt64 = unconfirmed.end ?? serial
        var taken: [Override] = []
        var weight: Int = 0
        for arrival in arrivals[first...] {
            weight += arrival.entry.weight
            if weight > OverrideBatch.weightMax { end = min(end, arrival.serial - 1) }
            guard arrival.serial <= end else { break }
            taken.append(arrival.entry)
        }
        return OverrideBatch(
            head: head, serial: end, informed: informed, overrides: taken, drops: unconfirmed.drops,
            marks: end == serial ? marks.values.sorted().suffix(OverrideBatch.informedMax) : [])
    }

    private mutating func summarize(_ entry: TransactionDrop) {
        latestDrops[Self.origin(of: entry.id)] = max(entry.id, latestDrops[Self.origin(of: entry.id)] ?? 0)
    }

    private mutating func summarize(_ entry: Override) {
        weight += entry.weight
        settings.add(entry.change)
        state.add(entry.change)
        if entry.isMining { hasMining = true }
        additions.add(additionsAmong: [entry])
        latest[Self.origin(of: entry.id)] = entry.id
    }

    private mutating func summarizeAll() {
        (weight, settings, state, hasMining) = (0, OverriddenSettings(), OverriddenState(), false)
        latest = [:]
        additions = SealedOverrides()
        for entry in all { summarize(entry) }
    }
}
