import Crypto
public import Primitives

/// ECRECOVER on a chain where a cheat code has assigned signatures to accounts.
///
/// The assignments are in the storage of the precompiled contract's account, so every node agrees on them. The first one
/// gives that account a nonce. Until then the usual contract runs, and no storage is read.
public struct ImpersonatedSignatures: NativeContract {
    public static let address: Address = Precompile.ecrecover.address
    /// The length of r, s and v.
    public static let signatureBytes: Int = 65
    private static let gas: Gas = 3_000

    /// The slot with the account to which a signature is assigned.
    public static func slot(of signature: Bytes) -> UInt256 { UInt256(keccak256(signature)) }

    public func price(ofInput byteCount: Int) -> Gas { Self.gas }

    public func run<State: StateReader>(
        _ call: NativeCall, in journal: inout Journal<State>, gas: inout GasMeter
    ) throws(NativeFailure<State.Failure>) -> Bytes {
        // The digest, v, r and s are one word each.
        let input: Bytes = Bytes(call.input.prefix(128)) + Bytes(repeating: 0, count: max(0, 128 - call.input.count))
        let assigned: Address?
        do { assigned = try journal.impersonatedSigner(of: Bytes(input[64...]) + [input[63]]) } catch {
            throw .unreadable(error)
        }
        if let assigned { return UInt256(assigned).bigEndianBytes }
        return unsafe input.withUnsafeBytes { unsafe recoveredSigner(PrecompileInput($0)) }
    }
}

extension Journal {
    /// The account to which a cheat code has assigned this r, s and v, if any.
    public mutating func impersonatedSigner(of signature: Bytes) throws(State.Failure) -> Address? {
        guard try account(ImpersonatedSignatures.address)?.nonce ?? 0 > 0 else { return nil }
        let word: UInt256 = try storage(ImpersonatedSignatures.address, ImpersonatedSignatures.slot(of: signature))
        return word.isZero ? nil : Address(lastBytesOf: word.hash)
    }
}
