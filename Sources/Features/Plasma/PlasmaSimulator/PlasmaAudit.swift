import ChainAccess
import PlasmaAgents
import Primitives
import Simulator

/// Compares what the contract has paid and what wallets have accepted with the operator's blocks, also the withheld ones.
struct PlasmaAudit: Sendable {
    private struct Coin {
        let amount: UInt256
        /// Every owner, from the depositor on.
        var holdings: [CoinHolding]
        /// Of the open exit, or of the one that was paid.
        var last: UInt64?
        var bonds: UInt64 = 0
        var payee: Address?
    }

    private struct Stake: Hashable {
        let coin: CoinID
        let account: Address
    }

    let honest: [Address]
    private var accepted: [CoinID: Set<CoinHolding>] = [:]
    /// Wallets that may lose a bond, because a lying operator has had their signed transfer or they have forced an exit.
    private var risks: Set<Stake> = []

    init(honest: [Address]) { self.honest = honest }

    mutating func observe(_ book: CoinBook, isHostile: Bool) {
        guard honest.contains(book.account) else { return }
        for coin in book.sortedCoins {
            if coin.isAccepted {
                accepted[coin.id, default: []].insert(CoinHolding(book.account, since: coin.receivedAt))
            }
            if isHostile, coin.outgoing != nil || !coin.isAccepted && coin.wantsExit {
                risks.insert(Stake(coin: coin.id, account: book.account))
            }
        }
    }

    /// - Returns: A loss, or else a coin of an honest owner that has not been paid out yet.
    func check(_ nodes: SimulatedPlasmaNodes, on view: SimulatedChainView) throws -> (loss: String?, unpaid: String?) {
        var (coins, count): ([CoinID: Coin], UInt64) = ([:], 0)
        for log in view.logs(matching: LogQuery(contract: nodes.contract.address, topics: []), in: 0 ... .max) {
            let event = try PlasmaLog(log)
            var (coin, loser): (Coin, Address?) = (
                event.coin.flatMap { coins[$0] } ?? Coin(amount: 0, holdings: []), nil
            )
            switch event {
            case .submitted(let block, _): count = block
            case .deposited(let id, let owner, let amount, let start):
                coin = Coin(amount: amount, holdings: try holdings(of: id, from: owner, after: start, nodes))
            case .started: (coin.last, coin.bonds) = (count, 1)
            case .challenged: coin.bonds = 2
            case .dismissed(_, let challenger): (coin.bonds, loser) = (1, challenger)
            case .refuted(_, let claimant, _): (coin.bonds, loser) = (0, claimant)
            case .paid(_, let claimant, _): (coin.bonds, coin.payee) = (0, claimant)
            case .checkpointed, .revealed: break
            }
            guard let id = event.coin else { continue }
            coins[id] = coin
            if let loser, honest.contains(loser), !risks.contains(Stake(coin: id, account: loser)) {
                return ("\(loser.short) has lost a bond on coin \(id.coinText)", nil)
            }
        }
        let due: UInt256 = coins.values.reduce(0) {
            $0 + ($1.payee == nil ? $1.amount : 0) + PlasmaContract.bond * UInt256($1.bonds)
        }
        let held: UInt256 = try view.balance(of: nodes.contract.address, at: .latest)
        guard held == due else { return ("the contract holds \(held) peb, and owes \(due)", nil) }
        var unpaid: String?
        for id in Set(coins.keys).union(accepted.keys).sorted() {
            guard let coin = coins[id] else {
                unpaid = "coin \(id.coinText) is not deposited"
                continue
            }
            if let loss = loss(id, coin) { return ("coin \(id.coinText) \(loss)", nil) }
            if coin.payee == nil, !heirs(id, coin.holdings).isEmpty { unpaid = "coin \(id.coinText) is not paid out" }
        }
        return (nil, unpaid)
    }

    private func holdings(
        of coin: CoinID, from depositor: Address, after start: UInt64, _ nodes: SimulatedPlasmaNodes
    ) throws -> [CoinHolding] {
        let archive = nodes.archive
        var holdings = [CoinHolding(depositor, since: 0)]
        for block in stride(from: start + 1, through: archive.blockCount, by: 1) {
            guard let transfer = try archive.entry(of: coin, in: block)?.transfer,
                transfer.spends(holdings[holdings.count - 1], in: nodes.contract.domain)
            else { continue }
            holdings.append(CoinHolding(transfer.owner, since: block))
        }
        return holdings
    }

    /// Who must be paid. Empty if only the thief can lose. A payment that was never accepted may stay with its payer.
    private func heirs(_ coin: CoinID, _ holdings: [CoinHolding]) -> [Address] {
        if let owner = holdings.last, accepted[coin]?.contains(owner) == true { return [owner.owner] }
        let parties: [Address] = holdings.suffix(2).map(\.owner)
        return parties.allSatisfy(honest.contains) ? parties : []
    }

    private func loss(_ id: CoinID, _ coin: Coin) -> String? {
        let counted: [CoinHolding] = coin.holdings.filter { coin.payee == nil || $0.block <= coin.last ?? 0 }
        if let wrong = accepted[id]?.subtracting(counted).min(by: { $0.block < $1.block }) {
            return "was accepted by \(wrong.owner.short) in block \(wrong.block), which did not make it the owner"
        }
        guard let payee = coin.payee, case let heirs = heirs(id, counted), !heirs.isEmpty, !heirs.contains(payee) else {
            return nil
        }
        return "was paid to \(payee.short) instead of \(heirs[heirs.count - 1].short)"
    }
}
