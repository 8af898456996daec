import ABI
import Chain
import ChildChainContracts
import Crypto
import EVM
import FaultProofs
import Misconduct
import NativeCalls
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

struct `A refutation with a staged proof` {
    @Test(arguments: LargeLoad.allCases)
    func `rolls back a child whose forged block is full`(load: LargeLoad) throws {
        var tree = try StagingTree()
        let proof = try tree.forgery(.wrongStateRoot, among: load)
        let (height, gas) = (tree.parent.head.number, tree.gasUsed)
        try tree.stage(proof)
        #expect(try tree.finish(proof) == .refuted)
        print(
            "\(load): \(proof.rlp.count) bytes, \(tree.parent.head.number - height) blocks, \(tree.gasUsed - gas) gas")
    }

    @Test(arguments: Injection.Fault.allCases.filter { $0.levels.contains(.sealed) })
    func `covers every sealed fault`(fault: Injection.Fault) throws {
        var tree = try StagingTree()
        let proof = try tree.forgery(try sabotage(fault, on: tree.child), among: .oneCostlyTransaction)
        try tree.stage(proof)
        #expect(try tree.finish(proof) == .refuted)
    }

    @Test func `never convicts the signers of a valid block, and uses up the prepayment`() throws {
        var tree = try StagingTree()
        let valid = try tree.child.build(tree.child.candidates(.oneCostlyTransaction)).block
        guard case .execution(var evidence) = try tree.forgery(.wrongStateRoot, among: .oneCostlyTransaction).evidence
        else { throw Unexpected() }
        (evidence.block, evidence.accusation) = (valid, .sealed(try tree.child.certificate(of: valid)))
        // The last witness is complete, and the others each lack one node.
        for missing in 0...evidence.witness.count {
            var altered = evidence
            if missing < altered.witness.count { altered.witness.remove(at: missing) }
            let proof = FaultProof(.execution(altered))
            try tree.stage(proof)
            #expect(try tree.finish(proof) == .rejected)
            #expect(try tree.finish(proof) == .reverted)
        }
        #expect(try tree.isBondWhole())
    }

