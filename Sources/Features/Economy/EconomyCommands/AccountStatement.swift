import Chain
import ChainAccess
import ChainClient
import EconomyContracts
import EconomyService
import JSON
import NodeAPI
import Primitives

/// What accounts must have, reckoned from the chain's blocks alone: genesis, rewards, transactions, fees, and what
/// contracts have paid out.
struct AccountStatement {
    private let chain: ChainClient
    private(set) var balances: [Address: UInt256] = [:]

    /// Blocks asked for at once.
    private static let blocksAtOnce: Height = 50

    /// - Parameter head: The block up to which it goes.
    init(
        of accounts: [Address], through head: Height, in economy: EconomyRules, on chain: ChainClient
    ) async throws(ChainError) {
        self.chain = chain
        let starts = try await chain.balances(of: accounts, at: .height(0))
        for (account, start) in zip(accounts, starts) { balances[account] = start }
        try await addRewards(through: head)
        for epoch in 0..<head / economy.epochLength {
            let rewards = try await EpochRewards(of: epoch, on: chain)
            for account in balances.keys {
                for group in EpochRewards.paidGroups { add(rewards.amount(to: account, in: group), to: account) }
            }
        }
        for contract in [SystemAddress.rangers, SystemAddress.staking] {
            for (height, event) in try await chain.economyEvents(of: contract, from: 0) where height <= head {
                add(event)
            }
        }
        for first in stride(from: 1, through: head, by: Int(Self.blocksAtOnce)) {
            try await addTransactions(first...min(head, first + Self.blocksAtOnce - 1))
        }
    }

    private mutating func add(_ amount: UInt256, to account: Address?) {
        if let account, let balance = balances[account] { balances[account] = balance &+ amount }
    }

    private mutating func addRewards(through head: Height) async throws(ChainError) {
        let rewards = try await chain.request(KlaytnAPI.rewardsAccumulated(in: "klay")(.height(1), .height(head)))
        for (account, amount) in rewards.sum.payments { add(amount, to: account) }
    }

    private mutating func add(_ event: EconomyEvent) {
        switch event {
        case .convicted(let finder, _, _, _, _, let toFinder): add(toFinder, to: finder)
        case .paidOut(let account, let amount): add(amount, to: account)
        case .watched, .drillOpened, .drillFlagged: break
        }
    }

    private mutating func addTransactions(_ heights: ClosedRange<Height>) async throws(ChainError) {
        let blocks = try await chain.request(heights.map { EthAPI.fullBlock(.height($0)) })
        let receipts = try await chain.request(heights.map { EthAPI.blockReceipts(.height($0)) })
        for (block, receipts) in zip(blocks, receipts) {
            guard let block, let receipts else {
                throw .malformed("the node lacks a block up to \(heights.upperBound)")
            }
            for (transaction, receipt) in zip(block.transactions, receipts.map(\.receipt)) {
                let fee = UInt256(receipt.gasUsed) &* receipt.gasPrice
                let value = receipt.succeeded ? transaction.value : 0
                add(0 &- fee &- value, to: transaction.sender)
                add(value, to: transaction.recipient)
            }
        }
    }
}
