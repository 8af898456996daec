import Chain
import Crypto
import EVM
import EconomyContracts
import FaultProofs
import Foundation
import NativeCalls
import Primitives
import SampleChain
import SystemContracts
import Validation

/// What the chain pays for a ranger's claim, beside what it pays for ordinary transactions.
struct ClaimBench {
    private var chain: SampleChain
    private var nonce: UInt64 = 0
    /// Seconds that a block takes by itself.
    private var frame = 0.0
    private var ranger: AccountKey { chain.accountKeys[0] }

    /// - Parameter chain: One with an economy, of whose members the proofs show faults.
    init(on chain: SampleChain) { self.chain = chain }

    /// - Parameters:
    ///   - finds: Proofs with what they are called.
    ///   - ordinary: Transactions of a block that others may send.
    mutating func run(_ finds: [(name: String, proof: FaultProof)], beside ordinary: [SentTransaction]) throws {
        print("\n" + BenchRow.text("the chain executes", "", "gas", "ms", "Mgas/s"))
        frame = try seconds(for: try chain.build())
        try show("token transfers", "\(ordinary.count)", try chain.build(ordinary))
        let bond = chain.rules.economy?.rangerBond.klay ?? 0
        var orders = [order(RangerCall.register, value: bond)]
        // A longer one does not fit into a transaction.
        let finds = finds.filter { $0.proof.rlp.count <= 120_000 }
        for find in finds {
            orders.append(
                order(RangerCall.commit(RangerCommitment.hash(of: keccak256(find.proof.rlp), by: ranger.address))))
        }
        try chain.grow(orders)
        for _ in 0..<(chain.rules.economy?.claimDelay ?? 0) { try chain.grow() }
        for find in finds {
            let data = RangerCall.claim(find.proof.rlp, council: chain.genesis.council.rlp)
            let built = try chain.build([order(data, gasLimit: chain.rules.transactionGasMax)])
            nonce -= 1
            precondition(built.receipts.first?.succeeded == true, "the claim of \(find.name) is accepted")
            try show("claim: " + find.name, find.proof.kind.name, built)
        }
    }

    private mutating func order(_ data: Bytes, value: UInt256 = 0, gasLimit: Gas = 200_000) -> SentTransaction {
        defer { nonce += 1 }
        let content = Transaction.Content(
            chainID: SampleChain.chainID, nonce: nonce, maxPriorityFeePerGas: 2_000_000_000,
            maxFeePerGas: 30_000_000_000, gasLimit: gasLimit, to: SystemAddress.rangers, value: value, data: data)
        return SentTransaction(.signed(content, by: ranger), from: ranger.address)
    }

    /// What a block without transactions takes does not count.
    private func show(_ name: String, _ kind: String, _ built: ValidatedBlock) throws {
        let (seconds, gas) = (try seconds(for: built) - frame, built.block.header.gasUsed)
        print(
            BenchRow.text(
                name, kind, "\(gas)", String(format: "%.2f", seconds * 1_000),
                String(format: "%.0f", Double(gas) / seconds / 1e6)))
    }

    /// Who executes a block recovers the senders first.
    private func seconds(for built: ValidatedBlock) throws -> Double {
        try leastSeconds {
            let senders = try built.block.transactions.map { try $0.recoverSender() }
            _ = try effects(of: built.block, from: senders, reading: chain.ledger, on: chain.spec)
        }
    }
}
