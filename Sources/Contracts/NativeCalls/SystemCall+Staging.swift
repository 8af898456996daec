import ABI
import Chain
import Crypto
import EVM
package import Primitives
import Validation

/// The staged proof that a call is about.
struct StagedVerification {
    let statement: StagedStatement
    let encoded: Bytes
    let chain: ChainContext
    /// Whether the work was done that the prepayment is for.
    var isSpent = false
}

// The contracts' side of `ProofStaging`.
extension SystemCall {
    /// Enough for the event `ProofRejected` with this much revert data.
    private static var rejectionGas: Gas { 10_000 }
    private static var revertDataBytesMax: Int { 512 }
    /// Holds the number of the last block that has verified a staged proof.
    private static var lastVerificationSlot: UInt256 { UInt256(keccak256(Bytes("firetower/staged-block".utf8))) }

    /// `uploadProof`, `prepayProof` and `verifyStaged`.
    package static func stagingFunctions(on chain: ChainContext) -> [SystemFunction<State>] {
        [
            SystemFunction(ProofStaging.upload) {
                (call: inout SystemCall<State>, key: Hash32, first: UInt64, data: Bytes) throws(Failure) in
                try call.upload(data, from: first, key: key)
            },
            SystemFunction(ProofStaging.prepay) {
                (call: inout SystemCall<State>, key: Hash32, total: UInt64) throws(Failure) in
                var session = try call.openSession(key)
                try call.require(total > session.prepaid, "\(session.prepaid) gas is prepaid already")
                try call.charge(total - session.prepaid)
                session.prepaid = total
                try call.write(session, key: key)
            },
            SystemFunction(ProofStaging.verify) {
                (call: inout SystemCall<State>, key: Hash32, statement: Bytes) throws(Failure) in
                try call.withStagedProof(key, statement: statement, on: chain) { (call, _) throws(Failure) in
                    try call.setSharedStorage(try call.stagedOutcome().slot, to: 1, on: chain)
                }
            },
        ]
    }

    /// Runs `body`, which calls `verifyStagedProof` once its other checks have passed, and closes the caller's session.
    ///
    /// After the verification the call no longer fails: a revert would refund gas whose work was done. A failure of
    /// `body` is undone and logged as `ProofRejected` instead.
    package mutating func withStagedProof(
        _ key: Hash32, statement encoded: Bytes, on chain: ChainContext,
        _ body: (inout SystemCall, StagedStatement) throws(Failure) -> Void
    ) throws(Failure) {
        // Its block would have a lower bound than the other messages count on.
        try require(!journal.isInInnerTransaction, "a cross-chain message cannot verify a staged proof")
        let statement = try statement(encoded, on: chain)
        try closeSession(key, for: statement, on: chain)
        try charge(Self.rejectionGas)
        let checkpoint = journal.checkpoint()
        stagedVerification = StagedVerification(statement: statement, encoded: encoded, chain: chain)
        defer { stagedVerification = nil }
        do throws(Failure) {
            try body(&self, statement)
        } catch {
            if case .unreadable = error { throw error }
            guard stagedVerification?.isSpent == true else { throw error }
            var revertData: Bytes = []
            if case .reverted(let data) = error { revertData = Bytes(data.prefix(Self.revertDataBytesMax)) }
            journal.revert(to: checkpoint)
            gas.restore(Self.rejectionGas)
            try emit(ProofStaging.rejected, caller, key, revertData)
        }
    }

    /// Reverts unless the statement of `withStagedProof` is proven.
    ///
    /// - Returns: The name of the broken rule.
    package mutating func verifyStagedProof() throws(Failure) -> String {
        if let staged = stagedVerification, let assumption = staged.statement.assumption {
            try require(
                try !storage(assumption.slot, of: staged.chain.stagingRecords).isZero,
                "this chain has not found the assumed outcome for statement \(assumption.statement)")
        }
        let rule = try stagedOutcome().rule
        try require(!rule.isEmpty, "the staged data does not prove the statement")
        return String(decoding: rule, as: UTF8.self)
    }

    /// Spends the prepayment. In a replayed block the outcome is assumed instead, so verifications never nest.
    private mutating func stagedOutcome() throws(Failure) -> StagedOutcome {
        guard let staged = stagedVerification else { preconditionFailure("only withStagedProof leads here") }
        try reserve(ProofStaging.verdictGas(guiltyCount: staged.statement.guilty.count))
        let (reader, id) = (journal.state as? any StagedProofReader<State.Failure>, keccak256(staged.encoded))
        do throws(State.Failure) { try reader?.beginStagedProof() } catch { throw .unreadable(error) }
        if let replay = staged.chain.replay {
            guard let outcome = replay.outcome(ofStatement: id) else { throw .halted(.outOfGas) }
            stagedVerification?.isSpent = true
            return outcome
        }
        var data: Bytes = []
        for hash in staged.statement.chunks {
            // Not through the journal: the block's access list must be the same if the outcome is assumed.
            do throws(State.Failure) {
                let code = if let reader { try reader.stagedChunk(hash) } else { try journal.state.code(hash) }
                data += code.dropFirst()
            } catch {
                throw .unreadable(error)
            }
        }
        stagedVerification?.isSpent = true
        let rule = Bytes((staged.statement.verdict(on: data + staged.statement.tail, by: staged.chain) ?? "").utf8)
        reader?.endStagedProof(
            summary: StagedSummary(prevRandao: block.prevRandao, statement: staged.encoded, rule: rule).rlp)
        return StagedOutcome(statement: id, rule: rule)
    }

