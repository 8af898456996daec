internal import ChainClient
internal import Configuration
internal import Platform
import Primitives
internal import Waiting

/// Why a server cannot have an endpoint of this machine, or not for itself.
enum PortConflict: Equatable {
    /// Another socket has the port.
    case taken(by: PortHolder?)
    /// The port is free, but that of `::1` is somebody else's: programs that try it first for "localhost" end there.
    case shadowed(by: PortHolder?)
    /// Nobody has the port: the system keeps it for a connection that has ended, for a minute at most (TIME_WAIT).
    case closing
    /// The system does not give this endpoint to anybody like us.
    case refused(reason: String)

    /// nil where a server could listen at `endpoint` now.
    init?(_ endpoint: Endpoint) {
        if let code = System.bindFailure(host: endpoint.host, port: endpoint.port) {
            guard code == EADDRINUSE else {
                self = .refused(reason: systemReason(code))
                return
            }
            let sockets = PortHolder.sockets(port: endpoint.port)
            let isClosing = !sockets.isEmpty && sockets.allSatisfy(\.isClosing)
            self = isClosing ? .closing : .taken(by: PortHolder(sockets))
            return
        }
        guard !endpoint.host.contains(":"), System.bindFailure(host: "::1", port: endpoint.port) == EADDRINUSE else {
            return nil
        }
        let sockets = PortHolder.sockets(port: endpoint.port)
        // Only who listens can be reached.
        guard sockets.isEmpty || sockets.contains(where: \.isListening) else { return nil }
        self = .shadowed(by: PortHolder(sockets))
    }

    /// How long it may last and yet end by itself; nil where only people can end it.
    var patience: Duration? {
        switch self {
        // The system keeps the port of a connection that has ended for a minute.
        case .closing: .seconds(65)
        // Nobody can be seen who has it: a killed process may still be ending.
        case .taken(by: nil): .seconds(2)
        case .taken, .shadowed, .refused: nil
        }
    }
}

/// A process that has a port.
struct PortHolder: Equatable {
    let process: Int32
    let name: String
    /// Set where it is a node that a launcher started.
    let node: LaunchedNode?

    /// Whether it is a node, even one that the launcher did not start.
    var runsNode: Bool {
        (try? ThisMachine.processes.summary(of: process))?.commandLine.contains(" run --config") == true
    }

    /// The process behind the first of `sockets` that has one, whoever listens before whoever is connected.
    init?(_ sockets: [ListedSocket]) {
        func summary(of process: Int32) -> ProcessSummary? { try? ThisMachine.processes.summary(of: process) }
        let order = sockets.filter(\.isListening) + sockets.filter { !$0.isListening && !$0.isClosing }
        for socket in order {
            guard let process = Self.eldest(of: socket.holders, parent: { summary(of: $0)?.parent }) else { continue }
            (self.process, name) = (process, summary(of: process)?.name ?? "a program")
            node = LaunchedNode(process: process)
            return
        }
        return nil
    }

    /// Whoever has a port, for messages; "another program" if nobody knows.
    static func text(_ holder: PortHolder?) -> String {
        guard let holder else { return "another program" }
        let name = holder.node.map { "\($0.name) of the network in \($0.directory)" } ?? holder.name
        return "\(name) (process \(holder.process))"
    }

    /// The first of `processes` whose parent is none of them. Children inherit their parent's sockets.
    static func eldest(of processes: [Int32], parent: (Int32) -> Int32?) -> Int32? {
        processes.first { process in parent(process).map { !processes.contains($0) } ?? false } ?? processes.first
    }

    /// All sockets at `port`. If the system does not list them, the conflict is reported without its holder.
    static func sockets(port: Int) -> [ListedSocket] { (try? ThisMachine.processes.sockets(port: port)) ?? [] }
}

/// An endpoint that a node will listen at.
struct PortClaim: Equatable {
    let node: String
    let endpoint: Endpoint

