public import Chain
import Consensus
public import FaultProofs
import Node
public import Primitives
import Ranger
package import Validation

/// What must hold in every run, checked as it happens.
public struct Oracle: Sendable {
    /// States of sealed blocks that are kept, for checking what is sealed on them.
    static let statesMax = 1_024
    /// Of the latest fork. Its state is kept, because a recovery returns to it.
    private var lastCommonBlock: Hash32?

    public private(set) var violation: Violation?
    /// The agreed blocks from height 1 on, with the certificate of whoever sealed each first. In a fork, those of the
    /// branch that was sealed first.
    public private(set) var sealedBlocks: [CertifiedBlock] = []
    /// Where two blocks were sealed at one height, if they were.
    public private(set) var fork: Fork?
    /// Each fault that some machine recorded, and which one.
    public private(set) var faults: [(fault: ProvenFault, by: String)] = []
    /// Nodes that lie in this run.
    public var liars: Set<Address> = []
    /// Nodes whose disks are damaged: what they send may not hold, and yet they accuse nobody and are not accused.
    public var unreliable: Set<Address> = []
    /// The drill blocks that validators were about to send. A proof against one is no false accusation.
    package var drills: [(validator: Address, height: Height)] = []
    /// Heights whose blocks a lax council may seal although they are wrong.
    public var laxHeights: Set<Height> = []
    /// The lowest height at which it did, and what votes were signed for then.
    private var wrong: (height: Height, era: Hash32)?
    public var wrongHeight: Height? { wrong?.height }
    /// Whether an invalid block was sealed, and no rollback has followed yet.
    package var needsRecovery: Bool { wrong?.era == eras.identity.genesis }
    /// Sealed blocks whose validity was checked.
    public private(set) var checkedCount = 0

    /// Whether there are too few liars for a fork.
    let withstands: Bool
    /// Whether somebody was told to make one nevertheless.
    var expectsForks = false
    private var signing = SigningOracle()
    /// Who stopped for a fork before two honest machines had sealed different blocks.
    private var stops: [(Standstill, machine: String)] = []
    private var states: [Hash32: State] = [:]
    /// It outlasts their states, because a node may fetch a long branch long after it was sealed.
    private var checkedBlocks: Set<Hash32> = []
    /// The sealed block of each run, by the hash of the run's last block.
    private var runs: [Hash32: Hash32] = [:]
    private var stateOrder: [Hash32] = []
    private let origin: SimulatedNetwork.Origin
    /// The latest decisions by which a machine goes on.
    package private(set) var eras: Eras
    /// All that honest machines have sealed, in whatever era.
    private var everSealed: [Hash32: CertifiedBlock] = [:]

    private struct State: Sendable {
        let block: Block
        let ledger: MemoryLedger
    }

    /// Two blocks that were sealed at one height, by honest machines.
    public struct Fork: Sendable, Hashable {
        public let height: Height
        /// In the order in which they were sealed.
        public let blocks: [Hash32]
        public let rounds: [UInt64]
        public var isSameRound: Bool { rounds[0] == rounds[1] }
    }

    init(_ origin: SimulatedNetwork.Origin, withstands: Bool) {
        self.origin = origin
        eras = Eras(origin.spec.genesis.identity)
        self.withstands = withstands
        keep(State(block: origin.block, ledger: origin.ledger))
    }

    package mutating func report(_ violation: Violation) {
        if self.violation == nil { self.violation = violation }
    }

    // MARK: Blocks

    /// Agreement, and validity by a replica that takes part in nothing.
    mutating func sealed(
        _ block: SealedBlock, by machine: String, isRanger: Bool, in eras: Eras, council: Council,
        executing executions: ExecutionCache
    ) {
        everSealed[block.hash] = CertifiedBlock(block: block.block, certificate: block.certificate)
        if block.block.lastHeight > block.number {
            runs[block.block.extension.lastHash(ofBlock: block.hash)] = block.hash
        }
        heed(eras)
        // Whoever has not heard of the latest decision goes on as before, for a while.
        if eras == self.eras { agree(on: block, by: machine) }
        check(block, in: eras, council: council, executing: executions)
        if isRanger, isAboveWrong(block, in: eras), let wrongHeight {
            report(.unnoticed(height: wrongHeight, by: machine))
        }
    }

    /// The chain may go on from a block of its past: what was sealed above it is agreed on no more. Of two decisions at one
    /// time the later one may bring back what the other has left.
    mutating func heed(_ eras: Eras) {
        guard let latest = eras.latest, self.eras.isOutdated(by: latest), eras != self.eras else { return }
        self.eras = eras
        var (kept, next): ([CertifiedBlock], Hash32) = ([], latest.block)
        while let block = everSealed[sealedHash(of: next)] {
            kept.append(block)
            next = block.block.header.parentHash
        }
        sealedBlocks = kept.reversed()
    }

    /// The sealed block that a parent hash or a recovery record refers to.
    private func sealedHash(of hash: Hash32) -> Hash32 { runs[hash] ?? hash }

    private mutating func agree(on block: SealedBlock, by machine: String) {
        let parent: Hash32 = sealedHash(of: block.block.header.parentHash)
        guard let known = sealedBlocks.block(covering: block.number) else {
            guard fork == nil || parent == sealedBlocks.last?.block.hash else { return }
            sealedBlocks.append(CertifiedBlock(block: block.block, certificate: block.certificate))
            return
        }
        guard known.block.hash != block.hash, fork == nil else { return }
        lastCommonBlock = parent
        fork = Fork(
            height: block.number, blocks: [known.block.hash, block.hash],
            rounds: [known.certificate.round, block.certificate.round])
        if withstands, !expectsForks {
            report(.disagreement(height: block.number, blocks: [known.block.hash, block.hash], by: machine))
        }
    }

