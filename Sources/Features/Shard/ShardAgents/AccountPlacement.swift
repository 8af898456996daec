import Chain
package import Primitives

/// Where each account lives after each block of the router.
package struct AccountPlacement: Sendable {
    enum Change {
        case created(Address, owner: Address)
        /// The owner comes first.
        case departed([Address], to: UInt8)
        case arrived([Address])
    }

    package struct Move: Sendable {
        package var owner: Address
        package var contracts: Int
        package var from: UInt8
        package var to: UInt8
        package var departedAt: Height
        package var arrivedAt: Height?

        package static let blank: Move = .init(owner: .zero, contracts: 0, from: 0, to: 0, departedAt: 0)
    }

    private struct Stay {
        let shard: UInt8
        let since: Height
        /// The account has left `shard`, and has not arrived.
        var isInTransit: Bool = false
    }

    /// The latest ones, oldest first.
    package private(set) var moves: [Move] = []
    private let rules: ShardRules
    private var stays: [Address: [Stay]] = [:]
    private var owners: [Address: Address] = [:]
    /// For each contract, the blocks in which it existed while its creation was not listed yet.
    private var hidden: [Address: Range<Height>] = [:]

    private static let movesMax: Int = 200

    init(_ rules: ShardRules) { self.rules = rules }

    /// Nil unless a contract was created at this address.
    package func owner(ofContract address: Address) -> Address? { owners[address] }

    /// While the account is in transit, the shard that it has left.
    package func home(of account: Address) -> (shard: UInt8, isInTransit: Bool) {
        stays[account]?.last.map { ($0.shard, $0.isInTransit) } ?? (rules.defaultHome(of: account), false)
    }

    /// Where to read the state that the account had after block `height`. Nothing happens to an account in transit, so
    /// it is read at its arrival. Nil until then.
    package func state(of account: Address, at height: Height) -> (shard: UInt8, block: Height)? {
        let stays: [Stay] = stays[account] ?? []
        // Until every shard knows a contract, a transaction to it may be a plain payment.
        let height: Height = hidden[account].flatMap { $0.contains(height) ? $0.lowerBound - 1 : nil } ?? height
        guard let index = stays.lastIndex(where: { $0.since <= height }) else {
            return (rules.defaultHome(of: account), height)
        }
        guard stays[index].isInTransit else { return (stays[index].shard, height) }
        return index + 1 < stays.count ? (stays[index + 1].shard, stays[index + 1].since) : nil
    }

    mutating func reveal(_ contract: Address, at height: Height) {
        hidden[contract] = hidden[contract].map { $0.lowerBound..<height }
    }

    mutating func apply(_ change: Change, on shard: UInt8, at height: Height) {
        switch change {
        case .created(let contract, let owner):
            (owners[contract], hidden[contract]) = (owner, height..<Height.max)
            stays[contract, default: []].append(Stay(shard: shard, since: height))
        case .departed(let accounts, let target):
            // A bare address may have been moved while a contract was created at it elsewhere.
            for account in accounts where home(of: account).shard == shard {
                stays[account, default: []].append(Stay(shard: shard, since: height, isInTransit: true))
            }
            guard let owner = accounts.first else { return }
            moves.append(Move(owner: owner, contracts: accounts.count - 1, from: shard, to: target, departedAt: height))
            if moves.count > Self.movesMax { moves.removeFirst() }
        case .arrived(let accounts):
            for account in accounts where home(of: account).isInTransit {
                stays[account, default: []].append(Stay(shard: shard, since: height))
            }
            if let index = moves.lastIndex(where: { $0.owner == accounts.first }) { moves[index].arrivedAt = height }
        }
    }
}
