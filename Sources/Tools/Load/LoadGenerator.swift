internal import Chain
internal import ChainAccess
internal import ChainClient
internal import Configuration
internal import Crypto
public import Launcher
internal import Primitives
internal import Waiting

/// Sends traffic to a network and measures what becomes of it.
public struct LoadGenerator: Sendable {
    let network: any NetworkView
    public let options: LoadOptions

    package init(_ network: any NetworkView, _ options: LoadOptions) {
        (self.network, self.options) = (network, options)
    }

    private struct Signed: Sendable {
        let envelope: Bytes
        let hash: Hash32
    }

    /// Runs to the end of the duration and until the last transaction is in a block or `drainDeadline` has passed.
    ///
    /// - Parameter report: Is given one line for each step.
    public func run(report: (String) -> Void) async throws(TestnetError) -> LoadReport {
        // What is sent to a validator behind a partition reaches no block.
        let connected: [NodeRecord] = Links(network).groups.first ?? []
        let targets = network.record.council.filter(connected.contains)
        guard !targets.isEmpty else { throw network.unavailable("the council", network.record.council) }
        // The load before may have left the node with seconds of work.
        let chain = network.chainClient(timeout: LoadOptions.drainDeadline)

        let total = plannedCount
        let senderCount = min(options.senders, max(1, total))
        let accounts = LoadWallet(network: network, chain: chain)
        let each = (total + senderCount - 1) / senderCount
        let allowance: GasAllowance = try await gas(accounts)
        let gas: Gas = allowance.limit(under: try network.rules())
        let feeCap = try await feeCap(for: each * senderCount, gas, accounts)
        let fees = UInt256(UInt64(each)) * feeCap * UInt256(gas)
        report("funding \(senderCount.counted("sender"))")
        let payers = try await options.kind == .feeDelegated ? accounts.feePayers(for: senderCount, needEach: fees) : []
        let senders = try await accounts.senders(senderCount, need: UInt256(UInt64(each)) + (payers.isEmpty ? fees : 0))
        var token: LoadToken?
        if options.kind == .erc20 {
            report("deploying a token")
            token = try await LoadToken.deploy(for: senders.map(\.key.address), each: each, in: network, on: chain)
        }
        let receivers = token == nil ? senders.map(\.key.address) : senders.map(\.receiver)
        report("signing \((each * senderCount).counted("transfer"))")
        let level: FeeLevel = try await onChain { () throws(ChainError) in try await chain.fees() }
        let plan = LoadPlan(
            chainID: network.record.chainID, token: token, call: options.call, feePayers: payers, receivers: receivers,
            each: each, feeCap: feeCap, gas: gas, strangers: options.strangers,
            kind: level.isLegacy ? .legacy : .dynamicFee)
        let lists = try await signed(senders, plan)
        let head = try await onChain { () throws(ChainError) in try await chain.height() }
        // A node that lacks the funding would reject the senders.
        try await network.barrier()
        var outcome = await chain.reportingStalls { await measure(lists, targets, after: head, report) }
        try await onChain { () throws(ChainError) in
            if let token {
                outcome.failedCount = outcome.included - (try await arrived(outcome.included, token, receivers, chain))
            }
            if let call = options.call { outcome.failedCount = try await accounts.failures(of: call, since: head) }
        }
        if options.transfersPerSecond != nil {
            // Only transfers to strangers keep creating state.
            let typical: Gas = options.strangers == nil ? allowance.execution : gas
            outcome.shortfall = try await goal(total, typical).shortfall(of: outcome, command: network.command)
        }
        return outcome
    }

    /// What one transaction may take.
    private func gas(_ accounts: LoadWallet) async throws(TestnetError) -> GasAllowance {
        switch options.kind {
        case .transfer: return options.strangers == nil ? .transfer : .funding
        case .feeDelegated:
            guard try network.rules().hasKlaytnTransactions else {
                throw .operation(
                    "fee delegation is not available", reason: "the chain was created without Klaytn transaction types")
            }
            return GasAllowance(
                GasSchedule.transaction + GasSchedule.feePayer, newAccounts: options.strangers == nil ? 0 : 1)
        case .erc20: return LoadToken.transferAllowance
        case .call:
            guard let call = options.call else {
                throw .operation("cannot send calls", reason: "no contract was specified")
            }
            return GasAllowance(try await accounts.gas(for: call))
        }
    }

    private func goal(_ count: Int, _ gas: Gas) async throws(TestnetError) -> LoadGoal {
        let genesis = try await network.loadGenesis()
        return LoadGoal(
            count: count, duration: options.duration, blockTime: network.record.blockTime,
            perBlock: Int(genesis.gasLimit / genesis.rules.elasticity / gas))
    }

    /// How many of `count` transfers have moved a token, once the node that is asked has caught up.
    private func arrived(
        _ count: Int, _ token: LoadToken, _ receivers: [Address], _ chain: ChainClient
    ) async throws(ChainError) -> Int {
        var arrived: Int = 0
        let areAll: Bool = try await chain.wait(atMost: .seconds(2)) { () throws(ChainError) in
            arrived = try await token.balance(of: receivers, on: chain).asInt ?? .max
            return arrived >= count
        }
        return areAll ? count : arrived

    }

