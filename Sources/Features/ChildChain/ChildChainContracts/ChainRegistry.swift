import ABI
import Chain
import Crypto
import EVM
import FaultProofs
import NativeCalls
import Primitives
import Validation

/// The chains below this one. Each commits to its blocks here, under the seals of its council; whoever proves that a quorum
/// has sealed something wrong sends it back to its last good commitment, and its next council is without them.
///
/// A commitment is final once `window` blocks of this chain have followed it. What a child says counts here from then on,
/// so nobody has to take anything back.
struct ChainRegistry: SystemContract {
    static let name = "ChainRegistry"
    static let address = SystemAddress.chainRegistry
    static let events = [
        registered.declaration, committed.declaration, announced.declaration, rolledBack.declaration,
        frozen.declaration,
        demanded.declaration, shown.declaration, transactionsShown.declaration, closed.declaration,
    ]

    private static let registered = ContractEvent<UInt64, Address, Hash32, UInt256>(
        "Registered", .indexed("child"), .indexed("owner"), .plain("genesis"), .plain("bond"))
    private static let committed = ContractEvent<UInt64, UInt64, Hash32>(
        "Committed", .indexed("child"), .plain("height"), .plain("block"))
    private static let announced = ContractEvent<Address, Hash32>("Announced", .indexed("finder"), .plain("hash"))
    /// With what a node of the child needs to follow: the RLP of a `RecoveryRecord`.
    static let rolledBack = ContractEvent<UInt64, Address, UInt64, [Address], UInt256, Bytes>(
        "WentBack", .indexed("child"), .indexed("finder"), .plain("height"), .plain("guilty"), .plain("toFinder"),
        .plain("continuation"))
    static let frozen = ContractEvent<UInt64, UInt64>("Frozen", .indexed("child"), .plain("height"))

    private static let closed = ContractEvent<UInt64, Address, UInt256>(
        "Closed", .indexed("child"), .indexed("owner"), .plain("bond"))

    static let bondTopics: [Hash32] = [registered.topic, closed.topic]

    /// The least that a child has at stake.
    static let bondMin = UInt256(100) * UInt256(1_000_000_000_000_000_000)

    let context: ChainContext
    var rules: ChainRules { context.rules }
    var scheme: any SignatureScheme { context.scheme }

    /// Nil unless this chain is the root of shards.
    let shards: ShardRules?

    init(_ context: ChainContext) { (self.context, shards) = (context, context.rules.shards) }

