import Chain
import EVM
import Primitives
import Validation

/// Builds the next block from the front of the queue without proposing it, and so learns what can run.
///
/// A transaction is dropped only for a reason that the proposer's own code has found on the state of the head.
struct ReplayTrial<Ledger: LedgerReader> {
    /// A longer queue merges neighboring blocks, so that a long history does not take minutes.
    private static var separateBlocksMax: UInt64 { 64 }

    private typealias Candidate = (entry: ReplayEntry, sent: SentTransaction)

    private let step: ReplayStep
    private let ledger: Ledger
    private let chain: ChainSpec
    /// The rules of the next block.
    private let next: ChainSpec

    init(step: ReplayStep, ledger: Ledger, chain: ChainSpec) {
        self.step = step
        self.ledger = ledger
        self.chain = chain
        next = chain.inForce(after: step.block.ancestry.parentExtension)
    }

    /// Returns false if only overrides were left that need no block of their own.
    func run(
        _ page: QueuePage, sender: (Transaction) throws(TransactionError) -> Address,
        into progress: inout ReplayProgress
    ) throws(Ledger.Failure) -> Bool {
        let taken: [ReplayEntry] = front(of: page)
        var candidates: [Candidate] = []
        for entry in taken {
            do {
                if entry.isOverride {
                    progress.overrides.append(try Override(rlp: entry.content))
                } else {
                    candidates.append((entry, try repeatable(entry, sender: sender)))
                }
            } catch {
                progress.changes.append(.dropped(position: entry.position, reason: "\(error)"))
            }
        }
        let isLast: Bool = taken.last?.position == page.last.position
        if isLast, taken.allSatisfy(\.isOverride), progress.overrides.allSatisfy(\.isLasting) { return false }
        var batch: ReplayBatch = .init()
        batch.isLast = isLast
        // A deferred transaction may need any cheat code that has come since.
        batch.lastOverride = page.last.state == .deferred ? .max : progress.overrides.map(\.id).max() ?? 0
        batch.contracts = Set(
            candidates.filter { $0.entry.traits.contains(.needsCode) }.compactMap(\.sent.transaction.to))
        let isCut: Bool = try judge(candidates, for: &batch, into: &progress)
        if isCut { batch.isLast = false }
        if !batch.transactions.isEmpty || !progress.overrides.isEmpty {
            progress.outcome = .batch(batch)
        } else {
            progress.outcome = progress.changes.isEmpty ? .blocked : .skipped
        }
        return true
    }

    /// Returns the pending transactions to the pool.
    func release(_ pending: [ReplayEntry], into progress: inout ReplayProgress) throws(Ledger.Failure) {
        for entry in pending {
            var change: ReplayChange = .released(position: entry.position)
            if entry.traits.contains(.needsCode), let recipient = (try? Transaction(envelope: entry.content))?.to,
                try ledger.account(recipient)?.hasCode != true,
                !step.overrides.contains(where: { $0.change.fields.address == recipient })
            {
                change = .dropped(position: entry.position, reason: Omission.missingCode(recipient).description)
            } else {
                progress.envelopes.append(entry.content)
            }
            // The pool may refuse it until other nodes have replayed their blocks, so it is offered again at the end.
            if step.concludes { progress.changes.append(change) }
        }
    }

    // MARK: Choosing

    /// The entries of the next block: the first group as far as its overrides fit, and the groups that merge with it.
    private func front(of page: QueuePage) -> [ReplayEntry] {
        let first: UInt64 = page.entries[0].group
        var count: Int = page.entries.prefix { $0.group == first }.count
        let fitting: Int = fittingOverrides(of: page.entries.prefix(count))
        guard fitting == count else { return Array(page.entries.prefix(fitting)) }
        let isDeferred: Bool = page.last.state == .deferred
        guard step.fillsBlock || isDeferred || page.last.group - first >= Self.separateBlocksMax else {
            return Array(page.entries.prefix(count))
        }
        // A block that is more than half full would raise the base fee.
        let limit: Gas = next.gasLimit(after: step.block.ancestry.parent.gasLimit) / (step.fillsBlock ? 1 : 2)
        var gas: Gas = gasLimit(of: page.entries.prefix(count))
        while count < page.entries.count {
            let number: UInt64 = page.entries[count].group
            let group: ArraySlice<ReplayEntry> = page.entries[count...].prefix { $0.group == number }
            let isWhole: Bool = group.endIndex < page.entries.count || group.last?.position == page.last.position
            gas += gasLimit(of: group)
            guard isWhole, gas <= limit, !group.contains(where: \.isOverride) else { break }
            count = group.endIndex
        }
        return Array(page.entries.prefix(count))
    }

    /// How many of these entries one block has room for. Overrides come first in a group.
    private func fittingOverrides(of group: ArraySlice<ReplayEntry>) -> Int {
        let limits: (count: Int, weight: Int) = next.rules.overrideLimits
        var weight: Int = 0
        for (index, entry) in group.prefix(while: \.isOverride).enumerated() {
            weight += (try? Override(rlp: entry.content))?.weight ?? 0
            if index >= limits.count || weight > limits.weight { return max(index, 1) }
        }
        return group.count
    }

