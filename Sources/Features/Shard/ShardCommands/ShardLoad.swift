import Chain
import ChainAccess
import ChainClient
import Configuration
import Crypto
import JSON
import Launcher
import Load
import NodeAPI
import Primitives
import ShardAgents
import ShardService
import Waiting

/// Sends transactions through the router at a given rate, and measures the time to their receipts.
struct ShardLoad {
    struct Report {
        var sent: Int = 0
        var failed: Int = 0
        /// By whether sender and recipient were on different shards.
        var latencies: (local: [Duration], across: [Duration]) = ([], [])
        var elapsed: Duration = .zero
        var problem: String?

        var included: Int { latencies.local.count + latencies.across.count }
        var hasSucceeded: Bool { sent > 0 && included == sent && failed == 0 && problem == nil }

        var lines: [String] {
            let rate = Int(Double(included) / max(elapsed / .seconds(1), 0.001))
            let times: [(String, [Duration])] = [
                ("on one shard", latencies.local), ("across shards", latencies.across),
            ]
            return [
                "sent \(sent.grouped), with a receipt \(included.grouped), failed \(failed.grouped): \(rate.grouped) per second"
            ]
                + times.filter { !$1.isEmpty }.map {
                    "\($1.count.grouped) \($0), time to receipt: \(Percentiles($1).summary)"
                }
                + (problem.map { [$0] } ?? [])
        }
    }

    private let network: ShardNetwork
    private let options: LoadOptions
    private let onlyShard: UInt8?
    private let router: ChainClient

    private static let tick: Duration = .milliseconds(40)
    /// Transactions without a receipt. More would only wait in the pools.
    private static let outstandingMax: Int = 16_000
    private static let batchMax: Int = 500
    private static let funds: UInt256 = 1_000_000_000_000
    private static let callGas: Gas = 200_000

    /// - Parameter shard: The shard of all senders. Nil for any.
    init(_ network: ShardNetwork, _ options: LoadOptions, from shard: UInt8?) throws {
        guard options.kind != .feeDelegated else {
            throw TestnetError.operation("cannot send fee-delegated transactions", reason: "shards have no fees")
        }
        guard options.strangers == nil else {
            throw TestnetError.operation("cannot use --recipients", reason: "with shards, the senders pay each other")
        }
        (self.network, self.options, onlyShard, router) = (network, options, shard, network.router)
    }

    func run(report say: (String) -> Void) async throws -> Report {
        var senders = try await LoadSenders(options, in: network, onlyShard: onlyShard)
        say("funding \(senders.addresses.count.counted("sender")) through the router at \(network.routerURL)")
        let call: (Address) -> ContractCall = try await prepare(senders.addresses)
        let before: UInt256 = try await balances(of: senders.addresses).reduce(0, +)
        var report: Report = try await send(options.duration, tps: options.transfersPerSecond) {
            await senders.refreshHomes(in: network)
        } next: {
            let (sender, recipient, isAcross) = senders.nextPair()
            let own: ContractCall = call(senders.addresses[recipient])
            let gas: Gas = options.kind == .transfer ? 21_000 : Self.callGas
            return (
                senders.sign(own, gas: gas, by: sender),
                options.kind == .transfer ? isAcross : senders.isAcross(sender, own.to)
            )
        }
        if report.hasSucceeded, case let after = try await balances(of: senders.addresses).reduce(0, +), after != before
        {
            report.problem = "the senders had \(before.grouped) peb together, and now have \(after.grouped)"
        }
        return report
    }

    private func balances(of accounts: [Address]) async throws -> [UInt256] {
        // A read waits for a moving account, and on a busy machine that takes longer than a request may.
        try await network.wait(for: "moving accounts to arrive") {
            let moves: [AccountPlacement.Move] = try await network.ask(ShardAPI.status()).moves
            return !moves.contains { $0.arrivedAt == nil && accounts.contains($0.owner) }
        }
        return try await router.balances(of: accounts)
    }

    /// Gives the senders what they need.
    ///
    /// - Returns: The call that pays a recipient.
    private func prepare(_ senders: [Address]) async throws -> (Address) -> ContractCall {
        switch options.kind {
        case .call:
            guard let call = options.call else { preconditionFailure("the command has checked its options") }
            return { _ in ContractCall(to: call.contract, data: call.data) }
        case .erc20:
            let creation = ContractCall(to: nil, data: try LoadToken.initCode())
            let deployer: AccountKey = try network.root.developmentKeys()[0]
            guard let token = try await router.send(creation, from: deployer).createdContract else {
                throw ChainError.malformed("the receipt of the token's deployment has no contract address")
            }
            let share: UInt256 = LoadToken.supply / UInt256(UInt64(senders.count))
            try await sendAll(
                senders.map { ContractCall(LoadToken.transferMethod, ($0, share), to: token) }, from: [deployer])
            return { ContractCall(to: token, data: LoadToken.transfer(to: $0)) }
        default:
            let poor = zip(senders, try await balances(of: senders)).filter { $1 < Self.funds / 2 }
            try await sendAll(
                poor.map { ContractCall(to: $0.0, value: Self.funds) }, from: network.root.developmentKeys())
            return { ContractCall(to: $0, value: 1) }
        }
    }

