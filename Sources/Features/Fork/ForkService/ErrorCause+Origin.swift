import ChainClient
import Primitives
import ToolProfiles

extension ErrorCause {
    /// Why the origin has refused a call at a block before the fork. Another program's error has only its text.
    init?(origin refusal: RPCRefusal) {
        guard refusal.code == -32_000 else { return nil }
        let phrases: KeyValuePairs<String, (UInt256, UInt256) -> ErrorCause?> = [
            "insufficient funds for gas": { .insufficientFunds(balance: $0, cost: $1) },
            "insufficient funds for transfer": { _, _ in .valueAboveBalance },
            "max fee per gas less than block base fee": { .feeCapBelowBaseFee(baseFee: $1, feeCap: $0) },
            "max priority fee per gas higher": { .tipAboveFeeCap(tip: $0, feeCap: $1) },
            "max initcode size exceeded": { _, _ in .initCodeTooLarge },
            "intrinsic gas too low": { .intrinsicGas(required: $1.asUInt64 ?? .max, limit: $0.asUInt64 ?? .max) },
            "gas required exceeds allowance": { gas, _ in gas.asUInt64.map { .gasAboveAllowance($0) } },
            "out of gas": { _, _ in .outOfGas },
            "invalid opcode: INVALID": { _, _ in .invalidOpcode },
            "invalid opcode": { _, _ in .undefinedOpcode },
            "invalid jump destination": { _, _ in .invalidJump },
            "stack underflow": { _, _ in .stackUnderflow },
            "max code size exceeded": { _, _ in .codeTooLarge },
        ]
        for (phrase, make) in phrases {
            guard let found = refusal.message.firstRange(of: phrase) else { continue }
            // The numbers only appear in the tool's message, and some origins leave them out.
            let numbers: [UInt256] =
                refusal.message[found.upperBound...].split { !$0.isLetter && !$0.isNumber }
                .compactMap { try? UInt256(decimal: String($0)) } + [0, 0]
            guard let cause = make(numbers[0], numbers[1]) else { return nil }
            self = cause
            return
        }
        return nil
    }
}
