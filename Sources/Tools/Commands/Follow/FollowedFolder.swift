import ChainClient
import Configuration
import Incidents
import JSON
import Launcher
import NodeAPI
import Platform
import Primitives

/// The folder of a network that is followed from outside: what whoever looks at it later needs to know.
struct FollowedFolder {
    let path: String

    init(_ path: String) { self.path = path }

    /// - Parameter path: Nil for the chain's default.
    init(_ path: String?, ofChain chainID: UInt64) { self.path = path ?? "follow-\(chainID)" }

    var chainPath: String { "\(path)/chain.sqlite" }
    static let findingsName = "findings.jsonl"
    private var settingsPath: String { "\(path)/follow.json" }

    /// Whether it is one of `node follow`.
    var isThere: Bool { FileManager.default.fileExists(atPath: settingsPath) }

    /// A file of a network or a node, or one of the user that an audit would replace.
    var obstacle: String? {
        guard !isThere else { return nil }
        return System.names(in: path).first {
            ["network.json", "config.json", "running", Self.findingsName].contains($0) || $0.hasSuffix(".bundle")
        }
    }

    /// The content of follow.json.
    struct Record: JSONDocument {
        /// Where JSON-RPC is served, if anywhere.
        var url: String?
        /// Why the last audit is incomplete.
        var unverified: String?
        /// The trusted block after which an audit of Klaytn or Kaia has started.
        var start: Height?
        /// Whether an audit has passed blocks without a node's receipts.
        var lacksReceipts: Bool = false

        static let format: JSONFormat<Self> = .object("FollowRecord", blank: .init()) { fields in
            fields.nullable("rpcUrl", \.url, .string)
            fields.nullable("unverified", \.unverified, .string)
            fields.optional("from", \.start, .integer)
            fields.sparse("lacksReceipts", \.lacksReceipts, .bool)
        }
    }

    /// A blank one if no audit has run here.
    func record() throws -> Record {
        guard isThere else { return Record() }
        let settings: JSONValue = try .init(parsing: try SettingsFile.read(settingsPath), file: settingsPath)
        do { return try Record(json: settings) } catch { throw ConfigurationError(error, file: settingsPath) }
    }

    func update(_ change: (inout Record) -> Void) throws {
        var record: Record = try record()
        change(&record)
        try SettingsFile.write(record.json.json(pretty: true), to: settingsPath)
    }

    /// Names the process of an audit until that ends with a report.
    private var runningPath: String { "\(path)/running" }

    func markRunning() throws(ConfigurationError) {
        guard let own = ProcessIdentity(running: getpid()) else { return }
        try SettingsFile.write(Bytes("\(own.id)\n\(own.started)".utf8), to: runningPath)
    }

    func markEnded() throws {
        try SettingsFile.remove(runningPath)
    }

    private func hasDied() throws(ConfigurationError) -> Bool {
        guard System.exists(runningPath) else { return false }
        let lines: [Substring] = String(decoding: try SettingsFile.read(runningPath), as: UTF8.self).split(
            separator: "\n")
        guard lines.count == 2, let id = Int32(lines[0]) else { return true }
        return ProcessIdentity(id: id, started: String(lines[1])).state == .stopped
    }

    // MARK: Status

    /// How following gets on.
    struct Status: JSONDocument {
        let record: Record
        /// What does not agree, oldest first.
        let findings: [Discrepancy]
        /// Nil if no running `follow` responds.
        var report: RangerReport?

        /// What keeps it waiting.
        private var hindrance: String? { report?.condition.haltedBecause }
        private var unverified: String? { record.unverified }

        /// For `status --check`.
        var verdict: Verdict { !findings.isEmpty ? .no : unverified != nil || hindrance != nil ? .unknown : .yes }

        var lines: [String] {
            let progress =
                if let report, let url = record.url {
                    "checked up to block \(report.validatedHeight) of \(report.followedHeight); served at \(url)"
                        + (hindrance.map { "\nwaiting for \($0)" } ?? "")
                } else {
                    "no running `follow` answers; the same command resumes where it stopped"
                }
            guard !findings.isEmpty else { return [progress, unverified ?? "no findings"] }
            return [progress, "\(findings.count.counted("finding")):"]
                + findings.map { "  \($0.text)" } + (unverified.map { [$0] } ?? [])
        }

        static let format: JSONFormat<Self> = .output("FollowStatus") { fields in
            fields.inline(Record.format) { $0.record }
            fields.derived("running", .bool) { $0.report != nil }
            fields.derived("waitingFor", .nullable(.string)) { $0.hindrance }
            fields.derived("checked", .nullable(.integer)) { $0.report?.validatedHeight }
            fields.derived("head", .nullable(.integer)) { $0.report?.followedHeight }
            fields.derived("findings", .array(Discrepancy.format)) { $0.findings }
        }
    }

    func status() async throws -> Status {
        var record: Record = try record()
        let findings = try LineFile(Self.findingsName, in: path).lines().map {
            try Discrepancy(line: $0, of: Self.findingsName)
        }
        let client: RPCClient? = try record.url.map { RPCClient(try RPCAddress(parsing: $0)) }
        defer { client?.close() }
        // A follower that does not respond is shown without a report.
        let report: RangerReport? = try? await client?.call(RangerAPI.status())
        if report == nil, record.unverified == nil, try hasDied() {
            record.unverified = "the last audit ended without a report, so later blocks are not verified"
        }
        return Status(record: record, findings: findings, report: report)
    }
}
