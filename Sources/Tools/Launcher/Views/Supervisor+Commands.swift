/// A command of this program that acts on processes, such as "logs cn1 --follow".
struct ProcessRequest {
    enum Action: String {
        case up, down, reset, start, stop, restart, kill, pause, resume, resync, logs
    }

    let action: Action
    /// Empty for the whole network.
    var names: [String] = []
    var child: String?
    var follows: Bool = false

    /// Nil for any other command, and for an option that no supervisor has, as in "up --block-time 1s".
    init?(_ arguments: String) {
        var words: ArraySlice<String> = arguments.split(separator: " ").map(String.init)[...]
        // "channel start alice" is the same as "start channel-alice".
        if words.count >= 3, ["start", "kill"].contains(words[1]) {
            words = [words[1], "\(words[0])-\(words[2])"] + words[3...]
        }
        guard let action = words.popFirst().flatMap(Action.init) else { return nil }
        self.action = action
        while let word = words.popFirst() {
            switch word {
            case "--child": child = words.popFirst()
            case "--follow": follows = true
            case "--force": continue
            case _ where word.hasPrefix("-"): return nil
            default: names.append(word)
            }
        }
    }
}

extension Supervisor {
    /// Selects the workloads of all chains and services, and their volumes.
    private static let selector: String = "-l app.kubernetes.io/part-of=firetower"

    /// - Parameter request: Its names are those of the workloads.
    func command(for request: ProcessRequest) -> String? {
        func line(_ program: String, _ option: String, _ value: String?, _ steps: [[String]]) -> String? {
            let start: [String] = [program] + (value.map { [option, Invocation.quoted($0)] } ?? [])
            return steps.isEmpty ? nil : steps.map { (start + $0).joined(separator: " ") }.joined(separator: " && ")
        }
        let names: [String] = request.names.map(Invocation.quoted)
        return switch kind {
        case .launcher, .other: nil
        case .compose: line("docker compose", "-f", file, composeSteps(request, names))
        case .kubernetes: line("kubectl", "-n", namespace, kubernetesSteps(request, names))
        }
    }

    private func composeSteps(_ request: ProcessRequest, _ names: [String]) -> [[String]] {
        switch request.action {
        case .up: [["up", "-d"] + names]
        case .down: [["stop"] + names]
        case .reset: [names.isEmpty ? ["down", "-v"] : ["rm", "--stop"] + names]
        case .start, .stop, .restart, .kill, .pause: [[request.action.rawValue] + names]
        case .resume: [["unpause"] + names]
        case .logs: [["logs"] + (request.follows ? ["--follow"] : []) + names]
        case .resync: []
        }
    }

    private func kubernetesSteps(_ request: ProcessRequest, _ names: [String]) -> [[String]] {
        func objects(_ kind: String, _ name: (String) -> String = { $0 }) -> [String] {
            [kind] + (names.isEmpty ? [Self.selector] : names.map(name))
        }
        func scale(_ count: Int) -> [String] { ["scale"] + objects("statefulset") + ["--replicas=\(count)"] }
        let deleteData: [String] = ["delete"] + objects("pvc") { "data-\($0)-0" }
        let manifest: [String] = ["-f", Invocation.quoted(file ?? "FILE")]
        switch request.action {
        // `scale` takes over the field `replicas`, which is a conflict for the next `apply`.
        case .up: return [["apply", "--server-side", "--force-conflicts"] + manifest]
        case .start: return [scale(1)]
        case .down, .stop: return [scale(0)]
        // By label, because the generated file may have been deleted with the directory.
        case .reset where names.isEmpty: return [["delete"] + objects("all,secret,cm,pdb,pvc")]
        case .reset: return [["delete"] + objects("statefulset"), deleteData]
        case .restart: return [["rollout", "restart"] + objects("statefulset")]
        case .kill: return [["delete"] + objects("pod") { "\($0)-0" } + ["--now"]]
        case .resync: return [scale(0), deleteData, scale(1)]
        case .pause, .resume: return []
        case .logs:
            let pods: [String] = names.count == 1 ? ["statefulset/\(names[0])"] : [Self.selector, "--prefix"]
            // kubectl follows only a few pods at a time.
            return [["logs"] + pods + (request.follows && names.count == 1 ? ["--follow"] : [])]
        }
    }
}
