package import ChainClient
internal import Configuration
package import Incidents
internal import JSON
internal import Primitives
internal import Waiting

// How commands learn the state of a chain.
extension NetworkView {
    /// For the nodes as of the last `refresh`.
    package func surveyor(failure: TestnetError? = nil) -> Surveyor {
        let isLaunched: Bool = supervisor.kind == .launcher
        var survey: Survey = .init(
            record.nodes.map { node in
                let presence: NodePresence = presence(of: node)
                let process: Survey.Process =
                    switch presence {
                    case .running: isLaunched ? .running : .unknown
                    case .paused: .paused
                    case .stopped: local?.isLost(node) == true ? .lost : .stopped
                    case .unreachable: .unknown
                    }
                var entry: Survey.Node = node.surveyEntry(process)
                if presence == .unreachable {
                    entry.failure = failure.map { "\($0)" } ?? "no response from \(node.rpc)"
                }
                return entry
            })
        // Without a readable configuration, the nodes have not started.
        let isBusy: Bool = record.blockTime > .zero && (try? skipsEmptyBlocks()) != true
        survey.blockPeriod = isBusy ? record.blockTime : (try? blockIntervalMax()) ?? .seconds(1)
        (survey.chainID, survey.genesis, survey.now) = (
            record.chainID, record.genesisHash, System.wallMilliseconds() / 1_000
        )
        (survey.hasParent, survey.isRosterCopy, survey.forwardCommand) = (hasParent, !isLaunched, forwardCommand)
        return Surveyor(survey, at: record.nodes.map(address))
    }

    /// Finds out again which nodes run.
    package func refreshedSurveyor() async -> Surveyor {
        do { try await refresh() } catch { return surveyor(failure: error) }
        return surveyor()
    }

    /// Asks every node once.
    package func diagnosis() async -> Diagnosis {
        Diagnosis(await refreshedSurveyor().ask(.full).survey, clockTime: System.clockTime)
    }

    /// A text of a node or of a diagnosis, with commands that can be pasted.
    package func pastable(_ text: String) -> String { Invocation.pastable(text, in: location) }

    /// A node with the whole chain.
    package func leader(in diagnosis: Diagnosis) -> NodeRecord? {
        record.nodes.first { $0.name == diagnosis.leader?.name }
    }

    /// The records of these nodes, in the network's order.
    package func records(of nodes: [Survey.Node]) -> [NodeRecord] {
        record.nodes.filter { record in nodes.contains { $0.name == record.name } }
    }
}

extension NodeRecord {
    func surveyEntry(_ process: Survey.Process) -> Survey.Node {
        Survey.Node(name: name, address: address, isRanger: role == .ranger, process: process)
    }
}

extension LocalNetwork {
    /// Peers notice within this time that a process has ended.
    private static let disconnectionTime: Duration = .seconds(2)
    /// `up` waits this long in silence, and between two reports.
    private static let reportInterval: Duration = .seconds(10)

    /// By name, where those of these stopped nodes listen whose key runs in another process. Starting a validator's key
    /// a second time would get it convicted.
    private func otherProcesses(of nodes: [NodeRecord]) async -> [String: String] {
        guard nodes.contains(where: { process($0).state == .stopped }) else { return [:] }
        let poll: Poll = .init(every: .milliseconds(20), atMost: Self.disconnectionTime)
        while true {
            var found: [String: String] = [:]
            for finding in Diagnosis(await surveyor().ask(.status).survey).findings
            where nodes.contains(where: { $0.name == finding.subject }) {
                if case .elsewhere(let endpoint) = finding.kind { found[finding.subject] = endpoint }
            }
            guard !found.isEmpty, await poll.next() else { return found }
        }
    }

    /// For a command that would start these nodes. It calls this before it stops the others, which are the only witnesses.
    package func requireNoOtherProcess(of nodes: [NodeRecord], to doing: String) async throws(TestnetError) {
        guard let (name, endpoint) = await otherProcesses(of: nodes).min(by: <) else { return }
        throw .operation(
            "cannot \(doing)",
            reason: "the key of \(name) is in use by another process, which listens at \(endpoint); stop that one first"
        )
    }

    /// The stopped nodes, except for those that run in another process.
    func nodesToStart(_ report: (String) -> Void) async -> (stopped: [NodeRecord], moved: [String]) {
        let stopped: [NodeRecord] = record.nodes.filter { process($0).state == .stopped }
        let moved: [String: String] = await otherProcesses(of: stopped)
        for (name, endpoint) in moved.sorted(by: <) {
            report("not starting \(name): its key is in use by another process, which listens at \(endpoint)")
        }
        return (stopped.filter { moved[$0.name] == nil }, Array(moved.keys))
    }

    /// Runs `work`. While that takes long, it reports the diagnosis whenever that has changed.
    ///
    /// - Throws: What `work` throws, but `.silentCouncil` instead of `.late` if lost vote logs are the reason.
    func reportingDiagnosis<Value>(
        to report: @Sendable @escaping (String) -> Void, during work: () async throws(TestnetError) -> Value
    ) async throws(TestnetError) -> Value {
        let reporter: Task<Void, Never> = Task {
            var reported: (head: Height?, findings: [NetworkFinding])?
            while await Poll(every: Self.reportInterval).next() {
                let diagnosis: Diagnosis = await diagnosis()
                guard reported?.head != diagnosis.head || reported?.findings != diagnosis.findings, !Task.isCancelled
                else { continue }
                report("still waiting. \(pastable(diagnosis.text))")
                reported = (diagnosis.head, diagnosis.findings)
            }
        }
        defer { reporter.cancel() }
        do throws(TestnetError) { return try await work() } catch {
            guard case .late = error else { throw error }
            let diagnosis: Diagnosis = await diagnosis()
            let silent: [String] = diagnosis.findings.filter { $0.kind == .votesLost }.map(\.subject)
            throw silent.isEmpty || diagnosis.stall?.canAgree != false
                ? error : .silentCouncil(nodes: silent, directory: folder.path)
        }
    }
}
