public import Chain
import Consensus
public import Primitives
import Replays
import Validation

// Cheat codes that wait for the next block: how they reach all nodes (cheat-codes.md).
extension Node {
    /// In the order in which blocks will apply them.
    public var pendingOverrides: [Override] { overrides.all }

    /// The real time at which this node got its head, in Unix milliseconds.
    public var headArrival: UInt64 { time.headArrival }

    /// Grows with every override that is added.
    public var overrideSerial: UInt64 { overrides.serial }

    /// The height of the recent block that applied the override with this id.
    public func height(ofOverride id: UInt64) -> Height? { overrides.height(of: id) }

    /// `changes` with their ids, for `Event.overridden`. Nil if too many overrides are pending.
    public func numbered(_ changes: [Override.Change]) -> [Override]? {
        let numbered = overrides.numbered(changes, by: address, at: time.unixMilliseconds)
        return overrides.hasRoom(for: numbered, among: nodeCount, within: settings.pool) ? numbered : nil
    }

    /// How long a node that lacks these ids would still give lower ones. It is at most the time that they span, because
    /// a peer with a wrong clock can have raised them by any amount.
    package func lead(ofOverrides ids: [UInt64], at unixMilliseconds: UInt64) -> Duration {
        guard let first = ids.first, let last = ids.last else { return .zero }
        let start: UInt64 = max(unixMilliseconds, PendingOverrides.millisecond(of: first))
        return .milliseconds(max(start, PendingOverrides.millisecond(of: last) + 1) - start)
    }

    /// Whether a rollback is in progress, which discards whatever clients send meanwhile.
    public var isRollingBack: Bool { runState.isRollingBack }

    /// The peers that have the overrides up to `serial`, and the blocks that this node had then.
    package func peers(confirming serial: UInt64) -> [Address] {
        overridePeers.filter { overrideGossip[$0.number].confirmed >= serial }.map(\.address)
    }

    /// The peers that have responded lately, and have yet to confirm `serial`.
    package func peers(expectedToConfirm serial: UInt64, at now: Duration) -> [Address] {
        overridePeers.filter {
            overrideGossip[$0.number].confirmed < serial && !overrideGossip[$0.number].isOverdue(at: now)
        }.map(\.address)
    }

    /// The highest block that this node or a peer had, or had begun to agree on, at its latest confirmation.
    public var heightUnderWay: Height {
        overridePeers.reduce(expectedHeight) { max($0, overrideGossip[$1.number].expectedHeight) }
    }

    /// The highest block that this node has sealed or has begun to agree on.
    package var expectedHeight: Height {
        takesPart && consensus.height == tail.height + 1 && consensus.isUnderWay ? consensus.height : tail.height
    }

    /// This node and the others that it is, or was set up to be, connected to.
    private var nodeCount: Int { 1 + max(settings.bootstrap.count, table.peers.count) }

    private var overridePeers: [Peer] { table.peers.filter { $0.hello != nil && isOfOurEra($0) } }

    /// The overrides of the next block, if it is built now.
    var nextOverrides: (overrides: [Override], isFull: Bool) {
        guard !overrides.all.isEmpty else { return ([], false) }
        let next = overrides.next(within: rules.overrideLimits, mayMine: overrideGossip.mayMine)
        guard let batch = nextReplay else { return next }
        let due: [Override] = Array(next.overrides.prefix(while: batch.carries))
        return (due, next.isFull && due.count == next.overrides.count && batch.carries(overrides.all[due.count]))
    }

    // MARK: Taking them

    /// Takes overrides from a client or from the disk, and asks all peers to confirm.
    mutating func overridden(by new: [Override]) {
        guard genesis.rules.hasOverrides else { return }
        // Transactions that were sent before a request to mine belong in its block.
        if mempool.hasGossip { flushGossip() }
        take(overrides: new)
        overrides.advanceSerial()
        for peer in overridePeers where !overrideGossip[peer.number].isOverdue(at: now) {
            sendOverrides(to: peer.number)
        }
    }

    mutating func receive(_ batch: OverrideBatch, from number: PeerNumber) {
        let problem = batch.overrides.lazy.compactMap { [rules] in rules.problem(with: $0.change) }.first
        guard genesis.rules.hasOverrides, problem == nil else {
            return penalise(number, because: "sent an invalid override: \(problem ?? "the chain has no overrides")")
        }
        // A forgotten block may have applied them. The peer sends the rest again when it has caught up.
        guard batch.head >= overrides.knownSince else { return }
        // Without a confirmation, the peer repeats the batch until a block has made room.
        guard batch.overrides.isEmpty || overrides.hasRoomForMerge(among: nodeCount, within: settings.pool) else {
            return
        }
        if !hasOtherBranch(number), take(overrides: batch.overrides) {
            for peer in overridePeers where peer.number != number && !batch.informed.contains(peer.address) {
                sendOverrides(to: peer.number)
            }
        }
        overrideGossip[number].owed = (batch.serial, batch.head)
        confirmOverrides()
    }

