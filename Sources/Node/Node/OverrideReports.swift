import Chain
import Primitives

/// Sealed overrides that a ranger had not received. It may have been away, so a quorum of validators must say the same.
struct OverrideReports: Sendable {
    /// The latest blocks that are remembered, and the latest reports of each validator.
    private static let blocksMax: Int = 16

    private var suspects: [(block: Hash32, height: Height, entry: Override, committee: Committee)] = []
    private var reports: [Address: [Hash32]] = [:]

    mutating func suspect(_ entry: Override, in block: Block, sealedBy committee: Committee) {
        suspects = suspects.suffix(Self.blocksMax - 1) + [(block.hash, block.number, entry, committee)]
    }

    mutating func add(_ block: Hash32, by validator: Address) {
        reports[validator] = reports[validator, default: []].suffix(Self.blocksMax - 1) + [block]
    }

    func isReported(_ block: Hash32) -> Bool { reports.values.contains { $0.contains(block) } }

    mutating func takeConfirmed() -> [(height: Height, entry: Override)] {
        let confirmed: [Hash32] = suspects.filter { suspect in
            suspect.committee.members.count { reports[$0.address]?.contains(suspect.block) == true }
                >= suspect.committee.quorum
        }.map(\.block)
        defer { suspects.removeAll { confirmed.contains($0.block) } }
        return suspects.filter { confirmed.contains($0.block) }.map { ($0.height, $0.entry) }
    }
}
