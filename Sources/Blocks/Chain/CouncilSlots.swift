import Crypto
public import Primitives

/// How the contract of the council keeps its members, in the genesis and later.
public enum CouncilSlots {
    /// How many members there are.
    public static let count: UInt256 = 0
    /// The first height whose header tells of a change by votes, or an earlier one; zero where none is ahead.
    public static let change: UInt256 = 1

    /// What is kept of a member, one slot each.
    public enum Field: UInt64, CaseIterable, Sendable {
        /// The node's public key.
        case x, y
        case rewardAddress
        /// Who votes for the member; zero where it is the reward address.
        case voter
    }

    /// - Parameter position: Below the count.
    public static func slot(_ field: Field, ofMember position: UInt64) -> UInt256 {
        UInt256(firstMember + position * UInt64(Field.allCases.count) + field.rawValue)
    }

    private static let firstMember: UInt64 = 256

    /// The contract as it stands in a genesis with this council.
    ///
    /// - Parameter keepsHistory: Whether it remembers the hash of each council (`CouncilTerms`).
    static func account(of council: Council, keepsHistory: Bool, gas: GasTerms) -> GenesisAccount {
        var storage = [GenesisAccount.StorageSlot(slot: count, value: UInt256(UInt64(council.members.count)))]
        if keepsHistory {
            storage.append(.init(slot: CouncilTerms.countSlot, value: 1))
            storage.append(.init(slot: CouncilTerms.hashSlot(ofTerm: 0), value: UInt256(council.hash)))
        }
        // The initial bounds are stored like the result of a vote, so that votes replace them.
        for case (let parameter, let fee?) in [
            (ChainParameter.baseFeeMin, gas.baseFeeMin), (.baseFeeMax, gas.baseFeeMax),
        ] {
            let terms: ParameterTerms = .init(of: parameter)
            storage += [.init(slot: terms.countSlot, value: 1), .init(slot: terms.wordSlot(ofTerm: 0), value: fee)]
        }
        for (position, member) in council.members.enumerated() {
            let fields: [(Field, UInt256)] = [
                (.x, UInt256(member.publicKey.x)), (.y, UInt256(member.publicKey.y)),
                (.rewardAddress, UInt256(member.rewardAddress)),
            ]
            for (field, value) in fields {
                storage.append(.init(slot: slot(field, ofMember: UInt64(position)), value: value))
            }
        }
        return GenesisAccount(
            address: SystemAddress.council, nonce: 1, code: SystemAddress.nativeCode, storage: storage)
    }
}
