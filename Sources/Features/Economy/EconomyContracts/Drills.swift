import ABI
public import Chain
import Crypto
import EVM
public import FaultProofs
import Governance
import NativeCalls
public import Primitives

/// A fire drill: a member circulates a block that is wrong on purpose, and says so some blocks later. Whoever looks at
/// blocks has flagged it by then.
///
/// Its state root is the hash of a secret that the member has committed to before. No state has it, so nobody can follow
/// the block, and nobody can call a real offence a drill afterwards.
public enum Drill {
    /// What the member commits to.
    ///
    /// - Parameter member: The address of its node.
    public static func commitment(to height: Height, _ secret: Hash32, by member: Address) -> Hash32 {
        keccak256(member.bytes + UInt256(height).bigEndianBytes + secret.bytes)
    }

    /// The commitment on a chain with the `safeSlashing` amendment. The contract can check it against a block without
    /// the secret.
    public static func commitment(to height: Height, stateRoot: Hash32, by member: Address) -> Hash32 {
        keccak256(Bytes("firetower/drill-root".utf8) + member.bytes + UInt256(height).bigEndianBytes + stateRoot.bytes)
    }

    /// Whether `fault` is no offence if it is about the block of a revealed drill. A drill is only proposed, so sealing
    /// its block or voting for it is an offence. Its proposal contradicts no other, so a double proposal is one too.
    public static func canExcuse(_ fault: ProvenFault, under rules: ChainRules) -> Bool {
        guard rules.hasSafeSlashing else { return true }
        return !fault.isSealed && fault.kind != .pair
    }

    /// What the member's node signs, so that nobody else can announce a drill in its name.
    public static func digest(_ commitment: Hash32, on chain: ChainIdentity) -> Hash32 {
        keccak256(Bytes("firetower/announce-drill".utf8) + chain.genesis.bytes + commitment.bytes)
    }

    /// For so many blocks after its announcement nobody can claim that the block of a drill is an offence: its author may
    /// take some to open it. Then as many pass until it can announce the next one.
    public static func safety(_ economy: EconomyRules) -> UInt64 { 4 * economy.claimDelay }

    /// The most blocks between two announcements of a member that it has to wait for.
    public static func pauseMax(_ economy: EconomyRules) -> UInt64 { 2 * safety(economy) + 1 }

    /// The state root of the block.
    public static func stateRoot(_ secret: Hash32) -> Hash32 { keccak256(Bytes("firetower/drill".utf8) + secret.bytes) }
}

extension Rangers {
    static let drillAnnounced = ContractEvent<Address, Hash32>(
        "DrillAnnounced", .indexed("member"), .plain("commitment"))
    static let drillOpened = ContractEvent<Address, UInt64, Hash32>(
        "DrillOpened", .indexed("member"), .plain("height"), .plain("blockHash"))
    static let drillFlagged = ContractEvent<Address, Hash32>("DrillFlagged", .indexed("ranger"), .plain("blockHash"))

