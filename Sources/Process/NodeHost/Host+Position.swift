import Chain
import Coordination
import Node
import Primitives
import Storage
import Synchronization
import Waiting

// The running node as a participant of barriers.
extension Host {
    /// How long a request for a position is held. The coordinator then learns of new partitions, and asks again.
    private static let holdMax: Duration = .seconds(1)
    /// Without a launcher, only silence shows that a peer is paused or partitioned.
    private static let silenceMax: Duration = .seconds(5)
    /// Peers usually answer a survey within this time. A silent one delays every `eth_sendTransaction` by it.
    static let gossipTime: Duration = .milliseconds(100)
    /// A survey may be lost on a link with injected faults.
    private static let surveyInterval: Duration = .milliseconds(600)

    func report(on request: PositionRequest) async -> PositionReport {
        if !request.links.isEmpty { handle(.linksAwaited(request.links)) }
        if node.syncTimePerBlock != nil, let target = request.target(on: node.position.chainID),
            currentReport(on: request).timeToSync(to: target.height) ?? .zero > Self.holdMax * 3
        {
            // Waking after each block would slow the sync down, and none within this time can end the wait.
            await pause(Self.holdMax / 2)
            if case let report = currentReport(on: request), report.progress != .reached, patience.trouble == nil {
                return report
            }
        }
        let hasEnded: Bool = await changes.wait(atMost: Self.holdMax) {
            if case .behind = node.progress(towards: request) { hasStopped } else { true }
        }
        if !hasEnded { handle(.foundBehind) }
        var report: PositionReport = currentReport(on: request)
        let needed: Height = node.heightToServe(for: request)
        if board.head < node.tail.height, !hasStopped, !node.isRollingBack { await writeSealed() }
        if report.progress == .reached, case let served = board.head, served < needed {
            report.progress = .behind("it serves block \(served) of \(needed)")
        }
        await addStoredBlocks(to: &report, for: request)
        if let trouble = patience.trouble { report.progress = .blocked(trouble) }
        return report
    }

    func currentReport(on request: PositionRequest) -> PositionReport {
        var report: PositionReport = node.report(on: request, cut: cutLinks)
        report.node?.oldestState = crew.reader.history.forRollback.oldest
        report.node?.hasTwins = hasTwins
        if report.progress == .behind(PositionReport.rollingBack) {
            report.progress = .behind(
                "\(PositionReport.rollingBack), at step \(ledger.rollbackSteps.load(ordering: .relaxed))")
        }
        return report
    }

    func followRootClock(offset milliseconds: Int64, readIn era: Hash32) {
        if node.position.eraID == era { handle(.rootClockOffset(milliseconds)) }
    }

    func report(ofPeer peer: Address, on request: PositionRequest) async -> PositionReport {
        func head() -> Height? { node.peers.first { $0.address == peer }?.head }
        let before: Height? = head()
        var report: PositionReport?
        let hasResponded: Bool = await survey(atMost: Self.silenceMax) { slice in
            await changes.wait(atMost: slice) {
                report = node.report(ofPeer: peer, on: request)
                return report != nil
            }
        }
        guard hasResponded, let report else {
            return PositionReport(head() == before ? .blocked("not responding") : .behind("it is catching up"))
        }
        return report
    }

    /// Returns whether the pool has all that these peers had sent at the time of the call. A paused peer can
    /// send no more, so it is not awaited.
    ///
    /// - Parameter peers: Nil for all that no partition cuts off.
    func receiveGossip(from peers: Set<Address>?, atMost timeout: Duration) async -> Bool {
        let end: ContinuousClock.Instant = .now + timeout
        let haveAnswered: Bool = await survey(atMost: timeout) { slice in
            await waitForRunningPeers(atMost: slice) {
                node.silentPeers.filter { peers?.contains($0) ?? !cutLinks.contains($0) }
            }
        }
        guard haveAnswered else { return false }
        // Under load there is always a batch that is being decoded, so later ones are not waited for.
        let last: Int = admissionsEnded + admissionsOpen
        return await changes.wait(atMost: end - .now) { admissionsEnded >= last }
    }

    /// - Parameter awaitAnswers: Waits for at most the given time, and returns whether the answers suffice.
    private func survey(atMost timeout: Duration, _ awaitAnswers: (Duration) async -> Bool) async -> Bool {
        let end: ContinuousClock.Instant = .now + timeout
        while .now < end, !Task.isCancelled, !hasStopped {
            handle(.survey)
            if await awaitAnswers(min(Self.surveyInterval, end - .now)) { return true }
        }
        return false
    }
}
