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
    ///
    /// - Parameter height: Leaves out those that had begun to agree on a higher block.
    package func peers(confirming serial: UInt64, expectingAtMost height: Height = .max) -> [Address] {
        overridePeers.filter {
            overrideGossip[$0.number].confirmed >= serial && overrideGossip[$0.number].expectedHeight <= height
        }.map(\.address)
    }

    /// Whether the validators have refused this entry of this node's log, which is therefore removed.
    package func wasRefused(_ id: UInt64) -> Bool { id <= overrides.refusedID }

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
        guard takesPart else { return tail.height }
        let isUnderWay: Bool = consensus.height == tail.height + 1 && consensus.isUnderWay
        return max(isUnderWay ? consensus.height : tail.height, consensus.lastVotedHeight)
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
        take(overrides: new, pendingAt: tail.height)
        requestConfirmations()
    }

    /// Sends the latest entries to the peers that respond.
    mutating func requestConfirmations() {
        overrides.advanceSerial()
        for peer in overridePeers where !overrideGossip[peer.number].isOverdue(at: now) {
            sendOverrides(to: peer.number)
        }
    }

    mutating func receive(_ batch: OverrideBatch, from number: PeerNumber) {
        let problem = batch.overrides.lazy.compactMap { [rules] in rules.problem(with: $0.change) }.first
        guard genesis.rules.isForDevelopment, problem == nil else {
            return penalise(number, because: "sent an invalid override: \(problem ?? "the chain has no overrides")")
        }
        // Drops do not depend on the sender's head, and a validator that restarts needs them before its first proposal.
        var isNews: Bool = take(drops: batch.drops)
        defer {
            for peer in overridePeers where isNews && peer.number != number && !batch.informed.contains(peer.address) {
                sendOverrides(to: peer.number)
            }
        }
        // The sender must learn that its drop has no effect before it gets the confirmation.
        if batch.drops.contains(where: { overrides.drops[$0.transaction]?.supersedes($0) == true }) {
            sendNewOverrides(to: number)
        }
        // A forgotten block may have applied them. The peer sends the rest again when it has caught up.
        guard batch.head >= overrides.knownSince else { return }
        // Without a confirmation, the peer repeats the batch until a block has made room.
        guard batch.overrides.isEmpty || overrides.hasRoomForMerge(among: nodeCount, within: settings.pool) else {
            return
        }
        if !hasOtherBranch(number), take(overrides: batch.overrides, pendingAt: batch.head) { isNews = true }
        if trusts(number) { overrides.mark(batch.marks) }
        // Likewise if an addition competes with a value that it sets.
        if overrides.isContested(batch.overrides)
            || batch.overrides.contains(where: { overrides.isOvertaken($0, pendingAt: batch.head) })
        {
            sendNewOverrides(to: number)
        }
        overrideGossip[number].owed = (batch.serial, batch.head, !batch.drops.isEmpty)
        confirmOverrides()
    }

    /// Call this when the head has moved to a block with these overrides.
    mutating func noteSealed(_ sealed: [Override], at height: Height) {
        let void: Set<UInt64> = overrides.sealed(sealed, at: height)
        if !void.isEmpty { emit(.discardOverrides(void)) }
    }

    /// Withdraws this node's own entries once every connected validator has refused them. Otherwise they would take
    /// effect whenever the token is removed.
    mutating func refused(_ ids: [UInt64], by peer: Peer) {
        guard isRanger, peer.isCouncil else { return }
        overrideGossip[peer.number].refused = Set(ids)
        let refused: Set<UInt64> = overridePeers.filter(\.isCouncil).reduce(Set(ids)) {
            $0.intersection(overrideGossip[$1.number].refused)
        }
        let withdrawn: Set<UInt64> = overrides.withdraw(refused, of: address)
        guard !withdrawn.isEmpty else { return }
        emit(.discardOverrides(withdrawn))
        requestConfirmations()
    }

    /// Returns whether any is new.
    @discardableResult
    private mutating func take(overrides new: [Override], pendingAt head: Height) -> Bool {
        let mode = clock.rhythm
        let added = overrides.add(new, pendingAt: head)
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
            let message: Message = .overridesReceived(serial: owed.serial, height: expectedHeight)
            emit(owed.hasDrops ? .sendOnceSynced(message, to: number) : .sendOnceStored(message, to: number))
        }
    }

    mutating func confirmed(overridesThrough serial: UInt64, height: Height, by number: PeerNumber) {
        var link = overrideGossip[number]
        guard serial <= link.sent else { return }
        (link.confirmed, link.expectedHeight) = (max(link.confirmed, serial), height)
        link.refused = []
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

    /// Before a proposal. Otherwise the others could take its overrides for ones that no client has requested, or
    /// refuse a transaction that a client has sent again after a drop.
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
        guard genesis.rules.isForDevelopment, !runState.isRollingBack else { return }
        overrideGossip.keep(only: table.numbers)
        for peer in overridePeers {
            let link = overrideGossip[peer.number]
            let isDue = link.waitingSince == nil ? !overrides.isEmpty : now - link.sentAt >= OverrideGossip.timeout
            if isDue, link.confirmed < overrides.serial { sendOverrides(to: peer.number) }
        }
    }

    private mutating func sendOverrides(to number: PeerNumber) {
        var link = overrideGossip[number]
        let informed: [Address] = overridePeers.prefix(OverrideBatch.informedMax).map(\.address)
        var batch: OverrideBatch = overrides.batch(after: link.confirmed, head: tail.height, informed: informed)
        link.sent = batch.serial
        link.sentAt = now
        link.waitingSince = link.waitingSince ?? now
        link.sentHead = tail.height
        overrideGossip[number] = link
        // Only the node with the longer branch can tell, so both the sender and the receiver check.
        if hasOtherBranch(number) { batch.overrides = [] }
        send(.overrides(batch), to: [number])
    }
}
