package import Chain
package import EVM
package import Primitives

/// An entry of the index by address: a transaction that involves an account.
///
/// A transaction involves its sender, its fee payer, its recipient, the contracts that emit its logs, and every account
/// whose nonce, balance or code it changes other than by paying it the fee.
public struct AddressEntry: Hashable, Sendable {
    package let address: Address
    package let height: Height
    /// Nil if only a trace can tell which transactions of the block involve the account, because it has no access list.
    package let position: Int?
    /// The transaction's nonce, if the account has sent it.
    package let nonce: UInt64?
    /// Whether the transaction has created the account as a contract. Without a position: whether the block may have.
    package let isCreation: Bool

    /// Its entries without a position apply to every account. They mark the blocks whose changes are unknown.
    package static let anyAccount: Address = SystemAddress.caller

    package init(_ address: Address, height: Height, position: Int?, nonce: UInt64? = nil, isCreation: Bool = false) {
        self.address = address
        self.height = height
        self.position = position
        self.nonce = nonce
        self.isCreation = isCreation
    }

    /// Marks a block whose changes are unknown.
    package static func unknownChanges(at height: Height) -> AddressEntry {
        AddressEntry(anyAccount, height: height, position: nil, isCreation: true)
    }
}

/// Which entries of an address to read.
public struct AddressQuery: Sendable {
    package enum Filter: Hashable, Sendable {
        case all
        /// The transactions that it has sent with this nonce.
        case nonce(UInt64)
        case creations
        /// The entries without a position.
        case untraced
    }

    package let address: Address
    package let heights: ClosedRange<Height>
    package let filter: Filter
    package let isAscending: Bool
    /// The result ends with the block in which it reaches this many entries.
    package let count: Int

    package init(
        _ address: Address, in heights: ClosedRange<Height>, _ filter: Filter = .all, isAscending: Bool = false,
        count: Int
    ) {
        self.address = address
        self.heights = heights
        self.filter = filter
        self.isAscending = isAscending
        self.count = count
    }

    package func matches(_ entry: AddressEntry) -> Bool {
        guard entry.address == address, heights.contains(entry.height) else { return false }
        switch filter {
        case .all: return true
        case .nonce(let nonce): return entry.nonce == nonce
        case .creations: return entry.isCreation
        case .untraced: return entry.position == nil
        }
    }

    /// The answer, if `entries` include it.
    package func result(among entries: [AddressEntry]) -> [AddressEntry] {
        var found: [AddressEntry] = entries.filter(matches)
        found.sort { ($0.height, $0.position ?? -1) < ($1.height, $1.position ?? -1) }
        if !isAscending { found.reverse() }
        guard found.count > count else { return found }
        let last: Height = found[count - 1].height
        return Array(found.prefix(count) + found[count...].prefix { $0.height == last })
    }
}

