import Primitives

extension HealthFinding.Code {
    package static let blocksNeeded: Self = Self("mining.blocksNeeded")
}

/// Work that continues only after more blocks. It is a finding on a chain that does not produce them by the clock.
package struct BlockWait: Hashable, Sendable {
    package let subject: String
    /// What waits, as the subject of a sentence.
    package let work: String
    /// If they are a second apart. Periods are counted in both blocks and seconds.
    package let blocks: UInt64

    package init(subject: String, _ work: String, blocks: UInt64) {
        (self.subject, self.work, self.blocks) = (subject, work, blocks)
    }
}

extension HealthCheck {
    /// There is no check while nothing waits. The user has chosen the mining mode, so these findings are no problems.
    package static func mining(for waits: [BlockWait]) -> [HealthCheck] {
        let findings: [HealthFinding] = waits.filter { $0.blocks > 0 }.sorted { $0.blocks > $1.blocks }.map { wait in
            HealthFinding(
                .blocksNeeded, .notice, subject: wait.subject,
                "\(wait.work) needs \(wait.blocks.counted("more block")), and no empty blocks are being mined",
                advice: "Run `firetower mine \(wait.blocks)`, or call anvil_mine(\(wait.blocks), 1).")
        }
        return findings.isEmpty ? [] : [HealthCheck("mining", findings)]
    }
}
