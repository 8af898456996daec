internal import ChainClient
import Health
import IncidentClient
import Incidents
internal import NodeAPI
internal import Primitives
internal import Waiting

/// The live view of a network: redrawn in place on a terminal, one line an event elsewhere.
public struct Watch: Sendable {
    let network: any NetworkView

    static let interval = Duration.milliseconds(250)

    package init(_ network: any NetworkView) {
        self.network = network
    }

    /// Shows the network until Ctrl-C or SIGTERM.
    public func run() async {
        await untilInterrupted { if Console.endWithOutput() { await show() } }
    }

    private func show() async {
        let canvas = System.terminalSize() == nil ? nil : Canvas()
        canvas?.open()
        var follower = FaultFollower(network)
        var console = ConsoleFollower()
        var lineMode = LineMode()
        var isFirst = true
        repeat {
            var surveyor: Surveyor = await network.refreshedSurveyor()
            surveyor.timeout = .seconds(1)
            let status: NetworkStatus = await NetworkStatus(of: network, asking: surveyor)
            let fresh = await follower.follow(status.nodes)
            let messages = await console.follow(status.nodes, of: network)
            let frame = WatchFrame(
                record: network.record, status: status, text: network.pastable(status.diagnosis.text),
                incidents: follower.incidents, consoleLines: console.recent)
            if let canvas {
                let size = System.terminalSize() ?? (columns: 100, rows: 40)
                canvas.draw(frame.lines(columns: size.columns, rows: size.rows))
            } else {
                for line in lineMode.lines(frame, fresh: isFirst ? [] : fresh) + messages { Console.print(line) }
                if isFirst, !fresh.isEmpty {
                    let count = follower.incidents.count
                    Console.print("\(count.counted("earlier fault")); see \(network.command("faults")).")
                }
            }
            isFirst = false
        } while await Poll(every: Self.interval).next()
        canvas?.close()
    }
}

/// Reads a ranger's list of faults whenever its count has changed, or the chain was rolled back.
struct FaultFollower {
    private let lab: FaultLab
    private var counts: [String: Int] = [:]
    private var seen: [String: Set<Hash32>] = [:]
    /// What `faults` lists.
    private(set) var incidents: [[FaultReport]] = []
    private var rollbacks: [UInt64] = []

    init(_ network: any NetworkView) {
        lab = FaultLab(network)
    }

    /// The reports that are new since the last call.
    mutating func follow(_ statuses: [NodeStatus]) async -> [FaultReport] {
        var latest = counts
        for status in statuses { latest[status.node.name] = status.ranger?.faultCount ?? latest[status.node.name] }
        let rolledBack: [UInt64] = statuses.compactMap(\.surveyed.status?.era)
        guard latest != counts || rolledBack != rollbacks else { return [] }
        // What cannot be read now is asked for again.
        guard let (reports, injections) = try? await (lab.faults(), lab.inquiry().outcomes()) else {
            return []
        }
        counts = latest
        rollbacks = rolledBack
        incidents = Reports.incidents(reports, of: injections)
        let fresh: [FaultReport] = reports.filter { seen[$0.holder]?.contains($0.id) != true }
        seen.merge(Dictionary(grouping: reports, by: \.holder).mapValues { Set($0.map(\.id)) }) { $1 }
        return fresh
    }
}

/// What to print where no terminal is: a line for each new head, each change of a node's state or of the chain's, and
/// each fault.
struct LineMode {
    private var head: Height?
    private var states: [String: String] = [:]
    private var trouble: ChainCondition.Cause?
    private var goesOn = true
    private var observations: [HealthFinding] = []

    mutating func lines(_ frame: WatchFrame, fresh: [FaultReport]) -> [String] {
        var lines: [String] = []
        let diagnosis: Diagnosis = frame.status.diagnosis
        for status in frame.status.nodes {
            let state = frame.status.state(of: status)
            if let before = states[status.node.name], before != state { lines.append("\(status.node.name): \(state)") }
            states[status.node.name] = state
        }
        if diagnosis.cause != trouble || diagnosis.isLive != goesOn { lines.append(frame.text) }
        (trouble, goesOn) = (diagnosis.cause, diagnosis.isLive)
        if let height = frame.leader?.height, height != head {
            if let head, height < head { lines.append("The chain was rolled back: block \(head) was discarded.") }
            head = height
            lines.append(frame.headLine)
        }
        let current: [HealthFinding] = frame.observations
        for new in current where !observations.contains(where: { $0.code == new.code && $0.subject == new.subject }) {
            lines.append("\(new.subject): \(new.message)")
        }
        observations = current
        return lines + fresh.map { "FLAG \(frame.faultLine($0))" }
    }
}

/// The terminal's second screen, so that the first comes back as it was.
private struct Canvas {
    func open() { put("\u{1B}[?1049h\u{1B}[?25l") }
    func close() { put("\u{1B}[?25h\u{1B}[?1049l") }

    /// Overwrites line by line instead of clearing first: nothing flickers.
    func draw(_ lines: [String]) {
        put("\u{1B}[H" + lines.map { "\($0)\u{1B}[K" }.joined(separator: "\r\n") + "\u{1B}[J")
    }

    private func put(_ text: String) {
        Console.write(text)
    }
}
