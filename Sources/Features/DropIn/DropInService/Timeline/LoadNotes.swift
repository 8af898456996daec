import Configuration
import Health
import NodeHost
import Primitives
import Synchronization

/// What `anvil_loadState` has left out. Its result can only be true, so the health report and the console show these.
///
/// The file has one note per line. Those before an empty line are about an earlier chain, and are kept for the console.
package struct LoadNotes: Sendable {
    private let path: String

    private static let linesMax: Int = 16
    private static let writing: Mutex<Void> = .init(())

    package init(in directory: String) { path = "\(directory)/load-notes" }

    /// Oldest first, including those about earlier chains.
    package func all() throws -> [String] { try lines().filter { !$0.isEmpty } }

    func add(_ notes: [String]) throws {
        guard !notes.isEmpty else { return }
        try Self.writing.withLock { _ in
            let kept: [String] = (try lines().filter { !notes.contains($0) } + notes).suffix(Self.linesMax)
            try SettingsFile.write(kept.flatMap { Bytes("\($0)\n".utf8) }, to: path)
        }
    }

    /// Takes the notes out of the health report.
    func clear() throws { if try !current().isEmpty { try add([""]) } }

    /// Empty if there is no note about the running chain.
    func healthChecks(chainID: UInt64) -> [HealthCheck] {
        let notes: [String]
        do { notes = try current() } catch { notes = ["cannot read the notes about loads: \(error)"] }
        guard !notes.isEmpty else { return [] }
        let finding: HealthFinding = .init(
            .statePartlyLoaded, .notice, subject: HealthFinding.subject(chain: chainID), notes.joined(separator: "; "))
        return [HealthCheck("state", [finding])]
    }

    private func current() throws -> [String] { try lines().reversed().prefix { !$0.isEmpty }.reversed() }

    private func lines() throws -> [String] {
        guard SettingsFile.mode(path) != nil else { return [] }
        return try SettingsFile.read(path).split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
            .dropLast().map { String(decoding: $0, as: UTF8.self) }
    }
}

extension HealthFinding.Code {
    static let statePartlyLoaded: Self = Self("state.partlyLoaded")
}

extension NodeContext {
    var loadNotes: LoadNotes { LoadNotes(in: network?.directory ?? settings.dataDirectory) }
}
