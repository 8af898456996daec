import Crypto
package import OffChain
package import Primitives

/// An amount that its receiver can claim with the secret, until the expiration.
package struct HashLock: Hashable, Sendable {
    package let amount: UInt256
    package let expiration: ChainInstant
    package let secrethash: Hash32

    var packed: Bytes { RaidenFormat.lock(expiration: expiration.packed, amount: amount, secrethash: secrethash) }

    static func secrethash(of secret: Hash32) -> Hash32 { sha256(secret.bytes) }
}

extension HashLock: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) { encoder.fields(amount, expiration, secrethash) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        (amount, expiration, secrethash) = try decoder.fields()
    }
}

/// What one participant has transferred and locked in a channel, in total.
package struct ChannelBalance: Hashable, Sendable {
    package let transferred, locked: UInt256
    package let locksroot: Hash32

    static let empty = ChannelBalance(transferred: 0, locks: [])

    var hash: Hash32 { RaidenFormat.balanceHash(transferred: transferred, locked: locked, locksroot: locksroot) }
    var total: UInt256 { transferred + locked }
}

extension ChannelBalance: RLPCodable {
    init(transferred: UInt256, locks: [HashLock]) {
        var (packed, locked): (Bytes, UInt256) = ([], 0)
        packed.reserveCapacity(96 * locks.count)
        for lock in locks {
            packed += lock.packed
            locked += lock.amount
        }
        self.init(transferred: transferred, locked: locked, locksroot: keccak256(packed))
    }

    package func encode(into encoder: inout RLPEncoder) { encoder.fields(transferred, locked, locksroot) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        (transferred, locked, locksroot) = try decoder.fields()
        guard max(transferred, locked) <= UInt256.max / 4 else { throw .invalidValue(at: 0, "an amount is too large") }
    }
}

/// A balance with its sender's signature. A nonce of 0 stands for a participant that has signed nothing.
package struct BalanceProof: Hashable, Sendable {
    package var nonce: UInt64 = 0
    package var balance = ChannelBalance.empty
    package var additionalHash = Hash32.zero
    package var signature = Bytes(repeating: 0, count: AccountSignature.packedBytes)

    func message(in channel: ChannelID, _ format: RaidenFormat, as kind: RaidenFormat.Kind = .balanceProof) -> Bytes {
        format.balanceProof(channel, balanceHash: balance.hash, nonce: nonce, additionalHash: additionalHash, as: kind)
    }

    func isSigned(by signer: Address, in channel: ChannelID, _ format: RaidenFormat) -> Bool {
        RaidenFormat.signer(of: message(in: channel, format), signature: signature) == signer
    }

    /// What the receiver signs to let anyone submit the proof: as `.balanceProof` to close, or as `.update`.
    func submission(as kind: RaidenFormat.Kind, in channel: ChannelID, _ format: RaidenFormat) -> Bytes {
        message(in: channel, format, as: kind) + signature
    }
}

extension BalanceProof: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) { encoder.fields(nonce, balance, additionalHash, signature) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        (nonce, balance, additionalHash, signature) = try decoder.fields()
    }
}

/// Lets a participant take its total withdrawal up to `total`, once both have signed it.
package struct ChannelWithdrawal: Hashable, Sendable {
    package let total: UInt256
    package let expiration: ChainInstant
    /// Empty until that participant has signed.
    var participantSignature: Bytes = []
    var partnerSignature: Bytes = []

    var isComplete: Bool { !participantSignature.isEmpty && !partnerSignature.isEmpty }

    func message(for participant: Address, in channel: ChannelID, _ format: RaidenFormat) -> Bytes {
        format.withdrawal(channel, participant: participant, total: total, expiration: expiration.packed)
    }

    func hasTerms(of other: ChannelWithdrawal) -> Bool { (total, expiration) == (other.total, other.expiration) }
}

extension ChannelWithdrawal: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) {
        encoder.fields(total, expiration, participantSignature, partnerSignature)
    }

    package init(from decoder: inout RLPDecoder) throws(RLPError) {
        (total, expiration, participantSignature, partnerSignature) = try decoder.fields()
    }
}
