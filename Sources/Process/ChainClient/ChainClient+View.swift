public import Chain
public import ChainAccess
package import Coordination
import Crypto
public import FaultProofs
import Incidents
import JSON
package import NodeAPI
public import Primitives

// Each requirement of `ChainView` as JSON-RPC.
extension ChainClient: ChainView {
    public func summary(of block: BlockID) async throws(ChainError) -> BlockSummary? {
        try await request(EthAPI.blockSummary(block.reference))
    }

    public func summary(ofBlockWithHash hash: Hash32) async throws(ChainError) -> BlockSummary? {
        try await request(EthAPI.blockSummary(.hash(hash)))
    }

    public func height() async throws(ChainError) -> Height {
        try await request(EthAPI.blockNumber())
    }

    public func sealedBlock(at height: Height) async throws(ChainError) -> CertifiedBlock {
        guard let block = try await request(CouncilAPI.sealedBlock(.height(height)))
        else { throw .failed("\(address.endpoint) has no sealed block \(height)", reason: "it may still be syncing") }
        return block
    }

    public func genesis() async throws(ChainError) -> Genesis {
        guard let genesis = try await request(CouncilAPI.genesis()) else {
            throw .malformed("the node reports no genesis")
        }
        return genesis
    }

    public func council(sealing block: BlockID) async throws(ChainError) -> Council {
        guard let report = try await request(CouncilAPI.members(block.reference)) else {
            throw .malformed("the node reports no council for that block")
        }
        do { return try report.council() } catch { throw .malformed(error.description) }
    }

    public func recoveryRecord(at block: BlockID) async throws(ChainError) -> Decision? {
        try await request(CouncilAPI.decision(block.reference))
    }

    public func haltProof() async throws(ChainError) -> FaultProof? {
        guard let id = try await request(CouncilAPI.status()).stopped?.fault,
            let encoded = try await request(RangerAPI.fault(id))?.proof
        else { return nil }
        do throws(ProofRejection) { return try FaultProof(checking: encoded) } catch {
            throw .malformed("the proof of fault \(id.hex) is invalid: \(error)")
        }
    }

    public func balance(of account: Address, at block: BlockID) async throws(ChainError) -> UInt256 {
        try await request(EthAPI.balance(account, block.reference))
    }

    public func nonce(of account: Address, at block: BlockID) async throws(ChainError) -> UInt64 {
        try await request(EthAPI.nonce(account, block.reference))
    }

    public func code(of account: Address, at block: BlockID) async throws(ChainError) -> Bytes {
        try await request(EthAPI.code(account, block.reference))
    }

    public func storage(
        of contract: Address, _ slots: [UInt256], at block: BlockID
    ) async throws(ChainError) -> [UInt256] {
        try await request(slots.map { EthAPI.storage(contract, $0, block.reference) }).map { UInt256($0) }
    }

    public func witness(
        of contract: Address, _ slots: [UInt256], at height: Height
    ) async throws(ChainError) -> [Bytes] {
        let proof: RPCProof = try await request(EthAPI.proof(contract, slots.map(\.hash), .height(height)))
        var seen: Set<Bytes> = []
        return (proof.accountNodes + proof.storageNodes.joined()).filter { seen.insert($0).inserted }
    }

    public func call(_ calls: [ContractCall], at block: BlockID) async throws(ChainError) -> [Bytes] {
        try await request(calls.map { EthAPI.call(($0, sender: nil), block.reference, nil, nil) })
    }

    public func logs(matching query: LogQuery, in heights: ClosedRange<Height>) async throws(ChainError) -> [ChainLog] {
        // Agents read from block 0. On a fork, their contracts come after the millions of blocks that the origin has.
        let first: Height = max(heights.lowerBound, try await pinnedHeight().map { $0 + 1 } ?? 0)
        guard first <= heights.upperBound else { return [] }
        return try await request(EthAPI.logs((query, first...heights.upperBound)))
    }

    public func fees() async throws(ChainError) -> FeeLevel {
        let (baseFees, price) = try await request(EthAPI.feeHistory(1, .latest, []), EthAPI.gasPrice())
        guard let baseFee = baseFees.last else { throw .malformed("the fee history has no base fee") }
        var level: FeeLevel = .init(baseFee: baseFee, suggestedPrice: max(baseFee, price))
        if baseFee.isZero { level.isLegacy = try await isBeforeLondon() }
        return level
    }

    public func estimateGas(of call: ContractCall, from sender: Address) async throws(ChainError) -> Gas {
        try await request(EthAPI.estimateGas((call, sender), .pending, nil, nil))
    }

