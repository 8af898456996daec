import Chain
import Primitives
import Validation

/// The overrides that wait for a block, and those that recent blocks have applied, so that each is applied once.
struct PendingOverrides: Sendable {
    /// Applied overrides that are remembered. Beyond that, the older half is forgotten.
    static let appliedMax: Int = 4 * BlockCheats.overridesMax
    /// An id ends in this many bits of its origin's address.
    private static let originBits: UInt64 = 16
    /// The rest of an id counts these parts of a millisecond, which suffices until 2109. Each override takes one. With
    /// whole milliseconds, a burst would run minutes ahead of the clock, and overwrite later overrides of other nodes.
    private static let idsPerMillisecond: UInt64 = 64

    /// In ascending order of id.
    private(set) var all: [Override] = []
    /// What all of them together set.
    private(set) var settings = OverriddenSettings()
    private(set) var state = OverriddenState()
    private(set) var hasMining = false
    /// Grows with each override that is added, and with each request that peers must confirm.
    private(set) var serial: UInt64 = 0
    /// `applied` is complete for the blocks above this height.
    private(set) var knownSince: Height
    /// The pending ones in the order in which they were added, so that sending the newest does not read all.
    private var arrivals: [(serial: UInt64, entry: Override)] = []
    private var ids: Set<UInt64> = []
    private var weight = 0
    private var applied: [UInt64: Height] = [:]
    private var highestID: UInt64 = 0
    /// By origin: its latest pending override.
    private var latest: [UInt64: UInt64] = [:]

    init(head: Height) { knownSince = head }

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

    /// Overrides spread in the order of their origin, so a node that has these has all pending ones.
    var latestIDs: [UInt64] { latest.values.sorted() }

    /// Whether an override that was pending at `height` is pending here or applied. A forgotten block counts as having it.
    func has(_ id: UInt64, pendingAt height: Height) -> Bool {
        isPending(id) || applied[id] != nil || knownSince > height
    }

    /// Gives `changes` ids above all that this node has seen.
    func numbered(_ changes: [Override.Change], by origin: Address, at unixMilliseconds: UInt64) -> [Override] {
        let first = max(unixMilliseconds * Self.idsPerMillisecond, (highestID >> Self.originBits) + 1)
        let suffix = UInt64(origin.word2) & (1 << Self.originBits - 1)
        return changes.enumerated().map { Override(id: (first + UInt64($0)) << Self.originBits | suffix, $1) }
    }

    /// The Unix millisecond to which an id belongs.
    static func millisecond(of id: UInt64) -> UInt64 { (id >> originBits) / idsPerMillisecond }

    /// Returns those that are new.
    mutating func add(_ overrides: [Override]) -> [Override] {
        var (added, isOrdered) = ([Override](), true)
        for entry in overrides where !isPending(entry.id) && applied[entry.id] == nil {
            if let last = all.last, last.id > entry.id { isOrdered = false }
            serial += 1
            highestID = max(highestID, entry.id)
            ids.insert(entry.id)
            arrivals.append((serial, entry))
            all.append(entry)
            added.append(entry)
            summarize(entry)
        }
        guard !isOrdered else { return added }
        all.sort { $0.id < $1.id }
        summarizeAll()
        return added
    }

    /// Starts a request that peers must confirm although it adds nothing.
    mutating func advanceSerial() { serial += 1 }

    /// Removes the overrides of a sealed block.
    mutating func sealed(_ overrides: [Override], at height: Height) {
        guard !overrides.isEmpty else { return }
        if applied.count >= Self.appliedMax {
            knownSince = applied.values.sorted()[applied.count / 2]
            applied = applied.filter { [knownSince] in $0.value > knownSince }
        }
        for entry in overrides {
            (applied[entry.id], highestID) = (height, max(highestID, entry.id))
            ids.remove(entry.id)
        }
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

    /// The overrides that were added after `confirmed`, as many as one batch takes, and the serial that they reach.
    func batch(after confirmed: UInt64) -> (overrides: [Override], serial: UInt64) {
        let first: Int = arrivals.lastIndex { $0.serial <= confirmed }.map { $0 + 1 } ?? 0
        var (taken, weight) = ([Override](), 0)
        for (serial, entry) in arrivals[first...] {
            weight += entry.weight
            guard weight <= OverrideBatch.weightMax else { return (taken, serial - 1) }
            taken.append(entry)
        }
        return (taken, serial)
    }

    private mutating func summarize(_ entry: Override) {
        weight += entry.weight
        settings.add(entry.change)
        state.add(entry.change)
        if entry.isMining { hasMining = true }
        latest[entry.id & (1 << Self.originBits - 1)] = entry.id
    }

    private mutating func summarizeAll() {
        (weight, settings, state, hasMining) = (0, OverriddenSettings(), OverriddenState(), false)
        latest = [:]
        for entry in all { summarize(entry) }
    }
}