    func drillFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RangersABI.announceDrill, body: announceDrill),
            SystemFunction(RangersABI.openDrill, body: openDrill),
        ]
    }

    private func announceDrill<State: StateReader>(
        _ call: inout SystemCall<State>, by node: Address, _ commitment: Hash32, signature: Bytes
    ) throws(NativeFailure<State.Failure>) {
        let (votes, now) = (CouncilVotes(rules), call.block.number)
        let seats = try call.inside(CouncilVotes.self) { (call) throws(NativeFailure<State.Failure>) in
            try votes.seats(&call)
        }
        guard let seat = seats.first(where: { $0.node == node }) else { throw call.reverted("\(node) is no member") }
        try call.charge(SystemGas.nodeSignature)
        guard let key = try? NodePublicKey(checking: seat.x.bytes + seat.y.bytes),
            let signature = try? NodeSignature(rlp: signature),
            scheme.verify(signature, of: Drill.digest(commitment, on: genesis.identity), by: key)
        else { throw call.reverted("\(node) has not signed this") }
        // Else who lies could be at a drill for ever.
        let last = try lastSafeBlock(of: node, &call)
        let next = last == 0 ? now : last + Drill.safety(economy) + 1
        try call.require(now >= next, "\(node) can announce its next drill in block \(next)")
        try call.setStorage(Self.safetySlot(node), to: UInt256(now + Drill.safety(economy)))
        try call.setStorage(Drill.announcementSlot(commitment), to: UInt256(now))
        if rules.hasSafeSlashing, case let slot = Self.protectionSlot(of: node, commitment),
            try call.storage(slot).isZero
        {
            try call.setStorage(slot, to: UInt256(now))
        }
        try call.emit(Self.drillAnnounced, node, commitment)
    }

    private static func safetySlot(_ member: Address) -> UInt256 { UInt256(keccak256([12] + member.bytes)) }

    /// 0: it has never held a drill.
    private func lastSafeBlock<State: StateReader>(
        of member: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Height { try call.storage(Self.safetySlot(member)).asUInt64 ?? 0 }

    /// Reverts while one of the guilty may still say that it was a drill. What a quorum has sealed was none.
    func requireNoDrill<State: StateReader>(
        of fault: ProvenFault, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        guard !fault.isSealed, fault.kind != .fork else { return }
        for node in fault.guilty {
            let last = try lastSafeBlock(of: node, &call)
            try call.require(
                call.block.number > last, "\(node) has announced a drill: if this is none, claim it after block \(last)"
            )
        }
    }

    private func openDrill<State: StateReader>(
        _ call: inout SystemCall<State>, by node: Address, secret: Hash32, header encoded: Bytes
    ) throws(NativeFailure<State.Failure>) {
        try call.charge(SystemGas.hashing(encoded.count))
        guard let header = try? Header(rlp: encoded), header.stateRoot == Drill.stateRoot(secret) else {
            throw call.reverted("this is not the block of the drill")
        }
        var slot = Drill.announcementSlot(Drill.commitment(to: header.number, secret, by: node))
        if rules.hasSafeSlashing, try call.storage(slot).isZero {
            slot = Drill.announcementSlot(Drill.commitment(to: header.number, stateRoot: header.stateRoot, by: node))
        }
        let announced = try call.storage(slot)
        try call.require(!announced.isZero, "\(node) has not announced this drill")
        try call.require(announced < UInt256(header.number), "a drill is announced before its height")
        if !rules.hasSafeSlashing {
            let last = try lastSafeBlock(of: node, &call)
            try call.require(call.block.number <= last, "this drill had to be opened by block \(last)")
        }
        try call.setStorage(slot, to: 0)
        try call.setStorage(Self.safetySlot(node), to: UInt256(call.block.number))
        try DrillBook(economy).open(header.hash, &call)
        try call.emit(Self.drillOpened, node, header.number, header.hash)
    }

    /// The open drill whose block a proof is about.
    func drill<State: StateReader>(
        in proof: FaultProof, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Hash32? {
        for block in proof.accusedBlocks where try DrillBook(economy).isOpen(block, &call) { return block }
        return nil
    }

    /// Notes that a ranger has flagged a drill, if it did so by itself: before the drill was opened, and with a proof
    /// that the block is wrong. That its author signed two blocks would show nothing of the block.
    func flag<State: StateReader>(
        _ drill: Hash32, by ranger: Address, committedAt height: Height, with proof: FaultProof,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.require(proof.kind == .execution, "it was a drill, and this proof does not show what is wrong with it")
        try DrillBook(economy).flag(drill, by: ranger, committedAt: height, &call)
        let epoch = economy.epoch(of: call.block.number)
        try call.inside(Contributions.self) { (call) throws(NativeFailure<State.Failure>) in
            try PointList(.rangers).add(.other, to: ranger, in: epoch, &call)
        }
        try call.emit(Self.drillFlagged, ranger, drill)
    }
}

extension Drill {
    /// Where the rangers' contract keeps since when a block is known to be that of a drill; zero: it is none.
    public static func slot(of block: Hash32) -> UInt256 { DrillBook.openedSlot(block) }

    /// Where the contract keeps the block in which a commitment was announced; zero if it was not, or is revealed.
    public static func announcementSlot(_ commitment: Hash32) -> UInt256 { UInt256(keccak256([6] + commitment.bytes)) }
}

extension FaultProof {
    /// Whose hashes the accused have signed.
    public var accusedBlocks: [Hash32] {
        switch evidence {
        case .pair(let first, let second): [first.vote.block, second.vote.block]
        case .header(let evidence): [evidence.accusation.block]
        case .body(let evidence): [evidence.accusation.block]
        case .transaction(let evidence): [evidence.accusation.block]
        case .execution(let evidence): [evidence.accusation.block]
        case .justification(let evidence): [evidence.proposal.vote.block]
        case .fork: []
        // The signer chooses which block it names, so a drill must not excuse it.
        case .blob: []
        }
    }
}

/// The drills that were opened, and who has flagged them, as the rangers' contract keeps them.
struct DrillBook {
    private let economy: EconomyRules

    init(_ economy: EconomyRules) { self.economy = economy }

    /// How many there were.
    private static let countSlot: UInt256 = 1

    private static func slot(_ kind: UInt8, _ subject: Bytes) -> UInt256 { UInt256(keccak256([kind] + subject)) }
    fileprivate static func openedSlot(_ drill: Hash32) -> UInt256 { slot(7, drill.bytes) }
    private static func flagsSlot(_ drill: Hash32) -> UInt256 { slot(8, drill.bytes) }
    private static func flagSlot(_ drill: Hash32, by ranger: Address) -> UInt256 { slot(9, drill.bytes + ranger.bytes) }
    private static func placeSlot(_ index: UInt64) -> UInt256 { slot(10, UInt256(index).bigEndianBytes) }

    /// Who has committed to a proof before the drill was opened can claim it within so many blocks.
    private var window: UInt64 { 3 * economy.claimDelay }

    func isOpen<State: StateReader>(
        _ block: Hash32, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool { try !call.storage(Self.openedSlot(block)).isZero }

    func open<State: StateReader>(
        _ drill: Hash32, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        try call.require(try !isOpen(drill, &call), "this drill is open already")
        let count = try call.storage(Self.countSlot).asUInt64 ?? 0
        try call.setStorage(Self.openedSlot(drill), to: UInt256(call.block.number))
        try call.setStorage(Self.placeSlot(count), to: UInt256(drill))
        try call.setStorage(Self.countSlot, to: UInt256(count + 1))
    }

    func flag<State: StateReader>(
        _ drill: Hash32, by ranger: Address, committedAt height: Height, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let opened = try call.storage(Self.openedSlot(drill)).asUInt64 ?? 0
        try call.require(height <= opened, "the drill was over before \(ranger) said anything")
        try call.require(call.block.number <= opened + window, "the drill could be claimed by block \(opened + window)")
        try call.require(try !hasFlagged(drill, ranger, &call), "\(ranger) has flagged it already")
        try call.setStorage(Self.flagSlot(drill, by: ranger), to: 1)
        try call.setStorage(Self.flagsSlot(drill), to: try call.storage(Self.flagsSlot(drill)) + 1)
    }

    func hasFlagged<State: StateReader>(
        _ drill: Hash32, _ ranger: Address, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool { try !call.storage(Self.flagSlot(drill, by: ranger)).isZero }

    /// The drills that count in `epoch`: it is the first at whose end nobody can claim them any more.
    func counting<State: StateReader>(
        in epoch: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> [Hash32] {
        let last = economy.lastHeight(of: epoch)
        var index = try call.storage(Self.countSlot).asUInt64 ?? 0
        var drills: [Hash32] = []
        while index > 0 {
            index -= 1
            let drill = try call.storage(Self.placeSlot(index)).hash
            let over = (try call.storage(Self.openedSlot(drill)).asUInt64 ?? 0) + window
            guard over >= last - economy.epochLength else { break }
            if over < last { drills.append(drill) }
        }
        return drills
    }

    /// Whether so many have flagged it that the silence of others counts. Else a member could circulate a drill among its
    /// friends alone, and all others would lose by it.
    func isBinding<State: StateReader>(
        _ drill: Hash32, among rangers: Int, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> Bool {
        2 * (try call.storage(Self.flagsSlot(drill)).asUInt64 ?? 0) >= UInt64(rangers)
    }
}
