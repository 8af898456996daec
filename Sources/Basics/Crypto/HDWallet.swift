public import Primitives

/// The accounts of a mnemonic: BIP-39 for the seed, BIP-32 for the tree, by default at the path m/44'/60'/0'/0/i.
///
/// Meant for the development accounts that tools know by heart. Words are taken as they are: no word list is
/// checked, and text outside ASCII must already be in Unicode form NFKD.
public struct HDWallet: Sendable {
    /// The key at the derivation path, with its public key. Nil if BIP-32 defines none.
    private let parent: (key: ExtendedKey, point: Bytes)?

    public init(_ mnemonic: Secret<String>) { self.init(mnemonic: mnemonic.revealed) }

    /// - Parameter mnemonic: The words, which a `DerivationPath` may follow.
    public init(mnemonic: String, passphrase: String = "") {
        let (words, path): (String, DerivationPath) = DerivationPath.split(mnemonic)
        let seed = pbkdf2SHA512(
            password: Bytes(words.utf8), salt: Bytes("mnemonic".utf8) + Bytes(passphrase.utf8), rounds: 2048)
        var key: ExtendedKey? = ExtendedKey(hmacSHA512(key: Bytes("Bitcoin seed".utf8), seed))
        for step in path.steps { key = key?.child(step) }
        parent = key.flatMap { key in key.point.map { (key, $0) } }
    }

    /// The key with the number `index` below the derivation path.
    ///
    /// - Throws: `.noKeyAtIndex` if `index` is 2^31 or more, or where BIP-32 defines no key.
    public func account(_ index: UInt32) throws(KeyError) -> AccountKey {
        guard index < DerivationPath.hardened, let parent, let key = parent.key.child(index, from: parent.point) else {
            throw .noKeyAtIndex(index)
        }
        return try AccountKey(Hash32(key.secret))
    }
}

/// A secret with its chain code (BIP-32).
private struct ExtendedKey: Sendable {
    let secret: Bytes
    let chainCode: Bytes

    init(_ bytes: Bytes) {
        secret = Bytes(bytes[..<32])
        chainCode = Bytes(bytes[32...])
    }

    private init(secret: Bytes, chainCode: Bytes) {
        self.secret = secret
        self.chainCode = chainCode
    }

    /// The compressed public key. Nil if the secret is out of range.
    var point: Bytes? { Secp256k1.publicKey(of: secret).map(Secp256k1.serializeCompressed) }

    func child(_ step: UInt32) -> ExtendedKey? {
        (step < DerivationPath.hardened ? point : [0] + secret).flatMap { child(step, from: $0) }
    }

    /// - Parameter origin: `point`, unless the step is hardened.
    func child(_ step: UInt32, from origin: Bytes) -> ExtendedKey? {
        let number = [24, 16, 8, 0].map { UInt8(truncatingIfNeeded: step >> $0) }
        let derived = ExtendedKey(hmacSHA512(key: chainCode, origin + number))
        return Secp256k1.add(derived.secret, to: secret).map { ExtendedKey(secret: $0, chainCode: derived.chainCode) }
    }
}
