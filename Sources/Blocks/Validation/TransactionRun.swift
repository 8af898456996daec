public import Chain
public import EVM
public import Primitives

/// Runs a transaction that keeps the `TransactionRules`: checks it against the state, takes the gas, carries out
/// EIP-7702's authorizations, runs the message, returns what gas is left, and pays the tip. The base fee is burned.
///
/// The journal's transaction is closed at the end, so the next one may follow.
///
/// - Throws: `.invalid` where the transaction cannot run, with the journal as it was before; so a proposer can leave
///   it out. After `.unreadable` the journal must not be used further.
public func runTransaction<State: StateReader>(
    _ transaction: Transaction, from sender: Address, in context: TransactionContext,
    journal: inout Journal<State>, machine: Machine
) throws(ValidationFailure<State.Failure>) -> TransactionOutcome {
    let run = TransactionRun(transaction, from: sender, in: context, on: machine)
    return try run.apply(to: &journal) {
        (journal: inout Journal<State>, message, environment) throws(State.Failure) -> Outcome in
        try journal.run(message, in: environment, on: machine)
    }
}

/// The same under the eyes of `tracer`.
public func runTransaction<State: StateReader>(
    _ transaction: Transaction, from sender: Address, in context: TransactionContext,
    journal: inout Journal<State>, machine: Machine, tracer: inout some Tracer
) throws(ValidationFailure<State.Failure>) -> TransactionOutcome {
    let run = TransactionRun(transaction, from: sender, in: context, on: machine)
    return try run.apply(to: &journal) {
        (journal: inout Journal<State>, message, environment) throws(State.Failure) -> Outcome in
        try journal.run(message, in: environment, on: machine, tracer: &tracer)
    }
}

/// One transaction on its way through the steps of execution-specs' `process_transaction`.
private struct TransactionRun {
    /// Runs the message; with or without a tracer.
    typealias Execution<State: StateReader> = (
        inout Journal<State>, CallMessage, Environment
    ) throws(State.Failure) -> Outcome

    let transaction: Transaction
    let sender: Address
    let context: TransactionContext
    /// Peb per gas that the sender pays. Below the base fee only where nobody asked for `.feeCap`; then all is burned.
    let price: UInt256
    let machine: Machine
    /// Nil unless the transaction is an OP Stack deposit.
    let mint: UInt256?

    init(_ transaction: Transaction, from sender: Address, in context: TransactionContext, on machine: Machine) {
        self.machine = machine
        mint = context.policy.mint(of: transaction)
        self.transaction = mint == nil ? transaction : transaction.withoutAccessList
        self.sender = sender
        self.context = mint == nil ? context : context.forDeposit
        let offered: UInt256 =
            transaction.effectiveGasPrice(baseFee: context.block.baseFeePerGas) ?? transaction.maxFeePerGas
        price = context.policy.waivesTips ? min(offered, context.block.baseFeePerGas) : offered
    }

    func apply<State: StateReader>(
        to journal: inout Journal<State>, executing execute: Execution<State>
    ) throws(ValidationFailure<State.Failure>) -> TransactionOutcome {
        var account: Account
        let code: Bytes
        do throws(State.Failure) {
            account = try journal.peek(sender) ?? Account()
            code = try journal.code(of: account)
        } catch {
            throw .unreadable(error)
        }
        do throws(BlockFault) {
            try check(account, code: code)
        } catch {
            throw .invalid(error)
        }
        if context.policy.takesKlaytn { try checkParties(on: &journal) }
        if let shard = context.policy.shard { try checkHome(on: shard, &journal) }
        if let mint { account.balance = account.balance.plusSaturating(mint) }
        do throws(State.Failure) {
            return try run(account, on: &journal, executing: execute)
        } catch {
            throw .unreadable(error)
        }
    }

    // MARK: Before

    /// Throws unless `holds`, or the transaction is exempt from the rule.
    private func demand(
        _ rule: BlockRule, _ holds: Bool, expected: @autoclosure () -> String, found: @autoclosure () -> String
    ) throws(BlockFault) {
        if holds || context.exemptions.contains(rule) { return }
        throw BlockFault(rule: rule, expected: expected(), found: found(), transactionIndex: context.index)
    }

