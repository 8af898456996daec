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
    /// `up` waits this long in silence, and between two reports.
    private static let reportInterval: Duration = .seconds(10)

    /// Runs `work`. While that takes long, it reports the diagnosis whenever that has changed.
    ///
    /// - Throws: What `work` throws, but `.silentCouncil` instead of `.late` if lost vote logs are the reason.
    func reportingDiagnosis<Value>(
        to report: @Sendable @escaping (String) -> Void, during work: () async throws(TestnetError) -> Value
    ) async throws(TestnetError) -> Value {
        let reporter: Task<Void, Never> = Task {
            var reported: (head: Height?, findings: [NetworkFinding])?
            // The interval paces the output. No result depends on it.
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
