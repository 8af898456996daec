import Foundation

/// Rules against waiting for time, and against taking a missing answer for a good one.
enum AnswerRules {
    struct Rule: Sendable {
        let phrases: [String]
        let advice: String
        /// By file name: how often it may still occur. These numbers only go down.
        let allowed: [String: Int]
    }

    /// The files that own time: delays that are the point, rates of load, and backoff from other people's servers.
    static let sleeps = Rule(
        phrases: ["await pause(", "Waiting.pause(", "sleep("],
        advice: "wait for an event: ChangeSignal, ChainFollower or a barrier",
        allowed: [
            "Bench": 2, "ChainSubscription": 1, "ChangeSignal": 1, "ChannelDemo": 1, "ChannelHost": 1,
            "ChildProcess": 1, "DiskPatience": 1, "File": 1, "Gateway+LostTransactions": 1, "Gateway+Requests": 3,
            "LabClients": 2, "LabHands+Chain": 1, "LabWatch": 1, "LatencyProbe": 1, "LoadObserver": 2, "LoadSender": 2,
            "NetworkRollbacks": 1, "Poll": 2, "ShardLoad": 1, "Snapshots": 1, "TaskWorkers": 1, "UpstreamClock": 1,
        ])

    /// Shutdowns, optional work, and probes whose result is that there was no response.
    static let ignoredFailures = Rule(
        phrases: ["try? await"], advice: "handle the error, or pass it on",
        allowed: [
            "ChainClient+Parent": 2, "ChainClient+Waiting": 1, "EventFeed": 1, "FamilySurvey": 3,
            "FollowedFolder": 1, "Follower": 1, "Gateway+Forwarding": 1,
            "HostileLink": 1, "LabHands+Chain": 1, "LabTraffic": 2, "LoadSender": 1, "LoadSenders": 2,
            "NodeSelector": 1, "ParentLink": 1, "PeerNetwork": 1,
            "RPCServer": 7, "RootMonitor": 1, "ServiceClient": 1, "ServiceFolder": 1, "ShardFeature": 1,
            "ShardNetwork": 1, "ShardRouter+Following": 1, "ShardSimulation": 1, "Watch": 1,
        ])

    /// Responses that the gateway only passes on.
    static let missingNumbers = Rule(
        phrases: [".unsigned ?? 0", ".quantity ?? 0"],
        advice: "a missing number is not zero: declare it as `required` in the document's FieldTable",
        allowed: ["Gateway+Chain": 1])

    static func violations(of rule: Rule, in file: SourceFile) -> [Violation] {
        let name = String(file.path.split(separator: "/").last?.dropLast(".swift".count) ?? "")
        let count = rule.phrases.reduce(0) { $0 + file.source.components(separatedBy: $1).count - 1 }
        let allowed = rule.allowed[name] ?? 0
        guard count != allowed else { return [] }
        return [
            file.violation(
                1,
                "\(count) of \(rule.phrases), expected \(allowed): \(count > allowed ? rule.advice : "lower the number")"
            )
        ]
    }

    /// The gateway is exempt, because it talks to other people's servers.
    static func callsByName(_ file: SourceFile) -> [Violation] {
        guard file.module != "GatewayService" else { return [] }
        return ["RawRequest(", ".call("].flatMap { file.source.components(separatedBy: $0).dropFirst() }
            .filter { $0.first { !$0.isWhitespace } == "\"" }
            .map { _ in
                file.violation(1, "call the method's MethodDeclaration, in NodeAPI or in the feature's own API")
            }
    }
}
