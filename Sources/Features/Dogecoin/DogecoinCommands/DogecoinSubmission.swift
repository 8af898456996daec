import Chain
import ChainAccess
import ChainClient
import Configuration
import CourtAgents
import CourtCommands
import CourtContracts
import Crypto
import JSON
import Primitives

/// What has become of a submitted header.
struct DogecoinHeaderResult: Sendable {
    enum State: String, Sendable {
        case accepted, rejected, orphaned, pending, misjudged
    }

    let hash: Hash32
    let state: State
    let reason: String?
    let task: UInt64?
    let hasRefutedClaim: Bool

    var json: JSONValue {
        [
            "hash": .string(hash.bareHex), "state": .string(state.rawValue),
            "reason": reason.map(JSONValue.string) ?? .null, "task": task.map { .integer($0) } ?? .null,
            "refutedClaim": .bool(hasRefutedClaim),
        ]
    }

    var text: String {
        let notes: [String?] = [hasRefutedClaim ? "A solver's false result was refuted." : nil, reason]
        return (["\(hash.bareHex) \(state.rawValue)"] + notes.compactMap(\.self)).joined(separator: "\n  ")
    }
}

/// Has the court verify headers, and adds the valid ones to a bridge.
///
/// It keeps no record. It finds the tasks of an earlier run on the chain, so that no header is paid for twice.
struct DogecoinSubmission: Sendable {
    private struct Entry {
        let header: DogecoinHeader
        /// From a local run, with which the court's result is compared.
        let truth: DogecoinFinding
        var task: MarketTask?

        /// Anybody can add such a header to the bridge, whatever a later task finds.
        var isFalselyValid: Bool { DogecoinFinding(task?.result).map { $0 != truth && $0.problem == nil } ?? false }
    }

    let bridge: DogecoinBridge
    let payer: AccountKey
    /// The source of the solver's and the challenger's accounts. Nil if the tasks are left to others.
    var wallet: HDWallet?
    var cheats: Bool = false
    var reward: UInt256 = TaskTerms().reward
    /// For each batch.
    var timeout: Duration?
    let progress: @Sendable (String) -> Void
    /// Receives the moves of the solver and the challenger.
    var log: @Sendable (String) -> Void = { _ in }

    /// The tasks that share a challenge period.
    static let batchMax: Int = 32

    func run(_ headers: [DogecoinHeader]) async throws -> [DogecoinHeaderResult] {
        let verifier = try DogecoinVerifier()
        var seen: Set<DogecoinHeader> = []
        var entries: [Entry] = try headers.filter { seen.insert($0).inserted }.map {
            try Task.checkCancellation()
            return Entry(header: $0, truth: try verifier.check($0))
        }
        // An interrupted run may have left tasks in the transaction pool.
        try await bridge.chain.waitForPendingTransactions(of: [payer.address])
        for task in try await bridge.tasks() where task.state == .upheld { try await bridge.close(task, from: payer) }
        try await refund()
        for start in stride(from: 0, to: entries.count, by: Self.batchMax) {
            let range: Range<Int> = start..<min(entries.count, start + Self.batchMax)
            let batch: [Entry] = try await judge(Array(entries[range]))
            entries.replaceSubrange(range, with: batch)
            try await linkOrphans(verifier)
            if batch.contains(where: { $0.task != nil && $0.task?.state != .finished }) { break }
        }
        try await refund()
        let known: Set<Hash32> = try await bridge.known(among: entries.map(\.header.hash))
        var results: [DogecoinHeaderResult] = []
        for entry in entries {
            let (state, reason) = verdict(on: entry, isKnown: known.contains(entry.header.hash))
            var isRefuted: Bool = false
            if let task = entry.task {
                isRefuted = try await bridge.market.hasRefutedClaim(for: task, on: bridge.chain)
            }
            results.append(
                .init(
                    hash: entry.header.hash, state: state, reason: reason, task: entry.task?.id,
                    hasRefutedClaim: isRefuted))
        }
        return results
    }

    private func refund() async throws(ChainError) {
        let sum: UInt256 = try await bridge.refund(to: payer)
        if sum > 0 { progress("Refunded \(sum.formattedKLAY) for expired tasks.") }
    }

    /// Posts the tasks that are missing, and waits for all of them.
    private func judge(_ batch: [Entry]) async throws -> [Entry] {
        let (market, earlier) = (try MarketClient(bridge.chain, payer: payer), try await bridge.tasks())
        var entries: [Entry] = try await assign(earlier.filter { $0.isPending || $0.state == .finished }, to: batch)
        let known: Set<Hash32> = try await bridge.known(among: entries.map(\.header.hash))
        let missing: [Entry] = entries.filter { needsTask($0, isKnown: known.contains($0.header.hash)) }
        guard !missing.isEmpty || entries.contains(where: { $0.task?.isPending == true }) else { return entries }
        let workers: TaskWorkers? = try await workers(on: market)
        try await post(missing.map(\.header), on: market)
        entries = try await assign(bridge.tasks().filter { $0.id > earlier.last?.id ?? 0 }, to: entries)
        try await wait(for: entries.compactMap(\.task).filter { !$0.isClosed }, on: market, workers)
        for (index, entry) in entries.enumerated() {
            if let task = entry.task { entries[index].task = try await bridge.market.task(task.id, on: bridge.chain) }
        }
        return entries
    }

