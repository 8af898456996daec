public import Primitives

/// What runs code needs beside the state: stacks, memory, open calls. Made once and used for many messages, one at
/// a time; then running allocates nothing.
public final class Machine {
    fileprivate(set) var stack = CallStack()

    public init() {}

    /// What the last message returned, reverted with, or created.
    public var output: Bytes { stack.returnData.copy }

    /// For a message that is made to fail after it has run.
    package func replaceOutput(with reason: Bytes) { stack.returnData.set(reason) }
}

extension Journal {
    /// Runs a message to its end. A message that does not succeed leaves the state as it was, but for what counts as
    /// accessed.
    ///
    /// - Throws: What the state's reader throws. The journal must not be used further then.
    public mutating func run(
        _ message: CallMessage, in environment: Environment, on machine: Machine
    ) throws(State.Failure) -> Outcome {
        guard var watcher = innerTracer else {
            var tracer = NoTracer()
            return try run(message, in: environment, on: machine, tracer: &tracer)
        }
        watcher.contractCalls(at: overlay.logs.mark)
        return try run(message, in: environment, on: machine, tracer: &watcher)
    }

    /// The same under the eyes of `tracer`.
    public mutating func run(
        _ message: CallMessage, in environment: Environment, on machine: Machine, tracer: inout some Tracer
    ) throws(State.Failure) -> Outcome {
        machine.stack.clear(for: environment.block)
        // The input stays where it is for as long as the closure runs.
        return try unsafe message.input.withUnsafeBufferPointer { bytes throws(State.Failure) in
            try unsafe run(
                message, .outside(UnsafeRawBufferPointer(bytes)), in: environment, &machine.stack, tracer: &tracer)
        }
    }

    /// Alternates between the machine, which knows no reader, and the reader.
    private mutating func run(
        _ message: CallMessage, _ input: Input, in environment: Environment, _ stack: inout CallStack,
        tracer: inout some Tracer
    ) throws(State.Failure) -> Outcome {
        var step = try begin(message, input, in: environment, &stack, &tracer)
        while true {
            switch step {
            case .proceed: break
            case .need(.blockHash(let height)):
                stack.load(blockHash: try blockHash(height, in: environment), of: height)
            case .need(let need): try read(need)
            case .native(let callee):
                step = try answer(callee, in: environment, &stack, &tracer)
                continue
            }
            if let outcome = stack.outcome { return outcome }
            // Spelled out, so that the loop without a tracer is compiled for itself wherever this is called from.
            step =
                type(of: tracer) == NoTracer.self
                ? stack.advance(&overlay, in: environment)
                : stack.advance(&overlay, in: environment, tracer: &tracer)
        }
    }

    /// The result of BLOCKHASH for one of the last 256 blocks.
    private mutating func blockHash(_ height: Height, in environment: Environment) throws(State.Failure) -> Hash32 {
        guard let (contract, slot) = environment.blockHashCell?(height) else { return try state.blockHash(height) }
        let word: UInt256 = try peek(contract, slot)
        if word.isZero { overlay.reads?.unknownBlock = height }
        return word.hash
    }

    private mutating func read(_ need: Need) throws(State.Failure) {
        switch need {
        case .account(let number):
            overlay.load(number, try state.account(overlay.accounts[number].address))
        case .code(let number):
            let hash = overlay.accounts[number].current?.codeHash ?? Account.emptyCodeHash
            overlay.loadCode(try state.code(hash), hash: hash)
        case .cell(let number):
            let cell = overlay.cells[number]
            let address = overlay.accounts[Int(cell.account)].address
            overlay.load(cell: number, try state.storage(address, cell.slot))
        case .storagePresence(let number):
            overlay.load(number, storagePresence: try state.hasStorage(overlay.accounts[number].address))
        case .blockHash: preconditionFailure("block hashes are kept by the call stack")
        }
    }