    /// The base fee rises by an eighth a block while blocks are more than half full: room for that, as far as half
    /// of what the development accounts have can pay for it.
    private func feeCap(
        for total: Int, _ gas: Gas, _ accounts: LoadWallet
    ) async throws(TestnetError) -> UInt256 {
        let baseFee = try await onChain { () throws(ChainError) in try await accounts.chain.head().baseFee }
        let gas = UInt256(UInt64(total)) * UInt256(gas)
        let affordable = try await accounts.faucet.budget() / 2 / gas
        let room = options.kind == .feeDelegated ? Self.priceRoom : Self.feeRoom
        let cap = min(baseFee * room + FeePolicy.tip, affordable)
        guard cap > baseFee * 2 else {
            throw .operation(
                "cannot send \(total.counted("transfer"))",
                reason:
                    "the development accounts cannot pay for them at a base fee of \(baseFee.grouped) peb; "
                    + "send fewer, or \(network.wayToMoney)")
        }
        return cap
    }

    private static let feeRoom: UInt256 = 2000
    /// Klaytn's types have no cap but a price, all of which is paid.
    private static let priceRoom: UInt256 = 20

    /// How many to sign ahead.
    private var plannedCount: Int {
        let rate = options.transfersPerSecond ?? Self.highestRate
        return min(options.countMax, Int((rate * options.duration.inSeconds).rounded(.up)))
    }

    /// More than any network on one machine takes: what is signed must not run out before time does.
    private static let highestRate = 10_000.0

    private func signed(_ senders: [LoadWallet.Sender], _ plan: LoadPlan) async throws(TestnetError) -> [[Signed]] {
        try await together(Array(senders.indices)) { index throws(TestnetError) in
            let sender = senders[index]
            return try (0..<UInt64(plan.each)).map { (step) throws(TestnetError) in
                let transaction = try plan.transaction(
                    by: sender.key, at: index, nonce: sender.nonce + step, step: Int(step))
                return Signed(envelope: transaction.envelope, hash: transaction.hash)
            }
        }
    }

    private func measure(
        _ lists: [[Signed]], _ targets: [NodeRecord], after head: Height, _ report: (String) -> Void
    ) async -> LoadReport {
        let all = lists.flatMap(\.self)
        let ledger = LoadLedger(all.map(\.hash))
        let envelopes = all.map(\.envelope)
        let each = lists.first?.count ?? 0
        // Sender i belongs to node i mod n, and its transactions count when the next node has them.
        let targetCount = targets.count
        let queues = targets.indices.map { target in
            LoadQueue(
                stride(from: target, to: lists.count, by: targetCount).map { list in
                    Array(list * each..<(list + 1) * each)
                })
        }
        let observers = targets.indices.map { target in
            LoadObserver(
                client: network.client(targets[target]), ledger: ledger, interval: pollInterval,
                counts: { ($0 / max(1, each) % targetCount + 1) % targetCount == target })
        }
        let watching = Task {
            await withTaskGroup(of: Void.self) { group in
                for observer in observers { group.addTask { await observer.run(after: head) } }
            }
        }
        report("sending for \(options.duration.text) to \(targets.map(\.name).joined(separator: ", "))")
        let clock = ContinuousClock()
        let start = clock.now
        let end = start + options.duration
        let senders: [LoadSender] = targets.indices.map { target in
            var sender: LoadSender = LoadSender(
                clients: (targets[target...] + targets[..<target]).map { network.client($0) }, envelopes: envelopes,
                ledger: ledger, transfersPerSecond: options.transfersPerSecond.map { $0 / Double(targetCount) },
                interval: pollInterval)
            sender.phase = Double(target) / Double(targetCount)
            return sender
        }
        await withTaskGroup(of: Void.self) { group in
            for (sender, queue) in zip(senders, queues) {
                group.addTask { await sender.run(queue, from: start, until: end) }
            }
        }
        await drain(ledger, senders[0])
        for client in senders.flatMap(\.clients) { client.close() }
        watching.cancel()
        await watching.value
        for observer in observers { observer.client.close() }
        return ledger.report(from: start)
    }

    /// Waits until blocks have taken all that was sent, and gives them anew what a failed node may have kept to itself.
    private func drain(_ ledger: LoadLedger, _ sender: LoadSender) async {
        let clock = ContinuousClock()
        let drain: Poll = Poll(every: .milliseconds(20), atMost: LoadOptions.drainDeadline)
        var repeatedAt = clock.now
        while ledger.outstanding > 0, await drain.next() {
            guard clock.now - repeatedAt > LoadOptions.repetitionPeriod else { continue }
            await sender.sendAgain(ledger.perhapsLost)
            repeatedAt = clock.now
        }
        // Each node is asked for its share of the blocks: those that are there have seen it by then.
        // The report counts those that remain.
        _ = await Poll(every: .milliseconds(20), atMost: .seconds(1)).until { ledger.unconfirmed == 0 }
    }

    /// A fraction of the block time: fine enough for latencies, coarse enough not to burden the nodes.
    private var pollInterval: Duration {
        min(max(network.record.blockTime / 50, .milliseconds(4)), .milliseconds(20))
    }
}
