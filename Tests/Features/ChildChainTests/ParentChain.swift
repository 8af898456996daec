import ABI
import Chain
import ChildChainContracts
import ContractCases
import Crypto
import EVM
import FaultProofs
import Misconduct
import NativeCalls
import Primitives
import SampleChain
import Testing
import Validation

@testable import SystemContracts

/// A chain that others stand below: calls of its registry, one after another.
final class ParentChain {
    static let finder = Address(Bytes(repeating: 0xf1, count: 20))
    static let klay = SampleChain.klay
    private let natives: NativeContracts
    private var journal: Journal<PlainState>
    /// What all calls have told.
    private(set) var logs: [LogRecord] = []
    var height: Height = 10

    init(hasTreeRules: Bool = false) throws {
        var rules = ChainRules(chainID: 1, pocFund: .zero, kirFund: .zero, canHaveChildren: true)
        if hasTreeRules { rules.features = [ChainTreeRules(recoveryKey: nil, root: nil).entry] }
        natives = try SampleChain(changingRules: { $0 = rules }).genesis.spec.natives
        var state = PlainState()
        state.put(SystemAddress.chainRegistry, code: SystemAddress.nativeCode)
        for account in [Self.finder, Notebook.someone] { state.put(account, balance: 1_000 * Self.klay) }
        journal = Journal(state)
    }

    func call(
        _ signature: String, _ values: [ABIValue], from caller: Address = Notebook.someone, value: UInt256 = 0
    ) throws -> Ending {
        try call(Notebook.data(signature, values), from: caller, value: value)
    }

    func call(_ data: Bytes, from caller: Address = Notebook.someone, value: UInt256 = 0) throws -> Ending {
        let ending = try journal.call(
            SystemAddress.chainRegistry, data, from: caller, value: value, gas: 16_000_000, natives: natives,
            height: height)
        logs += journal.closeTransaction().logs
        return ending
    }

    func register(_ child: SampleChain, bond: UInt256 = 400 * klay, window: UInt64 = 2) throws -> Ending {
        try call(
            "register(bytes,uint64)", [.bytes(child.genesis.rlp), window.abiValue], value: bond)
    }

    func commit(
        to block: Block, _ certificate: CommitCertificate, by council: Council
    ) throws -> Ending {
        let header = CertifiedHeader(header: block.header, certificate: certificate)
        return try call(
            "commit(uint64,bytes,bytes,bytes)",
            [SampleChain.chainID.abiValue, .bytes(header.rlp), .bytes(block.extension.rlp), .bytes(council.rlp)])
    }

    /// Commits to the head of `child`.
    func commit(_ child: SampleChain) throws -> Ending {
        try commit(to: child.head, try #require(child.certificates.last ?? nil), by: child.genesis.council)
    }

    func announce(_ proof: FaultProof, by finder: Address = finder) throws {
        let hash = RangerCommitment.hash(of: proof.id, by: finder)
        #expect(try call("announce(bytes32)", [hash.abiValue], from: finder).status == .success)
    }

    func refute(_ child: SampleChain, _ proof: FaultProof, by finder: Address = finder) throws -> Ending {
        try call(
            "refute(uint64,bytes,bytes,bytes)",
            [
                SampleChain.chainID.abiValue, .bytes(child.genesis.rlp), .bytes(proof.rlp),
                .bytes(child.genesis.council.rlp),
            ], from: finder)
    }

    /// The height of the last commitment, or of the last final one.
    func height(of view: String) throws -> UInt256 {
        let output = try call("\(view)(uint64)", [SampleChain.chainID.abiValue]).output
        return UInt256(try Hash32(checking: Bytes(output.prefix(32))))
    }

    /// The blocks in all places of the child's ring of checkpoints.
    func checkpointBlocks() throws -> [Hash32] {
        let registry = SystemAddress.chainRegistry
        let terms = try journal.storage(registry, RegistryCall.termsSlot(of: SampleChain.chainID))
        return try RegistryCall.commitmentSlots(of: SampleChain.chainID, by: terms)
            .map { try journal.storage(registry, $0.block).hash }
    }

    func refutedCheckpoints() throws -> [Height] {
        try RegistryCall.refutedCheckpoints(of: SampleChain.chainID) {
            try journal.storage(SystemAddress.chainRegistry, $0)
        }
    }

    func balance(of account: Address) throws -> UInt256 { try journal.peek(account)?.balance ?? 0 }

    /// What the last call has told the nodes of a child that went back.
    func recovery() throws -> RecoveryRecord {
        let log = try #require(logs.last)
        let values = try ABIValue.decode(
            log.data[...], as: [UInt64.abiType, [Address].abiType, UInt256.abiType, Bytes.abiType])
        guard case .bytes(let encoded) = values[3] else { throw Missing() }
        return try RecoveryRecord(rlp: encoded)
    }

    struct Missing: Error {}
}

extension SampleChain {
    /// A next block after which somebody has more than is his, sealed by `seats`, and the proof of that.
    func forgery(seats: [Int]? = nil) throws -> (block: Block, certificate: CommitCertificate, proof: FaultProof) {
        let wrong = try Sabotage.wrongStateRoot.build(request(), reading: ledger, on: spec).block
        let certificate = try certificate(of: wrong, seats: seats)
        let proof = try #require(
            proveInvalid(wrong, by: .sealed(certificate), after: ancestry, reading: ledger, on: spec))
        return (wrong, certificate, proof)
    }
}
