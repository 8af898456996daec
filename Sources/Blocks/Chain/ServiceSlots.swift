import Crypto
public import Primitives

/// How the chain counts what its services bring, in the storage of the contract that pays for it.
public enum ServiceSlots {
    /// Which of the registered services a contract is, counted from 1; zero where it is none.
    public static func place(of contract: Address) -> UInt256 { slot(1, contract.bytes) }

    /// The place of a contract that is not registered, but whose use is measured because it is or was a partner.
    package static let unlistedPlace: UInt256 = .max

    /// The account that the service's registration has named.
    package static func payee(of contract: Address) -> UInt256 { slot(23, contract.bytes) }

    /// In one epoch: its number and how many accounts have used the service, and what they have paid for gas.
    public static func users(of contract: Address) -> UInt256 { slot(2, contract.bytes) }
    public static func fees(of contract: Address) -> UInt256 { slot(2, contract.bytes) &+ 1 }

    /// One more than the epoch in which `user` was last counted as a user of the service.
    public static func visit(to contract: Address, by user: Address) -> UInt256 {
        slot(3, contract.bytes + user.bytes)
    }

    /// An epoch and a number of users in one word.
    public static func tally(_ epoch: UInt64, users: UInt64) -> UInt256 { UInt256(epoch) << 64 | UInt256(users) }
    public static func epoch(in tally: UInt256) -> UInt64 { (tally >> 64).asUInt64 ?? 0 }
    public static func users(in tally: UInt256) -> UInt64 { (tally & UInt256(UInt64.max)).asUInt64 ?? 0 }

    private static func slot(_ kind: UInt8, _ subject: Bytes) -> UInt256 { UInt256(keccak256([kind] + subject)) }
}
