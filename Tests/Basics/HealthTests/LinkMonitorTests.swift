import ChildChainAgents
import Health
import Testing

struct `The health of a link` {
    /// Takes a sample every second. Both chains make a block a second unless `change` says otherwise.
    private func check(
        after seconds: UInt64, manual: LinkMonitor.ManualMining = .init(),
        _ change: (inout LinkProgress, _ second: UInt64) -> Void = { _, _ in },
        problem: (UInt64) -> LinkMonitor.Problem? = { _ in nil }
    ) -> HealthCheck {
        var monitor = LinkMonitor(chainID: 2, parentID: 1, childBlockTime: .seconds(1))
        for second in 0...seconds {
            var progress = LinkProgress()
            progress.heads = (100 + second, 100 + second)
            change(&progress, second)
            monitor.record(progress, problem: problem(second), manual: manual, at: .seconds(second))
        }
        return monitor.check(at: .seconds(seconds))
    }

    private func status(_ check: HealthCheck) -> HealthReport.Status { HealthReport([check]).status }

    @Test(
        arguments: zip(
            LinkProgress.Work.allCases,
            ["link.checkpointOverdue", "link.endorsementOverdue", "link.messageOverdue", "link.messageOverdue"]))
    func `reports work that makes no progress, although no relayer complains`(work: LinkProgress.Work, code: String) {
        #expect(status(check(after: 14) { progress, _ in progress.due[work] = 7 }) == .healthy)
        #expect(check(after: 15) { progress, _ in progress.due[work] = 7 }.problemCodes == [code])
        #expect(status(check(after: 60) { progress, second in progress.due[work] = second / 10 }) == .healthy)
        #expect(status(check(after: 31) { progress, second in progress.due[work] = second < 30 ? 7 : nil }) == .healthy)
    }

    @Test func `gives a slow parent five blocks`() {
        func slow(_ progress: inout LinkProgress, _: UInt64) {
            (progress.due[.checkpoint], progress.parentBlockTime) = (7, .seconds(12))
        }
        #expect(status(check(after: 59, slow)) == .healthy)
        #expect(status(check(after: 60, slow)) == .degraded)
    }

    @Test func `does not count the time in which a chain waits for a mining call`() {
        func idle(_ progress: inout LinkProgress, _: UInt64) {
            (progress.due[.checkpoint], progress.heads.parent) = (7, 5)
        }
        let manual = LinkMonitor.ManualMining(parent: true)
        #expect(status(check(after: 100, manual: manual, idle, problem: { _ in .failing("pending") })) == .healthy)
        #expect(status(check(after: 100, idle)) == .degraded, "a relayer's transaction makes a block on demand")
        #expect(status(check(after: 100, manual: manual) { progress, _ in progress.due[.checkpoint] = 7 }) == .degraded)
    }

    @Test func `starts again after a rollback`() {
        let result = check(after: 20) { progress, second in
            (progress.due[.deliveryToChild], progress.heads.parent) = (7, second < 14 ? 100 + second : second)
        }
        #expect(status(result) == .healthy)
    }

    @Test(
        arguments: zip(
            [LinkMonitor.Problem.unregistered, .disconnected("refused"), .failing("reverted")],
            ["link.unregistered", "link.disconnected", "link.failing"]))
    func `is unknown during a problem until that has lasted`(problem: LinkMonitor.Problem, code: String) {
        #expect(status(check(after: 9, problem: { _ in problem })) == .unknown)
        #expect(check(after: 10, problem: { _ in problem }).problemCodes == [code])
        #expect(status(check(after: 30, problem: { $0 < 30 ? problem : nil })) == .healthy)
    }

    @Test func `fails at once if the chain is frozen`() {
        #expect(status(check(after: 0, problem: { _ in .frozen })) == .failing)
    }

    @Test func `is never healthy without a recent sample`() {
        var monitor = LinkMonitor(chainID: 2, parentID: 1, childBlockTime: .zero)
        #expect(status(monitor.check(at: .zero)) == .unknown)
        monitor.record(LinkProgress(), problem: nil, at: .seconds(1))
        #expect(status(monitor.check(at: .seconds(2))) == .healthy)
        #expect(status(monitor.check(at: .seconds(6))) == .unknown)
        #expect(monitor.check(at: .seconds(11)).problemCodes == ["link.disconnected"])
        monitor.record(nil, problem: nil, at: .seconds(12))
        #expect(status(monitor.check(at: .seconds(12))) == .unknown)
    }
}
