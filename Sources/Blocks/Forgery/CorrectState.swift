public import Chain
import Crypto
public import EVM
public import Primitives
public import Validation

/// What an invalid block should have led to. It finds out whether a claim has the signed root, and how it differs.
///
/// Every method takes the state after the block's parent.
public struct CorrectState: Sendable {
    /// A claim may name this many more accounts and slots than the correct execution changes.
    public static let extraEntriesMax: Int = 4_096

    /// The positions of the invalid transactions, which an honest proposer would have left out.
    public private(set) var skipped: [Int] = []
    private let header: Header
    private let fork: ForkedState?
    private let changes: StateClaim
    /// The contracts whose storage the block has cleared.
    private let destroyed: [Address]
    private let root: Hash32

    /// - Parameter chain: As it is in force above the parent.
    public init<Ledger: LedgerReader>(of block: Block, reading ledger: Ledger, on chain: ChainSpec) throws(Ledger
        .Failure)
    {
        let rules: TransactionRules = .init(block.header, under: chain.rules)
        var execution: BlockExecution<BlockState<Ledger>> = try .init(
            block.header, block.extension.cheats, on: chain, reading: ledger)
        for (position, transaction) in block.transactions.enumerated() {
            do throws(ValidationFailure<Ledger.Failure>) {
                let sender: Address
                do throws(BlockFault) { sender = try rules.sender(of: transaction, at: position) } catch {
                    throw .invalid(error)
                }
                try execution.apply(transaction, from: sender)
            } catch {
                if case .unreadable(let failure) = error { throw failure }
                skipped.append(position)
            }
        }
        _ = try execution.close(block.header, on: chain)
        let effects: BlockEffects = execution.finish()
        let outcome: BlockOutcome = try .init(effects, on: ledger, of: chain.fork)
        (header, fork, root) = (block.header, chain.fork, outcome.stateRoot)
        (changes, destroyed) = (StateClaim(outcome.storedChanges), effects.changes.destroyed)
    }

    /// Whether the block has signed this very state.
    public var isSigned: Bool { root == header.stateRoot }

    /// The size of the largest encoded claim that is worth reading.
    public var claimBytesMax: Int {
        (changes.count + Self.extraEntriesMax) * StateClaim.entryBytesMax + StateClaim.codesMax * 2
            * StateClaim.codeBytesMax
    }

    /// All differences from the correct state, by account. Nil unless the claim leads to the signed root.
    ///
    /// - Parameter slots: Those of a contract that may have held something before the block.
    public func differences<Ledger: LedgerReader>(
        of claim: StateClaim, reading ledger: Ledger, listing slots: (Address) throws(Ledger.Failure) -> [UInt256]
    ) throws(Ledger.Failure) -> [StateDifference]? {
        guard claim.count <= changes.count + Self.extraEntriesMax,
            try settle(claim.changes(to: ledger), on: ledger).stateRoot == header.stateRoot
        else { return nil }
        var own: StateClaim = changes
        for address in destroyed {
            for key in try slots(address) where own.storage[.init(key, of: address)] == nil {
                own.storage[.init(key, of: address)] = 0
            }
        }
        let (correct, signed): (ClaimedState<Ledger>, ClaimedState<Ledger>) = (
            .init(own, on: ledger), .init(claim, on: ledger)
        )
        var found: [StateDifference] = []
        for address in Set(own.accounts.keys).union(claim.accounts.keys).sorted() {
            found += try StateDifference.all(
                of: address, correct: correct.account(address, of: fork), reported: signed.account(address, of: fork))
        }
        // The root does not cover what a claim says about the slots of an account that does not exist.
        for slot in Set(own.storage.keys).union(claim.storage.keys).sorted()
        where try signed.account(slot.account) != nil {
            let (own, other): (UInt256, UInt256) = try (correct.word(slot, of: fork), signed.word(slot, of: fork))
            let difference: StateDifference? =
                if let contract = fork?.removedContract(markedBy: slot.key, of: slot.account) {
                    .init(.originStorage, of: contract, correct: own.isZero ? 1 : 0, reported: other.isZero ? 1 : 0)
                } else {
                    .init(.storage, of: slot.account, slot: slot.key, correct: own, reported: other)
                }
            found += [difference].compactMap(\.self)
        }
        for index in found.indices where found[index].field == .code {
            found[index].code = claim.code(withHash: found[index].reported.hash).flatMap { $0.isEmpty ? nil : $0 }
        }
        return found
    }

    /// What the block's own access list says. It has the forgery, unless that was hidden.
    public func claim<Ledger: LedgerReader>(from list: BlockAccessList, reading ledger: Ledger) throws(Ledger.Failure)
        -> StateClaim
    {
        let state: BlockState<Ledger> = .init(
            before: header.number, parentHash: header.parentHash, on: ledger, of: fork)
        var claim: StateClaim = .init()
        // The entries of one field are in the order of execution.
        for entry in list.entries {
            var account: Account
            if let known = claim.accounts[entry.address] {
                account = known ?? Account()
            } else {
                account = try state.account(entry.address) ?? Account()
            }
            switch entry {
            case .storageWrite(let address, let key, _, let value):
                claim.storage[.init(key, of: address)] = value
                continue
            case .storageRead, .touched, .result: continue
            case .balance(_, _, let value): account.balance = value
            case .nonce(_, _, let value): account.nonce = value
            case .code(_, _, let code):
                account.codeHash = keccak256(code)
                claim.code.append(code)
            }
            claim.accounts[entry.address] = .some(account.isEmpty ? nil : account)
        }
        return try fork.map { fork throws(Ledger.Failure) in
            StateClaim(try fork.overlayChanges(claim.changes(to: state), in: ledger))
        } ?? claim
    }
}

/// A stored state with a claim applied.
private struct ClaimedState<Ledger: LedgerReader>: OverlayReader {
    typealias Failure = Ledger.Failure

    private let claim: StateClaim
    private let base: Ledger

    init(_ claim: StateClaim, on base: Ledger) { (self.claim, self.base) = (claim, base) }

    func account(_ address: Address) throws(Failure) -> Account? {
        if let known = claim.accounts[address] { return known }
        return try base.account(address)
    }

    func storage(_ address: Address, _ slot: UInt256) throws(Failure) -> UInt256 {
        if let known = claim.storage[.init(slot, of: address)] { return known }
        return try base.storage(address, slot)
    }

    // A fork stores only how it differs from its origin.
    func account(_ address: Address, of fork: ForkedState?) throws(Failure) -> Account? {
        guard let fork else { return try account(address) }
        return try fork.account(address, in: self)
    }

    func word(_ slot: StateClaim.Slot, of fork: ForkedState?) throws(Failure) -> UInt256 {
        guard let fork else { return try storage(slot.account, slot.key) }
        return try fork.storage(slot.account, slot.key, in: self)
    }

    func code(_ hash: Hash32) throws(Failure) -> Bytes { try base.code(hash) }
    func blockHash(_ number: Height) throws(Failure) -> Hash32 { try base.blockHash(number) }
    func hasStorage(_ address: Address) throws(Failure) -> Bool { try base.hasStorage(address) }

    func originRecord(_ key: OriginKey, of fork: ForkedState, signed: Bool) throws(Failure) -> OriginRecord {
        try base.originRecord(key, of: fork, signed: signed)
    }

    func originCode(_ hash: Hash32, of fork: ForkedState) throws(Failure) -> Bytes? {
        try base.originCode(hash, of: fork)
    }
}
