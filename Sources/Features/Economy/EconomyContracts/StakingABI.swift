public import ABI
public import Primitives

/// The functions of the Staking contract at `SystemAddress.staking`.
public enum StakingABI {
    public static let delegate = ABIMethod<Address, Void>.payable("delegate", "node")
    public static let approveStakingWithdrawal = ABIMethod<(Address, Address, UInt256), UInt256>.nonpayable(
        "approveStakingWithdrawal", "node", "to", "value", returns: "id")
    public static let cancelApprovedStakingWithdrawal = ABIMethod<UInt256, Void>.nonpayable(
        "cancelApprovedStakingWithdrawal", "id")
    public static let withdrawApprovedStaking = ABIMethod<UInt256, Void>.nonpayable("withdrawApprovedStaking", "id")
    public static let collect = ABIMethod<Address, UInt256>.nonpayable("collect", "node", returns: "value")
    public static let staking = ABIMethod<(Address, Address), UInt256>.view("staking", "node", "owner", returns: "peb")
    public static let unstaking = ABIMethod<(Address, Address), UInt256>.view(
        "unstaking", "node", "owner", returns: "peb")
    public static let seizable = ABIMethod<(Address, Address, UInt64), UInt256>.view(
        "seizable", "node", "owner", "height", returns: "peb")
    public static let earned = ABIMethod<(Address, Address), UInt256>.view("earned", "node", "owner", returns: "peb")
    public static let totalStaking = ABIMethod<Void, UInt256>.view("totalStaking", returns: "peb")
    public static let minimumStake = ABIMethod<Void, UInt256>.view("minimumStake", returns: "peb")
    public static let getApprovedStakingWithdrawalInfo = ABIMethod<UInt256, (Address, UInt256, UInt256, UInt64)>.view(
        "getApprovedStakingWithdrawalInfo", "id", returns: "to", "value", "withdrawableFrom", "state")
}