    /// Returns whether any is new.
    @discardableResult
    private mutating func take(overrides new: [Override]) -> Bool {
        let mode = clock.rhythm
        let added = overrides.add(new)
        guard !added.isEmpty else { return false }
        emit(.keepOverrides(added))
        if added.contains(where: \.isMining) {
            endPrecedence()
            overrideGossip.miningRequested()
            holdMiningForParkedBatches()
        }
        announce(mempool.update(after: OverriddenState(added)))
        if clock.rhythm != mode || OverriddenSettings(added).timestamp != nil { restartBlockPeriod() }
        endIdleness()
        return true
    }

    /// A new mining mode counts from now. After a new timestamp, the client has a whole period for its transaction.
    private mutating func restartBlockPeriod() {
        guard takesPart, consensus.height == tail.height + 1, !consensus.isUnderWay, !isAwaitingWork else { return }
        time.restartPeriod(blockTime)
        rescheduleBlock()
    }

    // MARK: Telling others

    /// Confirms each batch whose sender's blocks are here, or will not come.
    mutating func confirmOverrides() {
        for number in table.numbers {
            guard let owed = overrideGossip[number].owed, owed.head <= tail.height || isFrozen || runState.isHalted
            else { continue }
            overrideGossip[number].owed = nil
            emit(.sendOnceStored(.overridesReceived(serial: owed.serial, height: expectedHeight), to: number))
        }
    }

    mutating func confirmed(overridesThrough serial: UInt64, height: Height, by number: PeerNumber) {
        var link = overrideGossip[number]
        guard serial <= link.sent else { return }
        (link.confirmed, link.expectedHeight) = (max(link.confirmed, serial), height)
        link.waitingSince = link.confirmed < link.sent ? now : nil
        overrideGossip[number] = link
        if link.confirmed == link.sent { sendNewOverrides(to: number) }
    }

    /// Treats the peer's confirmation as overdue. Otherwise each cheat code would send it all unconfirmed ones again.
    mutating func suspendOverrides(to paused: Address) {
        for peer in overridePeers where peer.address == paused && overrideGossip[peer.number].waitingSince != nil {
            overrideGossip[peer.number].waitingSince = now - OverrideGossip.timeout
        }
    }

    /// Sends what the peer has not been sent yet. Transactions may depend on overrides, so this goes before them.
    mutating func sendNewOverrides(to number: PeerNumber) {
        guard overrideGossip[number].sent < overrides.serial, let peer = table[number], isOfOurEra(peer) else { return }
        sendOverrides(to: number)
    }

    /// Before a proposal. Otherwise the others could take its overrides for ones that no client has requested.
    mutating func announceOverrides() {
        for peer in overridePeers where peer.isCouncil {
            let link: OverrideGossip.Link = overrideGossip[peer.number]
            if link.sent < overrides.serial || link.confirmed < link.sent && link.sentHead < tail.height {
                sendOverrides(to: peer.number)
            }
        }
    }

    /// Repeats what was not confirmed, and offers what other nodes have sent, in case that their origin is gone.
    mutating func maintainOverrides() {
        guard genesis.rules.hasOverrides, !runState.isRollingBack else { return }
        overrideGossip.keep(only: table.numbers)
        for peer in overridePeers {
            let link = overrideGossip[peer.number]
            let isDue = link.waitingSince == nil ? !overrides.all.isEmpty : now - link.sentAt >= OverrideGossip.timeout
            if isDue, link.confirmed < overrides.serial { sendOverrides(to: peer.number) }
        }
    }

    private mutating func sendOverrides(to number: PeerNumber) {
        var link = overrideGossip[number]
        let (unconfirmed, serial) = overrides.batch(after: link.confirmed)
        (link.sent, link.sentAt, link.waitingSince) = (serial, now, link.waitingSince ?? now)
        link.sentHead = tail.height
        overrideGossip[number] = link
        let informed = overridePeers.prefix(OverrideBatch.informedMax).map(\.address)
        // Only the node with the longer branch can tell, so both the sender and the receiver check.
        let shared: [Override] = hasOtherBranch(number) ? [] : unconfirmed
        let batch = OverrideBatch(head: tail.height, serial: serial, informed: informed, overrides: shared)
        send(.overrides(batch), to: [number])
    }
}