    private func sendAll(_ calls: [ContractCall], from keys: [AccountKey]) async throws {
        guard !calls.isEmpty else { return }
        var (nonces, index): ([UInt64], Int) = ([], 0)
        for key in keys { nonces.append(try await router.nonce(of: key.address, at: .pending)) }
        let report: Report = try await send(network.timeout, tps: nil, countMax: calls.count) {
        } next: {
            let (call, payer) = (calls[index], index % keys.count)
            let content = Transaction.Content(
                chainID: network.rules.chainID, nonce: nonces[payer], maxFeePerGas: 0,
                gasLimit: call.data.isEmpty ? 21_000 : LoadToken.transferGas, to: call.to, value: call.value,
                data: call.data)
            (index, nonces[payer]) = (index + 1, nonces[payer] + 1)
            return (.signed(content, by: keys[payer]), false)
        }
        guard report.hasSucceeded, report.sent == calls.count else {
            throw TestnetError.operation("cannot fund the senders", reason: report.lines.joined(separator: "; "))
        }
    }

    /// Sends for `duration`, and then waits for the receipts for as long as they keep coming.
    private func send(
        _ duration: Duration, tps: Double?, countMax: Int = .max, eachBlock: () async -> Void,
        next: () -> (Transaction, isAcross: Bool)
    ) async throws -> Report {
        var (report, waiting): (Report, [Hash32: (at: ContinuousClock.Instant, isAcross: Bool)]) = (Report(), [:])
        var (unsent, head): ([Transaction], Height) = ([], try await router.height())
        let start: ContinuousClock.Instant = .now
        var progress: ContinuousClock.Instant = start
        while report.problem == nil, !Task.isCancelled {
            let elapsed: Duration = .now - start
            let isSending: Bool = elapsed < duration && report.sent < countMax
            guard isSending || !waiting.isEmpty else { break }
            let due: Int = min(tps.map { Int($0 * (elapsed / .seconds(1))) + 1 } ?? .max, countMax) - report.sent
            for _
                in 0..<max(
                    0, isSending ? min(due, Self.batchMax - unsent.count, Self.outstandingMax - waiting.count) : 0)
            {
                let (transaction, isAcross) = next()
                if waiting.isEmpty { progress = .now }
                (waiting[transaction.hash], report.sent) = ((.now, isAcross), report.sent + 1)
                unsent.append(transaction)
            }
            do throws(ChainError) {
                unsent = try await offer(unsent, noting: &report)
                while head < (try await router.height()) {
                    for hash in try await transactions(in: head + 1, noting: &report, if: { waiting[$0] != nil }) {
                        guard let (sentAt, isAcross) = waiting.removeValue(forKey: hash) else { continue }
                        if isAcross {
                            report.latencies.across.append(.now - sentAt)
                        } else {
                            report.latencies.local.append(.now - sentAt)
                        }
                        (progress, report.elapsed) = (.now, .now - start)
                    }
                    head += 1
                    await eachBlock()
                }
            } catch {
                // The router may be restarting. If it stays down, the receipts are overdue.
                guard error.isUnavailable || error.rejection == .poolFull else { throw error }
            }
            if !waiting.isEmpty, .now - progress > network.timeout {
                report.problem =
                    "no receipt has come for \(network.timeout.text): see \(network.root.command("shards"))"
            }
            // This sets the rate of the load.
            await pause(Self.tick)
        }
        return report
    }

    /// - Returns: Those for which there is no room now.
    private func offer(_ transactions: [Transaction], noting report: inout Report) async throws(ChainError)
        -> [Transaction]
    {
        let calls = transactions.map { EthAPI.sendRawTransaction($0.envelope).raw }
        var left: [Transaction] = []
        for (transaction, rejection) in zip(transactions, try await router.rejections(of: calls)) {
            switch rejection?.kind {
            // An earlier offer may have got through without a response. If not, the receipt stays away.
            case nil, .alreadyKnown, .nonceTooLow: continue
            case .poolFull: left.append(transaction)
            default: report.problem = "the router has refused a transaction: \(rejection?.message ?? "")"
            }
        }
        return left
    }

    private func transactions(
        in height: Height, noting report: inout Report, if isOwn: (Hash32) -> Bool
    ) async throws(ChainError) -> [Hash32] {
        let missing: ChainError = .malformed("the router has no block \(height)")
        // A transfer between accounts without code cannot fail, and the balances are compared at the end.
        guard options.kind != .transfer else {
            guard let block = try await router.request(EthAPI.block(.height(height))) else { throw missing }
            return block.transactions
        }
        guard let receipts = try await router.request(EthAPI.blockReceipts(.height(height)))?.map(\.receipt) else {
            throw missing
        }
        report.failed += receipts.count { !$0.succeeded && isOwn($0.transaction) }
        return receipts.map(\.transaction)
    }
}
