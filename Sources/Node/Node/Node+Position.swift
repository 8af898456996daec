import Chain
import Consensus
package import Coordination
import Crypto
package import Primitives
import Ranger

// A node as a participant of a `NetworkOperation`.
extension Node {
    package var position: Position {
        Position(
            chainID: genesis.rules.chainID, era: eras.latest?.era ?? 0, eraID: eras.identity.genesis,
            height: tail.height, overrides: overrides.latestIDs)
    }

    package func progress(towards request: PositionRequest) -> PositionReport.Progress {
        if let halted { return .blocked("halted: \(halted)") }
        guard !runState.isRollingBack else { return .behind(PositionReport.rollingBack) }
        if let endpoint = table.missingLink(among: request.links, council: council(at: tail.height + 1)) {
            return .behind("it is not connected to \(endpoint)")
        }
        if !request.links.isEmpty, isAwaitingFirstAnswers { return .behind("it is asking for its earlier votes") }
        let own: Position = position
        guard var target = request.target(on: own.chainID) else { return .reached }
        if own.isInLaterEra(than: target) {
            // A node that is syncing may still lack blocks that the rollback has kept.
            (target.eraID, target.height, target.overrides) = (
                own.eraID, min(target.height, eras.latest?.height ?? 0), []
            )
        }
        guard own.eraID == target.eraID else { return .behind("it has not followed rollback \(target.era)") }
        // A node that has stopped at a proven fault is as far as it should be.
        guard !isFrozen else { return .reached }
        // Otherwise `heal` could return before a fork is found, and the next rollback would be refused.
        guard request.links.isEmpty || !forks.isSearchingForOrigin else {
            return .behind("it is comparing its branch with a peer's")
        }
        guard servedHeight >= target.height else { return .behind("it has block \(servedHeight) of \(target.height)") }
        guard target.overrides.allSatisfy({ overrides.has($0, pendingAt: target.overridesHeight) }) else {
            return .behind("it lacks a pending cheat code")
        }
        return request.awaitsReplay && isReplaying ? .behind(PositionReport.replaying) : .reached
    }

    /// The block that the host must serve to clients before it reports that the request's target is reached.
    package func heightToServe(for request: PositionRequest) -> Height {
        min(servedHeight, request.target(on: genesis.rules.chainID)?.height ?? 0)
    }

    /// - Parameter cut: The nodes from which the host's injected faults separate this one.
    package func report(on request: PositionRequest, cut: [Address]) -> PositionReport {
        var facts: NodeFacts = NodeFacts(address, headHash: tail.hash, council: VotingSet(council(at: tail.height + 1)))
        (facts.hasProvenFault, facts.hasPendingTransactions) = (isFrozen, pool.pendingCount + pool.queuedCount > 0)
        facts.hasCommittedNext = takesPart && consensus.height == tail.height + 1 && consensus.prepared != nil
        (facts.peers, facts.cut, facts.banned) = (table.peers.filter { $0.hello != nil }.map(\.address), cut, banned)
        (facts.syncTimePerBlock, facts.deciders) = (syncTimePerBlock, settings.deciders.map(\.address))
        facts.blocks = request.heights.compactMap { height in
            hashInMemory(at: height).map { NumberedHash($0, at: height) }
        }
        var report: PositionReport = PositionReport(progress(towards: request), at: position)
        report.node = facts
        return report
    }

    /// The request's heights whose blocks the host must add to the report from the disk.
    package func storedHeights(in request: PositionRequest) -> [Height] {
        request.heights.prefix(NetworkSize.peersMax).filter { $0 < tail.height && hashInMemory(at: $0) == nil }
    }

    private func hashInMemory(at height: Height) -> Hash32? {
        guard height < tail.height else { return height == tail.height ? tail.hash : nil }
        return ranger.seals[height + 1]?.header.parentHash ?? recentHash(at: height)
    }

    /// The report of a peer that can be asked only over its link, from what it has said up to the latest survey.
    ///
    /// - Returns: Nil while it has not answered, or has not reached the target.
    package func report(ofPeer other: Address, on request: PositionRequest) -> PositionReport? {
        guard let peer = table.peers.first(where: { $0.address == other }) else {
            return PositionReport(.blocked("not connected"))
        }
        guard !overrideGossip[peer.number].isOverdue(at: now) else { return PositionReport(.blocked("not responding")) }
        guard peer.questionsOpen == 0, isOfOurEra(peer), !runState.isRollingBack else { return nil }
        var known: Position = position
        known.height = peer.head
        if overrideGossip[peer.number].confirmed < overrides.serial { known.overrides = [] }
        if let target = request.target(on: known.chainID), !known.isInLaterEra(than: target) {
            guard known.eraID == target.eraID, known.height >= target.height, known.overrides == position.overrides
            else { return nil }
        }
        var report: PositionReport = PositionReport(.reached, at: known)
        report.node = NodeFacts(other, headHash: .zero, council: VotingSet(council(at: tail.height + 1)))
        report.node?.peers = [address]
        return report
    }
}