    /// Whether something wrong was sealed below a block, or is the block itself, and the chain has not gone back since.
    private func isAboveWrong(_ block: SealedBlock, in eras: Eras) -> Bool {
        wrong.map { $0.height <= block.number && $0.era == eras.identity.genesis } ?? false
    }

    private mutating func check(
        _ block: SealedBlock, in eras: Eras, council: Council, executing executions: ExecutionCache
    ) {
        // Each machine may have been given other seals. Counted apart from the rule that all nodes share.
        let committee: Committee = council.committee(
            at: block.number, parent: block.block.header.parentHash, sizeMax: origin.spec.rules.committeeSizeMax)
        let (seals, seats) = (Set(block.certificate.signers).count, committee.count)
        guard seats < 4 ? seals == seats : 3 * seals >= 2 * seats else {
            return report(
                .invalidBlock(
                    height: block.number, why: "it was sealed by only \(seals) of \(seats.counted("validator"))"))
        }
        guard states[block.hash] == nil, !isAboveWrong(block, in: eras) else { return }
        guard let parent = states[sealedHash(of: block.block.header.parentHash)] else {
            if checkedBlocks.contains(block.hash) { return }
            return report(.unchecked(height: block.number))
        }
        var spec = origin.spec
        spec.eras = eras
        do {
            // Whoever has left, or is still to come, has no say.
            try block.certificate.verify(
                committee: committee, chain: eras.identity(at: block.number), scheme: SimulatedScheme())
            let validated = try executions.validate(
                block.block, after: Ancestry(after: parent.block, council: council, under: spec.rules),
                reading: parent.ledger, on: spec, round: .sealed(block.certificate.round))
            var ledger = parent.ledger
            ledger.apply(validated)
            keep(State(block: block.block, ledger: ledger))
            checkedCount += 1
        } catch {
            guard laxHeights.contains(block.number) else {
                return report(.invalidBlock(height: block.number, why: "\(error)"))
            }
            wrong = (block.number, eras.identity.genesis)
        }
    }

    private mutating func keep(_ state: State) {
        states[state.block.hash] = state
        checkedBlocks.insert(state.block.hash)
        stateOrder.append(state.block.hash)
        guard stateOrder.count > Self.statesMax else { return }
        for hash in stateOrder.prefix(Self.statesMax / 2) where hash != lastCommonBlock { states[hash] = nil }
        stateOrder.removeFirst(Self.statesMax / 2)
    }

    /// The state after `block`, for machines that have executed it too, so that they need not copy their own.
    package func ledger(after block: Hash32) -> MemoryLedger? { states[sealedHash(of: block)]?.ledger }

    // MARK: Proofs

    /// In the end, whoever has not lied has a proof of what was sealed wrongly.
    mutating func demandProof(by ranger: SimulatedMachine) {
        guard let wrongHeight, !liars.contains(ranger.address) else { return }
        if ranger.disk.frozen?.height != wrongHeight { report(.unnoticed(height: wrongHeight, by: ranger.name)) }
    }

    /// In the end, whoever stopped for a fork was right: there is one, or a proof of one.
    mutating func demandForks() {
        for (stop, machine) in stops where stop.height != fork?.height {
            let isProven = faults.contains { $0.fault.kind == .fork && $0.fault.height == stop.height }
            if !isProven { report(.halted(machine: machine, why: stop.reason)) }
        }
    }

    package mutating func recorded(_ fault: ProvenFault, by machine: String) {
        faults.append((fault, machine))
        for guilty in fault.guilty where !liars.contains(guilty) {
            guard fault.isSealed || !drills.contains(where: { $0 == (guilty, fault.height) }) else { continue }
            report(.honestAccused(guilty, rule: fault.rule, by: machine))
        }
    }

    mutating func signs(
        _ vote: Vote, in eras: Eras, council: Council, by validator: Address, log: [VoteRecord], name: String
    ) {
        guard !liars.contains(validator) else { return }
        guard council.member(validator) != nil else {
            return report(.badSignature(by: name, vote: vote, why: "it is not a validator at this height"))
        }
        if let problem = signing.problem(
            with: vote, in: eras.identity(at: vote.height).genesis, by: validator, log: log)
        {
            report(.badSignature(by: name, vote: vote, why: problem))
        }
    }

    mutating func noted(_ note: Note, by machine: String, address: Address) {
        guard !liars.contains(address) else { return }
        switch note {
        case .peerPenalised(let address, let why) where !liars.contains(address) && !unreliable.contains(address):
            report(.honestPenalised(address, why: why, by: machine))
        case .halted(let why) where laxHeights.isEmpty && fork == nil:
            report(.halted(machine: machine, why: why))
        case .stopped(_, let standstill) where laxHeights.isEmpty && fork == nil:
            // Of a block that liars have sealed and no honest machine has followed, only a proof can tell.
            guard !withstands || expectsForks, standstill.cause == .fork else {
                return report(.halted(machine: machine, why: standstill.reason))
            }
            stops.append((standstill, machine))
        default: break
        }
    }
}
