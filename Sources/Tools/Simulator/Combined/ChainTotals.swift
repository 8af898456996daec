import ABI
import Chain
import ChildChainContracts
import EconomyContracts
import Primitives

/// What a chain's blocks add up to, computed from their transactions and logs alone.
struct ChainTotals: Sendable {
    /// The messages between this chain and one neighbor.
    struct Lane: Sendable {
        var sent: [Letter] = []
        /// How many of the neighbor's messages were delivered, including refunds.
        var opened = 0
        /// The numbers of the neighbor's messages that failed here, and of this chain's that were refunded.
        var failed: [UInt64] = []
        var refunded: [UInt64] = []
    }

    /// The base fees, which a chain without an economy burns.
    private(set) var baseFees: UInt256 = 0
    /// The burned half of the slashed stakes of children.
    private(set) var burnedStakes: UInt256 = 0
    /// By user.
    private(set) var fees = [UInt256](repeating: 0, count: SimulatedNetwork.walletCount)
    private(set) var convictions: [(validator: Address, height: Height)] = []
    private(set) var revealedDrills: [Height] = []
    private(set) var violation: Oracle.Violation?
    private var lanes: [UInt64: Lane] = [:]
    private let chainID: UInt64

    init(chainID: UInt64) { self.chainID = chainID }

    subscript(neighbor: UInt64) -> Lane { lanes[neighbor] ?? Lane() }

    /// - Parameter users: Who pays the fee of a transaction, by its hash. Other transactions are not listed.
    mutating func add(_ block: Block, _ receipts: [Receipt], users: [Hash32: Int]) {
        let baseFee = block.header.baseFeePerGas
        baseFees = baseFees + baseFee * UInt256(block.header.gasUsed)
        var gasBefore: Gas = 0
        for (transaction, receipt) in zip(block.transactions, receipts) {
            if let user = users[transaction.hash] {
                let price = transaction.effectiveGasPrice(baseFee: baseFee) ?? 0
                fees[user] = fees[user] + price * UInt256(receipt.cumulativeGasUsed - gasBefore)
            }
            gasBefore = receipt.cumulativeGasUsed
            for log in receipt.logs { add(log) }
        }
    }

    private mutating func add(_ log: Log) {
        if log.address == SystemAddress.mailbox { return addMessage(log) }
        if log.address == SystemAddress.chainRegistry, log.topics.first == RegistryCall.wentBackTopic {
            burnedStakes = burnedStakes + (RegistryCall.verdict(in: log.data)?.toFinder ?? 0)
        }
        switch EconomyEvent(from: log.address, topics: log.topics, data: log.data) {
        case .convicted(_, _, let height, let guilty, _, _): convictions += guilty.map { ($0, height) }
        case .drillOpened(_, let height, _): revealedDrills.append(height)
        default: break
        }
    }

    private mutating func addMessage(_ log: Log) {
        var number: UInt64 = 0
        if let message = Letter(topics: log.topics, data: log.data, number: &number) {
            lanes[UInt256(log.topics[1]).truncatedToUInt64, default: Lane()].sent.append(message)
        } else if let (chain, _, number, succeeded, _) = try? MailboxABI.delivered.decode(
            topics: log.topics, data: log.data)
        {
            lanes[chain, default: Lane()].opened += 1
            if !succeeded { lanes[chain]?.failed.append(number) }
            require(number == self[chain].opened, "delivered message \(number) in place \(self[chain].opened)")
        } else if let (chain, sender, number, value, _) = try? MailboxABI.returned.decode(
            topics: log.topics, data: log.data)
        {
            let original = self[chain].sent.dropFirst(Int(number) - 1).first
            require(original?.from == sender && original?.value == value, "refunded message \(number) wrongly")
            require(!self[chain].refunded.contains(number), "refunded message \(number) twice")
            lanes[chain, default: Lane()].opened += 1
            lanes[chain]?.refunded.append(number)
        }
    }

    private mutating func require(_ condition: Bool, _ failure: String) {
        if !condition, violation == nil { violation = .messageMishandled(chain: chainID, why: failure) }
    }
}

/// The totals after each valid block of a run, in whatever era.
struct TotalsCache: Sendable {
    /// Who pays the fee of a transaction, by its hash.
    var users: [Hash32: Int] = [:]
    private var totals: [Hash32: ChainTotals] = [:]

    mutating func totals(of world: World, through height: Height) -> ChainTotals {
        let blocks = world.oracle.sealedBlocks.prefix(Int(height))
        let known = blocks.lastIndex { totals[$0.block.hash] != nil }
        var sum = known.flatMap { totals[blocks[$0].block.hash] } ?? ChainTotals(chainID: world.genesis.rules.chainID)
        for sealed in blocks.dropFirst(known.map { $0 + 1 } ?? 0) {
            sum.add(sealed.block, world.receipts[sealed.block.hash] ?? [], users: users)
            totals[sealed.block.hash] = sum
        }
        return sum
    }
}
