package import Chain
package import EVM
package import Primitives

/// Collects a block's access list from what its steps did, for our own chains and for Ethereum's (EIP-7928).
package struct AccessRecorder {
    private var accesses: [BlockAccess] = []
    /// What the steps since the last note did.
    private var steps: [TransactionEffects] = []

    package init() {}

    mutating func reserve(entries count: Int) { accesses.reserveCapacity(count) }

    package mutating func add(_ step: TransactionEffects) { steps.append(step) }

    mutating func add(_ entry: BlockAccess) { accesses.append(entry) }

    /// Enters the steps since the last note under `index`.
    ///
    /// - Parameter code: The code of a hash that one of these steps has given to an account.
    package mutating func note(at index: BlockAccessIndex, code: (Hash32) -> Bytes?) {
        let merged = MergedEffects(steps)
        steps.removeAll(keepingCapacity: true)
        for change in merged.accounts { appendAccesses(of: change, at: index, to: &accesses) { code($0) ?? [] } }
        for change in merged.storage { accesses.append(BlockAccess(change, at: index)) }
    }

    /// Enters `steps`, which have run on `journal`, under one index.
    package mutating func note<State: StateReader>(
        _ steps: [TransactionEffects], at index: Int, in journal: borrowing Journal<State>
    ) {
        self.steps += steps
        note(at: BlockAccessIndex(index)) { journal.addedCode($0) }
    }

    /// What has been noted.
    package var list: BlockAccessList {
        do throws(BlockAccessListError) {
            return try BlockAccessList(accesses)
        } catch {
            preconditionFailure("a field is written at most once an index: \(error)")
        }
    }
}

/// What several steps did one after the other, as if they had been one: an access list has one entry a field and index.
struct MergedEffects {
    private(set) var accounts: [StateChanges.AccountChange] = []
    private(set) var storage: [StateChanges.StorageChange] = []

    init(_ steps: [TransactionEffects]) {
        guard steps.count > 1 else {
            accounts = steps.first?.accounts ?? []
            storage = steps.first?.storage ?? []
            return
        }
        var accountIndex: [Address: Int] = [:]
        var cellIndex: [Address: [UInt256: Int]] = [:]
        for step in steps {
            for change in step.accounts {
                guard let known = accountIndex[change.address] else {
                    accountIndex[change.address] = accounts.count
                    accounts.append(change)
                    continue
                }
                accounts[known] = StateChanges.AccountChange(
                    address: change.address, before: accounts[known].before, after: change.after)
            }
            for change in step.storage {
                guard let known = cellIndex[change.address]?[change.slot] else {
                    cellIndex[change.address, default: [:]][change.slot] = storage.count
                    storage.append(change)
                    continue
                }
                storage[known] = StateChanges.StorageChange(
                    address: change.address, slot: change.slot, before: storage[known].before, after: change.after)
            }
        }
    }
}

/// Appends what `change` puts into a block's access list at `index` (EIP-7928).
///
/// - Parameter code: The code of a hash that the account was given.
func appendAccesses(
    of change: StateChanges.AccountChange, at index: BlockAccessIndex, to accesses: inout [BlockAccess],
    code: (Hash32) -> Bytes
) {
    let before = change.before ?? Account()
    let after = change.after ?? Account()
    if before == after { accesses.append(.touched(change.address)) }
    if before.balance != after.balance {
        accesses.append(.balance(change.address, index: index, value: after.balance))
    }
    if before.nonce != after.nonce {
        accesses.append(.nonce(change.address, index: index, value: after.nonce))
    }
    if before.codeHash != after.codeHash {
        accesses.append(.code(change.address, index: index, value: after.hasCode ? code(after.codeHash) : []))
    }
}

extension TransactionOutcome {
    /// The logs of its receipt.
    package var logs: [Log] { effects.logs.map { Log(address: $0.address, topics: $0.topics, data: $0.data) } }

    /// What the access list of one of our own chains says about it, from Amsterdam on.
    package var result: RecordedResult {
        RecordedResult(
            succeeded: succeeded, gasUsed: gasUsed, executionGas: executionGasUsed, stateGas: stateGasUsed, logs: logs)
    }
}

extension BlockAccess {
    /// What `change` puts into a block's access list at `index`.
    init(_ change: StateChanges.StorageChange, at index: BlockAccessIndex) {
        self =
            change.before == change.after
            ? .storageRead(change.address, slot: change.slot)
            : .storageWrite(change.address, slot: change.slot, index: index, value: change.after)
    }
}