    public func progress(of account: Address, transactions: [Hash32]) async throws(ChainError) -> AccountProgress {
        let recovery: RPCRequest<Decision?> = CouncilAPI.latestRecovery
        let head: RPCRequest<Height> = EthAPI.blockNumber()
        let (latest, pending) = (EthAPI.nonce(account, .latest), EthAPI.nonce(account, .pending))
        let receiptCalls: [RPCRequest<ChainReceipt?>] = transactions.map { EthAPI.receipt($0) }
        let calls: [RawRequest] = [recovery.raw, head.raw, latest.raw, pending.raw] + receiptCalls.map(\.raw)
        // One batch, so that a failover cannot combine one node's nonce with another's receipts.
        let answers = try await withFailover { (node, _) throws(ChainError) in try await node.results(of: calls) }
        let nonce: UInt64 = try latest.result(from: answers[2])
        let receipts: [ChainReceipt?] = try zip(receiptCalls, answers[4...]).map { call, json throws(ChainError) in
            try call.result(from: json)
        }
        var progress: AccountProgress = try AccountProgress(
            era: recovery.result(from: answers[0])?.recovery.era ?? 0, head: head.result(from: answers[1]),
            nonce: nonce,
            pendingNonce: max(nonce, pending.result(from: answers[3])), receipts: receipts.compactMap(\.self))
        let missing: [Hash32] = zip(transactions, receipts).filter { $1 == nil }.map(\.0)
        guard !missing.isEmpty else { return progress }
        let lookups: [RawRequest] = missing.map { EthAPI.transaction($0).raw }
        let known = try await withFailover { (node, _) throws(ChainError) in try await node.results(of: lookups) }
        progress.unfinished = zip(missing, known).filter { !$1.isNull }.map(\.0)
        return progress
    }

    public func rebroadcast(_ transaction: Transaction) async {
        await nodes.sendToOthers(EthAPI.sendRawTransaction(transaction.envelope).raw)
    }

    public func submit(_ transaction: Transaction) async throws(ChainError) {
        let call = EthAPI.sendRawTransaction(transaction.envelope).raw
        let hash: String = transaction.hash.hex
        try await Submissions.involve(addresses)
        let isNew: Bool = Submissions.record(
            hash, advice: "Look for the receipt of transaction \(hash) on chain \(chainID).")
        do throws(ChainError) {
            try await withFailover { (node, wasUnanswered) throws(ChainError) in
                do throws(ChainError) {
                    _ = try await node.results(of: [call])
                } catch {
                    // The node that did not respond may have passed it on. Sending it with another nonce would pay twice.
                    guard wasUnanswered, case .rejected(let rejection) = error else { throw error }
                    if rejection.kind != .alreadyKnown { throw .unavailable(reason: rejection.description) }
                }
            }
        } catch {
            if isNew, error.rejection != nil { Submissions.retract(hash) }
            throw error
        }
    }
}

// Requests that only commands need.
extension ChainClient {
    /// Rolls the whole network back, and returns the participants that will follow later.
    package func rollBack(_ order: RollbackOrder) async throws(ChainError) -> [Absence] {
        try await requestOnce(RollbackAPI.rollBack(order)).absent
    }

    /// The balances of many accounts, in few requests.
    public func balances(of accounts: [Address], at block: BlockID = .latest) async throws(ChainError) -> [UInt256] {
        try await request(accounts.map { EthAPI.balance($0, block.reference) })
    }

    /// Every account that has KLAY, in the order of addresses.
    public func holders(at block: BlockID) async throws(ChainError) -> [(account: Address, balance: UInt256)] {
        try await request(DebugAPI.balances(block.reference)).sorted { $0.key < $1.key }.map { ($0.key, $0.value) }
    }

    /// The nonces of many accounts, in few requests.
    public func nonces(of accounts: [Address], at block: BlockID) async throws(ChainError) -> [UInt64] {
        try await request(accounts.map { EthAPI.nonce($0, block.reference) })
    }

    /// Runs `call` on the latest state, and throws if it would revert.
    public func tryOut(_ call: ContractCall, from sender: Address) async throws(ChainError) {
        _ = try await request(EthAPI.call((call, sender), .latest, nil, nil))
    }
}

extension CouncilAPI {
    /// The pending block belongs to a new era at once, while the latest may still be the last one of the old era.
    static var latestRecovery: RPCRequest<Decision?> { decision(.pending) }
}
