import ABI
import ChainAccess
import OffChain
import Primitives

enum WalletPurpose: Hashable, Sendable {
    case register
    case deposit(CoinID), start(CoinID), prove(CoinID), challenge(CoinID), finish(CoinID)
}

// The transactions that a wallet needs.
extension CoinBook {
    typealias Call = ScheduledCall<WalletPurpose>

    /// Those that defend a coin come first, and open exits are completed before further ones start.
    func dueCalls() throws(RecordFailure) -> [Call] {
        guard ledger.isDeployed else { return [] }
        var (urgent, open, rest): ([Call], [Call], [Call]) = ([], [], [])
        for coin in sortedCoins {
            guard let state = ledger.states[coin.id], let history = histories[coin.id] else { continue }
            guard let exit = state.exit else {
                if let call = try request(for: coin, history) { rest.append(call) }
                continue
            }
            if let call = try defence(of: coin, history, against: exit) {
                urgent.append(call)
            } else if let call = try nextStep(of: exit, coin, history) {
                open.append(call)
            }
        }
        let missing: [Call] = deposits.filter { ledger.states[$0.key] == nil }.sorted { $0.key < $1.key }.map {
            coin, made in
            let call = ContractCall(
                PlasmaABI.deposit, (made.salt, made.start, made.count), to: contract.address,
                value: made.amount * UInt256(made.count))
            return Call(purpose: .deposit(coin), call: call)
        }
        return urgent + missing + open + rest
    }

    /// The start of an exit, or a truncation.
    private func request(for coin: WalletCoin, _ history: CoinHistory) throws(RecordFailure) -> Call? {
        guard coin.wantsExit, history.latest == CoinHolding(account, since: coin.receivedAt) else {
            return try proof(of: coin.id, history, through: coin.checkpointGoal)
        }
        let parent: UInt64 = history.holdings.dropLast().last?.block ?? 0
        let entries: Bytes = try bytes(of: coin.id, parent, history) + bytes(of: coin.id, coin.receivedAt, history)
        let call = contract.startingExit(of: coin.id, parent: parent, received: coin.receivedAt, entries: entries)
        var start = Call(purpose: .start(coin.id), call: call)
        start.gasLimit = Self.gasLimit(entries: 2, bytes: entries.count)
        return start
    }

    private static func gasLimit(entries: Int, bytes: Int) -> Gas { Gas(200_000 + 25_000 * entries + 40 * bytes) }

    /// Empty if the checkpoint covers the block.
    private func bytes(of coin: CoinID, _ block: UInt64, _ history: CoinHistory) throws(RecordFailure) -> Bytes {
        block <= history.start ? [] : try entry(of: coin, in: block)?.bytes ?? []
    }

    private func defence(
        of coin: WalletCoin, _ history: CoinHistory, against exit: CoinState.Exit
    ) throws(RecordFailure) -> Call? {
        let (method, block): (PlasmaABI.Evidence, UInt64)
        switch history.challenge(to: exit) {
        case nil: return nil
        case .after(let spent): (method, block) = (PlasmaABI.challengeAfter, spent)
        case .between(let spent): (method, block) = (PlasmaABI.challengeBetween, spent)
        case .before(let held):
            guard exit.challenger == nil, isWorthBond(held, of: coin, history, until: exit.deadline) else { return nil }
            (method, block) = (PlasmaABI.challengeBefore, held)
        }
        let call = contract.call(method, coin.id, block: block, try bytes(of: coin.id, block, history))
        return Call(purpose: .challenge(coin.id), call: call)
    }

    /// A challenge is safe if the wallet knows that nobody has spent this holding up to the exit's parent. Otherwise it
    /// risks the bond only for a coin that it has accepted, and only after an honest claimant would have proven its exit.
    private func isWorthBond(_ held: UInt64, of coin: WalletCoin, _ history: CoinHistory, until deadline: ChainInstant)
        -> Bool
    {
        let isOwn: Bool = held == coin.receivedAt && coin.outgoing == nil
        if history.completeThrough >= coin.receivedAt, isOwn || held < coin.receivedAt { return true }
        return coin.isAccepted && ledger.now.hasPartlyReached(deadline.moved(backBy: contract.challengePeriod / 2))
    }

    /// A claimant proves as much as it can, which pays it or at least answers every challenge. Somebody else's exit is
    /// finished only if it fails, or holds up the wallet's own.
    private func nextStep(
        of exit: CoinState.Exit, _ coin: WalletCoin, _ history: CoinHistory
    ) throws(RecordFailure) -> Call? {
        let isOwn: Bool = exit.claim.owner == account && history.holdings.contains(exit.claim)
        if isOwn, let call = try proof(of: coin.id, history, through: exit.last) { return call }
        guard isOwn || exit.challenger != nil || coin.wantsExit, ledger.now.hasReached(exit.deadline) else {
            return nil
        }
        return Call(purpose: .finish(coin.id), call: ContractCall(PlasmaABI.finishExit, coin.id, to: contract.address))
    }

    /// Transactions of one round, which fit into one block together.
    private static let proofCallsMax = 3

    private func proof(of coin: CoinID, _ history: CoinHistory, through goal: UInt64) throws(RecordFailure) -> Call? {
        var parts: [(first: UInt64, count: Int, bytes: Bytes)] = []
        for block in stride(from: history.start + 1, through: min(goal, history.completeThrough), by: 1) {
            let entry: Bytes = try bytes(of: coin, block, history)
            if parts.last.map({
                $0.count == PlasmaLimits.entriesPerCallMax
                    || $0.bytes.count + entry.count > PlasmaLimits.historyBytesPerCallMax
                    || Self.gasLimit(entries: $0.count + 1, bytes: $0.bytes.count + entry.count) > ledger.head?.gasLimit
                        ?? .max
            }) ?? true {
                guard parts.count < Self.proofCallsMax else { break }
                parts.append((block, 0, []))
            }
            parts[parts.count - 1].count += 1
            parts[parts.count - 1].bytes += entry
        }
        let calls: [(call: ContractCall, gasLimit: Gas)] = parts.map {
            (
                contract.call(PlasmaABI.prove, coin, block: $0.first, $0.bytes),
                Self.gasLimit(entries: $0.count, bytes: $0.bytes.count)
            )
        }
        guard let first = calls.first else { return nil }
        var call = Call(purpose: .prove(coin), call: first.call)
        (call.gasLimit, call.sequel) = (first.gasLimit, Array(calls.dropFirst()))
        return call
    }
}
