import ArgumentParser
import JSON
package import Launcher
import Primitives

/// A node or a feature's service, as `logs`, `status`, `stop`, `start` and `kill` see it.
package struct NetworkProcess: Sendable {
    let process: NodeProcess
    /// Nil for a service.
    var node: NodeRecord?
    let url: String?
    /// Whether its feature's `down` has stopped it.
    let isDisabled: Bool
    /// Returns once it is ready.
    let start: @Sendable (_ executable: String) async throws -> Void

    package init(
        _ process: NodeProcess, url: String?, isDisabled: Bool = false,
        start: @escaping @Sendable (_ executable: String) async throws -> Void
    ) {
        (self.process, self.url, self.isDisabled, self.start) = (process, url, isDisabled, start)
    }

    /// Such as cn1, channel-alice or shards-router.
    var name: String { process.name }

    var processID: Int32? { process.state == .stopped ? nil : process.identity?.id }

    var json: JSONValue {
        [
            "name": .string(name), "state": .string(process.state.rawValue),
            "pid": processID.map(JSONValue.integer) ?? .null,
            "url": url.map(JSONValue.string) ?? .null, "disabled": .bool(isDisabled),
        ]
    }
}

extension LocalNetwork {
    func services() throws -> [NetworkProcess] { try Feature.installed.flatMap { try $0.services?(self) ?? [] } }

    func processes() throws -> [NetworkProcess] { try record.nodes.map(networkProcess) + services() }

    /// A service also has its name without the feature's, which two services may share.
    func processes(named name: String) throws -> [NetworkProcess] {
        let wanted: String = name.lowercased()
        if let node = record.nodes.first(where: { $0.name == wanted }) { return [networkProcess(node)] }
        let all: [NetworkProcess] = try processes()
        let exact: [NetworkProcess] = all.filter { $0.name == wanted }
        let found: [NetworkProcess] = exact.isEmpty ? all.filter { $0.name.drop { $0 != "-" } == "-" + wanted } : exact
        guard !found.isEmpty else { throw TestnetError.unknownNode(name: name, known: all.map(\.name)) }
        return found
    }

    private func networkProcess(_ node: NodeRecord) -> NetworkProcess {
        var result: NetworkProcess = NetworkProcess(process(node), url: node.url) { executable in
            if try await start(node, executable: executable, report: { say($0) }) { try await barrier(through: node) }
        }
        result.node = node
        return result
    }
}

/// A single node or service, by name.
struct ProcessOptions: ParsableArguments {
    @Argument(help: "A node or a service, such as cn1, router, alice or plasma-alice.", completion: .processes)
    var node: String
    @OptionGroup var options: FolderOptions

    func resolve(to action: String) throws -> (network: LocalNetwork, target: NetworkProcess) {
        let network: LocalNetwork = try options.network()
        let found: [NetworkProcess] = try network.processes(named: node)
        guard found.count == 1 else {
            throw ValidationError("\(node) is ambiguous: use \(found.map(\.name).joined(separator: " or "))")
        }
        try network.requireOwnProcesses(to: "\(action) \(found[0].name)")
        return (network, found[0])
    }

    /// The process as it is now. A service may have moved to another port.
    func json() throws -> JSONValue { try resolve(to: "inspect").target.json }
}