    func functions<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RegistryABI.register) {
                (call: inout SystemCall<State>, genesis: Bytes, window: UInt64) throws(NativeFailure<State.Failure>) in
                _ = try register(&call, genesis, window: window)
            },
            SystemFunction(RegistryABI.commit, body: commit),
            SystemFunction(RegistryABI.announce, body: announce),
            SystemFunction(RegistryABI.refute, body: refute),
            SystemFunction(RegistryABI.close) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                try close(&call, id, leaving: 0)
            },
        ] + views() + demands() + (rules.hasTreeRules ? treeFunctions() : [])
            + (rules.hasStagedProofs ? stagedRefutation() : []) + (shards == nil ? [] : shardFunctions())
    }

    private func treeFunctions<State: StateReader>() -> [SystemFunction<State>] {
        [SystemFunction(RegistryABI.forceClose, body: close)] + endorsements() + recoveries()
    }

    var amendedEvents: [ABIEvent] {
        (rules.hasTreeRules ? [Self.rangersSet.declaration, Self.endorsed.declaration, Self.resumed.declaration] : [])
            + (rules.hasStagedProofs ? [ProofStaging.rejected.declaration] : [])
    }

    private func views<State: StateReader>() -> [SystemFunction<State>] {
        [
            SystemFunction(RegistryABI.children) {
                (call: inout SystemCall<State>, first: UInt64) throws(NativeFailure<State.Failure>) in
                try ChildChain.list(from: first, &call)
            },
            SystemFunction(RegistryABI.child) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                let child = try ChildChain(id, &call)
                let owner = Address(lastBytesOf: try call.storage(child.slot(.owner)).hash)
                return (
                    owner, try call.storage(child.slot(.bond)), child.terms.window, child.terms.era,
                    try call.storage(child.slot(.identity)).hash, child.terms.isFrozen
                )
            },
            SystemFunction(RegistryABI.latest) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                let child = try ChildChain(id, &call)
                let last = try child.commitment(child.terms.count - 1, &call)
                return (last.height, last.block, last.since.height)
            },
            SystemFunction(RegistryABI.finalized) {
                (call: inout SystemCall<State>, id: UInt64) throws(NativeFailure<State.Failure>) in
                let (child, now) = (try ChildChain(id, &call), call.moment)
                let last = try child.newest(&call) { child.isFinal($0, at: now) }?.commitment
                return (last?.height ?? 0, last?.block ?? .zero, last?.since.height ?? 0)
            },
            SystemFunction(RegistryABI.isSealed) {
                (call: inout SystemCall<State>, id: UInt64, header: Bytes, council: Bytes)
                    throws(NativeFailure<State.Failure>) in
                let child = try ChildChain(id, &call)
                _ = try sealed(header, by: council, of: child, &call)
                return true
            },
        ] + (rules.acceptsRewardTokens ? [rewardTokenView()] : [])
    }

    // MARK: Who is there

    /// - Returns: The child's chain id.
    func register<State: StateReader>(
        _ call: inout SystemCall<State>, _ encoded: Bytes, window: UInt64
    ) throws(NativeFailure<State.Failure>) -> UInt64 {
        let genesis = try call.genesis(encoded, on: context)
        let id = genesis.rules.chainID
        try call.require(
            id != rules.chainID && id != rules.parent?.chainID && rules.parent?.line.contains(id) != true,
            "chain id \(id) is that of this chain, or of one above it")
        try call.require(
            !isShard(id) && id != shards?.chainID && genesis.rules.shards == nil, "chain id \(id) is for shards")
        try add(genesis, window: window, &call)
        return id
    }

    func add<State: StateReader>(
        _ genesis: Genesis, window: UInt64, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let id: UInt64 = genesis.rules.chainID
        let isTaken = try ChildChain.exists(id, &call)
        try call.require(!isTaken, "there is a child with chain id \(id) already")
        try call.require(
            ChildChain.windows.contains(window) || isShard(id),
            "a window has \(ChildChain.windows.lowerBound) to \(ChildChain.windows.upperBound) blocks, and not \(window)"
        )
        try call.require(
            call.value >= Self.bondMin,
            "a child has at least \(Self.bondMin.inKLAY) at stake, and not \(call.value.inKLAY)")
        try ChildChain.create(genesis, window: window, under: rules, &call)
        try installRewardToken(of: genesis, &call)
        try call.emit(Self.registered, id, call.caller, genesis.hash, call.value)
    }

    /// Freezes a child and returns its council's stake. Its owner may do that once its last checkpoint is final.
    ///
    /// - Parameter remainder: The escrow that the owner expects to be left. It remains available to forced exits. KLAY
    ///   that was burned on the child is never withdrawn, so that chain cannot be closed with 0.
    private func close<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, leaving remainder: UInt256
    ) throws(NativeFailure<State.Failure>) {
        try call.require(!isShard(id), "a shard cannot be closed")
        var child = try ChildChain(id, &call)
        let owner = Address(lastBytesOf: try call.storage(child.slot(.owner)).hash)
        try call.require(call.caller == owner, "only \(owner), who has registered chain \(id), can close it")
        let held = try call.inside(Mailbox.self) { (call) throws(NativeFailure<State.Failure>) in
            try call.storage(Lane(to: id).slot(.held))
        }
        try call.require(held <= remainder, "people still have \(held.inKLAY) on chain \(id)")
        let last = try child.commitment(child.terms.count - 1, &call)
        try call.require(
            child.isFinal(last, at: call.moment), "block \(last.height) of chain \(id) is not final yet")
        let bond = try call.storage(child.slot(.bond))
        try call.setStorage(child.slot(.bond), to: 0)
        try child.freeze(after: child.terms.count - 1, under: rules, &call)
        try call.transfer(bond, to: owner)
        try call.emit(Self.closed, id, owner, bond)
    }

    // MARK: Commitments

    func commit<State: StateReader>(
        _ call: inout SystemCall<State>, to id: UInt64, _ header: Bytes, _ extensionBytes: Bytes, _ council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        var child = try ChildChain(id, &call)
        try call.require(!child.terms.isFrozen, "chain \(id) is frozen")
        let last = try child.commitment(child.terms.count - 1, &call)
        let block = try sealed(header, by: council, of: child, &call)
        let height = block.header.number
        try call.require(height > last.height, "chain \(id) has committed to block \(last.height) already")
        let blockExtension = try call.blockExtension(extensionBytes, of: block.header)
        try child.add(
            ChildCommitment(
                height: height, block: block.certificate.block, council: blockExtension.nextCouncilHash,
                since: call.moment), under: rules, &call)
        try call.emit(Self.committed, id, height, block.certificate.block)
    }

    /// A header of `child` with the seals of a quorum of the council that its last commitment names.
    private func sealed<State: StateReader>(
        _ encoded: Bytes, by council: Bytes, of child: ChildChain, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> CertifiedHeader {
        let known = try child.councilHash(&call)
        return try lightClient(of: child, after: child.terms.count - 1, council: known, &call)
            .check(encoded, by: council, &call)
    }

    /// For the blocks after the checkpoint at `index`.
    ///
    /// - Parameter council: The hash of the one that has to have sealed.
    func lightClient<State: StateReader>(
        of child: ChildChain, after index: UInt64, council: Hash32, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> LightClient {
        LightClient(
            chainID: child.id, identity: try child.identity(after: index, under: rules, &call), council: council,
            committeeSizeMax: child.terms.committeeSizeMax, scheme: scheme)
    }

    // MARK: Faults

    /// Whoever has a proof says so before it shows it: a copy out of the pool comes too late.
    private func announce<State: StateReader>(
        _ call: inout SystemCall<State>, _ hash: Hash32
    ) throws(NativeFailure<State.Failure>) {
        let slot = RangerCommitment.slot(of: call.caller, hash)
        try call.require(try call.storage(slot).isZero, "\(call.caller) has announced that already")
        try call.setStorage(slot, to: UInt256(call.block.number))
        try call.emit(Self.announced, call.caller, hash)
    }

    private func refute<State: StateReader>(
        _ call: inout SystemCall<State>, _ id: UInt64, _ genesis: Bytes, _ encoded: Bytes, _ council: Bytes
    ) throws(NativeFailure<State.Failure>) {
        var child = try ChildChain(id, &call)
        try requireAnnouncement(of: keccak256(encoded), &call)
        let genesis = try call.genesis(genesis, on: context)
        let (fault, judged, good) = try judge(encoded, council, of: &child, genesis, &call)
        try rollBack(&child, genesis.identity, to: good, without: fault.guilty, of: judged, &call)
    }

    func requireAnnouncement<State: StateReader>(
        of proof: Hash32, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let slot = RangerCommitment.slot(of: call.caller, RangerCommitment.hash(of: proof, by: call.caller))
        let announced = try call.storage(slot).asUInt64 ?? 0
        try call.require(
            announced > 0 && announced < call.block.number,
            "\(call.caller) has not announced this proof in an earlier block")
    }

    /// Punishes the guilty and sends the child back to the checkpoint `good`, or freezes it if no validator is left.
    func rollBack<State: StateReader>(
        _ child: inout ChildChain, _ chain: ChainIdentity, to good: ChildChain.Found, without guilty: [Address],
        of judged: Council, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let id = child.id
        let reward = try seize(guilty, of: judged, child, &call)
        try dropDemand(of: &child, above: good.commitment.height, &call)
        let remaining = judged.members.filter { !guilty.contains($0.address) }
        let next: Council? = try? Council(remaining, committeeSize: judged.committeeSize)
        if isShard(id) {
            // Without a reserve the guilty may have to stay. They can only stall the shard until it has one.
            let council: Council = try child.reserve(&call) ?? next ?? judged
            return try handOver(&child, to: council, guilty: guilty, reward: reward, &call)
        }
        guard let next else {
            try child.freeze(after: good.index, under: rules, &call)
            return try call.emit(Self.frozen, id, good.commitment.height)
        }
        try beginEra(of: &child, chain, after: good, council: next, guilty: guilty, reward: reward, &call)
    }

    func beginEra<State: StateReader>(
        of child: inout ChildChain, _ chain: ChainIdentity, after good: ChildChain.Found, council next: Council,
        guilty: [Address], reward: UInt256, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let recovery = RecoveryRecord(
            era: child.terms.era + 1, height: good.commitment.height, block: good.commitment.block, council: next,
            decidedAt: call.block.timestamp &* 1_000, keepsTransactions: true,
            previous: try call.storage(child.slot(.identity)).hash)
        try child.rollBack(by: recovery, of: chain, after: good.index, under: rules, &call)
        try call.emit(
            Self.rolledBack, child.id, call.caller, good.commitment.height, guilty, reward, recovery.rlp)
    }

    /// What a proof shows of a chain that had sealed something wrong, and the last commitment below that.
    private func judge<State: StateReader>(
        _ encoded: Bytes, _ council: Bytes, of child: inout ChildChain, _ genesis: Genesis,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (ProvenFault, Council, ChildChain.Found) {
        let proof: FaultProof
        do throws(ProofRejection) {
            proof = try FaultProof(checking: encoded, under: genesis.rules)
        } catch {
            throw call.reverted(error.revertText)
        }
        let cast = proof.recovery?.identity(of: genesis.identity) ?? genesis.identity
        let (judged, good) = try checkpoint(below: proof.height, castFor: cast, by: council, of: child, &call)
        let outcome = try call.verify(
            proof, on: context.replayedChain(of: genesis, verifying: scheme),
            councils: ProvenCouncils(of: judged, in: proof.recovery),
            scheme: scheme)
        switch outcome {
        case .failure(let reason): throw call.reverted("the proof shows nothing: \(reason.revertText)")
        case .success(let fault):
            try call.require(
                (fault.isSealed || fault.kind == .fork) && !fault.guilty.isEmpty,
                "the chain itself is not at fault: it has sealed nothing wrong")
            return (fault, judged, good)
        }
    }

    /// The last checkpoint below a fault at `height`, and the council that it names. Reverts if the fault is final, or
    /// if its votes were not cast in that checkpoint's era and by that council.
    func checkpoint<State: StateReader>(
        below height: Height, castFor cast: ChainIdentity, by council: Bytes, of child: ChildChain,
        _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> (Council, ChildChain.Found) {
        // Without the amendment the era is checked first, and is the same for all checkpoints.
        if !rules.hasTreeRules { try requireEra(cast, after: 0, of: child, &call) }
        guard let good = try child.newest(&call, where: { $0.height < height }) else {
            throw call.reverted("block \(height) is final")
        }
        if rules.hasTreeRules { try requireEra(cast, after: good.index, of: child, &call) }
        if good.index + 1 < child.terms.count {
            let first = try child.commitment(good.index + 1, &call)
            try call.require(!child.isFinal(first, at: call.moment), "block \(first.height) is final")
        }
        guard let judged = try? Council(rlp: council), judged.hash == good.commitment.council else {
            throw call.reverted("this is not the council of height \(height)")
        }
        return (judged, good)
    }

    private func requireEra<State: StateReader>(
        _ cast: ChainIdentity, after index: UInt64, of child: ChildChain, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) {
        let identity = try child.identity(after: index, under: rules, &call)
        try call.require(
            cast.genesis == identity && cast.chainID == child.id,
            "the votes were cast on another chain, or before chain \(child.id) went back")
    }

    /// Takes the part of the guilty of what the council has at stake: half is the caller's, half is burnt.
    private func seize<State: StateReader>(
        _ guilty: [Address], of council: Council, _ child: ChildChain, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> UInt256 {
        let bond = try call.storage(child.slot(.bond))
        let lost = bond &* UInt256(UInt64(guilty.count)) / UInt256(UInt64(council.members.count))
        let reward = lost >> 1
        try call.setStorage(child.slot(.bond), to: bond - lost)
        try call.transfer(reward, to: call.caller)
        try call.burn(lost - reward)
        return reward
    }
}
