import EthereumChain
public import Primitives

/// Who proposed and sealed a block, and whose turn was missed.
public struct SealReport: Hashable, Sendable {
    public let proposer: Address
    /// In the order of their seals.
    public let signers: [Address]
    public let round: UInt64
    /// Whose turn it was before the proposer's: they brought about no block.
    public let missed: [Address]
    /// Those who might have sealed this block, ascending.
    public let validators: [Address]

    public init(proposer: Address, signers: [Address], round: UInt64, missed: [Address], validators: [Address]) {
        (self.proposer, self.signers, self.round) = (proposer, signers, round)
        (self.missed, self.validators) = (missed, validators)
    }
}

/// Follows the seals of a chain, and with them who may seal.
public struct SealWatch: Sendable {
    public var settings: SealSettings
    /// One for each way in which clients count votes, as long as the headers agree with it.
    private var tallies: [ValidatorTally]
    private var lastProposer: Address
    private var lastTimestamp: UInt64
    /// Clique: who signed lately, the latest last.
    private var recent: [Address] = []

    /// - Parameter genesis: Names the first validators.
    public init(_ settings: SealSettings, genesis: ForeignHeader) {
        self.settings = settings
        tallies = [true, false].map { ValidatorTally(genesis.extra.validators, countsLikeBesu: $0) }
        (lastProposer, lastTimestamp) = (genesis.header.beneficiary, genesis.header.timestamp)
    }

    /// Who may seal the next block, ascending; what a contract says is not known here.
    public var validators: [Address] { tallies[0].validators }

    /// Goes on to the next block.
    ///
    /// - Parameter named: The validators by the contract of `settings`, where there is one for this block.
    /// - Throws: The first rule that its seals break. Nothing has changed then.
    public mutating func follow(_ block: SignedHeader, named: [Address]? = nil) throws(SealFault) -> SealReport {
        var tallies = tallies(for: block.foreign, named: named)
        try checkList(of: block.foreign, isNamed: named != nil, &tallies)
        let validators = tallies[0].validators
        try checkPeriod(of: block.header)
        let signers = try signers(of: block, among: validators)
        guard let proposer = block.proposer, validators.contains(proposer)
        else {
            throw SealFault(
                .proposer, expected: "one of \(validators.count.counted("validator"))",
                found: block.proposer.map { "\($0)" } ?? "an invalid signature")
        }
        try checkConstants(of: block.foreign)
        let missed = try checkTurn(of: proposer, block.foreign, validators)
        count(block.foreign, by: proposer, &tallies)
        self.tallies = tallies
        (lastProposer, lastTimestamp) = (proposer, block.header.timestamp)
        recent = (recent + [proposer]).suffix(validators.count / 2)
        return SealReport(
            proposer: proposer, signers: signers, round: block.foreign.extra.round ?? 0, missed: missed,
            validators: validators)
    }

    /// Who sealed `block`, where they are enough of the present validators; nil where nobody can be held to it.
    ///
    /// - Parameter named: As in `follow`.
    public func quorum(of block: SignedHeader, named: [Address]? = nil) -> [Address]? {
        let validators = tallies(for: block.foreign, named: named)[0].validators
        let signers = Set(block.signers.compactMap(\.self)).intersection(validators)
        let needed = settings.quorum(of: validators.count, at: block.header.number)
        return signers.count >= needed ? signers.sorted() : nil
    }

    /// Goes on after a block whose seals break a rule, but which its network built on: takes its header at its word, so
    /// that one fault does not make faults of all that follows.
    public mutating func concede(_ block: SignedHeader) {
        let named = block.foreign.extra.validators
        if !named.isEmpty, !tallies.contains(where: { $0.validators == named.sorted() }) {
            for index in tallies.indices { tallies[index].replace(with: named) }
        }
        if let proposer = block.proposer {
            count(block.foreign, by: proposer, &tallies)
            lastProposer = proposer
            recent = (recent + [proposer]).suffix(validators.count / 2)
        }
        lastTimestamp = block.header.timestamp
    }

    // MARK: Who may

    /// The tallies that apply to `block`, after a contract or a transition has had its say.
    private func tallies(for block: ForeignHeader, named: [Address]?) -> [ValidatorTally] {
        guard let list = named ?? settings.overrides[block.header.number] else { return tallies }
        var tallies = tallies
        for index in tallies.indices { tallies[index].replace(with: list) }
        return tallies
    }

    private func isEpoch(_ block: ForeignHeader) -> Bool {
        block.header.number.isMultiple(of: settings.epochLength[block.header.number])
    }

    /// Of the ways to count votes, keeps those that the header agrees with.
    private func checkList(
        of block: ForeignHeader, isNamed: Bool, _ tallies: inout [ValidatorTally]
    ) throws(SealFault) {
        let names = block.format == .clique ? isEpoch(block) : !isNamed
        let found = block.extra.validators.sorted()
        let agreeing = tallies.filter { names ? $0.validators == found : found.isEmpty }
        guard agreeing.isEmpty else { return tallies = agreeing }
        throw SealFault(
            .validators, expected: names ? Self.text(tallies[0].validators) : "an empty list",
            found: Self.text(found))
    }

    private static func text(_ addresses: [Address]) -> String {
        addresses.map { "\($0)" }.joined(separator: ", ")
    }

