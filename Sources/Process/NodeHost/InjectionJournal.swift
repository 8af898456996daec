import Configuration
import Incidents
import JSON
import Misconduct
import NodeAPI
import Platform
import Primitives

/// Keeps a node's injection records across rollbacks and restarts, which both start with an honest node.
struct InjectionJournal: Sendable {
    private static let pastMax: Int = 64

    private let file: InjectionFile
    private let recordsPath: String
    /// Oldest first.
    private(set) var past: [InjectionRecord] = []
    /// Nil while the file may have injections of an earlier process or era.
    private var stored: [Injection]?
    /// The revision of the node's injections that was stored last.
    var revision: UInt64 = 0
    /// Changes with every record, also across rollbacks and restarts.
    var version: UInt64 = WallClock.milliseconds

    init(in directory: String) {
        (file, recordsPath) = (InjectionFile(in: directory), "\(directory)/\(NodeConfiguration.injectionRecordsFile)")
    }

    /// - Parameter resumed: The injections that the new process takes up again.
    mutating func load(for node: Address, resuming resumed: [Injection]) throws {
        guard FileManager.default.fileExists(atPath: recordsPath) else { return }
        let records: [InjectionRecord] = try InjectionRecord.list(of: node).read(JSONValue(file: recordsPath))
            .map(\.migrated)
        retire(
            records.filter { record in record.status != .waiting || !resumed.contains { $0.id == record.id } },
            because: "the node was restarted")
    }

    mutating func retire(_ records: [InjectionRecord], because reason: String) {
        for var record in records {
            if record.status == .waiting { record.status = .missed(reason, .cancelled) }
            past.append(record)
        }
        (past, stored, revision, version) = (past.suffix(Self.pastMax), nil, 0, version + 1)
    }

    mutating func store(_ injections: [Injection], era: Hash32) throws(ConfigurationError) {
        guard injections != stored else { return }
        try file.write(injections, era: era)
        stored = injections
    }

    func store(_ records: [InjectionRecord]) throws(ConfigurationError) {
        try SettingsFile.write(
            JSONValue.array((past + records).map(InjectionRecord.format.write)).json(), to: recordsPath)
    }
}
