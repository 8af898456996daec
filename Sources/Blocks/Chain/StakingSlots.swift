import Crypto
public import Primitives

/// How the contracts of an economy keep stakes, in the genesis and later.
public enum StakingSlots {
    /// All that is at stake, in peb.
    public static let total: UInt256 = 0
    /// That times the blocks for which it was there, in the epoch that `totalSince` belongs to.
    public static let totalWeight: UInt256 = 1
    /// The block through which that was reckoned.
    public static let totalSince: UInt256 = 2
    /// How many withdrawals were approved.
    public static let approvals: UInt256 = 3

    /// What is kept of a stake, one slot each.
    public enum Field: UInt64, CaseIterable, Sendable {
        /// Peb that are there, and that wait to be withdrawn.
        case staked, unstaking
        /// As `totalWeight` and `totalSince`.
        case weight, since
        /// Peb that it has brought.
        case earned
        /// How often it was lost, and the block in which it was lost last.
        case losses, lostAt
    }

    /// What `owner` has deposited for `node`; for no node where that is zero.
    public static func slot(_ field: Field, of node: Address, _ owner: Address) -> UInt256 {
        UInt256(keccak256([3] + node.bytes + owner.bytes)) &+ UInt256(field.rawValue)
    }

    /// The contracts of an economy as they stand in a genesis: each member has the minimum at stake.
    static func accounts(of council: Council, under rules: EconomyRules) -> [GenesisAccount] {
        let stake = rules.minimumStake.klay
        let all = stake * UInt256(UInt64(council.members.count))
        var storage = [GenesisAccount.StorageSlot(slot: total, value: all)]
        for member in council.members {
            storage.append(.init(slot: slot(.staked, of: member.address, member.rewardAddress), value: stake))
        }
        let code = SystemAddress.nativeCode
        return [
            GenesisAccount(address: SystemAddress.staking, nonce: 1, balance: all, code: code, storage: storage),
            GenesisAccount(address: SystemAddress.rangers, nonce: 1, code: code),
            GenesisAccount(address: SystemAddress.contributions, nonce: 1, code: code),
            GenesisAccount(address: SystemAddress.rewards, nonce: 1, code: code),
        ]
    }
}

/// How the contract that divides rewards keeps account of all KLAY, on chains with an economy.
public enum SupplySlots {
    /// What the genesis gave out, in peb.
    public static let genesis: UInt256 = 0
    /// What blocks have made since.
    public static let minted: UInt256 = 1
    /// What was burnt since: fees, penalties, and what contracts have destroyed with themselves.
    public static let burnt: UInt256 = 2

    /// Writes down what `accounts` have.
    static func note(_ accounts: inout [GenesisAccount]) throws(GenesisError) {
        var sum = UInt256.zero
        for account in accounts {
            let (next, overflow) = sum.addingReportingOverflow(account.balance)
            guard !overflow, next <= supplyMax else { throw .economy(.supplyTooLarge) }
            sum = next
        }
        guard let place = accounts.firstIndex(where: { $0.address == SystemAddress.rewards }) else { return }
        accounts[place].storage = sum.isZero ? [] : [GenesisAccount.StorageSlot(slot: genesis, value: sum)]
    }

    /// A chain with an economy begins with less than this, so that shares of it can be reckoned in 256 bits.
    public static let supplyMax = UInt256(1) << 120
}

extension UInt64 {
    /// So many KLAY in peb.
    public var klay: UInt256 { UInt256(self) * 1_000_000_000_000_000_000 }
}
