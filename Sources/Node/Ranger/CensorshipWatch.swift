public import Chain
public import Primitives

/// The accounts whose transactions a ranger has seen left out of blocks with room, and by which proposers (faults.md).
///
/// Gossip can be late, and pools have different rules, so the first omission only makes an account watched. Later ones
/// count if the block's builder reports that it had admitted the transaction. No clock decides that.
public struct CensorshipWatch: Sendable {
    public static let accountsMax: Int = 32
    /// A proposer is reported after so many omissions without including a transaction of the account in between.
    public static let omissionsMin: Int = 3
    /// An account becomes watched only if the ranger had its transaction this long before the voting began.
    public static let margin: Duration = .milliseconds(100)
    /// A block and its report wait for each other for this many heights.
    private static let heightsKept: Height = 16
    /// The omissions of the latest blocks may not be known yet.
    private static let pendingLagMax: Height = 2
    private static let reportsPerWitnessMax: Int = 64

    /// For how many blocks after the latest omission a report stands.
    public static func reportBlocks(validators: Int) -> Height { Height(max(32, 3 * validators)) }

    public struct Omission: Sendable {
        public let account: Address
        public let transaction: Hash32
        let waited: Duration
        /// The proposers of its height whose reports on it were counted.
        fileprivate var judged: [Address] = []
        /// The sealed block has it, so only the proposals of failed rounds can have left it out.
        fileprivate var isIncluded: Bool = false

        public init(of transaction: Hash32, from account: Address, waited: Duration) {
            (self.account, self.transaction, self.waited) = (account, transaction, waited)
        }
    }

    private struct Account: Sendable {
        let address: Address
        var lastOmitted: Height
        var transaction: Hash32?
        /// The latest block that has left that transaction out again. Nil once a block has included the account.
        var pendingAt: Height?
        // All by validator.
        var omissions: [Address: ConductObservation] = [:]
        var refusals: [Address: ConductObservation] = [:]
        var lastMissing: [Address: Hash32] = [:]
    }

    /// A recent sealed block.
    private struct Block: Sendable {
        let height: Height
        let hash: Hash32
        /// By round, up to the one that sealed it.
        let proposers: [Address]
        let faultTolerance: Int
        /// The watched accounts that it includes, until its builder is known.
        var senders: [Address]
        var omissions: [Omission] = []
    }

    private var watched: [Account] = []
    private var blocks: [Block] = []
    /// The witness is the validator from which the report came.
    private var reports: [(report: AdmissionReport, witness: Address)] = []

    public init() {}

    public var accounts: [Address] { watched.map(\.address) }

    private func index(of account: Address) -> Int? { watched.firstIndex { $0.address == account } }

    public mutating func receive(_ report: AdmissionReport, from witness: Address) {
        let own: [Int] = reports.indices.filter { reports[$0].witness == witness }
        guard !watched.isEmpty, !own.contains(where: { reports[$0].report == report }) else { return }
        if own.count == Self.reportsPerWitnessMax { reports.remove(at: own[0]) }
        reports.append((report, witness))
        attribute(at: report.height)
    }

    /// Whether somebody has reported that the block's builder had the transaction.
    public func isClaimed(_ transaction: Hash32, for block: Hash32) -> Bool {
        reports.contains { $0.report.block == block && $0.report.admitted.contains(transaction) }
    }

    /// Takes a new block, and forgets what is too old.
    public mutating func sealed(
        _ hash: Hash32, at height: Height, round: UInt64, by committee: Committee, senders: [Address], validators: Int
    ) {
        blocks.removeAll { $0.height + Self.heightsKept < height }
        reports.removeAll { $0.report.height < height - min(height, Self.heightsKept) }
        blocks.append(
            Block(
                height: height, hash: hash,
                proposers: (0...min(round, UInt64(committee.count))).map {
                    committee.proposer(height: height, round: $0).address
                }, faultTolerance: committee.faultTolerance, senders: accounts.filter(senders.contains)))
        func isRecent(_: Address, _ seen: ConductObservation) -> Bool { height - seen.last < RecentSeals.heightsMax }
        for index in watched.indices {
            if senders.contains(watched[index].address) { watched[index].pendingAt = nil }
            watched[index].omissions = watched[index].omissions.filter(isRecent)
            watched[index].refusals = watched[index].refusals.filter(isRecent)
        }
        watched.removeAll {
            $0.omissions.isEmpty && height - $0.lastOmitted > Self.reportBlocks(validators: validators)
        }
        attribute(at: height)
    }

