import Chain
import Crypto
import EVM
import NativeCalls
import Primitives

/// What a contract knows of another chain: enough to check who has sealed a header of it.
struct LightClient {
    let chainID: UInt64
    /// What votes are signed for there.
    let identity: Hash32
    /// The hash of the council that seals the next header.
    let council: Hash32
    let committeeSizeMax: Int
    let scheme: any SignatureScheme

    /// A seal of a header. Checking one takes as long as work for 36,000 gas elsewhere, so blocks full of headers are slow:
    /// less so than those full of point evaluations, the slowest that Ethereum's prices allow.
    static let sealGas: Gas = 2_900

    /// Reverts unless a quorum of the council has sealed the header.
    func check<State: StateReader>(
        _ encoded: Bytes, by council: Bytes, _ call: inout SystemCall<State>
    ) throws(NativeFailure<State.Failure>) -> CertifiedHeader {
        try call.charge(SystemGas.hashing(encoded.count + council.count))
        guard let sealed = try? CertifiedHeader(rlp: encoded) else { throw call.reverted("this is no sealed header") }
        guard let council = try? Council(rlp: council), council.hash == self.council else {
            throw call.reverted(
                "this is not the council that seals chain \(chainID) by now: show first the block that has changed it")
        }
        try call.charge(Gas(sealed.certificate.seals.count) * Self.sealGas)
        let committee = council.committee(
            at: sealed.header.number, parent: sealed.header.parentHash, sizeMax: committeeSizeMax)
        do throws(CertificateError) {
            try sealed.verifySeals(
                committee: committee, chain: ChainIdentity(chainID: chainID, genesis: identity), scheme: scheme)
        } catch {
            throw call.reverted("the seals do not hold: \(error)")
        }
        return sealed
    }
}

extension SystemCall {
    /// The extension of a block, if `encoded` is that.
    mutating func blockExtension(_ encoded: Bytes, of header: Header) throws(Failure) -> BlockExtension {
        try charge(SystemGas.hashing(encoded.count))
        guard let found = try? BlockExtension(rlp: encoded), header.extraData == found.hash.bytes else {
            throw reverted("this is not the extension of block \(header.number)")
        }
        return found
    }
}
