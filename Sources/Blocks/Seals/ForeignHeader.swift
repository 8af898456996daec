import Crypto
public import EthereumChain
public import Primitives

/// A header whose seals can be read, with the block's hash as its network has it.
public struct ForeignHeader: Sendable {
    public let header: EthereumHeader
    public let format: SealFormat
    public let extra: SealedExtra
    public let hash: Hash32

    /// - Throws: Where the extra data is not of `format`.
    public init(_ header: EthereumHeader, in format: SealFormat) throws(RLPError) {
        self.init(header, in: format, try SealedExtra(header.extraData, in: format))
    }

    init(_ header: EthereumHeader, in format: SealFormat, _ extra: SealedExtra) {
        (self.header, self.format, self.extra) = (header, format, extra)
        // Nobody sealed the genesis, so nothing is left out of its hash.
        hash = header.number == 0 ? header.hash : Self.hash(header, with: extra.hashed)
    }

    /// The encoding that `hash` is the hash of.
    public var hashedEncoding: Bytes {
        Self.encoding(header, with: header.number == 0 ? header.extraData : extra.hashed)
    }

    private static func hash(_ header: EthereumHeader, with extraData: Bytes) -> Hash32 {
        keccak256(encoding(header, with: extraData))
    }

    private static func encoding(_ header: EthereumHeader, with extraData: Bytes) -> Bytes {
        var header = header
        header.extraData = extraData
        return header.rlp
    }

    /// What each seal is a signature of.
    public var sealedDigest: Hash32 {
        format == .istanbul
            ? keccak256(hash.bytes + [Self.istanbulCommit]) : Self.hash(header, with: extra.signed)
    }

    /// The number of the commit message in Istanbul, which is signed with the hash.
    private static let istanbulCommit: UInt8 = 2

    /// Who made each seal, in their order; nil for a signature that is none. A recovery of 49 µs each.
    public var signers: [Address?] {
        let digest = sealedDigest
        return extra.seals.map { Self.signer($0, of: digest) }
    }

    /// Who proposed the block; nil where the signature that should tell is none.
    public var proposer: Address? {
        switch format {
        case .qbft, .ibft2: header.beneficiary
        case .istanbul:
            extra.proposerSeal.flatMap { Self.signer($0, of: keccak256(Self.hash(header, with: extra.signed).bytes)) }
        case .clique: signers.first ?? nil
        }
    }

    /// What the proposer wishes of the council: in the extra data, or in the fields of miner and nonce.
    public var vote: ValidatorVote? {
        switch format {
        case .qbft, .ibft2: extra.vote
        case .istanbul, .clique:
            header.beneficiary == .zero
                ? nil : ValidatorVote(on: header.beneficiary, isForJoining: header.nonce == .max)
        }
    }

    /// - Parameter signature: r, s and v, which is 0 or 1, in older clients 27 or 28.
    private static func signer(_ signature: Bytes, of digest: Hash32) -> Address? {
        guard signature.count == SealedExtra.signatureBytes, let v = signature.last, [0, 1, 27, 28].contains(v) else {
            return nil
        }
        return recoverAddress(
            AccountSignature(
                r: UInt256(bigEndian: signature[..<32]), s: UInt256(bigEndian: signature[32..<64]),
                yParity: v == 1 || v == 28),
            digest: digest)
    }
}
