import ChainClient
import Configuration
import JSON
import Launcher
import Platform
import Primitives

/// The folder of a network that is followed from outside: what whoever looks at it later needs to know.
struct FollowedFolder {
    private let path: String

    init(_ path: String) { self.path = path }

    static let findingsName = "findings.jsonl"
    private var settingsPath: String { "\(path)/follow.json" }

    /// Whether it is one of `node follow`.
    var isThere: Bool { FileManager.default.fileExists(atPath: settingsPath) }

    /// Whether something else lives there: a network, or one of its nodes.
    var isTaken: Bool {
        !isThere
            && ["network.json", "config.json"].contains { FileManager.default.fileExists(atPath: "\(path)/\($0)") }
    }

    /// - Parameters:
    ///   - url: Where JSON-RPC is served; nil for nowhere.
    ///   - unverified: Why the audit that has just ended is not whole.
    func write(url: String?, unverified: String? = nil) throws(ConfigurationError) {
        let settings: JSONValue = [
            "rpcUrl": url.map { .string($0) } ?? .null, "unverified": unverified.map { .string($0) } ?? .null,
        ]
        try SettingsFile.write(settings.json(pretty: true), to: settingsPath)
    }

    // MARK: Status

    /// How following gets on.
    struct Status {
        let url: String?
        /// Nil where nobody answers.
        let reached: (checked: UInt64, head: UInt64)?
        /// What keeps it waiting.
        let hindrance: String?
        /// What does not agree, oldest first.
        let findings: [JSONValue]
        /// Why the last run is not whole.
        let unverified: String?

        /// For `status --check`.
        var exitCode: Int32 { !findings.isEmpty ? 1 : unverified != nil || hindrance != nil ? 2 : 0 }

        var lines: [String] {
            let progress =
                if let (checked, head) = reached, let url {
                    "checked up to block \(checked) of \(head); served at \(url)"
                        + (hindrance.map { "\nwaiting for \($0)" } ?? "")
                } else {
                    "no running `follow` answers; the same command resumes where it stopped"
                }
            guard !findings.isEmpty else { return [progress, unverified ?? "no findings"] }
            return [progress, "\(findings.count.counted("finding")):"]
                + findings.compactMap { $0.findingText.map { "  \($0)" } } + (unverified.map { [$0] } ?? [])
        }

        var json: JSONValue {
            [
                "rpcUrl": url.map { .string($0) } ?? .null, "running": .bool(reached != nil),
                "waitingFor": hindrance.map { .string($0) } ?? .null,
                "checked": reached.map { .integer(Int64(clamping: $0.checked)) } ?? .null,
                "head": reached.map { .integer(Int64(clamping: $0.head)) } ?? .null, "findings": .array(findings),
                "unverified": unverified.map { .string($0) } ?? .null,
            ]
        }
    }

    func status() async throws -> Status {
        let settings = try JSONValue(parsing: try SettingsFile.read(settingsPath), file: settingsPath)
        let findings = try LineFile(Self.findingsName, in: path).lines().map {
            try JSONValue(parsing: $0, file: Self.findingsName)
        }
        let unverified = settings["unverified"]?.string
        guard let url = settings["rpcUrl"]?.string else {
            return Status(url: nil, reached: nil, hindrance: nil, findings: findings, unverified: unverified)
        }
        let client = RPCClient(try RPCAddress(parsing: url))
        defer { client.close() }
        let report = try? await client.call(.rangerStatus)
        func height(_ name: String) -> UInt64? { report?[name]?.string.flatMap { try? UInt256(hex: $0) }?.asUInt64 }
        let reached = height("validatedHeight").flatMap { checked in
            height("followedHeight").map { (checked: checked, head: $0) }
        }
        return Status(
            url: url, reached: reached, hindrance: report?["halted"]?.string, findings: findings, unverified: unverified
        )
    }
}
