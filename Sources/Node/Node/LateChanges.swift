import Chain
import EVM
import Primitives
import Validation

/// What the latest blocks did to accounts: a host may have read them for a transaction before one of these was sealed.
struct LateChanges: Sendable {
    private struct OfBlock {
        var accounts: [Address: Account?] = [:]
        var keys: [Address: [StateChanges.StorageChange]] = [:]
    }

    /// Oldest first.
    private var blocks: [OfBlock] = []

    private static let blocksMax = 8

    mutating func add(_ accounts: [StateChanges.AccountChange], keys: [StateChanges.StorageChange]) {
        var block = OfBlock()
        for change in accounts { block.accounts[change.address] = .some(change.after) }
        for change in keys {
            if let owner = StoredKey.owner(of: change.slot) { block.keys[owner, default: []].append(change) }
        }
        blocks.append(block)
        if blocks.count > Self.blocksMax { blocks.removeFirst() }
    }

    /// `entry` with its accounts as the latest blocks left them.
    func current(_ entry: OfferedTransaction) -> OfferedTransaction {
        var entry = entry
        let sender = current(PartyState(entry.account, key: entry.key), of: entry.sent.sender)
        // Code that has come since only names other code: no contract is made where somebody has a key.
        if sender.account?.codeHash != entry.account?.codeHash { entry.isFromContract = false }
        (entry.account, entry.key) = (sender.account, sender.key)
        for other in entry.sent.otherParties {
            entry.others[other] = entry.others[other].map { current($0, of: other) }
        }
        return entry
    }

    private func current(_ state: PartyState, of address: Address) -> PartyState {
        var state = state
        for block in blocks.reversed() {
            guard let account = block.accounts[address] else { continue }
            state.account = account
            break
        }
        for block in blocks {
            for change in block.keys[address] ?? [] { state.key.note(change.after, in: change.slot) }
        }
        return state
    }
}
