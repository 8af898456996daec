import Chain
import Crypto
import EVM
import Primitives
import Validation

/// Klaytn's precompiled contracts (klaytn.md). Unlike Ethereum's they see the transaction and the state.
enum KlaytnPrecompile: NativeContract, CaseIterable {
    /// Has the node log its input.
    case vmLog
    /// Who pays for the transaction, in 20 bytes.
    case feePayer
    /// Of an address, a hash and signatures: one byte that says whether they speak for the account.
    case validateSender

    var address: Address {
        switch self {
        case .vmLog: SystemAddress.vmLog
        case .feePayer: SystemAddress.feePayer
        case .validateSender: SystemAddress.validateSender
        }
    }

    /// What stands before the signatures.
    private static let subjectBytes = 20 + 32

    var readsInput: Bool { self != .feePayer }

    func price(ofInput byteCount: Int) -> Gas {
        switch self {
        case .vmLog: 100 + 20 * Gas(byteCount)
        case .feePayer: 300
        case .validateSender: 5_000 * Gas(byteCount / AccountSignature.packedBytes)
        }
    }

    func run<State: StateReader>(
        _ call: NativeCall, in journal: inout Journal<State>, gas: inout GasMeter
    ) throws(NativeFailure<State.Failure>) -> Bytes {
        switch self {
        case .vmLog:
            journal.remark(ContractRemark(of: call.caller, call.input))
            return []
        case .feePayer: return (call.environment.feePayer ?? call.environment.origin).bytes
        case .validateSender:
            guard let signers = Self.signers(in: call.input) else { return [0] }
            let account = Address(call.input[..<20])
            do throws(State.Failure) {
                return [try journal.key(of: account).key.accepts(signers, of: account, as: .transaction) ? 1 : 0]
            } catch {
                throw .unreadable(error)
            }
        }
    }

    /// Nil unless the input has whole signatures, each by some key.
    private static func signers(in input: Bytes) -> [AccountSigner]? {
        let size = AccountSignature.packedBytes
        let (count, rest) = (input.count - subjectBytes).quotientAndRemainder(dividingBy: size)
        guard rest == 0, (1...KlaytnKey.keysMax).contains(count) else { return nil }
        let digest = Hash32(input[20..<subjectBytes])
        let signers = stride(from: subjectBytes, to: input.count, by: size).compactMap { start in
            AccountSignature(packed: Bytes(input[start..<start + size]), evenV: 0).flatMap {
                AccountSigner($0, digest: digest)
            }
        }
        return signers.count == count ? signers : nil
    }
}
