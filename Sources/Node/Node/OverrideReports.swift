import Chain
import Primitives
import Ranger

/// What this node and the validators have noticed about overrides that did not come from the log of cheat codes.
///
/// A node can miss an entry of the log, so that alone shows nothing. An honest proposer therefore vouches for its overrides
/// in the proposal itself, where no lost message or partition can separate the two.
struct OverrideReports: Sendable {
    /// The latest blocks that are remembered, and the latest reports of each validator.
    private static let blocksMax: Int = 16

    /// The latest new blocks with an unknown override for which their proposer has not vouched.
    private var unvouched: [(block: Hash32, proposer: Address)] = []
    /// By validator: the blocks with an override that it had not received.
    private var unannounced: [Address: [Hash32]] = [:]
    /// In the order of their arrival.
    private var claims: [(validator: Address, height: Height, finding: HeightRecord.UnrequestedOverride)] = []

    mutating func addUnvouched(_ block: Hash32, by proposer: Address) {
        guard self.proposer(ofUnvouched: block) == nil else { return }
        unvouched = unvouched.suffix(Self.blocksMax - 1) + [(block, proposer)]
    }

    func proposer(ofUnvouched block: Hash32) -> Address? { unvouched.first { $0.block == block }?.proposer }

    mutating func addUnannounced(_ block: Hash32, by validator: Address) {
        unannounced[validator] = unannounced[validator, default: []].suffix(Self.blocksMax - 1) + [block]
    }

    func isReported(_ block: Hash32) -> Bool { unannounced.values.contains { $0.contains(block) } }

    var hasClaims: Bool { !claims.isEmpty }

    mutating func add(_ finding: HeightRecord.UnrequestedOverride, at height: Height, by validator: Address) {
        claims.removeAll { $0.validator == validator && $0.height == height }
        let own: [Int] = claims.indices.filter { claims[$0].validator == validator }
        if own.count == Self.blocksMax { claims.remove(at: own[0]) }
        claims.append((validator, height, finding))
    }

    /// Removes and returns a finding that so many members of its height's committee report that one must be honest.
    ///
    /// - Parameter committee: Nil for a height that is not sealed here.
    mutating func takeConfirmed(committee: (Height) -> Committee?)
        -> (height: Height, finding: HeightRecord.UnrequestedOverride)?
    {
        for (_, height, finding) in claims {
            guard let committee = committee(height) else { continue }
            let matching: [[UInt64]] = claims.filter {
                $0.height == height && $0.finding.proposer == finding.proposer && committee.member($0.validator) != nil
            }.map(\.finding.ids)
            guard matching.count > committee.faultTolerance else { continue }
            claims.removeAll { $0.height == height }
            var confirmed: HeightRecord.UnrequestedOverride = finding
            // One validator may also have missed a requested override of the same block.
            confirmed.ids = matching.reduce(Set(finding.ids)) { $0.intersection($1) }.sorted()
            return (height, confirmed)
        }
        return nil
    }
}
