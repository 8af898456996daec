import ChainClient
package import Coordination
package import Primitives

/// Why a coordinator asks a feature for its participants.
package enum BarrierPurpose: Sendable {
    case wait, rollback
    /// Only those that have deadlines on this chain take part.
    case timeJump
}

/// How a coordinator reaches one participant.
package struct Contact: Sendable {
    let participant: Participant
    /// Where the launcher keeps its process. Nil if it has none of its own.
    package let process: LaunchedProcess?
    /// Its HTTP port, which shows whether it runs if no launcher knows that.
    package var endpoint: Endpoint?
    /// True if it only passes on what the chain has, and so commits to nothing.
    package var isRelay: Bool = false
    package let ask: @Sendable (PositionRequest) async -> PositionReport

    /// Longer than a participant holds a request.
    package static let timeout: Duration = ChainFollower.answerTimeout * 2

    package init(
        _ name: String, _ role: Participant.Role, in host: Address? = nil, process: LaunchedProcess? = nil,
        ask: @escaping @Sendable (PositionRequest) async -> PositionReport
    ) {
        (participant, self.process, self.ask) = (Participant(name, role, in: host), process, ask)
    }

    /// A dependent that has JSON-RPC.
    package init(
        _ name: String, stage: Int, at endpoint: Endpoint, token: Secret<String>?, in host: Address? = nil,
        process: LaunchedProcess
    ) {
        let client: RPCClient = RPCClient(endpoint, token: token, timeout: Self.timeout)
        self.init(name, .dependent(stage: stage), in: host, process: process) { await client.reportOrFailure(on: $0) }
        self.endpoint = endpoint
    }

    /// Without a launcher, a process that is silent for this long is absent.
    static let silenceMax: Duration = .seconds(3)

    /// Nil if it runs, or has no process of its own.
    package func absence(in network: (any LaunchedNetwork)?) async -> ProcessAbsence? {
        let known: ProcessAbsence? = process.flatMap { network?.absence(of: $0) }
        guard known == .unknown else { return known }
        guard let endpoint else { return .stopped }
        do { _ = try await RPCClient(endpoint, timeout: Self.silenceMax).request(path: "/health", body: nil) } catch {
            return ProcessAbsence(error, hasPeers: true)
        }
        return nil
    }
}