    private func count(_ block: ForeignHeader, by proposer: Address, _ tallies: inout [ValidatorTally]) {
        let (vote, isEpoch) = (block.vote, isEpoch(block))
        for index in tallies.indices { tallies[index].take(vote, by: proposer, isEpoch: isEpoch) }
    }

    // MARK: The header's own fields

    private func checkPeriod(of header: EthereumHeader) throws(SealFault) {
        // In the block of a transition, some client versions apply the old period and some the new one.
        let period = min(settings.blockPeriod[header], settings.blockPeriod[header.number - 1, at: lastTimestamp])
        let (earliest, overflow) = lastTimestamp.addingReportingOverflow(period)
        try require(
            .period, !overflow && header.timestamp >= earliest, expected: "at least \(period) s after \(lastTimestamp)",
            found: "\(header.timestamp)")
    }

    private func checkConstants(of block: ForeignHeader) throws(SealFault) {
        let header = block.header
        try require(
            .digest, header.prevRandao == block.format.digest, expected: "\(block.format.digest)",
            found: "\(header.prevRandao)")
        guard block.format == .clique || block.format == .istanbul else { return }
        try require(
            .vote, header.nonce == 0 || header.nonce == .max, expected: "a nonce of all zeros or all ones",
            found: "0x\(String(header.nonce, radix: 16))")
        try require(
            .vote, block.format != .clique || !isEpoch(block) || (header.beneficiary == .zero && header.nonce == 0),
            expected: "no vote in a checkpoint block", found: "a vote on \(header.beneficiary)")
    }

    // MARK: Who did

    private func signers(of block: SignedHeader, among validators: [Address]) throws(SealFault) -> [Address] {
        var signers: [Address] = []
        for (index, signer) in block.signers.enumerated() {
            guard let signer, validators.contains(signer), !signers.contains(signer) else {
                let found = signer.map { signers.contains($0) ? "a second seal by \($0)" : "a seal by \($0)" }
                throw SealFault(
                    .seal, expected: "seal \(index) by a validator that has not sealed yet",
                    found: found ?? "an invalid signature")
            }
            signers.append(signer)
        }
        let quorum = settings.quorum(of: validators.count, at: block.header.number)
        try require(
            .quorum, signers.count >= quorum,
            expected: "seals by \(quorum) of \(validators.count.counted("validator"))",
            found: "\(signers.count)")
        return signers
    }

    /// - Returns: Whose turn was missed.
    private func checkTurn(
        of proposer: Address, _ block: ForeignHeader, _ validators: [Address]
    ) throws(SealFault) -> [Address] {
        let difficulty = block.header.difficulty
        guard block.format == .clique else {
            try require(.difficulty, difficulty == 1, expected: "1", found: "\(difficulty)")
            return try missed(before: proposer, in: block, validators)
        }
        try require(
            .turn, !recent.suffix(validators.count / 2).contains(proposer),
            expected: "a signer of none of the last \((validators.count / 2).counted("block"))", found: "\(proposer)")
        let due = validators[Int(block.header.number % Height(validators.count))]
        let expected: UInt256 = proposer == due ? 2 : 1
        try require(
            .difficulty, difficulty == expected, expected: "\(expected), as it was the turn of \(due)",
            found: "\(difficulty)")
        return proposer == due ? [] : [due]
    }

    /// The proposers rotate in ascending order, one further with each block and each round. A block that was prepared in
    /// one round and sealed in a later one keeps its first proposer, so the proposer of any round up to the sealed one is
    /// accepted.
    ///
    /// - Returns: The proposers of the rounds before the block's own; none if the header has no round.
    private func missed(
        before proposer: Address, in block: ForeignHeader, _ validators: [Address]
    ) throws(SealFault) -> [Address] {
        guard let round = block.extra.round, settings.takesTurns, let position = validators.firstIndex(of: proposer)
        else { return [] }
        let count = validators.count
        var starts = [validators.firstIndex { $0 > lastProposer } ?? 0]
        // GoQuorum ignores the coinbase of the genesis, and counts from the first validator once the last proposer has left.
        if block.header.number == 1 {
            starts.append(0)
        } else if !validators.contains(lastProposer) {
            starts.append(1 % count)
        }
        let turns = starts.map { (start: $0, waited: (position - $0 + count) % count) }.filter { $0.waited <= round }
        guard let (start, waited) = turns.max(by: { $0.waited < $1.waited }) else {
            let due = validators[(starts[0] + Int(round % UInt64(count))) % count]
            throw SealFault(
                .turn, expected: "\(due) in round \(round)\(round > 0 ? ", or the proposer of an earlier round" : "")",
                found: "\(proposer)")
        }
        return (0..<waited).map { validators[(start + $0) % count] }
    }
}

// MARK: Going on later

extension SealWatch: RLPEncodable {
    public func encode(into encoder: inout RLPEncoder) {
        encoder.list { list in
            list.append(list: tallies)
            list.append(lastProposer)
            list.append(lastTimestamp)
            list.append(list: recent)
        }
    }

    /// What `encode` wrote.
    public init(_ settings: SealSettings, from decoder: inout RLPDecoder) throws(RLPError) {
        self.settings = settings
        var list = try decoder.list()
        tallies = try list.array(of: ValidatorTally.self, max: 2)
        guard !tallies.isEmpty else { throw .invalidValue(at: list.position, "no list of validators") }
        lastProposer = try list.address()
        lastTimestamp = try list.uint64()
        recent = try list.array(of: Address.self, max: ValidatorTally.validatorsMax)
        try list.finish()
    }
}
