import Chain
public import FaultProofs
public import Primitives

/// The proofs that a node keeps, in memory and on disk. At a limit, a repetition makes room for the new proof.
///
/// A series is the proofs of one rule against one validator. Its first and its latest proof always stay, so no number of
/// repetitions hides that a rule was broken, or that it was broken again.
public struct ProofRetention: Sendable {
    public static let proofsMax: Int = 4_096
    /// Proofs against the sealed chain do not count towards a validator's limits.
    public static let proofsPerValidatorMax: Int = 256
    public static let bytesPerValidatorMax: Int = 64 << 20
    /// How many of the latest offences a ranger's staking agent works on.
    public static let claimsMax: Int = 64

    /// A series of this length is not the one that makes room, so it takes old proofs too.
    private static let shortSeriesMax: Int = 8

    public struct Entry: Sendable {
        public let id: Hash32
        public let fault: ProvenFault
        let bytes: Int
        /// Stored by an earlier release. It is never dropped, and counts towards no limit.
        public var isPinned: Bool = false
        fileprivate let series: Series

        /// - Parameters:
        ///   - validator: A guilty validator of this chain. Nil if all of the guilty are strangers.
        ///   - isOfKnownEra: False for an era that the chain never had. Anybody can make one up, with any council.
        public init(_ id: Hash32, _ fault: ProvenFault, bytes: Int, validator: Address?, isOfKnownEra: Bool) {
            (self.id, self.fault, self.bytes) = (id, fault, bytes)
            series = Series(
                owner: fault.isSealed && isOfKnownEra ? nil : validator ?? .zero, kind: fault.kind, rule: fault.rule,
                isOfKnownEra: isOfKnownEra)
        }

        fileprivate func precedes(_ other: Entry) -> Bool {
            (fault.era, fault.height) < (other.fault.era, other.fault.height)
        }
    }

    fileprivate struct Series: Hashable, Sendable {
        /// Nil for faults of the sealed chain. Strangers share the zero address.
        let owner: Address?
        let kind: FaultProof.Kind
        let rule: String
        let isOfKnownEra: Bool
    }

    private struct Claim: Hashable {
        let era: UInt64
        let height: Height
        let kind: FaultProof.Kind
        let guilty: [Address]

        init(_ fault: ProvenFault) { (era, height, kind, guilty) = (fault.era, fault.height, fault.kind, fault.guilty) }
    }

    /// In the order of their arrival.
    public private(set) var entries: [Entry]
    private let keepsClaims: Bool

    /// - Parameter keepsClaims: Whether the chain pays for proofs.
    public init(_ entries: [Entry] = [], keepsClaims: Bool = false) {
        (self.entries, self.keepsClaims) = (entries, keepsClaims)
    }

    /// Returns the entries that have made room, or nil if the new one is an old repetition and is not kept.
    ///
    /// - Parameter haltsChain: Whether a node still needs a fault to stay halted.
    mutating func add(_ new: Entry, haltsChain: (ProvenFault) -> Bool) -> [Entry]? {
        entries.append(new)
        var dropped: [Entry] = []
        while let excess = excess(at: new.series.owner) {
            let needed: Set<Hash32> = claimed.union(causesOfAmnesia)
            let spare: [[Int]] = repetitions(among: excess.indices).map { series in
                series.filter { !needed.contains(entries[$0].id) && !haltsChain(entries[$0].fault) }
            }
            // Peers offer what this node has dropped. Taking it back would displace a later proof, without end.
            if dropped.isEmpty,
                spare.contains(where: {
                    $0.count > (excess.isBytes ? 0 : Self.shortSeriesMax) && $0[0] == entries.count - 1
                })
            {
                entries.removeLast()
                return nil
            }
            func weight(_ series: [Int]) -> Int { series.reduce(0) { $0 + (excess.isBytes ? entries[$1].bytes : 1) } }
            let older: [[Int]] = spare.map { $0.filter { $0 != entries.count - 1 } }
            guard let index = older.max(by: { weight($0) < weight($1) })?.first else { break }
            dropped.append(entries.remove(at: index))
        }
        return dropped
    }

    /// The entries that exceed a limit together, if there are any.
    private func excess(at owner: Address?) -> (indices: [Int], isBytes: Bool)? {
        let all: [Int] = entries.indices.filter { !entries[$0].isPinned }
        let own: [Int] = owner == nil ? [] : all.filter { entries[$0].series.owner == owner }
        if own.count > Self.proofsPerValidatorMax { return (own, false) }
        if own.reduce(0, { $0 + entries[$1].bytes }) > Self.bytesPerValidatorMax { return (own, true) }
        return all.count > Self.proofsMax ? (all, false) : nil
    }

    /// Each series without its first and its latest proof, in the order in which they are dropped.
    private func repetitions(among indices: [Int]) -> [[Int]] {
        Dictionary(grouping: indices) { entries[$0].series }.values.sorted { $0[0] < $1[0] }.map { series in
            let middle: [Int] = series.dropFirst().sorted { entries[$0].precedes(entries[$1]) }.dropLast()
            // The first proof of an era goes last, because a rollback may undo all later ones.
            var eras: Set<UInt64> = [entries[series[0]].fault.era]
            let firsts: Set<Int> = Set(middle.filter { eras.insert(entries[$0].fault.era).inserted })
            return middle.filter { !firsts.contains($0) } + middle.filter(firsts.contains)
        }
    }

    /// A round change after a double commit also proves amnesia, which alone would look like a fault of its own.
    private var causesOfAmnesia: [Hash32] {
        let rule: String = Contradiction.amnesia.rawValue
        let offences: Set<Claim> = Set(entries.filter { $0.fault.rule == rule }.map { Claim($0.fault) })
        var seen: Set<Claim> = []
        return entries.filter {
            $0.fault.rule == Contradiction.doubleCommit.rawValue && offences.contains(Claim($0.fault))
                && seen.insert(Claim($0.fault)).inserted
        }.map(\.id)
    }

    /// The first proof of each of the latest offences, apart from the entry that is being added.
    private var claimed: Set<Hash32> {
        guard keepsClaims else { return [] }
        var claims: Set<Claim> = []
        let firsts: [Entry] = entries.dropLast().filter {
            $0.series.isOfKnownEra && claims.insert(Claim($0.fault)).inserted
        }
        return Set(firsts.suffix(Self.claimsMax).map(\.id))
    }
}
