import Chain
import Crypto
import EVM
import FaultProofs
import Foundation
import Launcher
import Load
import Misconduct
import Primitives
import SampleChain
import SystemContracts
import Validation

/// A chain with a deep state, and blocks of it with one fault each.
struct ProofBench {
    private let chain: SampleChain
    private let senders: [AccountKey]
    private let holders: [Address]
    private let token: Address
    private let count: Int
    /// What was shown, for a ranger to claim.
    private var finds: [(name: String, proof: FaultProof)] = []

    private static let klay = SampleChain.klay
    /// JUMPDEST PUSH0 JUMP: runs until the gas is gone.
    private static let loop = Address(lastBytesOf: keccak256(Bytes("loop".utf8)))

    init(transactions count: Int, accounts: Int) throws {
        self.count = count
        senders = try (0..<count).map { try AccountKey(keccak256(Bytes("sender \($0)".utf8))) }
        holders =
            senders.map(\.address)
            + (count..<accounts).map { Address(lastBytesOf: keccak256(Bytes("holder \($0)".utf8))) }
        let runtime = try Self.tokenCode()
        token = Address(lastBytesOf: keccak256(Bytes("token".utf8)))
        // Vyper: the words of a mapping stand at keccak(slot ‖ key); that of the balances is 5.
        let words = holders.map { holder in
            let slot = keccak256(UInt256(5).hash.bytes + UInt256(holder).hash.bytes)
            return GenesisAccount.StorageSlot(slot: UInt256(slot), value: 1_000)
        }
        let accounts = holders.map { GenesisAccount(address: $0, balance: Self.klay) }
        chain = try SampleChain(
            extraAccounts: accounts + [
                GenesisAccount(address: Self.loop, nonce: 1, code: [0x5b, 0x5f, 0x56]),
                GenesisAccount(
                    address: token, nonce: 1, code: runtime, storage: words.sorted { $0.slot < $1.slot }),
            ],
            changingRules: { rules in
                (rules.hasCouncilVotes, rules.hasParameterVotes) = (true, true)
                (rules.economy, rules.pocFund) = (EconomyRules(), SystemAddress.contributions)
            })
    }

    /// What the token's initcode leaves.
    private static func tokenCode() throws -> Bytes {
        let chain = try SampleChain()
        let built = try chain.build([chain.creation(try LoadToken.initCode(), from: 0)])
        guard let code = built.changes.code.first?.code else { throw SampleError.noKey(.zero) }
        return code
    }

    mutating func run() throws {
        print("\(count) transactions a block, \(holders.count) accounts, \(chain.nodeKeys.count) validators")
        print(BenchRow.text("fault", "proof", "bytes", "verify ms", "of which state", "access list", "branch"))
        let middle = count / 2
        var transfers = (0..<count).map { transfer($0) }
        let overspend = sign(middle) { $0.value = 5 * Self.klay }
        transfers[middle] = overspend
        try show("overspend, transfers", try chain.build(transfers, conduct: Conduct(waiving: [.balance])))
        transfers[middle] = transfer(middle - 1, nonce: 0)
        try show("nonce replay, transfers", try chain.build(transfers, conduct: Conduct(waiving: [.nonce])))
        transfers[middle] = sign(middle) { $0.chainID = 1 }
        try show("wrong chain id, transfers", try chain.build(transfers, conduct: Conduct(waiving: [.chainID])))
        let moves = (0..<count).map { move($0) }
        let token = token
        try showWrong("wrong write, token", try chain.build(moves), at: middle) { entry in
            guard case .storageWrite(token, let slot, let index, let value) = entry else { return nil }
            return .storageWrite(token, slot: slot, index: index, value: value + 1)
        }
        var dear = moves
        dear[middle] = overspend
        try show("overspend, token", try chain.build(dear, conduct: Conduct(waiving: [.balance])))
        // Whoever claims it pays for as much, and some more.
        let gasMax = chain.rules.transactionGasMax - 1_000_000
        transfers[middle] = sign(middle) { ($0.to, $0.value, $0.gasLimit) = (Self.loop, 0, gasMax) }
        try showWrong("loop of \(gasMax) gas", try chain.build(transfers), at: middle) { entry in
            guard case .nonce(let account, let index, let value) = entry else { return nil }
            return .nonce(account, index: index, value: value + 1)
        }
        try showPair()
        var claims = ClaimBench(on: chain)
        try claims.run(finds, beside: moves)
    }

