/// How a user selects a network on the command line, so that advice can be pasted.
package struct NetworkLocation: Sendable {
    /// Such as ["--dir", "net"]. Empty if commands find the network without options.
    var options: [String] = []
    /// The path of the chain from the root chain, such as "shop/till". Nil for the root chain.
    package var child: String?
    package var supervisor: Supervisor = .init(.launcher)
    /// Whether the network is selected by its directory.
    var hasDirectory: Bool = false
    /// The names of the chain's nodes.
    var nodes: [String] = []

    /// `arguments` as a command for this network: "firetower down --dir 'my net'", or "docker compose stop".
    package func command(_ arguments: String) -> String {
        let request: ProcessRequest? = .init(arguments)
        // No supervisor deletes the directory.
        if request?.action != .reset || !hasDirectory, let translated = supervisorCommand(arguments) {
            return translated
        }
        return ownCommand(arguments, with: request != nil && !hasDirectory ? Self.someDirectory : options)
    }

    private static let someDirectory: [String] = ["--dir", "DIRECTORY"]

    private func ownCommand(_ arguments: String, with options: [String]) -> String {
        let selection: [String] = options + (child.map { ["--child", $0] } ?? [])
        return ([Invocation.alone(arguments)] + selection.map(Invocation.quoted)).joined(separator: " ")
    }

    /// The equivalent of `arguments` for Compose or Kubernetes, if there is one.
    package func supervisorCommand(_ arguments: String) -> String? {
        guard var request = ProcessRequest(arguments) else { return nil }
        let path: String? = request.child ?? child
        if path != nil, request.names.isEmpty, request.action != .up {
            // A command without names would act on the whole network.
            guard request.child == nil, !nodes.isEmpty else { return nil }
            request.names = nodes
        }
        request.names = request.names.map { Workload.name(of: $0, on: path) }
        return supervisor.command(for: request)
    }

    /// The same as an imperative clause, with the steps that are left to the user.
    func supervisorAdvice(_ arguments: String) -> String? {
        guard let request = ProcessRequest(arguments) else { return nil }
        if request.action == .resync, supervisor.kind == .compose, let name = request.names.first {
            return "run `\(command("stop \(name)"))`, empty \(name)/data in the chain's directory, and run "
                + "`\(command("start \(name)"))`"
        }
        let own: String = ownCommand(arguments, with: hasDirectory ? options : Self.someDirectory)
        return supervisorCommand(arguments).map {
            "run `\($0)`" + (request.action == .reset ? ", and then `\(own)`" : "")
        }
    }

    /// How to move a running network to this program's release.
    var upgradeAdvice: String {
        guard supervisor.kind == .launcher else {
            return
                "To upgrade it, stop its nodes, repeat `prepare` with this program, and start them from the new files"
        }
        return "To upgrade it, run `\(command("down"))` and then `\(command("up"))`"
    }

    /// Why this process cannot do something that needs the launcher, and what the user can do instead.
    package func refusal(to doing: String, instead arguments: String) -> TestnetError {
        let advice: String = supervisorAdvice(arguments).map { "; \($0)" } ?? ", and has no command that does the same"
        let reason: String =
            switch supervisor.kind {
            case .launcher:
                "the network is selected by its URL, but this needs its directory; on the machine or in the container "
                    + "where it runs, use `\(ownCommand(arguments, with: Self.someDirectory))`"
            case .compose: "Docker Compose runs this network" + advice
            case .kubernetes: "Kubernetes runs this network" + advice
            case .other:
                "the nodes run on separate hosts or under a supervisor, each as "
                    + "`\(Invocation.alone("run --config FILE"))`; control them there"
            }
        return .operation("cannot \(doing)", reason: reason)
    }
}

extension NetworkLocation {
    package init(directory: String) {
        let (top, child): (String, String?) = NetworkFolder(directory).place
        self.init(options: top == Invocation.usualDirectory ? [] : ["--dir", top], child: child, hasDirectory: true)
    }

    /// With the supervisor, unless the folder has no readable network.
    package init(of folder: NetworkFolder) {
        self = (try? LocalNetwork(folder))?.location ?? Self(directory: folder.path)
    }
}
