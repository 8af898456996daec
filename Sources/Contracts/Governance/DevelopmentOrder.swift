import ABI
public import Chain
public import Primitives

/// What a chain for development is told to do, as a call of its contract at `SystemAddress.development`.
public enum DevelopmentOrder: Hashable, Sendable {
    case setBalance(Address, UInt256)
    case addBalance(Address, UInt256)
    case setNonce(Address, UInt64)
    case setCode(Address, Bytes)
    case setStorage(Address, slot: UInt256, value: UInt256)
    case increaseTime(seconds: UInt64)
    case setNextTimestamp(seconds: UInt64)
    case mine(blocks: UInt64, secondsBetween: UInt64)
    case setRhythm(ChainClock.Rhythm)

    /// Where the contract keeps `ChainClock.aheadMilliseconds`.
    public static let aheadSlot: UInt256 = 0
    /// Where it keeps `ChainClock.blocksDue`.
    public static let blocksDueSlot: UInt256 = 2
    /// Where it keeps `ChainClock.Rhythm.number`.
    public static let rhythmSlot: UInt256 = Override.miningModeSlot

    /// The input of the call.
    public var data: Bytes {
        switch self {
        case .setBalance(let address, let peb): DevelopmentABI.setBalance.data((address, peb))
        case .addBalance(let address, let peb): DevelopmentABI.addBalance.data((address, peb))
        case .setNonce(let address, let nonce): DevelopmentABI.setNonce.data((address, nonce))
        case .setCode(let address, let code): DevelopmentABI.setCode.data((address, code))
        case .setStorage(let address, let slot, let value): DevelopmentABI.setStorageAt.data((address, slot, value))
        case .increaseTime(let seconds): DevelopmentABI.increaseTime.data(seconds)
        case .setNextTimestamp(let seconds): DevelopmentABI.setNextTimestamp.data(seconds)
        case .mine(let blocks, let seconds): DevelopmentABI.mine.data((blocks, seconds))
        case .setRhythm(let rhythm): DevelopmentABI.setRhythm.data(rhythm.number)
        }
    }
}