    /// The transaction was valid at the end of the block, and fitted into it.
    ///
    /// - Returns: Whether it is the first omission of this transaction.
    public mutating func add(_ omission: Omission, at height: Height) -> Bool {
        if index(of: omission.account) == nil {
            if watched.count == Self.accountsMax {
                guard let spare = watched.firstIndex(where: \.omissions.isEmpty) else { return false }
                watched.remove(at: spare)
            }
            watched.append(Account(address: omission.account, lastOmitted: height))
        }
        guard let index = index(of: omission.account) else { return false }
        let isFirst: Bool = watched[index].transaction != omission.transaction
        (watched[index].lastOmitted, watched[index].transaction) = (height, omission.transaction)
        watched[index].pendingAt = isFirst ? nil : height
        if let block = blocks.lastIndex(where: { $0.height == height }) { blocks[block].omissions.append(omission) }
        attribute(at: height)
        return isFirst
    }

    /// The transaction got in after a failed round. If a censor's rounds always fail, no sealed block shows an omission.
    ///
    /// Its account takes no other's place.
    public mutating func addDelayed(_ transaction: Hash32, from account: Address, waited: Duration, at height: Height) {
        if index(of: account) == nil, watched.count < Self.accountsMax {
            watched.append(Account(address: account, lastOmitted: height))
        }
        guard let index = index(of: account), let block = blocks.lastIndex(where: { $0.height == height }) else {
            return
        }
        var omission: Omission = .init(of: transaction, from: account, waited: waited)
        (omission.isIncluded, watched[index].lastOmitted) = (true, height)
        blocks[block].omissions.append(omission)
        attribute(at: height)
    }

    /// The reports of the height's proposers. One that is relayed is hearsay, unless an honest validator must be among the relays.
    private func acceptedReports(at block: Block) -> [AdmissionReport] {
        let all: [(report: AdmissionReport, witness: Address)] = reports.filter { $0.report.height == block.height }
        return all.filter { report, witness in
            report.round < block.proposers.count && block.proposers[Int(report.round)] == report.validator
                && (witness == report.validator || all.count { $0.report == report } > block.faultTolerance)
        }.map(\.report)
    }

    private mutating func attribute(at height: Height) {
        guard !watched.isEmpty, let position = blocks.lastIndex(where: { $0.height == height }) else { return }
        let block: Block = blocks[position]
        let accepted: [AdmissionReport] = acceptedReports(at: block)
        // In round 0, the builder is known without its report.
        if let builder = block.proposers.count == 1
            ? block.proposers[0] : accepted.first(where: { $0.block == block.hash })?.validator
        {
            for index in block.senders.compactMap(index) {
                (watched[index].omissions[builder], watched[index].refusals[builder]) = (nil, nil)
            }
            blocks[position].senders = []
        }
        for report in accepted {
            for (number, omission) in blocks[position].omissions.enumerated()
            where !omission.judged.contains(report.validator) {
                // The ranger has not seen the block of a failed round, so only its builder can say that it had room.
                guard report.block == block.hash ? !omission.isIncluded : report.omitted.contains(omission.transaction)
                else { continue }
                blocks[position].omissions[number].judged.append(report.validator)
                count(omission, at: height, given: report)
            }
        }
    }

    private mutating func count(_ omission: Omission, at height: Height, given report: AdmissionReport) {
        guard let index = index(of: omission.account) else { return }
        let (builder, transaction): (Address, Hash32) = (report.validator, omission.transaction)
        let isAdmitted: Bool = report.admitted.contains(transaction)
        // In one turn, the transaction may still be on its way.
        let wasMissing: Bool = watched[index].lastMissing.updateValue(transaction, forKey: builder) == transaction
        let reason: String? =
            report.refusals.first { $0.transaction == transaction }?.reason
            ?? (wasMissing ? "it is not ready in the pool" : nil)
        guard isAdmitted || reason != nil else { return }
        var seen: ConductObservation =
            isAdmitted
            ? watched[index].omissions[builder] ?? .init(.censorship)
            : watched[index].refusals[builder] ?? .init(.refusal)
        seen.count(height)
        seen.latestHeights = (seen.latestHeights + [height]).suffix(Self.omissionsMin)
        (seen.account, seen.transaction, seen.reason) = (omission.account, transaction, isAdmitted ? nil : reason)
        seen.waitedMilliseconds = max(seen.waitedMilliseconds ?? 0, UInt64(clamping: omission.waited.milliseconds))
        if isAdmitted { watched[index].omissions[builder] = seen } else { watched[index].refusals[builder] = seen }
    }

    /// Its censorship and its refusals.
    func observations(of validator: Address, head: Height, validators: Int) -> [ConductObservation] {
        watched.flatMap { account -> [ConductObservation] in
            var omission: ConductObservation? = account.omissions[validator]
            if omission?.transaction == account.transaction, let height = account.pendingAt {
                omission?.isPending = height + Self.pendingLagMax >= head
            }
            return [omission, account.refusals[validator]].compactMap(\.self)
        }.filter {
            $0.blocks >= Self.omissionsMin && $0.last + Self.reportBlocks(validators: validators) >= head
        }
    }
}
