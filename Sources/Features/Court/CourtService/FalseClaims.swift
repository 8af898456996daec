import ChainAccess
import ChainClient
import Configuration
package import CourtAgents
import CourtContracts
package import Health
import Primitives
import Synchronization

/// The claims that a ranger's challenger has found to be false, for the finding about those that became final anyway.
///
/// A challenger checks only open claims, so they are kept in a file. Each line has a claim's number and its fingerprint.
/// The chain decides whether one counts, because a rollback can undo a verdict or give the number to another claim.
final class FalseClaims: Sendable {
    private let path: String
    private let writing: Mutex<Void> = .init(())

    /// With more, the oldest one that was refuted or undone is forgotten, or else the oldest.
    private static let countMax: Int = 64

    init(in directory: String) { path = "\(directory)/false-claims" }

    func add(_ claim: FalseClaim, on chain: ChainClient) async throws {
        let known: [FalseClaim] = try all()
        guard !known.contains(claim) else { return }
        let final: [FalseClaim] = known.count < Self.countMax ? known : try await upheld(on: chain)
        let spare: FalseClaim? = known.count < Self.countMax ? nil : known.first { !final.contains($0) } ?? known.first
        let lines: [String] = (known.filter { $0 != spare } + [claim]).map { "\($0.id) \($0.fingerprint.hex)\n" }
        try writing.withLock { _ in try SettingsFile.write(Bytes(lines.joined().utf8), to: path) }
    }

    /// There is no check while no false claim is final.
    func healthChecks(on chain: ChainClient) async -> [HealthCheck] {
        do {
            let findings: [HealthFinding] = try await upheld(on: chain).map {
                HealthFinding(
                    .falseResult, .warning, subject: FalseClaim.subject($0.id),
                    "its result is false, but has become final because no challenge was included in time",
                    advice: "Do not use the result. To undo it, roll back to before the claim.")
            }
            return findings.isEmpty ? [] : [HealthCheck(Self.checkName, findings)]
        } catch {
            return [HealthCheck(Self.checkName, inconclusive: error.readableDescription)]
        }
    }

    private static let checkName: String = "claims"

    private func upheld(on chain: ChainClient) async throws -> [FalseClaim] {
        let known: [FalseClaim] = try all()
        guard !known.isEmpty else { return [] }
        let final: [FalseClaim] = try await chain.finalClaims(among: known.map(\.id)).map(FalseClaim.init)
        return known.filter(final.contains)
    }

    private func all() throws -> [FalseClaim] {
        guard SettingsFile.mode(path) != nil else { return [] }
        return try String(decoding: SettingsFile.read(path), as: UTF8.self).split(whereSeparator: \.isNewline).map {
            line in
            let words: [Substring] = line.split(separator: " ")
            guard words.count == 2, let id = UInt64(words[0]), let fingerprint = try? Hash32(hex: String(words[1]))
            else {
                throw ConfigurationError.senseless(file: path, reason: "expected a number and a hash in each line")
            }
            return FalseClaim(id: id, fingerprint: fingerprint)
        }
    }
}

extension HealthFinding.Code {
    package static let falseResult: Self = .init("task.falseResult")
}

extension FalseClaim {
    /// Of the finding about a claim.
    package static func subject(_ id: UInt64) -> String { "claim \(id)" }
}