    /// The rules of a transaction that depend on the state before it.
    private func check(_ account: Account, code: Bytes) throws(BlockFault) {
        try demand(
            .blockGas, min(transaction.gasLimit, context.policy.executionGasMax ?? .max) <= context.gasLeft,
            expected: "at most the \(context.gasLeft.grouped) gas remaining in the block",
            found: transaction.gasLimit.grouped)
        try demand(
            .blockGas, transaction.gasLimit <= context.stateGasLeft,
            expected: "at most the \(context.stateGasLeft.grouped) state gas remaining in the block",
            found: transaction.gasLimit.grouped)
        try demand(
            .blobs, transaction.blobGas <= context.blobGasLeft,
            expected: "at most the \(context.blobGasLeft.grouped) blob gas remaining in the block",
            found: transaction.blobGas.grouped)
        try demand(
            .nonce, transaction.nonce == account.nonce, expected: "\(account.nonce)", found: "\(transaction.nonce)")
        let cost = transaction.costMax
        try demand(
            .balance, cost.map { $0 <= account.balance } ?? false,
            expected: "a balance of at least \(cost?.formattedKLAY(versus: account.balance).own ?? "2^256 peb")",
            found: account.balance.formattedKLAY(versus: cost ?? .max).own)
        // EIP-3607, and EIP-7702's exception for an account that has lent its name to code.
        try demand(
            .senderNotEOA,
            code.isEmpty || isDelegation(code) || transaction.claimsSender || context.policy.allowsSendersWithCode,
            expected: "a sender without code",
            found: "\(code.count.counted("byte")) of code")
    }

    /// The same of keys, recipient and fee payer.
    private func checkParties<State: StateReader>(
        on journal: inout Journal<State>
    ) throws(ValidationFailure<State.Failure>) {
        var broken: (rule: BlockRule, expected: String, found: String)?
        do throws(State.Failure) {
            broken = try journal.breach(by: transaction, from: sender)?.terms
            if broken == nil, let payer = transaction.feePayer {
                let (need, balance) = (transaction.feePayerCostMax, try journal.peek(payer)?.balance ?? 0)
                if need > balance {
                    let amounts = need.formattedKLAY(versus: balance)
                    broken = (.feePayerBalance, "a balance of at least \(amounts.own)", amounts.other)
                }
            }
        } catch {
            throw .unreadable(error)
        }
        guard let (rule, expected, found) = broken, !context.exemptions.contains(rule) else { return }
        throw .invalid(BlockFault(rule: rule, expected: expected, found: found, transactionIndex: context.index))
    }

    private func checkHome<State: StateReader>(
        on shard: ShardIdentity, _ journal: inout Journal<State>
    ) throws(ValidationFailure<State.Failure>) {
        guard !context.exemptions.contains(.senderShard) else { return }
        let found: String?
        do throws(State.Failure) {
            found = try shard.foreignSender(sender, of: transaction) { slot throws(State.Failure) in
                try journal.peek(SystemAddress.shards, slot)
            }
            .map { $0.isMoving ? "one that is moving" : "one of shard \($0.home)" }
        } catch {
            throw .unreadable(error)
        }
        guard let found else { return }
        let expected: String = "a sender of shard \(shard.number)"
        throw .invalid(
            BlockFault(rule: .senderShard, expected: expected, found: found, transactionIndex: context.index))
    }

    /// Raises the nonce, and takes the gas of the whole limit and the blobs.
    private func charge<State: StateReader>(
        _ account: Account, on journal: inout Journal<State>
    ) throws(State.Failure) -> Payment {
        var after = account
        // Equal to the account's nonce plus one, but for an exemption. Only by that can it wrap:
        // no nonce in a block is above 2^64 - 2 (EIP-2681).
        after.nonce = account.nonce == .max ? 0 : max(account.nonce, transaction.nonce &+ 1)
        let cost = price.timesSaturating(transaction.gasLimit).plusSaturating(blobFee)
        let share = transaction.feePayerCostMax
        // Each is less than what it stands beside only by an exemption.
        let paid = min(cost.lessened(by: share), account.balance)
        after.balance = account.balance - paid
        let lent = transaction.value.lessened(by: after.balance)
        after.balance = after.balance + lent
        try journal.setAccount(sender, to: after)
        guard !share.isZero, let payer = transaction.feePayer else { return Payment(paid: paid, lent: lent) }
        var sponsor = try journal.account(payer) ?? Account()
        let sponsored = min(share, sponsor.balance)
        sponsor.balance = sponsor.balance - sponsored
        try journal.setAccount(payer, to: sponsor)
        return Payment(paid: paid, lent: lent, sponsored: sponsored)
    }

