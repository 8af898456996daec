public import Chain
public import EVM
public import EthereumChain
public import Primitives
public import Validation

/// The block that would come next if this node proposed it now: executed on the state of the head, sealed by nobody.
///
/// Its state root is that of the state it begins with: the new one takes the tries, which pending blocks leave alone.
public struct PendingBlock: Sendable {
    private struct SlotKey: Hashable {
        let address: Address
        let slot: UInt256
    }

    public let block: EthereumBlock
    public let senders: [Address]
    public let receipts: [Receipt]
    private let accounts: [Address: Account?]
    private let slots: [SlotKey: UInt256]
    private let owners, destroyed: Set<Address>
    private let codes: [Hash32: Bytes]
    private let changes: StateChanges

    public var height: Height { block.header.number }

    fileprivate init(_ header: EthereumHeader, _ transactions: [Transaction], _ effects: BlockEffects) {
        var header = header
        header.gasUsed = effects.gasUsed
        if header.blobGasUsed != nil { header.blobGasUsed = effects.blobGasUsed }
        if header.slotNumber != nil { header.blockAccessListHash = effects.accessList.ethereumHash }
        header.transactionsRoot = Block.transactionsRoot(of: transactions)
        header.receiptsRoot = Receipt.root(of: effects.receipts)
        header.logsBloom = Receipt.bloom(of: effects.receipts)
        block = EthereumBlock(withoutWithdrawals: header, transactions: transactions)
        (senders, receipts) = (effects.senders, effects.receipts)
        changes = effects.changes
        accounts = Dictionary(changes.accounts.map { ($0.address, $0.after) }, uniquingKeysWith: { $1 })
        slots = Dictionary(
            changes.storage.map { (SlotKey(address: $0.address, slot: $0.slot), $0.after) }, uniquingKeysWith: { $1 })
        owners = Set(changes.storage.lazy.filter { !$0.after.isZero }.map(\.address))
        destroyed = Set(changes.destroyed)
        codes = Dictionary(changes.code.map { ($0.hash, $0.code) }, uniquingKeysWith: { $1 })
    }

    /// The account that the block left; nil where it left it alone, and `.some(nil)` where it removed it.
    public func account(_ address: Address) -> Account?? { accounts[address] }

    public func storage(_ address: Address, _ slot: UInt256) -> UInt256? {
        slots[SlotKey(address: address, slot: slot)] ?? (destroyed.contains(address) ? 0 : nil)
    }

    /// True if the block has filled a slot of the account, false if it has deleted them all, and otherwise nil.
    public func hasStorage(_ address: Address) -> Bool? {
        owners.contains(address) ? true : destroyed.contains(address) ? false : nil
    }

    public func code(_ hash: Hash32) -> Bytes? { codes[hash] }

    /// What the block does to the state of the head.
    public var writes: StateWrites { StateWrites(changes) }
}

/// Executes candidates on the state of the head, until the block is full or the time is over.
public struct PendingBlockDraft: ~Copyable {
    private let profile: ChainProfile
    private let header: EthereumHeader
    private var execution: BlockExecution<CallState>
    private var transactions: [Transaction] = []
    /// Senders of whom one transaction was left out: what follows it would leave a gap in their nonces.
    private var stopped: Set<Address> = []

