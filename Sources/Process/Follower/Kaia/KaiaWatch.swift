import Chain
import Crypto
import EthereumChain
import NodeAPI
import Primitives
import Seals

/// What the headers so far determine about the next block of a Klaytn or Kaia chain.
///
/// Stakes and contracts are in the state, which the audit does not have. A flaw that they may explain has a `doubt`.
struct KaiaWatch: Sendable {
    let genesis: KaiaGenesis
    private(set) var parent: KaiaHeader
    private(set) var council: KaiaCouncil
    /// Kept apart from the values of the genesis file, so that an audit can resume with a corrected file.
    private var adopted: KaiaParameters
    /// Announced changes, until one block after they took effect.
    private var changes: [(height: Height, parameters: KaiaParameters)] = []
    /// Whether the council and the parameters follow from the genesis and the headers alone.
    private var isDerived: Bool
    /// A node's answers, which count only where the headers leave room for doubt.
    private var reported: KaiaParameters?
    private var reportedCommittee: (size: Int, listed: [Address])?
    /// Whether that size is only the length of the headers' own list, because no node has answered.
    private var isCommitteeAssumed: Bool = false

    /// - Parameter announcements: Earlier epoch blocks whose changes `parameters` may not include yet.
    init(
        _ genesis: KaiaGenesis, after start: KaiaHeader, council: [Address], parameters: KaiaParameters,
        announcements: [KaiaHeader] = []
    ) {
        (self.genesis, parent, self.council, adopted) = (genesis, start, KaiaCouncil(council), parameters)
        isDerived = start.number == 0 && genesis.extraData != nil
        for header in announcements { schedule(header) }
        // Versions differ in whether a block's council includes its vote. Counting it again changes nothing.
        if start.number > 0 { advance(to: start) }
    }

    var next: Height { parent.number + 1 }
    var isPermissionless: Bool { genesis.schedule.isActive(.permissionless, at: next) }
    private var voted: KaiaParameters { genesis.parameters.updated(by: adopted) }
    var parameters: KaiaParameters { parameterDoubt == nil ? voted : voted.updated(by: reported) }

    mutating func advance(to header: KaiaHeader) {
        if genesis.schedule.isActive(.permissionless, at: header.number) {
            council = KaiaCouncil(header.listed)
        } else {
            council.countVote(in: header, under: parameters)
        }
        if header.number.isMultiple(of: voted.epoch) { schedule(header) }
        parent = header
        if isPermissionless { reportedCommittee = nil }
        for change in changes where change.height <= next {
            (adopted, reported) = (adopted.updated(by: change.parameters), nil)
        }
        changes.removeAll { $0.height < header.number }
    }

    private mutating func schedule(_ header: KaiaHeader) {
        guard let announced = KaiaParameters(announcedIn: header) else { return isDerived = false }
        // Versions disagree about when later changes apply once the length of an epoch has changed.
        if voted.updated(by: announced).epoch != voted.epoch { isDerived = false }
        guard !announced.values.isEmpty, voted.epoch < Height.max - header.number else { return }
        let height: Height = header.number + voted.epoch
        changes.append((genesis.schedule.isActive(.kore, at: height) ? height : height + 1, announced))
    }

    /// Takes a node's answers about `header`. Its committee size counts until the headers list other validators.
    mutating func trust(council: [Address]?, committee: [Address]?, parameters: KaiaParameters?, for header: KaiaHeader)
    {
        if let council { self.council.resolve(by: council) }
        reported = parameters
        reportedCommittee = committee.flatMap {
            !isPermissionless || Set($0) == Set(header.listed) ? ($0.count, header.listed) : nil
        }
        isCommitteeAssumed = false
    }

    /// Takes the validators that `header` lists for its committee, until the headers list others.
    mutating func assumeCommittee(of header: KaiaHeader) {
        (reportedCommittee, isCommitteeAssumed) = ((header.listed.count, header.listed), true)
    }

    /// Why the next block passes only by an assumption about the state, which no node has served. Nil if it needs none.
    func assumption(for header: KaiaHeader) -> String? {
        if let flaw = ruleFlaw(of: header), dependsOnState(flaw, of: header) {
            return "\(flaw.reason), and no node returned parameters that explain it"
        }
        var strict: KaiaWatch = self
        strict.reportedCommittee = nil
        guard isCommitteeAssumed, strict.sealers(of: header) == nil else { return nil }
        return "its seals are a quorum only of the validators that it lists, and no node returned its committee"
    }

    /// Whether it is a base fee that a parameter in the state may explain. Nothing but the next base fee depends on it.
    func dependsOnState(_ flaw: BlockFlaw, of header: KaiaHeader) -> Bool {
        flaw.rule == KaiaHeader.Field.baseFeePerGas.rawValue && header.has(.baseFeePerGas)
            && genesis.schedule.isActive(.magma, at: next) && parameterDoubt != nil
    }

    // MARK: Doubts

    private var councilDoubt: String? {
        isDerived ? nil : "the council and the parameters were not derived from the genesis, and may be wrong"
    }

