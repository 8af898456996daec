internal import ChainClient
internal import Configuration
internal import Primitives

extension LocalNetwork {
    /// Whether it was prepared for a supervisor, or its nodes run although no launcher has started them.
    package func isSupervised() async -> Bool {
        guard preparedSupervisor == nil else { return true }
        guard runningNodes.isEmpty else { return false }
        // The locks of another user's nodes cannot be read, but those nodes can be asked.
        if (try? folder.unmanaged(among: record.nodes.map(\.name)))?.isEmpty == false { return true }
        return await runsOnCopies()
    }

    /// Whether nodes that run on copies of their files, and so hold no lock here, have this network's ports.
    package func runsOnCopies() async -> Bool {
        for node in record.nodes where node.rpc.host == Ports.host {
            // A copy of this directory has the same genesis and ports, but a launcher has started its nodes.
            guard case .taken(let holder) = PortConflict(node.rpc), holder?.node == nil else { continue }
            let client: RPCClient = client(node, timeout: .seconds(1))
            defer { client.close() }
            do throws(RPCClientError) {
                if try await client.genesisHash() == record.genesisHash { return true }
            } catch {
                // A frozen node has the port, or some other program.
                if case .timedOut = error, holder?.runsNode == true { return true }
            }
        }
        return false
    }
}
