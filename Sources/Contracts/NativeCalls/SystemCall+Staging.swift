import ABI
import Chain
import Crypto
import EVM
import FaultProofs
package import Primitives

/// The prepayment of the staged proof that a call is about.
struct StagedPayment {
    let prepaid: Gas
    /// Set if this call is itself part of a replayed block.
    let replay: ReplayMonitor?
    var isSpent = false
}

// The contracts' side of `ProofStaging`.
extension SystemCall {
    /// What a contract may need to act on a verified proof.
    private static var verdictGas: Gas { 1_500_000 }
    /// Enough for the event `ProofRejected` with this much revert data.
    private static var rejectionGas: Gas { 10_000 }
    private static var revertDataBytesMax: Int { 512 }

    /// `uploadProof` and `prepayProof`.
    package static func stagingFunctions() -> [SystemFunction<State>] {
        [
            SystemFunction(ProofStaging.upload) {
                (call: inout SystemCall<State>, key: Hash32, first: UInt64, data: Bytes) throws(Failure) in
                try call.upload(data, from: first, key: key)
            },
            SystemFunction(ProofStaging.prepay) {
                (call: inout SystemCall<State>, key: Hash32, total: UInt64) throws(Failure) in
                let (session, slots) = try call.openSession(key)
                try call.require(total > session.prepaid, "\(session.prepaid) gas is prepaid already")
                try call.charge(total - session.prepaid)
                try call.setStorage(slots[1], to: UInt256(total))
            },
        ]
    }

    /// Runs `body` with the caller's uploaded chunks followed by `tail`, and closes the session.
    ///
    /// Once `body` has spent the prepayment, the call no longer fails: a revert would refund gas whose work was done.
    /// A failure of `body` is undone and logged as `ProofRejected` instead.
    package mutating func withStagedProof(
        _ key: Hash32, tail: Bytes, on chain: ChainContext, _ body: (inout SystemCall, Bytes) throws(Failure) -> Void
    ) throws(Failure) {
        let (session, slots) = try openSession(key)
        var encoded: Bytes = []
        for index in 0..<session.chunkCount {
            let chunk = try code(of: chunkAddress(index, key: key)).dropFirst()
            try charge(SystemGas.hashing(chunk.count))
            encoded += chunk
        }
        try charge(SystemGas.hashing(tail.count))
        try setStorage(slots[2], to: 1)
        try charge(Self.rejectionGas)
        let checkpoint = journal.checkpoint()
        stagedPayment = StagedPayment(prepaid: session.prepaid, replay: chain.replay)
        defer { stagedPayment = nil }
        do throws(Failure) {
            try body(&self, encoded + tail)
        } catch {
            if case .unreadable = error { throw error }
            guard stagedPayment?.isSpent == true else { throw error }
            var revertData: Bytes = []
            if case .reverted(let data) = error { revertData = Bytes(data.prefix(Self.revertDataBytesMax)) }
            journal.revert(to: checkpoint)
            gas.restore(Self.rejectionGas)
            try emit(ProofStaging.rejected, caller, key, revertData)
        }
    }

    /// Charges for verifying `proof`. If it is staged, the prepayment covers what exceeds one transaction.
    mutating func payForVerifying(_ proof: FaultProof) throws(Failure) {
        guard let payment = stagedPayment else { return try charge(proof.verificationGas(ofBytes: proof.rlp.count)) }
        let price = ProofStaging.price(of: proof)
        try require(
            price.total <= ProofStaging.verificationGasMax,
            "verifying this proof takes \(price.total) gas, and the limit is \(ProofStaging.verificationGasMax)")
        try require(
            payment.prepaid >= price.prepaid, "\(price.prepaid) gas must be prepaid, and only \(payment.prepaid) is")
        // The bytes were paid for when they were read.
        try charge(price.total - price.prepaid - SystemGas.hashing(proof.rlp.count))
        guard price.prepaid > 0 else { return }
        // A calling contract could revert afterwards, and so use one prepayment again and again.
        let hasCode = try hasCode(caller)
        try require(caller == origin && !hasCode, "only a transaction from an account without code can use prepaid gas")
        try reserve(Self.verdictGas)
        if let replay = payment.replay {
            replay.abandon()
            throw .halted(.outOfGas)
        }
        stagedPayment?.isSpent = true
    }

    private mutating func openSession(_ key: Hash32) throws(Failure) -> (StagingSession, slots: [UInt256]) {
        let slots = StagingSession.slots(of: caller, key: key)
        let session = StagingSession(words: [try storage(slots[0]), try storage(slots[1]), try storage(slots[2])])
        try require(!session.isClosed, "the proof of session \(key) has been verified already")
        return (session, slots)
    }

    private mutating func upload(_ data: Bytes, from first: UInt64, key: Hash32) throws(Failure) {
        let (session, slots) = try openSession(key)
        try require(first == session.chunkCount, "the next chunk is number \(session.chunkCount), not \(first)")
        try require(!data.isEmpty, "there is no data to upload")
        let deposit = Gas(data.count) * ProofStaging.byteGas
        try charge(deposit)
        var count = first
        for start in stride(from: 0, to: data.count, by: ProofStaging.chunkBytesMax) {
            try charge(SystemGas.coldAccount + SystemGas.newAccount)
            let account = chunkAddress(count, key: key)
            let code: Bytes = [0] + data[start...].prefix(ProofStaging.chunkBytesMax)
            try amend { (journal: inout Journal<State>) throws(State.Failure) in try journal.setCode(account, to: code)
            }
            count += 1
        }
        try setStorage(slots[0], to: UInt256(count))
        try setStorage(slots[1], to: UInt256(session.prepaid) + UInt256(deposit))
    }

    /// No key and no contract creation leads to this address, so nobody else can put code there.
    private func chunkAddress(_ index: UInt64, key: Hash32) -> Address {
        let session = address.bytes + caller.bytes + key.bytes
        return Address(
            lastBytesOf: keccak256(Bytes("firetower/proof-chunk".utf8) + session + UInt256(index).bigEndianBytes))
    }
}
