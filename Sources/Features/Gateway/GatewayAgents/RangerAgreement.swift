package import Primitives

/// Finds the highest block that enough rangers have validated with the same hash. Its owner asks what `advance` returns.
///
/// A ranger has validated every block up to its tip. So if all tips are on the chain of the highest ranger, the block is
/// the tip of the ranger at position `threshold`, in descending order.
package struct RangerAgreement: Sendable {
    package struct Block: Hashable, Sendable {
        package let height: Height
        package let hash: Hash32

        package init(height: Height, hash: Hash32) { (self.height, self.hash) = (height, hash) }
    }

    /// What a ranger has said about itself at one moment.
    package struct Report: Hashable, Sendable {
        package let genesis: Hash32
        package let era: UInt64
        /// Decides between two rollbacks that have the same number.
        package let eraID: Hash32
        let tip: Block
        let hasProvenFault: Bool

        package init(genesis: Hash32, era: UInt64, eraID: Hash32, tip: Block, hasProvenFault: Bool) {
            (self.genesis, self.era, self.eraID) = (genesis, era, eraID)
            (self.tip, self.hasProvenFault) = (tip, hasProvenFault)
        }
    }

    /// Why the head does not advance.
    package enum Obstacle: Hashable, Sendable {
        case provenFault
        case disagreement(at: Height)
        /// Only so many rangers respond and are in the latest era.
        case tooFewRangers(Int)
    }

    package let threshold: Int
    /// The latest block on which enough rangers have agreed. Only a new era or a new genesis lowers it.
    private var agreed: Block?
    /// By ranger. Nil if it does not respond.
    package private(set) var reports: [Report?]
    /// By ranger: the latest blocks that it is known to have, oldest first.
    private var known: [[Block]]
    /// The first report of the latest era.
    private var latest: Report?
    private var isHeadOfLatestEra: Bool = false
    /// Whether the highest ranger of a later era lacks `agreed`.
    private var isHeadDiscarded: Bool = false
    /// It lasts until the next era, even if the ranger that caused it goes down.
    private var halt: Obstacle?

    /// In addition to one block for each ranger's tip.
    private static let knownBlocksMax: Int = 16

    package init(rangerCount: Int, threshold: Int) {
        precondition((1...rangerCount).contains(threshold), "there are enough rangers")
        self.threshold = threshold
        reports = Array(repeating: nil, count: rangerCount)
        known = Array(repeating: [], count: rangerCount)
    }

    /// Nil until enough rangers have agreed, also after a rollback that has discarded their block.
    package var head: Block? { isHeadDiscarded ? nil : agreed }

    package var obstacle: Obstacle? { halt ?? (tips.count < threshold ? .tooFewRangers(tips.count) : nil) }

    /// The rangers that had the head at their latest report.
    package var holders: [Int] {
        guard let head, isHeadOfLatestEra else { return [] }
        return tips.filter { halt == nil ? $0.block.height >= head.height : known[$0.ranger].contains(head) }
            .map(\.ranger)
    }

    /// Of the rangers in the latest era, highest first.
    private var tips: [(ranger: Int, block: Block)] {
        let found: [(ranger: Int, block: Block)] = reports.indices.compactMap { ranger in
            guard let report = reports[ranger], isOfLatestEra(report) else { return nil }
            return (ranger, report.tip)
        }
        return found.sorted { $0.block.height > $1.block.height }
    }

    private func isOfLatestEra(_ report: Report) -> Bool {
        report.genesis == latest?.genesis && report.eraID == latest?.eraID
    }

    /// - Parameter report: Nil if the ranger has not responded, or is rolling back.
    package mutating func record(_ report: Report?, of ranger: Int) {
        let previous: Report? = reports[ranger]
        if previous?.eraID != report?.eraID { known[ranger] = [] }
        reports[ranger] = report
        guard let report else { return }
        if let previous, previous.eraID == report.eraID, previous.tip.height > report.tip.height {
            // A later response has overtaken this one.
            reports[ranger] = previous
        }
        record(report.tip, of: ranger)
        if let old = latest, old.genesis == report.genesis {
            guard (report.era, report.eraID) >= (old.era, old.eraID) else { return }
            if report.eraID != old.eraID { (latest, isHeadOfLatestEra, halt) = (report, false, nil) }
        } else {
            // The network was replaced only if no ranger has the old one any more.
            guard reports.allSatisfy({ $0 == nil || $0?.genesis == report.genesis }) else { return }
            (latest, agreed, isHeadOfLatestEra, halt) = (report, nil, false, nil)
        }
        if report.hasProvenFault { halt = .provenFault }
    }

    /// Takes the answer to a question of `advance`.
    package mutating func record(_ block: Block, of ranger: Int) {
        known[ranger].removeAll { $0.height == block.height }
        known[ranger] = Array(known[ranger].suffix(reports.count + Self.knownBlocksMax)) + [block]
    }

    /// Moves the head as far as the reports allow.
    ///
    /// - Parameter faultEra: The latest era in which any node, which may be a validator, has halted at a proven fault.
    /// - Returns: A ranger that must first be asked for its block at this height.
    package mutating func advance(faultEra: UInt64?) -> (ranger: Int, height: Height)? {
        if let faultEra, faultEra == latest?.era { halt = .provenFault }
        let tips: [(ranger: Int, block: Block)] = self.tips
        guard let leader = tips.first else { return nil }
        let leadersBlocks: [Block] = [leader.block] + known[leader.ranger]
        if let agreed, !isHeadOfLatestEra {
            let own: Block? = leadersBlocks.first { $0.height == agreed.height }
            if own == nil, agreed.height <= leader.block.height { return (leader.ranger, agreed.height) }
            isHeadDiscarded = own != agreed
        }
        guard halt == nil else { return nil }
        let served: Block? = isHeadOfLatestEra ? head : nil
        for block in tips.map(\.block) + (served.map { [$0] } ?? []) where block.height <= leader.block.height {
            guard let own = leadersBlocks.first(where: { $0.height == block.height }) else {
                return (leader.ranger, block.height)
            }
            guard own == block else {
                halt = .disagreement(at: block.height)
                return nil
            }
        }
        guard tips.count >= threshold else { return nil }
        let next: Block = tips[threshold - 1].block
        // After a rollback, rangers that still sync to a block that it has kept must not take the head back for a moment.
        if next.height >= head?.height ?? 0 { (agreed, isHeadOfLatestEra, isHeadDiscarded) = (next, true, false) }
        return nil
    }
}
