package import ChainAccess
package import ChainClient
internal import Configuration
internal import Incidents
internal import Synchronization

extension NetworkView {
    /// A client of all nodes of this network, which explains on standard error why it waits for a block.
    ///
    /// It starts with a running node: `preferred` if that one runs, else a validator, else a ranger. In a
    /// partition, it prefers the side with the most validators.
    package func chainClient(preferring preferred: NodeRecord? = nil, timeout: Duration = .seconds(30)) -> ChainClient {
        let connected: Set<String> = Set((Links(self).groups.first ?? []).map(\.name))
        func rank(_ node: NodeRecord) -> Int {
            guard presence(of: node) == .running else { return 4 }
            guard node.name != preferred?.name else { return 0 }
            return !connected.contains(node.name) ? 3 : node.role == .council ? 1 : 2
        }
        let nodes = record.nodes.map { (node: $0, rank: rank($0)) }.sorted { $0.rank < $1.rank }.map(\.node)
        var options = ChainClient.Options()
        options.timeout = timeout
        let lastReport = Mutex<ContinuousClock.Instant?>(nil)
        options.reportWait = { [location] line in
            lastReport.withLock { last in
                if let last, .now - last < Self.waitReportGap { return }
                last = .now
                Console.complain(Invocation.pastable(line, in: location) + "\n")
            }
        }
        options.routeToAncestor = { route(toAncestor: $0) }
        options.explainStall = { await stallDiagnosis() }
        // Without a readable configuration, the nodes have not started.
        options.hasLongIdlePeriod = { (try? sealsOnlyTransactions()) == true }
        return ChainClient(nodes.map { address(of: $0) }, chainID: record.chainID, options)
    }

    /// An address outside this tree may be a third party's, and so gets no token.
    private func route(toAncestor reported: RPCAddress) -> RPCAddress {
        let names: [Substring] = location.child?.split(separator: "/") ?? []
        for depth in names.indices {
            guard let ancestor = try? chain(at: depth == 0 ? nil : names[..<depth].joined(separator: "/")),
                let node = ancestor.record.nodes.first(where: { $0.rpc == reported.endpoint })
            else { continue }
            return ancestor.address(of: node)
        }
        return reported
    }

    /// A client that asks only this node.
    package func chainClient(of node: NodeRecord, timeout: Duration = .seconds(30)) -> ChainClient {
        var options: ChainClient.Options = ChainClient.Options()
        options.timeout = timeout
        return ChainClient([address(of: node)], chainID: record.chainID, options)
    }

    /// Concurrent waits on one client all notice the same stall. Only the first reports it.
    private static var waitReportGap: Duration { .seconds(10) }

    /// Why the chain makes no block, judged by all nodes as `status` does. Nil if it is live.
    private func stallDiagnosis() async -> String? {
        // Another command may have added or removed a node in the meantime.
        let diagnosis: Diagnosis = await ((try? chain(at: location.child)) ?? self).diagnosis()
        return diagnosis.isLive ? nil : "\(diagnosis.text) See `firetower status`"
    }
}

extension TestnetError {
    /// Ctrl-C during a wait stays `.waitGivenUp`, which callers tell from a failure.
    package init(_ error: ChainError) { self = error == .cancelled ? .waitGivenUp : .chain(error) }
}

/// Runs `body`, and throws its error as a launcher's error.
package func onChain<Value>(_ body: () async throws(ChainError) -> Value) async throws(TestnetError) -> Value {
    do throws(ChainError) { return try await body() } catch { throw TestnetError(error) }
}
