public import Chain
public import ChainAccess
package import Coordination
import Crypto
public import FaultProofs
public import JSON
import NodeAPI
public import Primitives

// Each requirement of `ChainView` as JSON-RPC.
extension ChainClient: ChainView {
    public func summary(of block: BlockID) async throws(ChainError) -> BlockSummary? {
        try await request(RawRequest("eth_getBlockByNumber", block.json, false)).nonNull?.blockSummary()
    }

    public func summary(ofBlockWithHash hash: Hash32) async throws(ChainError) -> BlockSummary? {
        try await request(.block(withHash: hash)).nonNull?.blockSummary()
    }

    public func height() async throws(ChainError) -> Height {
        try await request(.blockNumber).uint64()
    }

    public func sealedBlock(at height: Height) async throws(ChainError) -> CertifiedBlock {
        guard let block = try await request(RawRequest("council_sealedBlock", BlockID.height(height).json)).nonNull
        else { throw .failed("\(address.endpoint) has no sealed block \(height)", reason: "it may still be syncing") }
        return try block.decodedRLP("sealed block \(height)")
    }

    public func genesis() async throws(ChainError) -> Genesis {
        try await request(RawRequest("council_genesis")).decodedRLP("the genesis")
    }

    public func council(sealing block: BlockID) async throws(ChainError) -> Council {
        let answer = try await request(RawRequest("council_members", block.json))
        let members = try answer.field("members").elements().map { (member) throws(ChainError) in
            let bytes = try member.field("publicKey").hexData()
            guard let key = try? NodePublicKey(checking: bytes) else {
                throw .malformed("\(bytes.hex) is not a validator's public key")
            }
            return CouncilMember(publicKey: key, rewardAddress: try member.field("rewardAddress").accountAddress())
        }
        let (size, hash) = try (answer["committeeSize"]?.nonNull?.uint64(), answer.field("councilHash").hash32())
        guard let council = try? Council(members, committeeSize: size.map(Int.init(clamping:))), council.hash == hash
        else { throw .malformed("the validators do not match the council hash \(hash)") }
        return council
    }

    public func recoveryRecord(at block: BlockID) async throws(ChainError) -> Decision? {
        try await request(RawRequest("council_decision", block.json)).recoveryRecord()
    }

    public func haltProof() async throws(ChainError) -> FaultProof? {
        guard let id = try await request(.liveness)["stopped"]?["fault"]?.nonNull,
            let encoded = try await request(RawRequest("ranger_getFault", id))["proof"]?.hexData()
        else { return nil }
        do throws(ProofRejection) { return try FaultProof(checking: encoded) } catch {
            throw .malformed("the proof of fault \(id.string ?? id.summary) is invalid: \(error)")
        }
    }

    public func balance(of account: Address, at block: BlockID) async throws(ChainError) -> UInt256 {
        try await request(.balance(of: account, at: block)).uint256()
    }

    public func nonce(of account: Address, at block: BlockID) async throws(ChainError) -> UInt64 {
        try await request(.nonce(of: account, at: block)).uint64()
    }

    public func code(of account: Address, at block: BlockID) async throws(ChainError) -> Bytes {
        try await request(RawRequest("eth_getCode", .string(account.hex), block.json)).hexData()
    }

    public func storage(
        of contract: Address, _ slots: [UInt256], at block: BlockID
    ) async throws(ChainError) -> [UInt256] {
        let calls = slots.map {
            RawRequest("eth_getStorageAt", .string(contract.hex), .string($0.quantity), block.json)
        }
        return try await request(calls).map { (word) throws(ChainError) in UInt256(try word.hash32()) }
    }