    // MARK: Transactions

    private func sign(_ index: Int, _ change: (inout Transaction.Content) -> Void) -> SentTransaction {
        var content = Transaction.Content(
            chainID: SampleChain.chainID, nonce: 0, maxPriorityFeePerGas: 2_000_000_000,
            maxFeePerGas: 30_000_000_000, to: receiver(of: index), value: 1)
        change(&content)
        return SentTransaction(.signed(content, by: senders[index]), from: senders[index].address)
    }

    /// Some other holder, all over the state.
    private func receiver(of index: Int) -> Address { holders[(index * 7_919 + 1) % holders.count] }

    private func transfer(_ index: Int, nonce: UInt64 = 0) -> SentTransaction {
        sign(index) { $0.nonce = nonce }
    }

    private func move(_ index: Int) -> SentTransaction {
        sign(index) { content in
            content.data = LoadToken.transfer(to: receiver(of: index))
            content.to = token
            content.value = 0
            content.gasLimit = LoadToken.transferGas
        }
    }

    // MARK: Proofs

    private mutating func show(_ name: String, _ built: ValidatedBlock) throws {
        try show(name, built.block, list: built.accessList)
    }

    /// As if the council had written something else in this transaction: the first entry that `spoil` takes.
    private mutating func showWrong(
        _ name: String, _ built: ValidatedBlock, at position: Int, _ spoil: (BlockAccess) -> BlockAccess?
    ) throws {
        var entries = built.accessList.entries
        for place in entries.indices where entries[place].index == BlockAccessIndex(position + 1) {
            guard let entry = spoil(entries[place]) else { continue }
            entries[place] = entry
            break
        }
        let list = try BlockAccessList(entries)
        var (header, blockExtension) = (built.block.header, built.block.extension)
        blockExtension.accessListRoot = list.root
        header.extraData = blockExtension.hash.bytes
        try show(
            name, Block(header: header, transactions: built.block.transactions, extension: blockExtension), list: list)
    }

    private mutating func show(_ name: String, _ block: Block, list: BlockAccessList) throws {
        precondition(block.transactions.count == count, "every transaction got into the block")
        let accusation = Accusation.sealed(try chain.certificate(of: block))
        for (list, kind) in [(list, "one transaction"), (nil, "whole block")] {
            let proof = proveInvalid(
                block, by: accusation, after: chain.ancestry, reading: chain.ledger, on: chain.spec,
                accessList: list)
            guard let proof else { throw SampleError.noKey(.zero) }
            if list == nil, case .transaction = proof.evidence { continue }
            try show(name, proof, kind)
        }
    }

    private mutating func showPair() throws {
        let votes = [UInt8(1), 2].map { number in
            SignedVote(
                .commit(height: 1, round: 0, block: keccak256([number])), by: chain.nodeKeys[0],
                chain: chain.genesis.identity)
        }
        guard let proof = proveContradiction(votes[0], votes[1]) else { throw SampleError.noKey(.zero) }
        try show("double commit", proof, "pair")
    }

    private mutating func show(_ name: String, _ proof: FaultProof, _ kind: String) throws {
        let bytes = proof.rlp
        var parts = ["", "", ""]
        if case .transaction(let evidence) = proof.evidence {
            func size(_ nodes: [Bytes]) -> String { "\(nodes.reduce(0) { $0 + $1.count })" }
            if let witness = evidence.execution?.witness {
                parts = [size(witness.preimages), size(witness.accessList.nodes), ""]
            }
            parts[2] = size(evidence.branch)
        }
        let least = try leastSeconds { _ = try verify(FaultProof(checking: bytes), on: chain.spec, scheme: P256()) }
        finds.append((name, proof))
        print(
            BenchRow.text(
                name, "\(proof.kind.name), \(kind)", "\(bytes.count)", String(format: "%.2f", least * 1_000), parts[0],
                parts[1], parts[2]))
    }
}
