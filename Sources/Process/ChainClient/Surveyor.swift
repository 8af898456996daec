import Coordination
package import Incidents
package import JSON
package import NodeAPI
import Primitives
import Ranger

/// Asks all nodes of a chain how they are: one batch for each node, all at the same time and with one timeout.
package struct Surveyor: Sendable {
    package enum Depth: Sendable {
        /// Only their `council_status`.
        case status
        /// Also the block hashes that show whether and where their branches part.
        case blocks
        /// Also the votes of the next height, and what peers know about the nodes that have not responded.
        case full
    }

    package typealias Response = Result<BatchResults, RPCClientError>

    /// A node that asks a frozen peer responds within this time.
    private static let witnessTimeout: Duration = .seconds(3)

    private let blank: Survey
    package let addresses: [RPCAddress]
    package var timeout: Duration = .seconds(5)

    /// - Parameter blank: Has no responses yet. A node with a `failure`, or whose process does not run, is not asked.
    package init(_ blank: Survey, at addresses: [RPCAddress]) { (self.blank, self.addresses) = (blank, addresses) }

    /// For nodes of which only the URLs are known.
    package init(_ addresses: [RPCAddress], timeout: Duration) {
        let nodes: [Survey.Node] = addresses.indices.map {
            Survey.Node(name: "node \($0 + 1)", address: .zero, isRanger: false, process: .unknown)
        }
        self.init(Survey(nodes), at: addresses)
        self.timeout = timeout
    }

    /// Whether a node is known to be stopped or paused.
    package var skipsNodes: Bool { blank.nodes.contains { [.stopped, .paused].contains($0.process) } }

    /// The nodes that `ask` sends a request to.
    package var askedNodes: [Survey.Node] { blank.nodes.filter(Self.isAsked) }

    private static func isAsked(_ node: Survey.Node) -> Bool {
        node.failure == nil && [.running, .unknown].contains(node.process)
    }

    /// - Parameter extra: Further requests for a node's batch.
    /// - Returns: Also each node's response. That is nil if the node was not asked.
    package func ask(_ depth: Depth, adding extra: @escaping @Sendable (Survey.Node) -> [RawRequest] = { _ in [] })
        async -> (survey: Survey, responses: [Response?])
    {
        let (status, records): (RPCRequest<WatchReport>, RPCRequest<[HeightRecord]>) = (
            CouncilAPI.status(), CouncilAPI.heightRecords(nil)
        )
        var survey: Survey = blank
        let batches: [[RawRequest]] = survey.nodes.map { node in
            guard Self.isAsked(node) else { return [] }
            return [status.raw] + (depth == .full ? [records.raw] : []) + extra(node)
        }
        var responses: [Response?] = await send(batches, timeout: timeout)
        for case (let index, let response?) in responses.enumerated() {
            do throws(RPCClientError) {
                // The shards' router lacks these methods.
                let results: BatchResults = try response.get()
                if depth == .full { survey.nodes[index].records = try results.valueUnlessRefused(of: records) ?? [] }
                survey.nodes[index].status = try results.valueUnlessRefused(of: status)
            } catch {
                (survey.nodes[index].failure, responses[index]) = (error.description, .failure(error))
            }
        }
        if depth != .status { survey = await searchBranches(in: survey) }
        if depth == .full { await askWitnesses(in: &survey) }
        return (survey, responses)
    }

    /// A node that fails now, or has followed a rollback in the meantime, leaves its blocks unknown.
    private func searchBranches(in survey: Survey) async -> Survey {
        func request(_ heights: [Height]) -> RPCRequest<PositionReport> {
            var request: PositionRequest = .init()
            request.heights = heights
            return CoordinationAPI.position(request)
        }
        var search: BranchSearch = .init(survey)
        while let questions = search.questions {
            let responses: [Response?] = await send(
                questions.map { $0.isEmpty ? [] : [request($0).raw] }, timeout: timeout)
            search.record(
                survey.nodes.indices.map { index in
                    let report: PositionReport? = responses[index]?.value(of: request(questions[index]))
                    guard report?.position?.eraID == survey.nodes[index].status?.eraID else { return [] }
                    return report?.node?.blocks.map { ($0.height, $0.hash) } ?? []
                })
        }
        return search.survey
    }

    /// Asks a peer of each node that has not responded whether that node responds over their link.
    private func askWitnesses(in survey: inout Survey) async {
        let request: RPCRequest<NetworkOverview> = TestnetAPI.network()
        for witness in survey.nodes {
            let linked: [Int] = survey.nodes.indices.filter { index in
                let node: Survey.Node = survey.nodes[index]
                return node.process == .unknown && node.status == nil && node.respondsToPeer == nil
                    && witness.status?.peers.contains(node.address) == true
            }
            guard !linked.isEmpty else { continue }
            let responses: [Response?] = await send(
                survey.nodes.map { $0.name == witness.name ? [request.raw] : [] }, timeout: Self.witnessTimeout)
            // After a timeout, there is no time to ask the next one. A node without a roster cannot tell.
            guard case .success(let results) = responses.compactMap(\.self).first else { return }
            guard let seen = try? results.value(of: request).nodes else { continue }
            for index in linked {
                let address: Address = survey.nodes[index].address
                survey.nodes[index].respondsToPeer = seen.first { $0.address == address }?.process == "running"
            }
        }
    }

    /// - Parameter batches: One for each node. An empty one is not sent.
    private func send(_ batches: [[RawRequest]], timeout: Duration) async -> [Response?] {
        await withTaskGroup(of: (Int, Response).self) { group in
            for (index, batch) in batches.enumerated() where !batch.isEmpty {
                group.addTask {
                    let client: RPCClient = NodeSelector.prober(addresses[index], timeout: timeout)
                    defer { client.close() }
                    do throws(RPCClientError) { return (index, .success(try await client.mixedBatch(batch))) } catch {
                        return (index, .failure(error))
                    }
                }
            }
            return await group.reduce(into: [Response?](repeating: nil, count: batches.count)) { $0[$1.0] = $1.1 }
        }
    }
}

extension CouncilConduct {
    /// - Parameter responses: Of the survey. They have `ranger_conduct` for the nodes that were asked for it.
    package init(_ responses: [Surveyor.Response?], in diagnosis: Diagnosis) {
        var accounts: [String: [ValidatorConduct]] = [:]
        for (node, response) in zip(diagnosis.survey.nodes, responses) {
            accounts[node.name] = response?.value(of: RangerAPI.conduct())
        }
        self.init(accounts, in: diagnosis)
    }
}