    @Test func `fails if a step is missing, repeated or altered`() throws {
        var tree = try StagingTree()
        let proof = try tree.forgery(.wrongStateRoot, among: .oneCostlyTransaction, padding: 70_000)
        let (staged, sender) = (try #require(StagedProof(proof)), tree.address(0))
        try tree.announce(proof)
        #expect(try tree.finish(proof) == .reverted)
        var first = try #require(try tree.nextStep(proof))
        #expect(try !tree.send(ProofStaging.upload.data((staged.key(of: sender), 1, [1]))).succeeded)
        first[first.count / 2] ^= 1
        #expect(try tree.send(first).succeeded)
        #expect(try !tree.send(first).succeeded)
        while let step = try tree.nextStep(proof) { try #require(try tree.send(step).succeeded) }
        #expect(try tree.finish(proof) == .reverted)
        #expect(try tree.isBondWhole())
    }

    @Test func `needs the whole prepayment`() throws {
        var tree = try StagingTree()
        let proof = try tree.forgery(.wrongStateRoot, among: .oneCostlyTransaction)
        try tree.announce(proof)
        let step = try #require(try tree.nextStep(proof))
        let (key, total) = try ProofStaging.prepay.arguments(in: step[4...])
        #expect(try tree.send(ProofStaging.prepay.data((key, total - 1))).succeeded)
        #expect(try tree.finish(proof) == .reverted)
        #expect(try tree.send(step).succeeded)
        #expect(try tree.finish(proof) == .refuted)
    }

    @Test func `cannot be disturbed or taken over by copying its transactions`() throws {
        var tree = try StagingTree()
        let proof = try tree.forgery(.wrongStateRoot, among: .oneCostlyTransaction, padding: 90_000)
        try tree.announce(proof)
        while let step = try tree.nextStep(proof) {
            #expect(try tree.send(step, from: 1).succeeded)
            try #require(try tree.send(step).succeeded)
        }
        #expect(try !tree.send(tree.lastStep(proof), from: 1).succeeded)
        #expect(try tree.finish(proof) == .refuted)
    }

    @Test func `does not let a contract spend a prepayment`() throws {
        var tree = try StagingTree()
        let proof = try tree.forgery(.wrongStateRoot, among: .oneCostlyTransaction)
        let (staged, proxy) = (try #require(StagedProof(proof)), StagingTree.proxy.address)
        let prepayment = try #require(staged.nextStep(of: proxy, in: StagingSession(words: [0, 0, 0])))
        for step in [RegistryCall.announce(proof, by: proxy), prepayment] {
            try #require(try tree.send(step, to: proxy).succeeded)
        }
        #expect(try !tree.send(tree.lastStep(proof, of: proxy), to: proxy).succeeded)
        #expect(try tree.isBondWhole())
    }

    /// A replay cannot repeat the prepaid verification, so it leads to another result than the valid block has.
    @Test func `never convicts the signers of a block that has one itself`() throws {
        var lower = try StagingTree()
        let inner = try lower.forgery(.wrongStateRoot, among: .oneCostlyTransaction)
        try lower.stage(inner)
        let (chain, last) = (lower.parent, try lower.transaction(lower.lastStep(inner)))
        let forged = try Sabotage.wrongStateRoot.build(chain.request([last]), reading: chain.ledger, on: chain.spec)
        let template = proveInvalid(
            forged.block, by: .sealed(try chain.certificate(of: forged.block)), after: chain.ancestry,
            reading: chain.ledger, on: chain.spec)
        guard case .execution(var evidence) = template?.evidence else { throw Unexpected() }
        let valid = try chain.build([last]).block
        (evidence.block, evidence.accusation) = (valid, .sealed(try chain.certificate(of: valid)))
        var upper = try StagingTree(chainID: 2, child: chain)
        // One of these witnesses has exactly the nodes that the abandoned replay reads.
        for count in 1...evidence.witness.count {
            var shorter = evidence
            shorter.witness.removeSubrange(count...)
            let proof = FaultProof(.execution(shorter))
            try upper.stage(proof)
            #expect(try upper.finish(proof) == .rejected)
        }
        let abandoned = try #require(upper.lastRevertData)
        #expect(
            try upper.isBondWhole() && "\(String(describing: RevertReason(abandoned)))".contains("cannot be replayed"))
    }

    @Test func `does not exist without the amendment`() throws {
        var tree = try StagingTree(features: [])
        #expect(try !tree.send(ProofStaging.prepay.data((.zero, 1))).succeeded)
    }

    private func sabotage(_ fault: Injection.Fault, on chain: SampleChain) throws -> Sabotage {
        let stranger = Address(Bytes(repeating: 7, count: 20))
        let delegated = try chain.klaytn(.valueTransfer, .byFeePayer)
        switch fault {
        case .wrongStateRoot: return .wrongStateRoot
        case .hiddenMint: return .hiddenMint(Conduct.Mint(address: stranger, amount: 1))
        case .badTransactionSignature: return .badSignature(try chain.transfer(from: 0))
        case .nonceReplay: return .nonceReplay(try chain.transfer(from: 0))
        case .overspend: return .overspend(try chain.transfer(from: 0, value: 5_000 * SampleChain.klay))
        case .wrongReward: return .wrongReward(payee: stranger)
        case .wrongStorageWrite: return .wrongStorageWrite(mask: 1)
        case .wrongFeePayer: return .wrongFeePayer(try chain.candidate(delegated))
        case .forgedFeePayer: return .forgedFeePayer(try chain.candidate(delegated, paidBy: [8]))
        case .replacedKey:
            return .replacedKey(
                update: try chain.candidate(chain.klaytn(.accountUpdate, key: chain.multisig(1, of: [1]))),
                stale: try chain.candidate(chain.klaytn(.valueTransfer, nonce: 1)))
        default: throw Unexpected()
        }
    }
}

private struct Unexpected: Error {}

/// A parent that puts each call into a block of its own, and its registered child.
private struct StagingTree {
    enum Verdict { case refuted, rejected, reverted }

    private(set) var parent: SampleChain
    let child: SampleChain
    private(set) var gasUsed: Gas = 0
    private(set) var lastRevertData: Bytes?

    /// Passes its call data to the registry, and fails if that call fails.
    static let proxy = GenesisAccount(
        address: Address(Bytes(repeating: 0x99, count: 20)), balance: 0,
        // CALLDATACOPY(0, 0, size); CALL(gas, 0x406, 0, 0, size, 0, 0); JUMPI to the end; INVALID; JUMPDEST
        code: [
            0x36, 0x5f, 0x5f, 0x37, 0x5f, 0x5f, 0x36, 0x5f, 0x5f, 0x61, 4, 6, 0x5a, 0xf1, 0x60, 18, 0x57, 0xfe, 0x5b,
        ])

    init(chainID: UInt64 = 1, features: [FeatureEntry] = [.stagedProofs], child: SampleChain? = nil) throws {
        self.child = try child ?? SampleChain.withKlaytn()
        parent = try SampleChain(extraAccounts: [Self.proxy]) {
            ($0.chainID, $0.canHaveChildren, $0.features) = (chainID, true, features)
        }
        let registration = RegistryCall.register(self.child.genesis, window: 2)
        try #require(try send(registration, value: 400 * SampleChain.klay).succeeded)
    }

    func address(_ account: Int) -> Address { parent.accountKeys[account].address }

    func isBondWhole() throws -> Bool {
        try parent.ledger.storage(SystemAddress.chainRegistry, RegistryCall.bondSlots(of: id).bond)
            == 400 * SampleChain.klay
    }

    private var id: UInt64 { child.rules.chainID }

    /// The proof against the whole block, which a ranger makes if it cannot get the block's access list.
    func forgery(_ sabotage: Sabotage, among load: LargeLoad, padding: Int = 0) throws -> FaultProof {
        var candidates = try child.candidates(load)
        if padding > 0 {
            var content = try child.content(from: 3, to: address(4))
            (content.gasLimit, content.data) = (1_000_000, Bytes(repeating: 0, count: padding))
            candidates.append(child.candidate(content, from: 3))
        }
        let block = try sabotage.build(child.request(candidates), reading: child.ledger, on: child.spec).block
        try #require(block.transactions.count >= candidates.count)
        return try #require(
            proveInvalid(
                block, by: .sealed(try child.certificate(of: block)), after: child.ancestry, reading: child.ledger,
                on: child.spec))
    }

    func transaction(
        _ data: Bytes, from account: Int = 0, to target: Address = SystemAddress.chainRegistry, value: UInt256 = 0
    ) throws -> SentTransaction {
        var content = try parent.content(from: account, to: target, value: value)
        (content.chainID, content.gasLimit, content.data) = (parent.rules.chainID, 1 << 24, data)
        let candidate = parent.candidate(content, from: account)
        try #require(candidate.transaction.envelope.count <= 96 << 10)
        return candidate
    }

    mutating func send(
        _ data: Bytes, from account: Int = 0, to target: Address = SystemAddress.chainRegistry, value: UInt256 = 0
    ) throws -> Receipt {
        let block = try parent.build([transaction(data, from: account, to: target, value: value)])
        try parent.append(block)
        gasUsed += block.block.header.gasUsed
        return try #require(block.receipts.first)
    }

    mutating func announce(_ proof: FaultProof) throws {
        try #require(try send(RegistryCall.announce(proof, by: address(0))).succeeded)
    }

    func nextStep(_ proof: FaultProof) throws -> Bytes? {
        guard let staged = StagedProof(proof) else { return nil }
        let words = try StagingSession.slots(of: address(0), key: staged.key(of: address(0))).map {
            try parent.ledger.storage(SystemAddress.chainRegistry, $0)
        }
        return staged.nextStep(of: address(0), in: StagingSession(words: words))
    }

    mutating func stage(_ proof: FaultProof) throws {
        try announce(proof)
        while let step = try nextStep(proof) { try #require(try send(step).succeeded) }
    }

    func lastStep(_ proof: FaultProof, of sender: Address? = nil) -> Bytes {
        let (genesis, council) = (child.genesis, child.genesis.council)
        guard let staged = StagedProof(proof) else { return RegistryCall.refute(genesis, proof, judging: council) }
        let key = staged.key(of: sender ?? address(0))
        return RegistryABI.refuteStaged.data((id, genesis.rlp, key, staged.tail, council.rlp))
    }

    mutating func finish(_ proof: FaultProof) throws -> Verdict {
        let receipt = try send(lastStep(proof))
        guard receipt.succeeded else { return .reverted }
        guard try isBondWhole() else { return .refuted }
        guard
            case .bytes(let data) = try ABIValue.decode(
                #require(receipt.logs.last).data[...], as: [Hash32.abiType, Bytes.abiType])[1]
        else { throw Unexpected() }
        lastRevertData = data
        return .rejected
    }
}
