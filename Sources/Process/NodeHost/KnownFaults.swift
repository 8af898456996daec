import Chain
import Crypto
import FaultProofs
import Primitives
import Ranger
import Storage
import Validation

/// The faults that a node knows when it starts: the newest on its disk, and whatever it has stopped for, however much
/// came after that.
struct KnownFaults {
    private(set) var list: FaultList = .init()
    /// The proofs that an earlier release has stored.
    private(set) var pinned: Set<Hash32> = []
    var records: [FaultRecord] { list.entries.map(\.record) }
    private(set) var proofs: [(FaultProof, ProvenFault)] = []
    /// Those that were taken from the chain's present records, for proofs that an earlier release has stored.
    private(set) var newAuthorities: [(fault: Hash32, authority: RecoveryAuthority)] = []
    private let view: StoreView
    private let chain: ChainSpec
    private let councils: ProvenCouncils

    /// - Parameters:
    ///   - head: The last block that the node vouches for: a wrong block can stop it only above.
    ///   - newestMax: So many of the newest are read. The default leaves room for pinned proofs.
    init(
        _ view: StoreView, head: Height, chain: ChainSpec, councils: ProvenCouncils,
        newestMax: Int = 4 * ProofRetention.proofsMax
    ) throws {
        (self.view, self.chain, self.councils) = (view, chain, councils)
        let newest = try view.newestFaults(countMax: newestMax)
        let identifiers = Set(newest.map(\.id))
        var all: [Found] = try newest.compactMap(prove)
        for kind in FaultProof.Kind.allCases where ![.pair, .justification, .blob].contains(kind) {
            let stops = try lowestSealed(view.faults(kind: kind.name, from: kind == .fork ? 0 : head + 1))
            all += stops.filter { !identifiers.contains($0.record.id) }
        }
        all.sort { $0.position < $1.position }
        let counts: (total: Int, dropped: Int, pinned: Int) = try view.faultCounts()
        list = FaultList(entries: all.map { ($0.position, $0.record) }, total: counts.total, dropped: counts.dropped)
        proofs = all.map { ($0.proof, $0.record.fault) }
        newAuthorities = all.filter(\.hasNewAuthority).map { ($0.record.id, $0.record.authority) }
        pinned = Set(all.filter { $0.position < counts.pinned }.map(\.record.id))
    }

    private struct Found {
        let record: FaultRecord
        let proof: FaultProof
        let position: Int
        let hasNewAuthority: Bool
    }

    /// The faults that are sealed at the lowest height where one is. `stored` ascends.
    private func lowestSealed(_ stored: [StoredFault]) throws -> [Found] {
        var lowest: [Found] = []
        for stored in stored {
            if let known = lowest.first, stored.height > known.record.fault.height { break }
            if let found = try prove(stored), found.record.fault.isSealed { lowest.append(found) }
        }
        return lowest
    }

    /// Proofs were verified before they were stored; verifying again tells what they show.
    private func prove(_ stored: StoredFault) throws -> Found? {
        guard let encoded = try view.faultProof(stored.id) else { return nil }
        let proof = try FaultProof(checking: encoded)
        let councils: ProvenCouncils =
            try view.faultHistory(stored.id).map {
                try ProvenCouncils(chain.genesis, after: proof.recovery, checking: $0, scheme: P256())
            } ?? self.councils
        let fault: ProvenFault
        do {
            fault = try verify(proof, on: chain, councils: councils, scheme: P256())
        } catch {
            // Earlier releases stored no history, and a rollback may have discarded the council. The proof stays on disk.
            guard proof.recovery != chain.eras.recovery(at: proof.height) else { throw error }
            return nil
        }
        var record = FaultRecord(proof, showing: fault, firstSeenMilliseconds: stored.firstSeenMilliseconds)
        record.isInjected = try view.isFaultInjected(stored.id)
        let kept: RecoveryAuthority? = try view.faultAuthority(stored.id)
        record.authority =
            kept
            ?? RecoveryAuthority(
                for: proof.recovery, in: chain.eras, councils: self.councils, genesis: chain.genesis, scheme: P256())
        return Found(
            record: record, proof: proof, position: stored.position,
            hasNewAuthority: kept == nil && record.authority != .empty)
    }
}
