package import Crypto
import OffChain
package import Primitives

/// The bytes that Raiden signs and hashes, for one token network (Sources/Features/Channel/README.md).
package struct RaidenFormat: Sendable {
    package let network: Address
    package let chainID: UInt64

    package enum Kind: UInt64 {
        case balanceProof = 1
        case update, withdrawal
    }

    package init(network: Address, chainID: UInt64) { (self.network, self.chainID) = (network, chainID) }

    private func header(_ kind: Kind, _ channel: ChannelID) -> Bytes {
        Self.joined(network.bytes, Self.word(chainID), Self.word(kind.rawValue), channel.hash.bytes)
    }

    package func balanceProof(
        _ channel: ChannelID, balanceHash: Hash32, nonce: UInt64, additionalHash: Hash32, as kind: Kind = .balanceProof
    ) -> Bytes {
        Self.joined(header(kind, channel), balanceHash.bytes, Self.word(nonce), additionalHash.bytes)
    }

    package func withdrawal(_ channel: ChannelID, participant: Address, total: UInt256, expiration: UInt256) -> Bytes {
        Self.joined(header(.withdrawal, channel), participant.bytes, total.bigEndianBytes, expiration.bigEndianBytes)
    }

    /// What an account signs to say that this TLS key speaks for it. Its length is that of no other message.
    package func link(to key: Address) -> Bytes {
        Self.joined(Bytes("firetower/channel-link".utf8), network.bytes, Self.word(chainID), key.bytes)
    }

    // MARK: Hashes

    package static func balanceHash(transferred: UInt256, locked: UInt256, locksroot: Hash32) -> Hash32 {
        transferred.isZero && locked.isZero
            ? .zero : keccak256(joined(transferred.bigEndianBytes, locked.bigEndianBytes, locksroot.bytes))
    }

    /// The locksroot is the hash of these, end to end.
    package static func lock(expiration: UInt256, amount: UInt256, secrethash: Hash32) -> Bytes {
        joined(expiration.bigEndianBytes, amount.bigEndianBytes, secrethash.bytes)
    }

    /// The fields of a LockedTransfer besides its balance proof.
    package struct Transfer {
        package var payment: UInt64
        package var expiration, amount: UInt256
        package var secrethash: Hash32
        package var token, recipient, target, initiator: Address
        package var routes: [[Address]]
    }

    package static func additionalHash(message: UInt64, lockedTransfer transfer: Transfer) -> Hash32 {
        let routes: [String] = transfer.routes.map { route in
            "{\"route\":[\(route.map { "\"\($0.hex)\"" }.joined(separator: ","))]}"
        }
        let metadata = keccak256(Bytes("{\"routes\":[\(routes.joined(separator: ","))]}".utf8))
        return keccak256(
            joined(
                [7], short(message), short(transfer.payment), transfer.expiration.bigEndianBytes, transfer.token.bytes,
                transfer.recipient.bytes, transfer.target.bytes, transfer.initiator.bytes, transfer.secrethash.bytes,
                transfer.amount.bigEndianBytes, metadata.bytes))
    }

    package static func additionalHash(message: UInt64, unlocking payment: UInt64, secret: Hash32) -> Hash32 {
        keccak256(joined([4], short(message), short(payment), secret.bytes))
    }

    package static func additionalHash(message: UInt64, expiring secrethash: Hash32, recipient: Address) -> Hash32 {
        keccak256(joined([13], short(message), recipient.bytes, secrethash.bytes))
    }

    /// Raiden has no transfer without a lock, and does not use this command number.
    static func additionalHash(message: UInt64, directPayment payment: UInt64) -> Hash32 {
        keccak256(joined([5], short(message), short(payment)))
    }

    // MARK: Signatures

    /// EIP-191, as `personal_sign` computes it.
    package static func digest(of message: Bytes) -> Hash32 {
        keccak256(Bytes("\u{19}Ethereum Signed Message:\n\(message.count)".utf8) + message)
    }

    package static func sign(_ message: Bytes, with key: AccountKey) -> Bytes {
        let signature = key.sign(digest(of: message))
        return joined(signature.r.bigEndianBytes, signature.s.bigEndianBytes, [signature.yParity ? 28 : 27])
    }

    package static func signer(of message: Bytes, signature: Bytes) -> Address? {
        AccountSignature(packed: signature, evenV: 27).flatMap { recoverAddress($0, digest: digest(of: message)) }
    }

    private static func word(_ number: UInt64) -> Bytes { UInt256(number).bigEndianBytes }
    private static func short(_ number: UInt64) -> Bytes { Bytes(word(number).suffix(8)) }

    private static func joined(_ parts: Bytes...) -> Bytes {
        var bytes = Bytes()
        bytes.reserveCapacity(parts.reduce(0) { $0 + $1.count })
        for part in parts { bytes += part }
        return bytes
    }
}

/// 224 bits of the hash of the two participants, and the number of the channel among those that they have had.
///
/// A channel that a rollback has removed gets the same identifier when it is opened again, so its balance proofs stay
/// valid. No other pair can get it.
package struct ChannelID: Hashable, Comparable, Sendable {
    package let hash: Hash32

    private static let sequenceMask: UInt64 = 0xffff_ffff

    package init(_ number: UInt256) { hash = number.hash }

    package init(between one: Address, and other: Address, sequence: UInt64) {
        let pair = keccak256(min(one, other).bytes + max(one, other).bytes)
        hash = Hash32(pair.word0, pair.word1, pair.word2, pair.word3 & ~Self.sequenceMask | sequence)
    }

    /// Starts at 1.
    package var sequence: UInt64 { hash.word3 & Self.sequenceMask }
    package var number: UInt256 { UInt256(hash) }

    package static func < (left: ChannelID, right: ChannelID) -> Bool { left.hash < right.hash }
}

extension ChannelID: RLPCodable {
    package func encode(into encoder: inout RLPEncoder) { encoder.append(hash) }

    package init(from decoder: inout RLPDecoder) throws(RLPError) { hash = try decoder.hash() }
}
