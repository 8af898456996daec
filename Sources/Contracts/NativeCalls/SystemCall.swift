package import ABI
package import EVM
package import Primitives

/// One call of a native contract: who calls, and all that the contract can do to the state, each at its price.
///
/// It owns the journal and the gas for as long as the call takes.
package struct SystemCall<State: StateReader>: ~Copyable {
    package typealias Failure = NativeFailure<State.Failure>

    private var contract: String
    package private(set) var caller: Address
    /// The contract's own.
    package private(set) var address: Address
    /// Peb; the contract's already.
    package let value: UInt256
    /// What code sees that the contract calls.
    let environment: Environment
    /// No state may change: in a static call, and in a view.
    var isStatic: Bool
    var journal: Journal<State>
    var gas: GasMeter
    /// Set during `withStagedProof`.
    var stagedVerification: StagedVerification?

    init(_ call: NativeCall, of contract: String, journal: consuming Journal<State>, gas: GasMeter) {
        self.contract = contract
        caller = call.caller
        address = call.address
        value = call.value
        environment = call.environment
        isStatic = call.isStatic
        self.journal = journal
        self.gas = gas
    }

    /// Goes on as another native contract does that this one has called: on its storage, its balance and its logs.
    package mutating func inside<Contract: SystemContract, Result>(
        _: Contract.Type, _ body: (inout SystemCall) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let own = (contract, caller, address)
        defer { (contract, caller, address) = own }
        (contract, caller, address) = (Contract.name, address, Contract.address)
        return try body(&self)
    }

    package var block: BlockEnvironment { environment.block }
    /// The sender of the transaction.
    package var origin: Address { environment.origin }
    /// On a shard: the transaction that has caused this call.
    package var shardTransaction: Hash32 { environment.shardTransaction ?? .zero }

    // MARK: Ending it

    /// Reverts with the reason `Error(string)`, which names the contract, unless `condition` holds.
    package func require(_ condition: Bool, _ reason: @autoclosure () -> String) throws(Failure) {
        guard condition else { throw reverted(reason()) }
    }

    package func reverted(_ reason: String) -> Failure {
        .reverted(RevertReason.message("\(contract): \(reason)").output)
    }

    /// Reverts as Solidity's checked arithmetic does.
    package func overflowed() -> Failure {
        .reverted(RevertReason.panic(0x11).output)
    }

    package mutating func charge(_ amount: Gas) throws(Failure) {
        guard gas.take(amount) else { throw .halted(.outOfGas) }
    }

    /// Halts where less than `amount` is left, and takes nothing: for calls whose price depends on what happens between
    /// the day on which somebody estimates it and the block that they end up in.
    package func reserve(_ amount: Gas) throws(Failure) {
        guard gas.left >= amount else { throw .halted(.outOfGas) }
    }

    /// Runs `body` without charging for it. For work that must not fail, and whose amount earlier charges have bounded.
    package mutating func unmetered<Result>(
        _ body: (inout SystemCall) throws(Failure) -> Result
    ) throws(Failure) -> Result {
        let own: GasMeter = gas
        defer { gas = own }
        gas = GasMeter(Gas(Int64.max))
        return try body(&self)
    }

    // MARK: Storage

    /// The word in `slot` of the contract, or of another native one, at the price of SLOAD (EIP-2929).
    package mutating func storage(_ slot: UInt256, of other: Address? = nil) throws(Failure) -> UInt256 {
        let owner = other ?? address
        try charge(journal.wasWarm(owner, slot: slot) ? SystemGas.warmAccess : SystemGas.coldSlot)
        do throws(State.Failure) {
            return try journal.storage(owner, slot)
        } catch {
            throw .unreadable(error)
        }
    }

    /// Writes `word` into `slot` of the contract, at the price and with the refunds of SSTORE (EIP-2200, 2929, 3529).
    package mutating func setStorage(_ slot: UInt256, to word: UInt256) throws(Failure) {
        try requireWritable()
        guard gas.left > SystemGas.storeSentry else { throw .halted(.outOfGas) }
        let access = journal.wasWarm(address, slot: slot) ? 0 : SystemGas.coldSlot
        let (current, original): (UInt256, UInt256)
        do throws(State.Failure) {
            current = try journal.storage(address, slot)
            original = try journal.storageAtStart(address, slot)
        } catch {
            throw .unreadable(error)
        }
        guard current != word else { return try charge(access + SystemGas.warmAccess) }
        if current == original {
            try charge(access + (original.isZero ? SystemGas.storeNew : SystemGas.storeChanged))
            if word.isZero { journal.addRefund(SystemGas.clearRefund) }
        } else {
            try charge(access + SystemGas.warmAccess)
            if !original.isZero, current.isZero { journal.addRefund(-SystemGas.clearRefund) }
            if !original.isZero, word.isZero { journal.addRefund(SystemGas.clearRefund) }
            if word == original {
                let paid = original.isZero ? SystemGas.storeNew : SystemGas.storeChanged
                journal.addRefund(Int64(paid - SystemGas.warmAccess))
            }
        }
        do throws(State.Failure) {
            try journal.setStorage(address, slot, to: word)
        } catch {
            throw .unreadable(error)
        }
    }

    // MARK: Anything

    /// Changes the state directly, at a price that was charged already: for contracts that may change what is not theirs.
    package mutating func amend<Result>(
        _ change: (inout Journal<State>) throws(State.Failure) -> Result
    ) throws(Failure) -> Result {
        try requireWritable()
        do throws(State.Failure) { return try change(&journal) } catch { throw .unreadable(error) }
    }

    // MARK: Balances

    /// Whether there is code at `account`, at the price of EXTCODEHASH (EIP-2929).
    package mutating func hasCode(_ account: Address) throws(Failure) -> Bool {
        try chargeAccess(to: account)
        return try read(account)?.hasCode ?? false
    }

    /// The code at `account`, at the price of EXTCODESIZE (EIP-2929).
    package mutating func code(of account: Address) throws(Failure) -> Bytes {
        try chargeAccess(to: account)
        let found = try read(account)
        let code: Bytes
        do throws(State.Failure) { code = try journal.code(of: found) } catch { throw .unreadable(error) }
        guard journal.logRead(ofCode: found?.codeHash ?? .zero, bytes: code.count) else { throw .halted(.outOfGas) }
        return code
    }

    /// Peb, at the price of BALANCE (EIP-2929).
    package mutating func balance(of account: Address) throws(Failure) -> UInt256 {
        try chargeAccess(to: account)
        return try read(account)?.balance ?? 0
    }

    /// Moves `amount` peb of the contract to `recipient`, whose code does not run. Reverts if there is less.
    package mutating func transfer(_ amount: UInt256, to recipient: Address) throws(Failure) {
        try chargeGift(of: amount, to: recipient)
        guard !amount.isZero else { return }
        let balance: UInt256 = try read(address)?.balance ?? 0
        try require(balance >= amount, "it has \(balance) peb, and should give \(amount)")
        do throws(State.Failure) {
            try journal.transfer(amount, from: address, to: recipient, at: block.fork)
        } catch {
            throw .unreadable(error)
        }
    }

    /// Makes `amount` new peb and gives them to `recipient`, whose code does not run.
    package mutating func mint(_ amount: UInt256, to recipient: Address) throws(Failure) {
        try chargeGift(of: amount, to: recipient)
        guard !amount.isZero else { return }
        do throws(State.Failure) {
            try journal.credit(recipient, amount)
        } catch {
            throw .unreadable(error)
        }
    }

    /// Destroys `amount` peb of the contract. Reverts if there is less.
    package mutating func burn(_ amount: UInt256) throws(Failure) {
        try requireWritable()
        guard !amount.isZero else { return }
        var own = try read(address) ?? Account()
        try require(own.balance >= amount, "it has \(own.balance) peb, and should burn \(amount)")
        own.balance -= amount
        do throws(State.Failure) { try journal.setAccount(address, to: own) } catch { throw .unreadable(error) }
    }

    private mutating func chargeGift(of amount: UInt256, to recipient: Address) throws(Failure) {
        try requireWritable()
        try chargeAccess(to: recipient)
        guard !amount.isZero else { return }
        try charge(SystemGas.value)
        if try read(recipient)?.isEmpty ?? true { try charge(SystemGas.newAccount) }
    }

    private mutating func chargeAccess(to account: Address) throws(Failure) {
        try charge(journal.wasWarm(account) ? SystemGas.warmAccess : SystemGas.coldAccount)
    }

    private mutating func read(_ account: Address) throws(Failure) -> Account? {
        do throws(State.Failure) {
            return try journal.account(account)
        } catch {
            throw .unreadable(error)
        }
    }

    // MARK: Events

    /// Leaves a log, at the price of LOG1 to LOG4.
    package mutating func emit<each Field: ABICodable>(
        _ event: ContractEvent<repeat each Field>, _ fields: repeat each Field
    ) throws(Failure) {
        try requireWritable()
        var values: [ABIValue] = []
        repeat values.append((each fields).abiValue)
        let (topics, data) = event.declaration.log(of: values)
        try charge(
            SystemGas.log + Gas(topics.count) * SystemGas.logTopic + Gas(data.count) * SystemGas.logByte)
        journal.log(LogRecord(address: address, topics: topics, data: data))
    }

    private func requireWritable() throws(Failure) {
        guard !isStatic else { throw .halted(.staticViolation) }
    }
}