    /// An entry that does not decode counts for nothing here, and is dropped with that reason at its turn.
    private func gasLimit(of entries: ArraySlice<ReplayEntry>) -> Gas {
        entries.reduce(0) { sum, entry in
            entry.isOverride ? sum : sum + min((try? Transaction(envelope: entry.content))?.gasLimit ?? 0, .max >> 32)
        }
    }

    private struct Unrequested: Error, CustomStringConvertible {
        let description: String =
            "it needs the token, follows an invalid block, and is not among the requests that clients have sent"
    }

    private func repeatable(_ entry: ReplayEntry, sender: (Transaction) throws(TransactionError) -> Address) throws
        -> SentTransaction
    {
        let transaction: Transaction = try .init(envelope: entry.content)
        let sent: SentTransaction = .init(transaction, from: try sender(transaction))
        guard !entry.traits.contains(.unrequested) || sent.privilege == nil else { throw Unrequested() }
        return sent
    }

    // MARK: Judging

    /// Puts the candidates that run into the batch, and decides about the others.
    ///
    /// - Returns: Whether some have to wait for a later block. Nothing overtakes those, because it may depend on them.
    private func judge(_ candidates: [Candidate], for batch: inout ReplayBatch, into progress: inout ReplayProgress)
        throws(Ledger.Failure) -> Bool
    {
        guard !candidates.isEmpty else { return false }
        var request: BuildRequest = request(for: batch, with: progress.overrides)
        var objections: [Hash32: String] = [:]
        for (entry, sent) in candidates {
            objections[entry.key] = try objection(to: sent.transaction, entry, after: request.overrides)
            if objections[entry.key] == nil { request.candidates.append(sent) }
        }
        let built: ValidatedBlock = try build(request, reading: ledger, on: chain)
        var included: ArraySlice<Transaction> = built.block.transactions[...]
        var senders: Set<Address> = []
        var failures: [(entry: ReplayEntry, reason: String)] = []
        var judged: Int = 0
        for (entry, sent) in candidates {
            let omission: Omission? = built.omissions[entry.key]
            if included.first?.hash == entry.key {
                included.removeFirst()
                batch.transactions.append(sent)
                senders.insert(sent.sender)
            } else if let objection = objections[entry.key] {
                failures.append((entry, objection))
            } else if waitsForFee(sent.transaction, entry, in: built.block.header) {
                // An empty block lowers the fee.
                if batch.transactions.isEmpty { batch.transactions = [sent] }
                break
            } else if case .usedNonce = omission, !senders.contains(sent.sender), let omission {
                progress.changes.append(.dropped(position: entry.position, reason: omission.description))
            } else if let omission {
                failures.append((entry, reason(for: omission)))
            } else {
                break
            }
            judged += 1
        }
        for (entry, reason) in failures {
            if entry.state == .waiting {
                progress.changes.append(.deferred(position: entry.position))
            } else if batch.transactions.isEmpty {
                progress.changes.append(.dropped(position: entry.position, reason: reason))
            }
        }
        return judged < candidates.count
    }

    private func request(for batch: ReplayBatch, with overrides: [Override]) -> BuildRequest {
        let ids: Set<UInt64> = Set(overrides.map(\.id))
        let earlier: [Override] = step.overrides.filter { !$0.isMining && batch.carries($0) && !ids.contains($0.id) }
        var request: BuildRequest = step.block
        request.overrides = (earlier + overrides).sorted { $0.id < $1.id }
        request.requiredCode = batch.contracts
        request.explainsOmissions = true
        return request
    }

    /// Why the transaction must not run now, although the block's rules might let it.
    private func objection(to transaction: Transaction, _ entry: ReplayEntry, after overrides: [Override])
        throws(Ledger.Failure) -> String?
    {
        if transaction.kind == .blob, next.rules.needsSidecar(transaction), !step.heldSidecars.contains(entry.key) {
            return "its blobs have expired or are unavailable"
        }
        // The two branches of a fork can create different contracts at one address.
        guard let paid = entry.codeHash, let recipient = transaction.to, let found = try ledger.account(recipient),
            found.hasCode, found.codeHash != paid, !overrides.contains(where: { $0.change.fields.address == recipient })
        else { return nil }
        return "its recipient \(recipient) is another contract than the one that it has paid"
    }

    private func reason(for omission: Omission) -> String {
        guard case .invalid(let fault) = omission, fault.rule == .nonce else { return omission.description }
        return "an earlier transaction of its sender is missing (\(omission))"
    }

    /// Whether a fee is above the transaction's cap, and falls with empty blocks. Busy blocks may have raised it.
    private func waitsForFee(_ transaction: Transaction, _ entry: ReplayEntry, in header: Header) -> Bool {
        guard !entry.traits.contains(.underpriced) else { return false }
        var empty: Header = header
        empty.gasUsed = 0
        empty.blobGasUsed = 0
        if transaction.maxFeePerGas < header.baseFeePerGas { return next.baseFee(after: empty) < header.baseFeePerGas }
        guard transaction.kind == .blob, transaction.maxFeePerBlobGas < next.rules.blobBaseFee(of: header) else {
            return false
        }
        return next.rules.excessBlobGas(after: empty, runLength: 0) < header.excessBlobGas
    }
}