    /// What was given before the message runs.
    private struct Payment {
        /// By the sender.
        let paid: UInt256
        /// What was added so that the value can move although the sender does not have it.
        let lent: UInt256
        /// By another account.
        var sponsored: UInt256 = 0
    }

    private var blobFee: UInt256 {
        context.block.blobBaseFee.timesSaturating(transaction.blobGas)
    }

    private static let klaytnPrecompiles: [Address] = [
        SystemAddress.vmLog, SystemAddress.feePayer, SystemAddress.validateSender,
    ]

    /// What counts as accessed before the first opcode (EIP-2929, EIP-2930, EIP-3651).
    private func warm<State: StateReader>(_ journal: inout Journal<State>) {
        journal.warm(sender)
        if context.block.fork >= .shanghai { journal.warm(context.block.beneficiary) }
        if let recipient = transaction.to { journal.warm(recipient) }
        if context.policy.warmsArbitrumSystem { journal.warm(InheritedEnvironment.arbitrumSystem) }
        // Before Amsterdam, a transfer's gas is not enough to run any code.
        if context.policy.takesKlaytn,
            transaction.gasLimit > GasSchedule.transaction || context.block.fork >= .amsterdam
        {
            if let payer = transaction.feePayer { journal.warm(payer) }
            for precompile in Self.klaytnPrecompiles { journal.warm(precompile) }
        }
        for entry in transaction.accessList {
            journal.warm(entry.address)
            for key in entry.storageKeys { journal.warm(entry.address, slot: UInt256(key)) }
        }
    }

    /// The signer, or else the account to which a cheat code has assigned the invalid signature.
    private func authority<State: StateReader>(
        of authorization: Authorization, on journal: inout Journal<State>
    ) throws(State.Failure) -> Address? {
        if let signer = authorization.recoverAuthority() { return signer }
        guard context.natives.impersonatesSignatures, authorization.yParity <= 1 else { return nil }
        return try journal.impersonatedSigner(
            of: authorization.r.bigEndianBytes + authorization.s.bigEndianBytes + [27 + authorization.yParity])
    }

    /// Makes the accounts that wish so run other code (EIP-7702). Wishes that do not hold are passed over.
    private func delegate<State: StateReader>(
        on journal: inout Journal<State>, paying gas: inout TransactionGas
    ) throws(State.Failure) {
        for authorization in transaction.authorizations {
            guard authorization.chainID.isZero || authorization.chainID == UInt256(context.block.chainID),
                authorization.nonce < .max, let authority = try authority(of: authorization, on: &journal)
            else { continue }
            journal.warm(authority)
            let account = try journal.account(authority)
            let code = try journal.code(of: account)
            guard code.isEmpty || isDelegation(code), (account?.nonce ?? 0) == authorization.nonce else { continue }
            // A key that was replaced has no say any more.
            if context.policy.takesKlaytn, try !journal.key(of: authority).isLegacy { continue }
            if context.block.fork >= .amsterdam {
                gas.charge(authorization, by: authority, account)
                if gas.isExhausted { return }
            } else if account != nil {
                // The intrinsic gas is that of a new account.
                journal.addRefund(Int64(GasSchedule.authorizationRefund))
            }
            var after = account ?? Account()
            after.nonce += 1
            try journal.setAccount(authority, to: after)
            let designator = authorization.address == .zero ? [] : delegationMark + authorization.address.bytes
            try journal.setCode(authority, to: designator)
        }
    }

    private func updateKey<State: StateReader>(on journal: inout Journal<State>) throws(State.Failure) {
        guard transaction.klaytn?.fields.type.purpose == .accountUpdate else { return }
        let old = try journal.key(of: sender)
        let new: StoredKey = old.after(transaction, removesRoles: context.policy.removesRoles)
        for (slot, word) in new.writes(for: sender, replacing: old) {
            try journal.setStorage(SystemAddress.accountKeys, slot, to: word)
        }
    }

    // MARK: The message, and after

