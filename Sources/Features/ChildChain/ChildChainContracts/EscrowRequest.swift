import Chain
import Crypto
import NativeCalls
package import Primitives

/// Where an escrow, such as contracts/TokenBridge.vy, records for whom it has sent a message.
///
/// The record only decides who gets the value of the escrow's own message, so a false one harms nobody else.
package enum EscrowRequest {
    /// The mapping from the number of a message to its request.
    private static let requestsSlot: UInt256 = 7

    /// The slot of the first field of a request. The fields are its token type, sender, token, value or id, and whether
    /// it has failed.
    package static func slot(number: UInt64) -> UInt256 {
        UInt256(keccak256(requestsSlot.hash.bytes + UInt256(number).hash.bytes))
    }

    /// The slot of the sender of the request that `message` carries, or that it refunds.
    package static func senderSlot(of message: Letter, number: UInt64) -> UInt256 {
        slot(number: message.answers == 0 ? number : message.answers) &+ 1
    }

    /// The bridge of a reward token is in the child's genesis, where no constructor names its beneficiary.
    package static func isEscrow(_ contract: Address, naming beneficiary: UInt256, parent: UInt64, child: UInt64)
        -> Bool
    {
        beneficiary == UInt256(SystemAddress.mailbox)
            || contract == RewardContracts(parent: parent, child: child).bridge
    }
}
