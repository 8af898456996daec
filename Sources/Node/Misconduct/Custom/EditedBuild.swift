import Chain
import Crypto
import EVM
import FaultCatalog
import FaultProofs
import Primitives
import Validation

/// Builds the block of an injection. Edits apply in this order: transactions, state, receipts, extension, header.
struct EditContext: Sendable {
    let injection: Injection
    let definition: FaultDefinition
    let rules: ChainRules
    let baseFee: UInt256
    let lastIncluded: SentTransaction?
    let sponsor: AccountKey?

    /// "dev", a private key, or any other word for a new account that has nothing.
    func key(_ name: String) throws -> AccountKey {
        guard name == TransactionEdit.sponsor else {
            return try AccountKey(
                name.hasPrefix("0x") ? Hash32(hex: name) : injection.drawn("\(name)/\(injection.height)"))
        }
        guard let sponsor else { throw FaultFileError("", "this node has no unlocked development account") }
        return sponsor
    }

    func build<Ledger: LedgerReader>(_ honest: BuildRequest, reading ledger: Ledger, on chain: ChainSpec) throws
        -> ValidatedBlock
    {
        if let reason = definition.refusal(on: rules) { throw FaultFileError("", reason) }
        var (request, extensionEdits): (BuildRequest, FieldEdits) = (honest, definition.blockExtension)
        // Before the execution, so that another time can leave the block valid.
        if let edit = extensionEdits["timestampMilliseconds"] {
            request.timestampMilliseconds =
                edit.applied(
                    to: UInt256(honest.timestampMilliseconds),
                    previous: UInt256(honest.ancestry.parentExtension.lastMilliseconds)
                ).truncatedToUInt64
            extensionEdits["timestampMilliseconds"] = .set(UInt256(request.timestampMilliseconds))
        }
        let state: BlockState<Ledger> = honest.parentState(in: ledger, on: chain)
        let invented: [Override.Change] = try definition.conduct.state.filter { $0.record == .override }.flatMap {
            edit in
            try edit.changes(account: state.account(edit.address), storage: { try state.storage(edit.address, $0) })
        }
        request.overrides.insert(
            contentsOf: zip(honest.overrides.count..., invented).map {
                Override(id: injection.height << 16 &+ UInt64($0), $1)
            },
            at: honest.overrides.count { !$0.isMining })
        let forced: Set<Int> = try editTransactions(of: &request, reading: ledger, on: chain)
        let built: ValidatedBlock = try definition.conduct.build(
            request, forcing: forced, evenIfUnrunnable: injection.level != .sealed, reading: ledger, on: chain)
        var header: Header = built.block.header
        if !definition.receipts.isEmpty {
            if let last = definition.receipts.keys.max(), last >= built.receipts.count {
                throw FaultFileError("receipts", "the block has no receipt \(last)")
            }
            let receipts: [Receipt] = built.receipts.enumerated().map { $1.edited(by: definition.receipts[$0] ?? [:]) }
            (header.receiptsRoot, header.logsBloom) = (Receipt.root(of: receipts), Receipt.bloom(of: receipts))
        }
        var blockExtension: BlockExtension = built.block.extension.edited(
            by: extensionEdits, previous: honest.ancestry.parentExtension)
        // The encoding cannot tell zero from none.
        if blockExtension.rulesVersion == 0 { blockExtension.rulesVersion = nil }
        blockExtension.version = blockExtension.expectedVersion
        header.extraData = blockExtension.hash.bytes
        let block: Block = Block(
            header: header.edited(by: definition.header, previous: honest.ancestry.parent),
            transactions: built.block.transactions, extension: blockExtension)
        guard injection.level == .sealed, definition.editsResults else {
            return ValidatedBlock(block: block, outcome: built.outcome)
        }
        // The colluders execute it under the edited header, and all must reach one state.
        return try definition.conduct.validate(
            block, after: honest.ancestry, reading: ledger, on: chain, round: .proposedFresh(injection.round))
    }

    /// - Returns: The positions of the candidates that need not be valid.
    private func editTransactions<Ledger: LedgerReader>(
        of request: inout BuildRequest, reading ledger: Ledger, on chain: ChainSpec
    ) throws -> Set<Int> {
        if !definition.usesPool { request.candidates = [] }
        guard !definition.transactions.isEmpty || definition.editsResults else { return [] }
        let valid: ValidatedBlock = try Validation.build(request, reading: ledger, on: chain)
        var list: [(sent: SentTransaction, isForced: Bool)] = zip(valid.block.transactions, valid.senders).map {
            (SentTransaction($0, from: $1), false)
        }
        let pending: OverriddenState = OverriddenState(request.overrides)
        let state: BlockState<Ledger> = request.parentState(in: ledger, on: chain)
        // The default recipient is a new account, also after an earlier fault has paid the usual one.
        let usual: Address = injection.drawnAddress("friend")
        let recipient: Address =
            try pending.account(usual, before: state.account(usual)) { false } == nil
            ? usual : injection.drawnAddress("friend/\(request.ancestry.parentHash.hex)")
        var insertions: Int = 0
        for edit in definition.transactions {
            guard edit.operation == .remove || edit.operation == .change else {
                let first: Int = min(edit.position ?? insertions, list.count)
                for position in first..<first + edit.copies {
                    let sent: SentTransaction = try edit.inserted(in: self, under: valid.block.header, to: recipient) {
                        sender in
                        try (pending.account(sender, before: state.account(sender)) { false }?.nonce ?? 0)
                            &+ UInt64(list[..<position].count { $0.sent.sender == sender })
                    }
                    list.insert((sent, true), at: position)
                }
                insertions += edit.copies
                continue
            }
            guard let position = edit.position, position < list.count else {
                throw FaultFileError("transactions", "the block has no transaction \(edit.position ?? 0)")
            }
            list[position...position] =
                edit.operation == .remove
                ? [] : [(try edit.changed(list[position].sent.transaction, under: rules), true)]
        }
        // Colluders waive the gas limits, so nothing else would end a loop.
        let gasMax: Gas = max(BlockBounds.gasMax, valid.block.header.gasLimit)
        let hasCode: Bool = try pending.account(recipient, before: state.account(recipient)) { false }?.hasCode == true
        let gas: UInt256 = list.filter { $0.isForced && (hasCode || $0.sent.transaction.to != recipient) }
            .reduce(0) { $0 + UInt256($1.sent.transaction.gasLimit) }
        guard gas <= UInt256(gasMax) else {
            throw FaultFileError("transactions", "expected at most \(gasMax.grouped) gas in all")
        }
        request.candidates = list.map(\.sent)
        return Set(list.indices.filter { list[$0].isForced })
    }
}

extension BuildRequest {
    fileprivate func parentState<Ledger: LedgerReader>(in ledger: Ledger, on chain: ChainSpec) -> BlockState<Ledger> {
        BlockState(before: ancestry.height, parentHash: ancestry.parentHash, on: ledger, of: chain.fork)
    }
}