    /// Those of a network that is yet to be made.
    static func all(of manifest: TestnetManifest) -> [PortClaim] {
        let ports = Ports(base: manifest.basePort)
        return (0..<manifest.council + manifest.rangers).flatMap { k in
            let name = manifest.nodeName(k)
            return [
                PortClaim(node: name, endpoint: Endpoint(host: manifest.rpcHost, port: ports.rpc(k).port)),
                PortClaim(node: name, endpoint: Endpoint(host: manifest.rpcHost, port: ports.webSocket(k).port)),
                PortClaim(node: name, endpoint: ports.listen(k)),
            ]
        }
    }

    /// Those of nodes with a configuration.
    static func all(of nodes: [NodeRecord], in folder: NetworkFolder) throws(TestnetError) -> [PortClaim] {
        var claims: [PortClaim] = []
        for node in nodes {
            guard System.exists(folder.directory(of: node.name)) else {
                throw .lostNode(node: node.name, directory: folder.path)
            }
            let settings = try configured { () throws(ConfigurationError) in
                try NodeConfiguration(file: folder.configPath(of: node.name))
            }
            let endpoints = [settings.rpc, settings.webSocket, settings.listen].compactMap(\.self)
            claims += endpoints.map { PortClaim(node: node.name, endpoint: $0) }
        }
        return claims
    }

    /// Returns once all of `claims` could be had; waits for ports of closed connections and of ending processes.
    ///
    /// - Parameters:
    ///   - canMove: Whether the network could have other ports.
    ///   - isNew: Whether nobody knows its ports yet. If not, somebody else on `::1` is only reported.
    /// - Throws: `.portTaken` with whoever has the first that is taken.
    static func check(
        _ claims: [PortClaim], canMove: Bool, isNew: Bool = false, _ report: (String) -> Void
    ) async throws(TestnetError) {
        let start = ContinuousClock.now
        var isReported = false
        for claim in claims {
            // Searching for a port's holder can take seconds, so a check counts from its beginning.
            var (checked, conflict) = (ContinuousClock.now, PortConflict(claim.endpoint))
            while let patience = conflict?.patience, checked < start + patience {
                if conflict == .closing, !isReported {
                    report("waiting for port \(claim.endpoint.port), which a recently closed connection still occupies")
                    isReported = true
                }
                guard await Poll(every: .milliseconds(250)).next() else { break }
                (checked, conflict) = (.now, PortConflict(claim.endpoint))
            }
            guard let conflict else { continue }
            let error = TestnetError.portTaken(claim.message(conflict, canMove: canMove))
            guard case .shadowed = conflict, !isNew else { throw error }
            report("note: \(error)")
        }
    }

    /// What is wrong, and what to do.
    private func message(_ conflict: PortConflict, canMove: Bool) -> String {
        let (what, holder): (String, PortHolder?)
        switch conflict {
        case .refused(let reason):
            return "\(node) cannot listen on \(endpoint): \(reason)"
        case .closing:
            return
                "\(node) cannot listen on \(endpoint): a recently closed connection still occupies the port. Try "
                + "again in a minute"
        case .taken(let by):
            (what, holder) = ("\(node) cannot listen on \(endpoint): the port is in use by \(PortHolder.text(by))", by)
        case .shadowed(let by):
            let other = Endpoint(host: "::1", port: endpoint.port)
            what =
                "\(PortHolder.text(by)) is listening on \(other), so clients that connect to \"localhost\" may reach "
                + "it instead of \(node) at \(endpoint)"
            holder = by
        }
        let end = holder?.node.map { "stop that network: \(Invocation.testnet("down", in: $0.directory))" }
        let advice = [canMove ? "use another --base-port" : nil, end ?? "stop the program that uses the port"]
            .compactMap(\.self)
        let text = advice.joined(separator: ", or ")
        return "\(what). \(text.prefix(1).uppercased())\(text.dropFirst())"
    }
}