    private var parameterDoubt: String? {
        if let councilDoubt { return councilDoubt }
        if voted.address(.contract) != .zero { return "the GovParam contract may have changed a parameter" }
        let isChanging: Bool = changes.contains { $0.height <= next + 1 }
        return isChanging ? "a parameter changes here, and versions apply changes one block apart" : nil
    }

    var committeeDoubt: String? {
        guard voted.number(.policy) == 2, genesis.schedule.isActive(.istanbul, at: next) else { return parameterDoubt }
        return "the quorum depends on the validators' stakes, which only the state has"
    }

    private static let voteDoubt: String = "versions of Klaytn and Kaia count an earlier council vote differently"
    static let listDoubt: String = "the committee changes here, and only the state of its contracts proves the new one"

    private static func scheduleDoubt(_ hardfork: KaiaHardfork) -> String {
        "the nodes run with another \(hardfork.rawValue)CompatibleBlock than the genesis has"
    }

    // MARK: Seals

    /// Those who may seal `header` as the next block.
    func members(for header: KaiaHeader) -> Set<Address> { isPermissionless ? Set(header.listed) : council.members }

    func quorum(for header: KaiaHeader) -> Int {
        if isPermissionless { return KaiaCommittee(header.listed).quorum }
        var size: Int = min(council.members.count, parameters.committeeSize)
        // The node's answer alone cannot lower the quorum: the sealed list must be as short.
        if committeeDoubt != nil, let reportedCommittee, reportedCommittee.listed == header.listed {
            size = min(size, max(reportedCommittee.size, header.listed.count))
        }
        return KaiaCouncil.quorum(of: size)
    }

    /// The members that sealed the next block, if they are a quorum.
    func sealers(of header: KaiaHeader) -> [Address]? {
        isSealed(KaiaBranch(header, [])) ? header.committers(among: members(for: header)).sorted() : nil
    }

    /// Whether the signers of a branch that starts with the next block are a quorum for that block.
    func isSealed(_ branch: KaiaBranch) -> Bool {
        let header: KaiaHeader = branch.headers[0]
        return branch.signers(among: members(for: header)).count >= quorum(for: header)
            && acceptsList(of: header, signedBy: branch.signers(among: council.members))
    }

    /// Anybody can list their own keys, so a changed committee needs seals of the previous one: a quorum, or else that
    /// of one honest member and a node's confirmation.
    private func acceptsList(of header: KaiaHeader, signedBy signers: Set<Address>) -> Bool {
        guard members(for: header) != council.members else { return true }
        if KaiaCommittee(council.members).hasQuorum(in: signers) { return true }
        // Before the hardfork, the council also has members with too little stake to seal.
        let previous: KaiaCommittee = .init(council.members.intersection(parent.listed))
        return reportedCommittee?.listed == header.listed && previous.hasHonestMember(in: signers)
    }

    /// Set if the seals have the form of the other side of the Permissionless hardfork. A node cannot forge those.
    private func hardforkFlaw(of header: KaiaHeader) -> BlockFlaw? {
        guard isPermissionless != (header.signedRound != nil) else { return nil }
        if isPermissionless, header.committers(among: council.members.union(header.listed)).isEmpty { return nil }
        let forms: [String] = ["seals that cover the round", "seals without the round"]
        let fault: SealFault = .init(
            .seal, expected: forms[isPermissionless ? 0 : 1], found: forms[isPermissionless ? 1 : 0])
        return BlockFlaw(fault, under: nil).doubted(Self.scheduleDoubt(.permissionless))
    }

    func sealFlaw(of header: KaiaHeader) -> BlockFlaw? {
        func flaw(_ rule: SealRule, _ expected: String, _ found: String, _ doubt: String? = nil) -> BlockFlaw {
            BlockFlaw(SealFault(rule, expected: expected, found: found), under: nil).doubted(doubt)
        }
        func doubt(about outsiders: [Address]) -> String? {
            isPermissionless
                ? nil : councilDoubt ?? (council.contested.isSuperset(of: outsiders) ? Self.voteDoubt : nil)
        }
        if let flaw = hardforkFlaw(of: header) { return flaw }
        let signers: [Address] = header.committers.compactMap(\.self)
        let members: Set<Address> = members(for: header)
        guard let proposer = header.proposer else { return flaw(.proposer, "a validator", "an invalid signature") }
        guard Set(signers).count == header.committers.count else {
            return flaw(.seal, "seals of different validators", "an invalid or repeated seal")
        }
        guard members.contains(proposer) else {
            return flaw(.proposer, "a validator", "\(proposer)", doubt(about: [proposer]))
        }
        let outsiders: [Address] = signers.filter { !members.contains($0) }
        if let first = outsiders.first {
            guard !isPermissionless else {
                // A seal for another round recovers to a random address.
                return flaw(
                    .seal, "seals of the committee for its round", "a seal of a non-member or for another round")
            }
            return flaw(.seal, "seals of the council", "a seal of the non-member \(first)", doubt(about: outsiders))
        }
        let needed: Int = quorum(for: header)
        guard signers.count < needed else {
            guard !acceptsList(of: header, signedBy: Set(signers)) else { return nil }
            let previous: String = KaiaCommittee(council.members).quorum.counted("seal")
            return flaw(
                .quorum, "\(previous) of the previous validators", "\(council.members.intersection(signers).count)",
                Self.listDoubt)
        }
        let fewest: Int = KaiaCouncil.quorum(of: council.members.subtracting(council.contested).count)
        let cause: String? = committeeDoubt ?? (signers.count >= fewest ? Self.voteDoubt : nil)
        return flaw(
            .quorum, needed.counted("seal"), "\(signers.count)", signers.isEmpty || isPermissionless ? nil : cause)
    }

