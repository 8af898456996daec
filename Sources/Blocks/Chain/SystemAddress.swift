public import Primitives

/// The addresses that mean something to the chain itself.
///
/// Native contracts, those written in Swift, stand from 0x…0400 to 0x…04ff.
public enum SystemAddress {
    /// Who calls when it is the chain itself (EIP-4788, EIP-2935). Nobody has its key.
    public static let caller = Address(
        word0: 0xffff_ffff_ffff_ffff, word1: 0xffff_ffff_ffff_ffff, word2: 0xffff_fffe)

    /// Keeps the hashes of the latest blocks (EIP-2935); bytecode.
    public static let history = Address(
        word0: 0x0000_f908_27f1_c53a, word1: 0x10cb_7a02_335b_1753, word2: 0x2000_2935)

    /// Keeps the parent beacon block roots (EIP-4788); bytecode.
    public static let beaconRoots = Address(
        word0: 0x000f_3df6_d732_807e, word1: 0xf131_9fb7_b8bb_8522, word2: 0xd0be_ac02)

    /// Where members of the council vote on who comes and who goes, on chains with such votes; native. Klaytn keeps its
    /// address book there.
    public static let council = native(0)

    /// Divides the reward of each block; native.
    public static let rewards = native(1)

    /// Changes time and state as it is told, on chains for development; native.
    public static let development = native(2)

    /// Keeps what members have at stake, and what others have deposited, on chains with an economy; native.
    public static let staking = native(3)

    /// Where rangers register, claim what they have found, and show that they watch; native.
    public static let rangers = native(4)

    /// Pays those who bring the chain users and services, blocks and eyes; native.
    public static let contributions = native(5)

    /// Keeps what chains below this one have committed to, and judges them; native.
    public static let chainRegistry = native(6)

    /// Carries calls and value to the chains above and below this one, and from them; native.
    public static let mailbox = native(7)

    /// Keeps the keys of accounts that have changed theirs, on chains with Klaytn's transactions; native.
    public static let accountKeys = native(8)

    /// Judges claims about computations that no block could hold; native.
    public static let court = native(9)

    /// On a shard: its directory, and calls to other shards. On their root: the escrow and the orders to move. Native.
    public static let shards = native(10)

    /// Klaytn's precompiled contracts, on the same chains.
    public static let vmLog = low(0x3fd), feePayer = low(0x3fe), validateSender = low(0x3ff)

    /// What Klaytn keeps for precompiled contracts, Ethereum's among them.
    public static let precompiles: ClosedRange<Address> = low(1)...validateSender

    /// Where native contracts stand, Klaytn's precompiled ones included.
    public static let nativeRange: ClosedRange<Address> = vmLog...native(0xff)
    /// The precompiled and the native contracts.
    public static let builtIn: ClosedRange<Address> = precompiles.lowerBound...nativeRange.upperBound

    /// The native contracts of every chain, in ascending order of address.
    public static let natives = [rewards]

    /// The code of each native contract in the state. Without code, `extcodesize` would be 0, and callers compiled by
    /// solc refuse to call where that is so. It is never run; the opcode INVALID would halt it.
    public static let nativeCode: Bytes = [0xfe]

    private static func native(_ position: UInt8) -> Address { low(0x0400 + UInt32(position)) }

    private static func low(_ number: UInt32) -> Address { Address(word0: 0, word1: 0, word2: number) }
}