    /// Reverts for a statement whose verdict could be another on this chain than elsewhere.
    private mutating func statement(_ encoded: Bytes, on chain: ChainContext) throws(Failure) -> StagedStatement {
        try require(
            encoded.count <= ProofStaging.statementBytesMax,
            "the statement has \(encoded.count) bytes, and the limit is \(ProofStaging.statementBytesMax)")
        try charge(SystemGas.genesis(of: encoded.count))
        guard let statement = try? StagedStatement(rlp: encoded) else { throw reverted("the statement is malformed") }
        let gas = ProofStaging.verificationGas
        try require(
            gas.contains(statement.gas),
            "a verification costs \(gas.lowerBound) to \(gas.upperBound) gas, not \(statement.gas)")
        try require(
            statement.carriesGenesis || statement.chain == chain.genesis.identity,
            "the statement is about another chain and does not carry its genesis")
        try requireFeatures(statement.features, on: chain)
        return statement
    }

    /// Takes what is missing of the payment, and the block's one verification.
    private mutating func closeSession(
        _ key: Hash32, for statement: StagedStatement, on chain: ChainContext
    ) throws(Failure) {
        var session = try openSession(key)
        try require(
            statement.chunks.reduce(Hash32.zero, StagingSession.digest) == session.digest,
            "the statement does not list the uploaded chunks")
        try require(session.uploadedAt < block.number, "the last chunk must be uploaded in an earlier block")
        // A calling contract could revert afterwards, and so use one prepayment again and again.
        let hasCode = try hasCode(caller)
        try require(caller == origin && !hasCode, "only a transaction from an account without code can use prepaid gas")
        let now = UInt256(block.number)
        try require(
            try storage(Self.lastVerificationSlot, of: chain.stagingRecords) != now,
            "this block has verified a staged proof already")
        try setSharedStorage(Self.lastVerificationSlot, to: now, on: chain)
        try charge(statement.gas - min(statement.gas, session.prepaid))
        session.isClosed = true
        try write(session, key: key)
    }

    private mutating func setSharedStorage(_ slot: UInt256, to word: UInt256, on chain: ChainContext) throws(Failure) {
        try charge(SystemGas.coldSlot + SystemGas.storeNew)
        try amend { (journal: inout Journal<State>) throws(State.Failure) in
            try journal.setStorage(chain.stagingRecords, slot, to: word)
        }
    }

    private mutating func openSession(_ key: Hash32) throws(Failure) -> StagingSession {
        var words: [UInt256] = []
        for slot in StagingSession.slots(of: caller, key: key) { words.append(try storage(slot)) }
        let session = StagingSession(words: words)
        try require(!session.isClosed, "the proof of session \(key) has been verified already")
        return session
    }

    private mutating func write(_ session: StagingSession, key: Hash32) throws(Failure) {
        for (slot, word) in zip(StagingSession.slots(of: caller, key: key), session.words) {
            try setStorage(slot, to: word)
        }
    }

    private mutating func upload(_ data: Bytes, from first: UInt64, key: Hash32) throws(Failure) {
        var session = try openSession(key)
        try require(first == session.chunkCount, "the next chunk is number \(session.chunkCount), not \(first)")
        try require(!data.isEmpty, "there is no data to upload")
        let deposit = Gas(data.count) * ProofStaging.byteGas
        try charge(deposit)
        for start in stride(from: 0, to: data.count, by: ProofStaging.chunkBytesMax) {
            try charge(SystemGas.coldAccount + SystemGas.newAccount)
            let account = chunkAddress(session.chunkCount, key: key)
            let code = ProofStaging.code(ofChunk: data[start...].prefix(ProofStaging.chunkBytesMax))
            try amend { (journal: inout Journal<State>) throws(State.Failure) in try journal.setCode(account, to: code)
            }
            session.chunkCount &+= 1
            session.digest = StagingSession.digest(session.digest, adding: keccak256(code))
        }
        (session.prepaid, session.uploadedAt) = (session.prepaid &+ deposit, block.number)
        try write(session, key: key)
    }

    /// No key and no contract creation leads to this address, so nobody else can put code there.
    private func chunkAddress(_ index: UInt64, key: Hash32) -> Address {
        let session = address.bytes + caller.bytes + key.bytes
        return Address(
            lastBytesOf: keccak256(Bytes("firetower/proof-chunk".utf8) + session + UInt256(index).bigEndianBytes))
    }
}

extension ChainContext {
    /// The contract whose storage holds what Rangers and ChainRegistry share.
    fileprivate var stagingRecords: Address {
        rules.economy == nil ? SystemAddress.chainRegistry : SystemAddress.rangers
    }
}
