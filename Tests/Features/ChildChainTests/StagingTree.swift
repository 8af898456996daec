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

/// A parent that puts each call into a block of its own, and its registered child.
struct StagingTree {
    enum Verdict { case refuted, rejected, reverted }

    private(set) var parent: SampleChain
    let child: SampleChain
    private(set) var gasUsed: Gas = 0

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
        try #require(try send(RegistryCall.announce(staged(proof)?.id ?? proof.id, by: address(0))).succeeded)
    }

    func staged(_ proof: FaultProof) -> StagedProof? {
        StagedProof(proof, of: child.genesis, judgedBy: child.genesis.council, isOwnChain: false)
            .flatMap { $0.isNeeded(gasMax: 1 << 24) ? $0 : nil }
    }

    func nextStep(_ proof: FaultProof, of sender: Address? = nil) throws -> Bytes? {
        guard let staged = staged(proof) else { return nil }
        let sender = sender ?? address(0)
        let words = try staged.sessionSlots(of: sender).map {
            try parent.ledger.storage(SystemAddress.chainRegistry, $0)
        }
        return staged.nextStep(of: sender, sessions: words, gasMax: 1 << 24)
    }

    mutating func stage(_ proof: FaultProof) throws {
        try announce(proof)
        while let step = try nextStep(proof) { try #require(try send(step).succeeded) }
    }

    func lastStep(_ proof: FaultProof, of sender: Address? = nil) -> Bytes {
        guard let staged = staged(proof) else {
            return RegistryCall.refute(child.genesis, proof, judging: child.genesis.council)
        }
        return RegistryABI.refuteStaged.data(staged.lastArguments(of: sender ?? address(0)))
    }

    mutating func finish(_ proof: FaultProof) throws -> Verdict {
        let receipt = try send(lastStep(proof))
        guard receipt.succeeded else { return .reverted }
        guard try isBondWhole() else { return .refuted }
        try #require(receipt.logs.count == 1)
        return .rejected
    }
}