    /// - Parameters:
    ///   - parent: The block that it follows, on whose state it runs.
    ///   - timestamp: The time now, in seconds since 1970.
    ///   - overridden: What pending overrides set in its header. `chain` shows what they do to the state.
    ///   - limit: There is no block where it takes longer.
    public init(
        after parent: EthereumBlock, beneficiary: Address, timestamp: UInt64,
        overridden: OverriddenSettings = OverriddenSettings(), on chain: any StateHistory, under profile: ChainProfile,
        within limit: TimeLimit
    ) {
        self.profile = profile
        var header = profile.pendingHeader(after: parent, beneficiary: beneficiary, timestamp: timestamp)
        header.gasLimit = overridden.gasLimit ?? header.gasLimit
        header.baseFeePerGas = overridden.baseFee ?? header.baseFeePerGas
        header.prevRandao = overridden.prevRandao ?? header.prevRandao
        if case .own(let spec) = profile.rules, spec.rules.hasExtendedOverrides, header.parentBeaconBlockRoot != nil {
            header.parentBeaconBlockRoot = overridden.beaconRoot ?? .zero
        }
        if case .own(let spec) = profile.rules { header.conform(to: spec.rules) }
        self.header = header
        execution = BlockExecution(
            in: profile.environment(of: header), policy: profile.policy(of: header), natives: profile.natives,
            blobGasLimit: profile.blobGasMax(at: header.timestamp),
            on: CallState(chain, at: parent.header.number, within: limit))
    }

    /// - Parameters:
    ///   - candidates: The best payers first, those of one sender by nonce.
    ///   - end: No further one is taken when it is over.
    public consuming func run(
        _ candidates: [SentTransaction], until end: TimeLimit
    ) throws(CallState.Failure) -> PendingBlock {
        if case .own(let chain) = profile.rules {
            // Native contracts read the history of block hashes under every hardfork.
            try execution.open(
                with: chain.opening(
                    execution.block, header.parentHash, beaconRoot: header.parentBeaconBlockRoot ?? .zero))
        } else {
            try execution.open(parentHash: header.parentHash, beaconRoot: header.parentBeaconBlockRoot ?? .zero)
        }
        for candidate in candidates {
            guard !execution.isFull, !end.isOver else { break }
            try appendIfPossible(candidate)
        }
        if case .own(let chain) = profile.rules {
            for message in chain.closing(execution.block, execution.destroyed) { try execution.call(message) }
        }
        return PendingBlock(header, transactions, execution.finish())
    }

    /// Appends the candidate, or leaves it and all later ones of its sender out.
    private mutating func appendIfPossible(_ candidate: SentTransaction) throws(CallState.Failure) {
        let (transaction, sender) = (candidate.transaction, candidate.sender)
        guard !stopped.contains(sender) else { return }
        // The pool may be ahead of what is on disk, or behind it.
        guard try transaction.nonce >= execution.nonce(of: sender) else { return }
        let paysForBlobs: Bool =
            transaction.kind != .blob || transaction.maxFeePerBlobGas >= execution.block.blobBaseFee
        let paysForGas: Bool =
            transaction.maxFeePerGas >= header.baseFee || profile.policy(of: header).mint(of: transaction) != nil
        guard paysForGas, paysForBlobs else {
            stopped.insert(sender)
            return
        }
        do throws(ValidationFailure<CallState.Failure>) {
            try execution.apply(transaction, from: sender)
            transactions.append(transaction)
        } catch {
            switch error {
            case .invalid: stopped.insert(sender)
            case .unreadable(let failure): throw failure
            }
        }
    }
}

extension ChainProfile {
    /// The header of the block after `parent`, as far as it is known before its transactions are.
    fileprivate func pendingHeader(
        after parent: EthereumBlock, beneficiary: Address, timestamp: UInt64
    ) -> EthereumHeader {
        var header = parent.header
        header.parentHash = parent.hash
        header.number += 1
        header.beneficiary = beneficiary
        header.timestamp = max(timestamp, parent.header.timestamp)
        header.gasLimit = gasLimit(after: parent.header)
        header.baseFeePerGas = baseFee(after: parent.header)
        header.prevRandao = prevRandao(parentHash: parent.hash, number: header.number)
        header.extraData = Bytes(repeating: 0, count: 32)
        header.gasUsed = 0
        header.slotNumber = slotNumber(of: header, after: parent.header)
        header.blockAccessListHash = nil
        if blobGasMax(at: header.timestamp) > 0 {
            (header.blobGasUsed, header.excessBlobGas) = (0, excessBlobGas(after: parent.header, at: header.timestamp))
        }
        return header
    }
}
