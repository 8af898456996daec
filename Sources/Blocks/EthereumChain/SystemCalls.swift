public import EVM
public import Primitives
import Validation

/// The calls that every block makes by itself, before and after its transactions.
public enum SystemCalls {
    /// Who makes them (EIP-4788).
    static let caller = Address(word0: 0xffff_ffff_ffff_ffff, word1: 0xffff_ffff_ffff_ffff, word2: 0xffff_fffe)
    /// What each may spend; it does not count towards the block's gas (EIP-4788).
    static let gas: Gas = 30_000_000

    /// Keeps the roots of beacon blocks (EIP-4788).
    static let beaconRoots = Address(
        word0: 0x000f_3df6_d732_807e, word1: 0xf131_9fb7_b8bb_8522, word2: 0xd0be_ac02)
    /// Keeps the hashes of blocks (EIP-2935).
    static let blockHashes = Address(
        word0: 0x0000_f908_27f1_c53a, word1: 0x10cb_7a02_335b_1753, word2: 0x2000_2935)
    /// Collects withdrawal requests (EIP-7002).
    public static let withdrawals = Address(
        word0: 0x0000_0961_ef48_0eb5, word1: 0x5e80_d19a_d835_79a6, word2: 0x4c00_7002)
    /// Collects requests to merge validators (EIP-7251).
    public static let consolidations = Address(
        word0: 0x0000_bbdd_c7ce_4886, word1: 0x42fb_579f_8b00_f3a5, word2: 0x9000_7251)
    /// Collect the deposits and the exits of builders (EIP-8282).
    public static let builderDeposits: Address = Address(
        word0: 0x0000_bff4_6984_e372, word1: 0x5691_fa54_0a8c_7589, word2: 0x300d_8282)
    public static let builderExits: Address = Address(
        word0: 0x0000_64d6_7850_5ad4, word1: 0x8f8c_cb09_3bc6_5613, word2: 0x800e_8282)
}

/// Which of those calls a chain makes, once its fork has them.
public struct SystemCallRules: Hashable, Sendable {
    /// The calls before the transactions (EIP-4788, EIP-2935).
    public var recordsHistory = true
    /// Deposits and the calls after the transactions (EIP-7685).
    public var collectsRequests = true
    public var withdrawals = SystemCalls.withdrawals
    public var consolidations = SystemCalls.consolidations

    public init() {}

    /// The contracts that are asked for requests at the end of a block, by ascending type.
    public func requestContracts(at fork: Fork) -> [(type: UInt8, address: Address)] {
        let prague: [(type: UInt8, address: Address)] = [
            (ExecutionRequests.withdrawalType, withdrawals), (ExecutionRequests.consolidationType, consolidations),
        ]
        guard fork >= .amsterdam else { return prague }
        return prague + [
            (ExecutionRequests.builderDepositType, SystemCalls.builderDeposits),
            (ExecutionRequests.builderExitType, SystemCalls.builderExits),
        ]
    }
}

/// How a system call ended.
enum SystemCallOutcome {
    /// There is no contract, so nothing was called.
    case absent
    case returned(Bytes)
    case failed
}

extension Journal {
    /// Calls the contract at `target` on behalf of the block, as a transaction of its own.
    mutating func callFromSystem(
        _ target: Address, _ input: Bytes, in block: BlockEnvironment, on machine: Machine,
        recording record: (TransactionEffects) -> Void = { _ in }
    ) throws(State.Failure) -> SystemCallOutcome {
        // A missing contract is in the access list too.
        guard try account(target)?.hasCode == true else {
            record(closeTransaction())
            return .absent
        }
        var message = CallMessage(caller: SystemCalls.caller, target: .call(target), input: input, gas: SystemCalls.gas)
        prepare(systemCall: &message, in: block)
        let environment = Environment(block: block, origin: SystemCalls.caller, gasPrice: block.baseFeePerGas)
        let outcome = try run(message, in: environment, on: machine)
        record(closeTransaction())
        return outcome.succeeded ? .returned(machine.output) : .failed
    }
}
