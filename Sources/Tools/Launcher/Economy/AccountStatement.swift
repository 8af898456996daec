internal import Chain
internal import ChainClient
internal import Configuration
internal import Primitives
internal import SystemContracts

/// What accounts must have, reckoned from the chain's blocks alone: genesis, rewards, transactions, fees, and what
/// contracts have paid out.
struct AccountStatement {
    private let ask: LoadAccounts
    private(set) var balances: [Address: UInt256] = [:]

    /// Blocks asked for at once.
    private static let blocksAtOnce: Height = 50

    /// - Parameter head: The block up to which it goes.
    init(
        of accounts: [Address], through head: Height, in economy: EconomyRules, _ ask: LoadAccounts
    ) async throws(TestnetError) {
        self.ask = ask
        let starts = try await ask.results(
            accounts.map { RPCRequest("eth_getBalance", .string($0.hex), "0x0") })
        for (account, start) in zip(accounts, starts) { balances[account] = start.number }
        try await addRewards(through: head)
        for epoch in 0..<head / economy.epochLength { try await addPayments(of: epoch) }
        for (height, event) in try await ChainLogs(ask).events(from: 0) where height <= head { add(event) }
        for first in stride(from: 1, through: head, by: Int(Self.blocksAtOnce)) {
            try await addTransactions(first...min(head, first + Self.blocksAtOnce - 1))
        }
    }

    private mutating func add(_ amount: UInt256, to account: Address?) {
        if let account, let balance = balances[account] { balances[account] = balance &+ amount }
    }

    private mutating func addRewards(through head: Height) async throws(TestnetError) {
        let answer = try await ask.results([
            RPCRequest("klay_getRewardsAccumulated", "0x1", .string(UInt256(head).quantity))
        ])[0]
        guard case .object(let rewards)? = answer["rewards"] else { return }
        for (account, amount) in rewards { add(amount.number, to: try? Address(hex: account)) }
    }

    private mutating func addPayments(of epoch: UInt64) async throws(TestnetError) {
        let answer = try await ask.results([
            RPCRequest("economy_contributions", .string(UInt256(epoch).quantity))
        ])[0]
        for group in EpochPayments.Group.allCases {
            for payment in answer["\(group)"]?["payments"]?.items ?? [] {
                add(payment["amount"]?.number ?? 0, to: payment["account"]?.address)
            }
        }
    }

    private mutating func add(_ event: EconomyEvent) {
        switch event {
        case .convicted(let finder, _, _, _, _, let toFinder): add(toFinder, to: finder)
        case .paidOut(let account, let amount): add(amount, to: account)
        case .watched, .drillOpened, .drillFlagged: break
        }
    }

    private mutating func addTransactions(_ heights: ClosedRange<Height>) async throws(TestnetError) {
        let numbers = heights.map { JSONTree.string(UInt256($0).quantity) }
        let blocks = try await ask.results(numbers.map { RPCRequest("eth_getBlockByNumber", $0, true) })
        let receipts = try await ask.results(numbers.map { RPCRequest("eth_getBlockReceipts", $0) })
        for (block, receipts) in zip(blocks, receipts) {
            for (transaction, receipt) in zip(block["transactions"]?.items ?? [], receipts.items ?? []) {
                let gas = receipt["gasUsed"]?.number ?? 0
                let fee = gas &* (receipt["effectiveGasPrice"]?.number ?? 0)
                let value = receipt["status"]?.text == "0x1" ? transaction["value"]?.number ?? 0 : 0
                add(0 &- fee &- value, to: transaction["from"]?.address)
                add(value, to: transaction["to"]?.address)
            }
        }
    }
}