    public func witness(
        of contract: Address, _ slots: [UInt256], at height: Height
    ) async throws(ChainError) -> [Bytes] {
        let keys = JSONValue.array(slots.map { .string($0.hash.hex) })
        let proof = try await request(
            RawRequest("eth_getProof", .string(contract.hex), keys, BlockID.height(height).json))
        var nodes = try proof.field("accountProof").elements()
        for slot in try proof.field("storageProof").elements() { nodes += try slot.field("proof").elements() }
        var seen: Set<JSONValue> = []
        return try nodes.filter { seen.insert($0).inserted }.map { (node) throws(ChainError) in try node.hexData() }
    }

    public func call(_ calls: [ContractCall], at block: BlockID) async throws(ChainError) -> [Bytes] {
        try await request(calls.map { RawRequest("eth_call", $0.json(from: nil), block.json) })
            .map { (result) throws(ChainError) in try result.hexData() }
    }

    public func logs(matching query: LogQuery, in heights: ClosedRange<Height>) async throws(ChainError) -> [ChainLog] {
        // Agents read from block 0. On a fork, their contracts come after the millions of blocks that the origin has.
        let first: Height = max(heights.lowerBound, try await pinnedHeight().map { $0 + 1 } ?? 0)
        guard first <= heights.upperBound else { return [] }
        let filter: JSONValue = [
            "address": query.contract.map { .string($0.hex) } ?? .null,
            "fromBlock": BlockID.height(first).json, "toBlock": BlockID.height(heights.upperBound).json,
            "topics": .array(query.topics.map { $0.isEmpty ? .null : .array($0.map { .string($0.hex) }) }),
        ]
        return try await request(RawRequest("eth_getLogs", filter)).elements()
            .map { (log) throws(ChainError) in try log.chainLog() }
    }

    public func fees() async throws(ChainError) -> FeeLevel {
        let answers = try await request([RawRequest("eth_feeHistory", "0x1", "latest", []), RawRequest("eth_gasPrice")])
        // The history ends with the base fee of the next block.
        let baseFee = try (answers[0].field("baseFeePerGas").elements().last ?? .null).uint256()
        return FeeLevel(baseFee: baseFee, suggestedPrice: max(baseFee, try answers[1].uint256()))
    }

    public func estimateGas(of call: ContractCall, from sender: Address) async throws(ChainError) -> Gas {
        try await request(RawRequest("eth_estimateGas", call.json(from: sender), "pending")).uint64()
    }

    public func progress(of account: Address, transactions: [Hash32]) async throws(ChainError) -> AccountProgress {
        let calls =
            [.latestRecovery, RawRequest.blockNumber]
            + [BlockID.latest, .pending].map { RawRequest.nonce(of: account, at: $0) }
            + transactions.map { RawRequest.receipt($0) }
        // One batch, so that a failover cannot combine one node's nonce with another's receipts.
        let answers = try await withFailover { (node, _) throws(ChainError) in try await node.results(of: calls) }
        let nonce = try answers[2].uint64()
        var progress: AccountProgress = try AccountProgress(
            era: answers[0].recovery()?.era ?? 0, head: answers[1].uint64(), nonce: nonce,
            pendingNonce: max(nonce, answers[3].uint64()),
            receipts: answers[4...].compactMap(\.nonNull).map { (json) throws(ChainError) in try json.chainReceipt() })
        let missing: [Hash32] = zip(transactions, answers[4...]).filter { $1.isNull }.map(\.0)
        guard !missing.isEmpty else { return progress }
        let lookups: [RawRequest] = missing.map { RawRequest.transaction($0) }
        let known = try await withFailover { (node, _) throws(ChainError) in try await node.results(of: lookups) }
        progress.unfinished = zip(missing, known).filter { !$1.isNull }.map(\.0)
        return progress
    }

    public func rebroadcast(_ transaction: Transaction) async {
        await nodes.sendToOthers(RawRequest.send(transaction.envelope))
    }

    public func submit(_ transaction: Transaction) async throws(ChainError) {
        let call = RawRequest.send(transaction.envelope)
        try await withFailover { (node, wasUnanswered) throws(ChainError) in
            do throws(ChainError) {
                _ = try await node.results(of: [call])
            } catch {
                // The node that did not respond may have passed it on. Sending it with another nonce would pay twice.
                guard wasUnanswered, case .rejected(let rejection) = error else { throw error }
                if rejection.kind != .alreadyKnown { throw .unavailable(reason: rejection.description) }
            }
        }
    }
}