    private func run<State: StateReader>(
        _ account: Account, on journal: inout Journal<State>, executing execute: Execution<State>
    ) throws(State.Failure) -> TransactionOutcome {
        let payment = try charge(account, on: &journal)
        warm(&journal)
        var gas: TransactionGas = TransactionGas(transaction, from: sender, in: context)
        let beforeAuthorizations: Checkpoint = journal.checkpoint()
        try delegate(on: &journal, paying: &gas)
        try updateKey(on: &journal)
        var environment = Environment(
            block: context.block, origin: sender, gasPrice: price, blobHashes: transaction.blobVersionedHashes,
            natives: context.natives, precompileMoves: context.precompileMoves,
            logsTransfers: context.logsTransfers)
        environment.feePayer = transaction.feePayer ?? context.supposedFeePayer
        var message = CallMessage(
            caller: sender, target: transaction.to.map { .call($0) } ?? .create(nonce: transaction.nonce),
            value: transaction.value, input: transaction.data, gas: 0)
        gas.fund(&message)
        if mint != nil, !transaction.isValidDeposit(from: sender, balance: account.balance, at: context.block.fork) {
            message.isOutOfGas = true
        }
        message.runsCode = transaction.klaytn?.fields.type.runsCode ?? true
        let checkpoint: Checkpoint = journal.checkpoint()
        let outcome =
            if let shard = context.policy.shard {
                try ShardExecution(shard: shard, transaction: transaction)
                    .run(message, in: environment, on: &journal, machine: machine, executing: execute)
            } else {
                try execute(&journal, message, environment)
            }
        if !outcome.hasStarted { journal.revert(to: beforeAuthorizations) }
        if context.policy.namesBeneficiaries, outcome.gasLeft < message.gas {
            try journal.nameBeneficiary(sender, ofContractsSince: checkpoint)
        }
        let use: TransactionGas.Use = gas.use(after: outcome, refund: journal.refund)
        try settle(use.paid, payment, succeeded: outcome.succeeded, on: &journal)
        return TransactionOutcome(
            status: outcome.status, gasUsed: use.paid, peakGasUsed: use.peak, executionGasUsed: use.execution,
            stateGasUsed: use.state, blobGasUsed: transaction.blobGas, created: outcome.created,
            effects: journal.closeTransaction())
    }

    /// Returns what was paid for gas that is left, and pays the tip for the rest; where there is an economy, all goes
    /// into the pot that the end of the block divides. The blob fee is always burned.
    private func settle<State: StateReader>(
        _ gasUsed: Gas, _ payment: Payment, succeeded: Bool, on journal: inout Journal<State>
    ) throws(State.Failure) {
        if !payment.lent.isZero, !succeeded, var account = try journal.account(sender) {
            account.balance = account.balance.lessened(by: payment.lent)
            try journal.setAccount(sender, to: account)
        }
        let owed = price.timesSaturating(gasUsed)
        var rest = (payment.paid + payment.sponsored).lessened(by: owed.plusSaturating(blobFee))
        if !payment.sponsored.isZero, let fields = transaction.klaytn?.fields, let payer = fields.feePayer {
            // Divided once more, as Kaia does it: what each has paid in the end can be a peb off its share.
            let back = fields.feePayerShare(of: rest)
            try journal.credit(payer, back)
            rest = rest - back
        }
        try journal.credit(sender, rest)
        if let economy = context.policy.economy {
            try journal.credit(SystemAddress.rewards, owed)
            guard succeeded, let recipient = transaction.to else { return }
            let use = ServiceUse(of: recipient, by: sender, fee: owed, in: economy.epoch(of: context.block.number))
            return try use.count(on: &journal)
        }
        let tipPerGas = price.lessened(by: context.block.baseFeePerGas)
        try journal.credit(context.block.feeRecipient ?? context.block.beneficiary, tipPerGas.timesSaturating(gasUsed))
    }
}

/// What stands before the address in the code of an account that runs other code (EIP-7702).
private let delegationMark: Bytes = [0xef, 0x01, 0x00]

/// Whether `code` only names the code to run in its place (EIP-7702).
public func isDelegation(_ code: Bytes) -> Bool {
    code.count == delegationMark.count + 20 && code.starts(with: delegationMark)
}

extension UInt256 {
    /// This minus `other`, and zero where that is more.
    func lessened(by other: UInt256) -> UInt256 {
        self > other ? self - other : 0
    }

    func timesSaturating(_ gas: Gas) -> UInt256 {
        let (product, overflow) = multipliedReportingOverflow(by: UInt256(gas))
        return overflow ? .max : product
    }

    func plusSaturating(_ other: UInt256) -> UInt256 {
        let (sum, overflow) = addingReportingOverflow(other)
        return overflow ? .max : sum
    }
}
