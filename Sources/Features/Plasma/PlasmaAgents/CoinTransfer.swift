package import Crypto
import OffChain
package import Primitives

/// What a signature is bound to, so that it is worthless on another chain or contract.
package struct PlasmaDomain: Sendable {
    private let prefix: Bytes

    package init(chainID: UInt64, contract: Address) {
        prefix = UInt256(chainID).bigEndianBytes + UInt256(contract).bigEndianBytes
    }

    func digest(coin: CoinID, previous: UInt64, owner: Address) -> Hash32 {
        keccak256(
            prefix + UInt256(coin).bigEndianBytes + UInt256(previous).bigEndianBytes + UInt256(owner).bigEndianBytes)
    }
}

/// Gives a coin to a new owner. Nothing in it is checked: an operator can include any bytes.
package struct CoinTransfer: Hashable, Sendable {
    package let coin: CoinID
    /// The previous block, the new owner, and the signature as r, s and v.
    package let packed: Bytes

    package static let packedBytes = 8 + 20 + AccountSignature.packedBytes

    /// The block that gave the coin to the signer, or 0 for the deposit.
    package var previous: UInt64 { UInt64(keyBytes: packed[...]) }
    package var owner: Address { Address(packed[8..<28]) }
    /// It covers the signature. Otherwise a wrong one could be shown in its place, and the transfer would be skipped.
    var leaf: Hash32 { keccak256(packed) }

    package init(_ coin: CoinID, previous: UInt64, to owner: Address, signedBy key: AccountKey, in domain: PlasmaDomain)
    {
        let signature = key.sign(domain.digest(coin: coin, previous: previous, owner: owner))
        let parts: [Bytes] = [
            previous.keyBytes, owner.bytes, signature.r.bigEndianBytes, signature.s.bigEndianBytes,
            [signature.yParity ? 28 : 27],
        ]
        (self.coin, packed) = (coin, Bytes(parts.joined()))
    }

    init?(_ coin: CoinID, packed: ArraySlice<UInt8>) {
        guard packed.count == Self.packedBytes else { return nil }
        (self.coin, self.packed) = (coin, Bytes(packed))
    }

    /// From the coin and the packed transfer, as a wallet sends them to the operator. Nil for another length.
    package init?(bytes: Bytes) { self.init(UInt64(keyBytes: bytes[...]), packed: bytes.dropFirst(8)) }

    package var bytes: Bytes { coin.keyBytes + packed }

    /// Whether it passes the coin on from this holding.
    package func spends(_ holding: CoinHolding, in domain: PlasmaDomain) -> Bool {
        guard previous == holding.block, owner != .zero,
            let signature = AccountSignature(packed: Bytes(packed[28...]), evenV: 27)
        else { return false }
        let digest = domain.digest(coin: coin, previous: previous, owner: owner)
        return recoverAddress(signature, digest: digest) == holding.owner
    }
}

/// An owner of a coin, and the block that gave it to them. The deposit is block 0.
package struct CoinHolding: Hashable, Sendable {
    package var owner: Address
    package var block: UInt64

    package init(_ owner: Address, since block: UInt64) { (self.owner, self.block) = (owner, block) }
}

/// What one block says about one coin: the byte 0, or the byte 1 and a transfer; and then the proof.
package struct CoinEntry: Sendable {
    package let transfer: CoinTransfer?
    package let bytes: Bytes

    init(_ transfer: CoinTransfer?, _ proof: SparseProof) {
        (self.transfer, bytes) = (transfer, (transfer.map { [1] + $0.packed } ?? [0]) + proof.bytes)
    }

    /// For an entry that was verified before it was stored.
    init(trusting bytes: Bytes, of coin: CoinID) {
        self.bytes = bytes
        transfer =
            bytes.first == 1 ? CoinTransfer(coin, packed: bytes.dropFirst().prefix(CoinTransfer.packedBytes)) : nil
    }

    package init(verifying bytes: Bytes, of coin: CoinID, root: Hash32) throws(ProofDefect) {
        self.init(trusting: bytes, of: coin)
        guard let kind = bytes.first else { throw .cutShort }
        guard kind <= 1 else { throw .unknownKind }
        try SparseProof(decoding: bytes.dropFirst(1 + Int(kind) * CoinTransfer.packedBytes))
            .verify(transfer?.leaf ?? SparseHash.empty[0], of: coin, root: root)
    }
}

extension CoinID {
    /// 0x and 16 hex digits.
    package var coinText: String { keyBytes.hex }
}