    /// Gives each header the latest of the tasks that are about it. A block's hash does not cover its auxpow, so an
    /// invalid copy of a header says nothing about the original.
    private func assign(_ tasks: [MarketTask], to batch: [Entry]) async throws(ChainError) -> [Entry] {
        var entries: [Entry] = batch
        for task in tasks {
            if let found = DogecoinFinding(task.result), !batch.contains(where: { $0.header.hash == found.hash }) {
                continue
            }
            let isCorrect: (Entry) -> Bool = { $0.truth == DogecoinFinding(task.result) }
            let input: Bytes? =
                batch.contains(where: isCorrect) ? nil : try await bridge.market.input(of: task, on: bridge.chain)
            for (index, entry) in batch.enumerated() where isCorrect(entry) || entry.header.bytes == input {
                if !entries[index].isFalselyValid { entries[index].task = task }
            }
        }
        return entries
    }

    private func needsTask(_ entry: Entry, isKnown: Bool) -> Bool {
        if entry.truth.problem == nil, isKnown || entry.header.work < bridge.workMin { return false }
        guard let task = entry.task else { return true }
        return task.state == .finished && DogecoinFinding(task.result) != entry.truth && !entry.isFalselyValid
    }

    private func workers(on market: MarketClient) async throws -> TaskWorkers? {
        guard let wallet else { return nil }
        var terms = TaskTerms()
        let minimum: UInt256 = CourtCall.depositMin(atBaseFee: try await bridge.chain.fees().baseFee)
        (terms.stepsMax, terms.deposit) = (DogecoinVerifier.stepsMax, bridge.deposit < minimum ? nil : bridge.deposit)
        return try await TaskWorkers(for: terms, on: market, wallet: wallet, cheats: cheats)
    }

    private func post(_ headers: [DogecoinHeader], on market: MarketClient) async throws(ChainError) {
        let calls: [ContractCall] = headers.map {
            .init(DogecoinABI.submit, $0.bytes, to: bridge.address, value: reward)
        }
        guard let longest = calls.max(by: { $0.data.count < $1.data.count }) else { return }
        let (sum, overflows) = reward.multipliedReportingOverflow(by: UInt256(UInt64(calls.count)))
        try await market.requireFunds(forReward: overflows ? .max : sum)
        // A shorter header costs more if it has fewer zero bytes.
        let gas: Gas = try await bridge.chain.estimateGas(of: longest, from: payer.address) * 2
        try await bridge.chain.sendAll(calls, from: payer, gasLimit: gas)
        progress("Posted \(calls.count.counted("header")), with a reward of \(reward.formattedKLAY) per header.")
    }

    private func wait(for tasks: [MarketTask], on market: MarketClient, _ workers: TaskWorkers?) async throws {
        let timeout: Duration = timeout ?? TaskWorkers.defaultTimeout + .seconds(bridge.challengePeriod)
        guard !tasks.isEmpty, timeout > .zero else { return }
        progress("Waiting for a solver, and for the challenge period of \(bridge.challengePeriod.counted("block")).")
        let report: @Sendable (MarketTask) -> Void = { log($0.summary()) }
        try await bridge.chain.mining {
            if let workers {
                let outcome: TaskWorkers.Outcome = try await workers.work(
                    on: tasks, timeout: timeout, format: .hex, report: report, log: log, warn: progress)
                if let refusal = outcome.refusal { progress("The solver skipped a task: \(refusal).") }
            } else {
                _ = try await market.follow(all: tasks, timeout: timeout, report: report)
            }
        }
        try Task.checkCancellation()
    }

    /// Adds the headers that were verified before their predecessors, also those of earlier runs.
    private func linkOrphans(_ verifier: DogecoinVerifier) async throws {
        var verified: [(task: MarketTask, found: DogecoinFinding)] = try await bridge.tasks().compactMap { task in
            DogecoinFinding(task.result).flatMap { $0.problem == nil ? (task, $0) : nil }
        }
        var known: Set<Hash32> = try await bridge.known(among: verified.flatMap { [$0.found.hash, $0.found.previous] })
        while let next = verified.firstIndex(where: {
            known.contains($0.found.previous) && !known.contains($0.found.hash)
        }) {
            let (task, found) = verified.remove(at: next)
            let input: Bytes = try await bridge.market.input(of: task, on: bridge.chain)
            // Anybody can submit anything, and a false result stands if nobody has challenged it.
            guard let header = try? DogecoinHeader(input), header.work >= bridge.workMin,
                try verifier.check(header) == found
            else { continue }
            try await bridge.send(ContractCall(DogecoinABI.link, task.id, to: bridge.address), from: payer) {
                () throws(ChainError) in try await !bridge.known(among: [found.hash]).isEmpty
            }
            known.insert(found.hash)
        }
    }

    private func verdict(on entry: Entry, isKnown: Bool) -> (DogecoinHeaderResult.State, reason: String?) {
        let (header, problem) = (entry.header, entry.truth.problem)
        if problem == nil, isKnown, !entry.isFalselyValid { return (.accepted, nil) }
        if problem == nil, header.work < bridge.workMin {
            return (.rejected, "Its work is \(header.work.grouped), and the bridge requires \(bridge.workMin.grouped).")
        }
        guard let task = entry.task, task.state == .finished else {
            return (.pending, "Submit it again to continue: \(entry.task?.summary() ?? "it has no task yet").")
        }
        guard DogecoinFinding(task.result) == entry.truth else {
            let effect: String = entry.isFalselyValid ? "This bridge can no longer be trusted." : "Submit it again."
            return (.misjudged, "Nobody challenged the false result of task \(task.id). \(effect)")
        }
        if let problem { return (.rejected, "The court found that \(problem).") }
        return (.orphaned, "It is valid, but the bridge lacks its predecessor \(header.previous.bareHex).")
    }
}