    // MARK: Rules

    /// A broken rule that validators check before they seal.
    func ruleFlaw(of header: KaiaHeader) -> BlockFlaw? {
        for (fork, field) in [(KaiaHardfork.magma, KaiaHeader.Field.baseFeePerGas), (.randao, .mixHash)]
        where header.has(field) != genesis.schedule.isActive(fork, at: next) {
            let (expected, found) = header.has(field) ? ("absent", "present") : ("present", "absent")
            return Self.flaw(field.rawValue, expected, found).doubted(Self.scheduleDoubt(fork))
        }
        if header.has(.vrank), !isPermissionless {
            return Self.flaw("vrank", "absent", "present").doubted(Self.scheduleDoubt(.permissionless))
        }
        if let (expected, found) = KaiaRank.defect(of: header, after: parent) {
            return Self.flaw("vrank", expected, found)
        }
        let score: UInt256 = header.value(.blockScore)
        guard score == 1 else { return Self.flaw("blockScore", "1", "\(score)") }
        // The block period is a setting of each node.
        guard header.value(.timestamp) >= parent.value(.timestamp) else {
            return Self.flaw("timestamp", "at least \(parent.value(.timestamp))", "\(header.value(.timestamp))")
        }
        if header.has(.mixHash) {
            let previous: Bytes = parent[.mixHash].isEmpty ? Hash32.zero.bytes : parent[.mixHash]
            let mix: Bytes = zip(previous, keccak256(header[.randomReveal]).bytes).map { $0 ^ $1 }
            guard mix == header[.mixHash] else { return Self.flaw("mixHash", mix.hex, header[.mixHash].hex) }
        }
        guard header.has(.baseFeePerGas) else { return nil }
        let doubt: String? = parameterDoubt ?? (voted.definesBaseFee ? nil : "the genesis lacks the kip71 parameters")
        let fee: UInt256 = voted.updated(by: doubt == nil ? nil : reported).baseFee(after: parent)
        guard fee != header.value(.baseFeePerGas) else { return nil }
        return Self.flaw("baseFeePerGas", "\(fee)", "\(header.value(.baseFeePerGas))").doubted(doubt)
    }

    private func contentFlaw(of block: KaiaBlock) -> BlockFlaw? {
        guard let fetched = block.content else { return nil }
        let (header, content): (KaiaHeader, KaiaBlock.Content)
        do { (header, content) = (block.header, try fetched.get()) } catch { return error }
        if let kind = parameters.number(.rootKind), !content.rootKinds.contains(where: { $0.rawValue == kind }) {
            return Self.flaw(
                "deriveShaImpl", "\(kind)", content.rootKinds.map { "\($0.rawValue)" }.joined(separator: " or ")
            )
            .doubted(parameterDoubt ?? "the nodes run with another deriveShaImpl than the genesis has")
        }
        var flaw: BlockFlaw?
        if content.gasUsed != header.value(.gasUsed) {
            flaw = Self.flaw("gasUsed", "\(content.gasUsed)", "\(header.value(.gasUsed))")
        } else if content.bloom.bytes != header[.logsBloom] {
            flaw = Self.flaw("logsBloom", "the filter of its logs", "a different filter")
        }
        // Validators seal a block before they execute it.
        flaw?.isEnforced = false
        return flaw
    }

    /// The flaws of the next block, starting with its seals.
    func flaws(of block: KaiaBlock) -> [BlockFlaw] {
        [sealFlaw(of: block.header), ruleFlaw(of: block.header), contentFlaw(of: block)].compactMap {
            $0?.doubted(genesis.schedule.unknownRules(at: next, unknownField: block.unknownField)?.description)
        }
    }

    private static func flaw(_ rule: String, _ expected: String, _ found: String) -> BlockFlaw {
        BlockFlaw(
            kind: .rules, rule: rule, reason: "its \(rule) must be \(expected), not \(found)", expected: expected,
            found: found)
    }
}

// A node's answers are not saved, because it is asked again when they are needed.
extension KaiaWatch {
    var rlp: Bytes {
        .list(of: [parent.rlp, council.rlp, adopted.rlp, isDerived.rlp] + changes.flatMap { [$0.rlp, $1.rlp] })
    }

    mutating func restore(from decoder: inout RLPDecoder) throws {
        var list: RLPDecoder = try decoder.list()
        (parent, council) = (try KaiaHeader(from: &list), try KaiaCouncil(from: &list))
        adopted = try KaiaParameters(from: &list)
        (isDerived, changes) = (try list.bool(), [])
        while !list.isAtEnd { changes.append((try list.uint64(), try KaiaParameters(from: &list))) }
    }
}