// Requests that only commands need.
extension ChainClient {
    package func councilStatus() async throws(ChainError) -> JSONValue { try await request(.liveness) }

    /// The hashes of a block's transactions, and the last height of its run. Nil if the chain has no such block.
    package func transactionHashes(at height: Height) async throws(ChainError) -> (hashes: [Hash32], last: Height)? {
        guard
            let block = try await request(.block(.height(height)))
                .nonNull
        else { return nil }
        return try (
            block.field("transactions").elements().map { hash throws(ChainError) in try hash.hash32() },
            max(height, block["runEnd"]?.nonNull?.uint64() ?? height)
        )
    }

    /// How many of these transactions are pending or in a block.
    package func countKnown(_ hashes: [Hash32]) async throws(ChainError) -> Int {
        try await request(hashes.map { RawRequest.transaction($0) }).count { !$0.isNull }
    }

    /// Rolls the whole network back, and returns the participants that will follow later.
    package func rollBack(to height: Height, without removed: [Address], keepsTransactions: Bool)
        async throws(ChainError) -> [Absence]
    {
        let order: RollbackOrder = .init(to: .height(height), without: removed, keepsTransactions: keepsTransactions)
        return try await requestOnce(RollbackAPI.rollBack(order)).absent
    }

    /// The balances of many accounts, in few requests.
    public func balances(of accounts: [Address], at block: BlockID = .latest) async throws(ChainError) -> [UInt256] {
        try await request(accounts.map { RawRequest.balance(of: $0, at: block) })
            .map { (balance) throws(ChainError) in try balance.uint256() }
    }

    /// Every account that has KLAY, in the order of addresses.
    public func holders(at block: BlockID) async throws(ChainError) -> [(account: Address, balance: UInt256)] {
        guard case .object(let members) = try await request(RawRequest("debug_getBalances", block.json)) else {
            throw .malformed("expected balances by address")
        }
        return try members.sortedFields.map { (member) throws(ChainError) in
            try (JSONValue.string(member.key).accountAddress(), member.value.uint256())
        }
    }

    /// The nonces of many accounts, in few requests.
    public func nonces(of accounts: [Address], at block: BlockID) async throws(ChainError) -> [UInt64] {
        try await request(accounts.map { .nonce(of: $0, at: block) })
            .map { (nonce) throws(ChainError) in try nonce.uint64() }
    }

    /// Runs `call` on the latest state, and throws if it would revert.
    public func tryOut(_ call: ContractCall, from sender: Address) async throws(ChainError) {
        _ = try await request(RawRequest("eth_call", call.json(from: sender), "latest"))
    }
}

extension BlockID {
    /// As a parameter of JSON-RPC.
    public var json: JSONValue {
        switch self {
        case .latest: "latest"
        case .pending: "pending"
        case .height(let height): .string(height.quantity)
        }
    }
}

extension ContractCall {
    fileprivate func json(from sender: Address?) -> JSONValue {
        var fields: [String: JSONValue] = ["data": .string(data.hex), "value": .string(value.quantity)]
        fields["to"] = to.map { .string($0.hex) }
        fields["from"] = sender.map { .string($0.hex) }
        return .object(fields)
    }
}

extension RawRequest {
    /// The pending block belongs to a new era at once, while the latest may still be the last one of the old era.
    static var latestRecovery: RawRequest { RawRequest("council_decision", "pending") }

    /// Its field `stopped` is also in `ranger_status`, which is far more expensive because of the validators' scores.
    package static var liveness: RawRequest { RawRequest("council_status") }

    package static func nonce(of account: Address, at block: BlockID) -> RawRequest {
        RawRequest("eth_getTransactionCount", .string(account.hex), block.json)
    }
}
