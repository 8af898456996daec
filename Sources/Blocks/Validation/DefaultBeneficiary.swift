import Chain
import Crypto
package import EVM
package import Primitives

/// Where a mailbox stores who gets the funds of `account` in a forced exit.
package func beneficiarySlot(of account: Address) -> UInt256 {
    UInt256(keccak256(Bytes("beneficiary".utf8) + account.bytes))
}

extension Journal {
    /// A forced exit can prove only that an account has created a contract directly. The others need a record of the
    /// `sender` that had them created, unless they have named a beneficiary themselves.
    package mutating func nameBeneficiary(_ sender: Address, ofContractsSince checkpoint: Checkpoint) throws(State
        .Failure)
    {
        let activity: AccountActivity = activity(since: checkpoint)
        for (contract, creator) in zip(activity.created, activity.creators) where creator != sender {
            let slot: UInt256 = beneficiarySlot(of: contract)
            if try storage(SystemAddress.mailbox, slot).isZero {
                try setStorage(SystemAddress.mailbox, slot, to: UInt256(sender))
            }
        }
    }
}