/// Collects the entries of one block, at most one for each account and transaction.
package struct BlockAddresses {
    package private(set) var entries: [AddressEntry] = []
    private let height: Height
    private let receipts: [Receipt]
    /// Where the entries that `init` has added for each transaction begin, and where the last ones end.
    private var starts: [Int] = []

    /// Adds the accounts that the transactions and receipts name.
    package init(at height: Height, _ transactions: [Transaction], senders: [Address], receipts: [Receipt]) {
        self.height = height
        self.receipts = receipts
        let count: Int = min(transactions.count, senders.count, receipts.count)
        entries.reserveCapacity(2 * count)
        for position in 0..<count {
            let transaction: Transaction = transactions[position]
            let sender: Address = senders[position]
            let target: Address = transaction.to ?? createAddress(sender: sender, nonce: transaction.nonce)
            starts.append(entries.count)
            entries.append(AddressEntry(sender, height: height, position: position, nonce: transaction.nonce))
            if target != sender {
                let isCreation: Bool = transaction.to == nil && receipts[position].succeeded
                entries.append(AddressEntry(target, height: height, position: position, isCreation: isCreation))
            }
            guard transaction.feePayer != nil || !receipts[position].logs.isEmpty else { continue }
            var others: Set<Address> = Set(receipts[position].logs.map(\.address))
            if let payer = transaction.feePayer { others.insert(payer) }
            // No contract emits the logs of transfers (EIP-7708).
            for address in others.subtracting([sender, target, SystemAddress.caller]).sorted() {
                entries.append(AddressEntry(address, height: height, position: position))
            }
        }
        starts.append(entries.count)
    }

    private func gasUsed(at position: Int) -> Gas {
        receipts[position].cumulativeGasUsed &- (position > 0 ? receipts[position - 1].cumulativeGasUsed : 0)
    }

    /// False if the transaction can have changed only the accounts that it names.
    package func runsCode(at position: Int) -> Bool {
        let gas: Gas = gasUsed(at: position)
        // From Amsterdam on, less than a payment's gas is enough for SELFDESTRUCT, which then leaves a log.
        return gas > GasSchedule.transaction || (gas < GasSchedule.transaction && !receipts[position].logs.isEmpty)
    }

    package var runsCode: Bool { starts.indices.dropLast().contains(where: runsCode(at:)) }

    /// Adds an account that the transaction has changed. Call it once for each such pair.
    package mutating func add(changed address: Address, at position: Int, isCreation: Bool) {
        let entry: AddressEntry = .init(address, height: height, position: position, isCreation: isCreation)
        guard let index = entries[starts[position]..<starts[position + 1]].firstIndex(where: { $0.address == address })
        else { return entries.append(entry) }
        if isCreation, entries[index].nonce == nil { entries[index] = entry }
    }

    /// Adds the accounts that the block has changed, if it is unknown which of its transactions did.
    package mutating func add(untraced changes: [StateChanges.AccountChange]) {
        guard runsCode else { return }
        for change in changes {
            let isCreation: Bool = change.before?.hasCode != true && change.after?.hasCode == true
            entries.append(AddressEntry(change.address, height: height, position: nil, isCreation: isCreation))
        }
    }

    package mutating func addUnknownChanges() { entries.append(.unknownChanges(at: height)) }

    /// Adds the accounts that the block's access list shows as changed by a transaction.
    fileprivate mutating func add(changedIn block: ValidatedBlock) {
        guard runsCode else { return }
        let beneficiary: Address = block.block.header.beneficiary
        var balance: UInt256 = block.changes.accounts.first { $0.address == beneficiary }?.before?.balance ?? 0
        // The list is sorted by address. These are the changes of one.
        var changes: [(position: Int, isCreation: Bool)] = []
        var current: Address = .zero
        for access in block.accessList.entries {
            if access.address != current { add(&changes, of: current) }
            current = access.address
            let position: Int = Int(access.index ?? 0) - 1
            let isOfCode: Bool = receipts.indices.contains(position) && runsCode(at: position)
            switch access {
            case .balance(beneficiary, _, let value):
                defer { balance = value }
                guard isOfCode else { continue }
                let tip: UInt256 = block.block.transactions[position].tip(baseFee: block.block.header.baseFeePerGas)
                if value != balance &+ tip &* UInt256(gasUsed(at: position)) { changes.append((position, false)) }
            // With an economy, this contract collects all fees.
            case .balance(SystemAddress.rewards, _, _): break
            case .balance, .nonce: if isOfCode { changes.append((position, false)) }
            case .code(_, _, let code): if isOfCode { changes.append((position, !code.isEmpty && !isDelegation(code))) }
            case .storageWrite, .storageRead, .touched, .result: break
            }
        }
        add(&changes, of: current)
    }

    /// Empties `changes`.
    private mutating func add(_ changes: inout [(position: Int, isCreation: Bool)], of address: Address) {
        // The sort is stable, and a change of code comes last in the access list.
        changes.sort { $0.position < $1.position }
        for index in changes.indices
        where index + 1 == changes.count || changes[index + 1].position != changes[index].position {
            add(changed: address, at: changes[index].position, isCreation: changes[index].isCreation)
        }
        changes.removeAll(keepingCapacity: true)
    }
}

extension ValidatedBlock {
    /// What it adds to the index by address.
    package var addressEntries: [AddressEntry] {
        var found: BlockAddresses = .init(at: number, block.transactions, senders: senders, receipts: receipts)
        found.add(changedIn: self)
        return found.entries
    }
}
