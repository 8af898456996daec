import Chain
import ChainAccess
import Crypto
import FaultProofs
import Node
import Primitives
import Synchronization

/// One account's view of a node, for cases that real nodes produce only by chance. It rejects in a real pool's words.
final class ScriptedChain: ChainView {
    struct State {
        var era: UInt64 = 0
        var head: Height = 1
        /// Blocks from this height on have other hashes.
        var forkHeight: Height = .max
        var baseFee: UInt256 = 100
        var balance: UInt256 = UInt64(1).klay
        var included: [Transaction] = []
        var pool: [UInt64: Transaction] = [:]
        /// The next submissions fail like this. After `.unavailable` the pool has the transaction nevertheless.
        var failures: [ChainError] = []
        /// What every transaction needs, whatever the estimate says.
        var gasNeeded: Gas = 21_000
        var gasLimit: Gas = 60_000_000
        var reverts = false
        var submissions = 0
        var rebroadcasts: [Transaction] = []

        var nonce: UInt64 { UInt64(included.count) }
    }

    let chainID: UInt64 = 1
    let state = Mutex(State())

    static func rejection(_ refusal: PoolRefusal) -> ChainError {
        .rejected(
            NodeRejection(node: "cn1", method: "eth_sendRawTransaction", code: -32000, message: refusal.description))
    }

    /// Makes blocks with all transactions that are next in line and pay the base fee.
    func mine(_ blocks: Height = 1) {
        state.withLock { state in
            state.head += blocks
            while let next = state.pool[state.nonce], next.maxFeePerGas >= state.baseFee,
                next.gasLimit <= state.gasLimit
            {
                state.pool[next.nonce] = nil
                state.included.append(next)
            }
        }
    }

    func submit(_ transaction: Transaction) throws(ChainError) {
        try state.withLock { (state) throws(ChainError) in
            state.submissions += 1
            let failure = state.failures.isEmpty ? nil : state.failures.removeFirst()
            if let failure, !failure.isUnavailable { throw failure }
            guard transaction.nonce >= state.nonce else {
                throw Self.rejection(.nonceTooLow(expected: state.nonce, found: transaction.nonce))
            }
            guard transaction.gasLimit <= state.gasLimit else {
                throw Self.rejection(.exceedsBlockGasLimit(limit: state.gasLimit))
            }
            if let old = state.pool[transaction.nonce], old.gasLimit <= state.gasLimit {
                guard old != transaction else { throw Self.rejection(.alreadyKnown) }
                guard transaction.maxFeePerGas * 10 >= old.maxFeePerGas * 11,
                    transaction.maxPriorityFeePerGas * 10 >= old.maxPriorityFeePerGas * 11
                else { throw Self.rejection(.replacementUnderpriced) }
            }
            state.pool[transaction.nonce] = transaction
            if let failure { throw failure }
        }
    }

    func rebroadcast(_ transaction: Transaction) { state.withLock { $0.rebroadcasts.append(transaction) } }

    func progress(of account: Address, transactions: [Hash32]) -> AccountProgress {
        state.withLock { state in
            var next = state.nonce
            while state.pool[next] != nil { next += 1 }
            let receipts = state.included.filter { transactions.contains($0.hash) }.map {
                ChainReceipt(
                    transaction: $0.hash, height: state.head,
                    succeeded: !state.reverts && $0.gasLimit >= state.gasNeeded,
                    gasUsed: min($0.gasLimit, state.gasNeeded), gasPrice: state.baseFee,
                    createdContract: nil, logs: [])
            }
            return AccountProgress(
                era: state.era, head: state.head, nonce: state.nonce, pendingNonce: next, receipts: receipts)
        }
    }

    func fees() -> FeeLevel { state.withLock { FeeLevel(baseFee: $0.baseFee, suggestedPrice: $0.baseFee) } }
    func balance(of account: Address, at block: BlockID) -> UInt256 { state.withLock(\.balance) }
    func estimateGas(of call: ContractCall, from sender: Address) -> Gas { 21_000 }

    func summary(of block: BlockID) -> BlockSummary? {
        state.withLock {
            let height = if case .height(let height) = block { height } else { $0.head }
            guard height <= $0.head else { return nil }
            return BlockSummary(
                height: height, hash: height < $0.forkHeight ? .zero : UInt256(1).hash, timestamp: 0,
                gasLimit: $0.gasLimit, baseFee: $0.baseFee)
        }
    }

    func recoveryRecord(at block: BlockID) throws(ChainError) -> Decision? {
        let era = state.withLock(\.era)
        guard era > 0 else { return nil }
        do {
            let council = try Council([
                CouncilMember(publicKey: NodeKey(UInt256(1).hash).publicKey, rewardAddress: .zero)
            ])
            let record = RecoveryRecord(
                era: era, height: 0, block: .zero, council: council, decidedAt: 0, keepsTransactions: false,
                previous: .zero)
            return Decision(record, seals: [])
        } catch { throw .malformed("\(error)") }
    }

    func nonce(of account: Address, at block: BlockID) -> UInt64 {
        let progress = progress(of: account, transactions: [])
        return block == .pending ? progress.pendingNonce : progress.nonce
    }

    func haltProof() -> FaultProof? { nil }

    // A sender needs none of the rest.
    private var unused: ChainError { .failed("the scripted chain", reason: "a sender must not ask this") }
    func summary(ofBlockWithHash hash: Hash32) throws(ChainError) -> BlockSummary? { throw unused }
    func sealedBlock(at height: Height) throws(ChainError) -> CertifiedBlock { throw unused }
    func genesis() throws(ChainError) -> Genesis { throw unused }
    func council(sealing block: BlockID) throws(ChainError) -> Council { throw unused }
    func code(of account: Address, at block: BlockID) throws(ChainError) -> Bytes { throw unused }
    func storage(of contract: Address, _ slots: [UInt256], at block: BlockID) throws(ChainError) -> [UInt256] {
        throw unused
    }
    func witness(of contract: Address, _ slots: [UInt256], at height: Height) throws(ChainError) -> [Bytes] {
        throw unused
    }
    func call(_ calls: [ContractCall], at block: BlockID) throws(ChainError) -> [Bytes] { throw unused }
    func logs(matching query: LogQuery, in heights: ClosedRange<Height>) throws(ChainError) -> [ChainLog] {
        throw unused
    }
}