    /// Opens the outermost call.
    private mutating func begin(
        _ message: CallMessage, _ input: Input, in environment: Environment, _ stack: inout CallStack,
        _ tracer: inout some Tracer
    ) throws(State.Failure) -> Step {
        stack.stateGas = message.stateGas
        let payer = try loaded(message.caller)
        guard (overlay.accounts[payer].current?.balance ?? 0) >= message.value else {
            stack.outcome = Outcome(status: .halted(.insufficientBalance), gasLeft: message.gas, created: nil)
            stack.outcome?.stateGas = message.stateGas
            return .proceed
        }
        var callee = Callee(
            kind: .call, account: payer, address: message.caller, caller: message.caller, value: message.value,
            movesValue: true, input: input, gas: Int64(clamping: message.gas), isStatic: message.isStatic,
            codeAddress: nil, code: .none, payer: payer)
        switch message.target {
        case .call(let target): callee.address = target
        case .create(let nonce):
            callee.kind = .create
            callee.address = creationAddress(of: message.caller, nonce: nonce)
            callee.code = Code(message.input)
            callee.input = .memory(start: 0, count: 0)
        }
        if message.isOutOfGas { return stack.haltAtEntry(callee, &tracer) }
        callee.account = try loaded(callee.address)
        if callee.kind == .create {
            if overlay.needsStoragePresence(callee.account) { try read(.storagePresence(callee.account)) }
        } else if message.runsCode {
            callee.codeAddress = callee.address
            callee.code = try code(of: callee.account)
        }
        overlay.access(callee.account)
        overlay.warm(callee.account)
        var delegate: Int?
        if callee.kind == .call, environment.block.fork >= .prague, let address = callee.code.delegate {
            delegate = try loaded(address)
        }
        if environment.block.fork >= .amsterdam {
            let uncharged: Callee = callee
            guard stack.chargeEntry(&callee, delegate: delegate, &overlay) else {
                return stack.haltAtEntry(uncharged, &tracer)
            }
        }
        if callee.kind == .create { return stack.openCreation(callee, &overlay, in: environment, &tracer) }
        if let delegate {
            overlay.access(delegate)
            overlay.warm(delegate)
            callee.code = try code(of: delegate)
            callee.codeAddress = nil
        }
        return stack.open(callee, target: callee.address, &overlay, in: environment, &tracer)
    }

    /// The code of a loaded account, read if need be.
    private mutating func code(of number: Int) throws(State.Failure) -> Code {
        if let known = overlay.code(of: number) { return known }
        try read(.code(number))
        guard let code = overlay.code(of: number) else { preconditionFailure("code that was read is there") }
        return code
    }

    /// Lets a native contract answer.
    private mutating func answer(
        _ callee: Callee, in environment: Environment, _ stack: inout CallStack, _ tracer: inout some Tracer
    ) throws(State.Failure) -> Step {
        guard let address = callee.codeAddress,
            let contract = address == ImpersonatedSignatures.address
                ? ImpersonatedSignatures() : environment.natives[address]
        else {
            preconditionFailure("the machine found a native contract here")
        }
        let input = unsafe stack.bytes(of: callee.input)
        var meter = GasMeter(Gas(callee.gas))
        guard meter.take(contract.price(ofInput: input.count)) else {
            return stack.finishNative(callee, .halted(.outOfGas), gasLeft: 0, output: [], &overlay, &tracer)
        }
        let call = unsafe NativeCall(
            caller: callee.caller, address: callee.address, value: callee.value,
            input: contract.readsInput ? Bytes(input) : [],
            isStatic: callee.isStatic, in: environment)
        do throws(NativeFailure<State.Failure>) {
            let output = try run(contract, call, gas: &meter, depth: stack.depth + 2, tracer: &tracer)
            return stack.finishNative(callee, .success, gasLeft: meter.left, output: output, &overlay, &tracer)
        } catch {
            switch error {
            case .reverted(let data):
                return stack.finishNative(callee, .reverted, gasLeft: meter.left, output: data, &overlay, &tracer)
            case .halted(let halt):
                return stack.finishNative(callee, .halted(halt), gasLeft: 0, output: [], &overlay, &tracer)
            case .unreadable(let failure): throw failure
            }
        }
    }

    /// - Parameter depth: That of a call which the contract makes.
    private mutating func run<Watcher: Tracer>(
        _ contract: any NativeContract, _ call: NativeCall, gas: inout GasMeter, depth: Int, tracer: inout Watcher
    ) throws(NativeFailure<State.Failure>) -> Bytes {
        guard Watcher.self != NoTracer.self else { return try contract.run(call, in: &self, gas: &gas) }
        let (outer, inner) = (innerTracer, InnerTracer(tracer, depth: depth))
        innerTracer = inner
        defer {
            innerTracer = outer
            if let told = inner.watcher as? Watcher { tracer = told }
        }
        return try contract.run(call, in: &self, gas: &gas)
    }
}
