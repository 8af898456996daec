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

    /// By its full name.
    func process(named name: String) throws -> NetworkProcess {
        if let node = record.nodes.first(where: { $0.name == name }) { return networkProcess(node) }
        guard let service = try services().first(where: { $0.name == name }) else {
            throw TestnetError.unknownNode(name: name, known: try processes().map(\.name))
        }
        return service
    }

    /// Continues a paused process, and returns once it has caught up.
    func resume(_ target: NetworkProcess) async throws(TestnetError) {
        if let node = target.node { try await resume(node) } else { try await target.process.setPaused(false) }
        try await barrier(through: target.node, includingServices: target.node == nil)
    }

    func networkProcess(_ node: NodeRecord) -> NetworkProcess {
        var result: NetworkProcess = NetworkProcess(process(node), url: node.url) { executable in
            if try await start(node, executable: executable, report: { say($0) }) { try await barrier(through: node) }
        }
        result.node = node
        return result
    }
}

extension NetworkView {
    /// A service also has its name without the feature's, which two services may share.
    func processNames(matching name: String) throws -> [String] {
        let wanted: String = name.lowercased()
        var all: [String] = record.nodes.map(\.name)
        if all.contains(wanted) { return [wanted] }
        all += try local?.services().map(\.name) ?? currentRoster()[location.child]?.services.map(\.name) ?? []
        let found: [String] = all.contains(wanted) ? [wanted] : all.filter { $0.drop { $0 != "-" } == "-" + wanted }
        guard !found.isEmpty else { throw TestnetError.unknownNode(name: name, known: all) }
        return found
    }
}

/// A single node or service, by name.
struct ProcessOptions: ParsableArguments {
    @Argument(help: "A node or a service, such as cn1, router, alice or plasma-alice.", completion: .processes)
    var node: String
    @OptionGroup var options: NetworkOptions

    /// - Parameter action: The name of the command.
    func resolve(to action: String) async throws -> (network: LocalNetwork, target: NetworkProcess) {
        let view: any NetworkView = try await options.openForControl()
        let names: [String] = try view.processNames(matching: node)
        guard names.count == 1 else {
            throw ValidationError("\(node) is ambiguous: use \(names.joined(separator: " or "))")
        }
        let words: String = "\(action) \(names[0])"
        let network: LocalNetwork = try view.requireLauncher(to: words, instead: words)
        let target: NetworkProcess = try network.process(named: names[0])
        try target.process.requireManaged(to: action)
        return (network, target)
    }
}
