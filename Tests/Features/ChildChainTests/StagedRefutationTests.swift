import ABI
import Chain
import ChildChainContracts
import Crypto
import EVM
import FaultCatalog
import FaultProofs
import Governance
import Misconduct
import Primitives
import SampleChain
import SystemContracts
import Testing
import Validation

@testable import NativeCalls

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

    @Test(arguments: FaultKind.withoutBlobs.filter { $0.levels.contains(.sealed) })
    func `covers every sealed fault`(fault: FaultKind) throws {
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
        let key = try #require(tree.staged(proof)).lastArguments(of: tree.address(0)).key
        try tree.announce(proof)
        #expect(try tree.finish(proof) == .reverted)
        var first = try #require(try tree.nextStep(proof))
        #expect(try !tree.send(ProofStaging.upload.data((key, 1, [1]))).succeeded)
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
        var step = try #require(try tree.nextStep(proof))
        while ProofStaging.prepay.arguments(ofCall: step) == nil {
            try #require(try tree.send(step).succeeded)
            step = try #require(try tree.nextStep(proof))
        }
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
        let proxy = StagingTree.proxy.address
        try #require(try tree.send(RegistryCall.announce(proof, by: proxy), to: proxy).succeeded)
        while let step = try tree.nextStep(proof, of: proxy) { try #require(try tree.send(step, to: proxy).succeeded) }
        #expect(try !tree.send(tree.lastStep(proof, of: proxy), to: proxy).succeeded)
        #expect(try tree.isBondWhole())
    }

    @Test(arguments: 0..<4)
    func `convicts only those whom the proof convicts`(change: Int) throws {
        var tree = try StagingTree()
        let proof = try tree.forgery(.wrongStateRoot, among: .oneCostlyTransaction)
        try tree.stage(proof)
        let (key, encoded) = try #require(tree.staged(proof)).lastArguments(of: tree.address(0))
        var statement = try StagedStatement(rlp: encoded)
        switch change {
        case 0: statement.guilty = tree.child.genesis.council.members.suffix(3).map(\.address)
        case 1: statement.height += 1
        case 2: statement.gas -= 1
        default: statement.features = [.stagedProofs]
        }
        #expect(try tree.send(RegistryABI.refuteStaged.data((key, statement.rlp))).succeeded)
        #expect(try tree.isBondWhole())
    }

    @Test func `does not refute a child for a block that was only proposed`() throws {
        var tree = try StagingTree()
        let built = try tree.child.build(tree.child.candidates(.oneCostlyTransaction)).block
        var header = built.header
        header.stateRoot = keccak256([1])
        let block = Block(header: header, transactions: built.transactions, extension: built.extension)
        let proof = try #require(
            proveInvalid(
                block, by: .proposed(try tree.child.proposal(of: block, round: 0)), after: tree.child.ancestry,
                reading: tree.child.ledger, on: tree.child.spec))
        try tree.stage(proof)
        _ = try tree.send(tree.lastStep(proof, of: tree.address(0)))
        #expect(try tree.isBondWhole())
    }

    @Test func `is the only one in its block, and has the same verdict on every chain that accepts it`() throws {
        var tree = try StagingTree()
        let staged = try #require(tree.staged(try tree.forgery(.wrongStateRoot, among: .oneCostlyTransaction)))
        var statement = try StagedStatement(rlp: staged.lastArguments(of: .zero).statement)
        (statement.chunks, statement.gas) = ([], ProofStaging.verificationGas.lowerBound)
        var (withoutGenesis, withUnknownFeature) = (statement, statement)
        (withoutGenesis.carriesGenesis, withUnknownFeature.features) = (false, [.safeSlashing])
        for refused in [withoutGenesis, withUnknownFeature] {
            #expect(try !tree.send(ProofStaging.verify.data((.zero, refused.rlp))).succeeded)
        }
        let both = try [0, 1].map { try tree.transaction(ProofStaging.verify.data((.zero, statement.rlp)), from: $0) }
        #expect(try tree.parent.build(both).receipts.map(\.succeeded) == [true, false])
    }

    @Test(arguments: [true, false])
    func `rolls back a child whose forged block has one itself`(isProven: Bool) throws {
        var (upper, forged, _) = try nestedBlocks(isProven: isProven)
        try upper.stage(forged)
        #expect(try upper.finish(forged) == .refuted)
    }

    @Test(arguments: [true, false])
    func `never convicts the signers of a valid block that has one itself`(isProven: Bool) throws {
        var (upper, _, valid) = try nestedBlocks(isProven: isProven)
        let (whole, abandoned) = (
            FaultProof(.execution(valid)), try proofByAbandonedReplay(against: valid.block, on: upper.child)
        )
        try upper.stage(whole)
        #expect(try upper.finish(whole) == .rejected)

        // With the opposite outcome the replay would contradict the block.
        let summary = try StagedSummary(rlp: valid.witness.removeLast())
        let rule = isProven ? [] : Bytes("stateRoot".utf8)
        var opposite = valid
        opposite.witness.append(
            StagedSummary(prevRandao: summary.prevRandao, statement: summary.statement, rule: rule).rlp)
        var other = try StagingTree(chainID: 2, child: upper.child)
        try other.stage(FaultProof(.execution(opposite)))
        #expect(try other.finish(FaultProof(.execution(opposite))) == .reverted)

        // Without any outcome the replay is abandoned, and then contradicts the block.
        try other.stage(abandoned)
        #expect(try other.finish(abandoned) == .rejected)
    }

    /// The proof that a replay without an assumed outcome gives against the next block of `chain`, which is valid.
    private func proofByAbandonedReplay(against block: Block, on chain: SampleChain) throws -> FaultProof {
        let (genesis, features) = (chain.genesis, try [ChainFeature]().enabled(in: chain.genesis))
        let context = ChainContext(genesis, features: features, scheme: P256()) { context in
            var spec = genesis.spec
            let contracts = [ChainFeature.rewards, .childChains].flatMap { $0.contracts(context) }
            spec.natives = NativeContracts(
                Dictionary(uniqueKeysWithValues: contracts.map { ($0.address, $0.contract) }))
            return spec
        }
        let replayed = context.replayedChain(of: genesis, verifying: P256())
        let proof = proveInvalid(
            block, by: .sealed(try chain.certificate(of: block)), after: chain.ancestry, reading: chain.ledger,
            on: replayed.spec)
        try #require(replayed.monitor.isAbandoned)
        return try #require(proof)
    }

    /// A chain that verifies a staged proof in its next block, and its parent.
    ///
    /// - Returns: Also the proof against a forgery of that block, and the same evidence with the valid block.
    private func nestedBlocks(isProven: Bool) throws -> (StagingTree, forged: FaultProof, valid: ExecutionEvidence) {
        var lower = try StagingTree()
        guard case .execution(var evidence) = try lower.forgery(.wrongStateRoot, among: .oneCostlyTransaction).evidence
        else { throw Unexpected() }
        if !isProven { evidence.witness.removeLast() }
        let inner = FaultProof(.execution(evidence))
        try lower.stage(inner)
        let (chain, last) = (lower.parent, try lower.transaction(lower.lastStep(inner)))
        let block = try Sabotage.wrongStateRoot.build(chain.request([last]), reading: chain.ledger, on: chain.spec)
            .block
        let forged = try #require(
            proveInvalid(
                block, by: .sealed(try chain.certificate(of: block)), after: chain.ancestry, reading: chain.ledger,
                on: chain.spec))
        guard case .execution(var valid) = forged.evidence else { throw Unexpected() }
        valid.block = try chain.build([last]).block
        valid.accusation = .sealed(try chain.certificate(of: valid.block))
        return (try StagingTree(chainID: 2, child: chain), forged, valid)
    }

    @Test func `does not exist without the amendment`() throws {
        var tree = try StagingTree(features: [])
        #expect(try !tree.send(ProofStaging.prepay.data((.zero, 1))).succeeded)
    }

    private func sabotage(_ fault: FaultKind, on chain: SampleChain) throws -> Sabotage {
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
