import Crypto
import Primitives

extension CallStack {
    /// Runs the frame on top until it ends, opens another, or lacks something.
    ///
    /// The outer loop, for all that the inner one leaves. Before each opcode its table entry says what it costs and how
    /// much stack it needs; so the bodies are bare arithmetic. It is long because there are many opcodes.
    mutating func execute<Observer: Tracer>(
        _ overlay: inout Overlay, in environment: borrowing Environment, tracer: inout Observer
    ) -> Pause {
        let level = frames.count - 1
        let frame = frames[level]
        makeRoom(for: frame)
        let rules = unsafe OpcodeRules.of(environment.block.fork).rules
        var r = unsafe Registers(frame, codes[level], stack: words, memory: memory.base)
        let (isEarly, hasShifts) = (environment.block.fork < .shanghai, environment.block.fork >= .constantinople)
        while true {
            if Observer.self == NoTracer.self {
                if isEarly { r.runEarlyInnerLoop(hasShifts: hasShifts) } else { r.runInnerLoop() }
                if r.gas < 0 { return .halted(.outOfGas) }
            }
            let opcode = unsafe r.next.pointee
            let rule = unsafe rules[Int(opcode)]
            if Observer.self != NoTracer.self {
                show(opcode, r, frame, overlay, &tracer)
            }
            r.gas &-= Int64(rule.gas)
            if r.gas < 0 || UInt(bitPattern: r.stackBytes &- Int(rule.needed)) > UInt(rule.spare) {
                return .halted(r.reason(for: rule))
            }
            unsafe r.next += 1
            switch Instruction(opcode) {
            case .stop:
                r.save(to: &frames[level])
                return .stopped

            // Arithmetic
            case .div:
                let left = r.pop()
                r.top = r.top.isZero ? 0 : left / r.top
            case .sdiv:
                let left = r.pop()
                r.top = left.sdiv(r.top)
            case .mod:
                let left = r.pop()
                r.top = r.top.isZero ? 0 : left % r.top
            case .smod:
                let left = r.pop()
                r.top = left.smod(r.top)
            case .addmod:
                let left = r.pop()
                let right = r.pop()
                r.top = left.addmod(right, r.top)
            case .mulmod:
                let left = r.pop()
                let right = r.pop()
                r.top = left.mulmod(right, r.top)
            case .exp:
                let base = r.pop()
                r.gas &-= environment.block.fork.exponentByteGas &* Int64(r.top.byteCount)
                if r.gas < 0 { return .halted(.outOfGas) }
                r.top = base.exp(r.top)
            case .signextend:
                let index = r.pop()
                r.top = r.top.signextend(index)

            // Bits
            case .byte:
                let index = r.pop()
                r.top = index < 32 ? UInt256(UInt64(r.top.byte(Int(index.limb0)))) : 0
            case .sar:
                let bits = r.pop()
                r.top = r.top.arithmeticShiftRight(bits.asShift)
            case .clz: r.top = UInt256(UInt64(r.top.leadingZeroBitCount))

            case .keccak256:
                let offset = r.pop()
                guard let range = reach(offset, r.top, &r, frame, perWord: DynamicGas.hashedWord) else {
                    return .halted(.outOfGas)
                }
                r.top = unsafe UInt256(keccak256(r.memory(range.start, range.count)))

            // Context
            case .address: r.push(UInt256(frame.address))
            case .balance:
                let number = overlay.number(of: Address(truncating: r.top))
                if !overlay.accounts[number].isLoaded { return lack(.account(number), rule, r) }
                r.gas &-= overlay.accessCost(number, environment.block.fork) &- DynamicGas.warmAccess
                if r.gas < 0 { return .halted(.outOfGas) }
                overlay.accessPaid(number)
                if environment.shardTransaction != nil { overlay.noteBalanceRead(number) }
                r.top = overlay.accounts[number].current?.balance ?? 0
            case .origin: r.push(UInt256(environment.origin))
            case .caller: r.push(UInt256(frame.caller))
            case .callvalue: r.push(frame.value)
            case .calldataload: r.top = r.inputWord(r.top)
            case .calldatasize: r.push(UInt64(r.inputCount))
            case .calldatacopy:
                guard unsafe copy(r.inputStart, r.inputCount, &r, frame) else { return .halted(.outOfGas) }
            case .codesize: r.push(UInt64(r.codeCount))
            case .codecopy:
                guard unsafe copy(UnsafeRawPointer(r.code), r.codeCount, &r, frame) else { return .halted(.outOfGas) }
            case .gasprice: r.push(environment.gasPrice)
            case .extcodesize:
                let number = overlay.number(of: Address(truncating: r.top))
                if !overlay.accounts[number].isLoaded { return lack(.account(number), rule, r) }
                guard let code = overlay.code(of: number) else { return lack(.code(number), rule, r) }
                overlay.logCode(of: number, bytes: code.count)
                r.gas &-= overlay.accessCost(number, environment.block.fork) &- DynamicGas.warmAccess
                if r.gas < 0 { return .halted(.outOfGas) }
                overlay.accessPaid(number)
                r.top = UInt256(UInt64(code.count))
            case .extcodecopy:
                let number = overlay.number(of: Address(truncating: r.top))
                if !overlay.accounts[number].isLoaded { return lack(.account(number), rule, r) }
                guard let code = overlay.code(of: number) else { return lack(.code(number), rule, r) }
                overlay.logCode(of: number, bytes: code.count)
                r.drop(1)
                r.gas &-= overlay.accessCost(number, environment.block.fork) &- DynamicGas.warmAccess
                if r.gas < 0 { return .halted(.outOfGas) }
                guard unsafe copy(UnsafeRawPointer(code.bytes), code.count, &r, frame) else {
                    return .halted(.outOfGas)
                }
                overlay.accessPaid(number)
            case .returndatasize: r.push(UInt64(returnData.count))
            case .returndatacopy:
                let (start, count) = (r.word(1), r.word(2))
                // Strict, unlike the other copies (EIP-211).
                let (end, overflow) = start.addingReportingOverflow(count)
                if overflow || end > UInt256(UInt64(returnData.count)) { return .halted(.returnDataOutOfBounds) }
                guard unsafe copy(UnsafeRawPointer(returnData.base), returnData.count, &r, frame) else {
                    return .halted(.outOfGas)
                }
            case .extcodehash:
                let number = overlay.number(of: Address(truncating: r.top))
                if !overlay.accounts[number].isLoaded { return lack(.account(number), rule, r) }
                r.gas &-= overlay.accessCost(number, environment.block.fork) &- DynamicGas.warmAccess
                if r.gas < 0 { return .halted(.outOfGas) }
                overlay.accessPaid(number)
                let account = overlay.accounts[number].current ?? Account()
                // EIP-1052: an account that is empty counts as absent.
                r.top = account.isEmpty ? 0 : UInt256(account.codeHash)

            // The block
            case .blockhash:
                let (current, offset): (Height, UInt64) = (environment.block.number, environment.block.numberOffset)
                guard let named = r.top.asUInt64, case let number = named &- offset, number < current,
                    current - number <= 256
                else {
                    r.top = 0
                    continue
                }
                guard let hash = knownBlockHash(number) else { return lack(.blockHash(number), rule, r) }
                r.top = UInt256(hash)
            case .coinbase: r.push(UInt256(environment.block.beneficiary))
            case .timestamp: r.push(environment.block.timestamp)
            case .number:
                let offset: UInt64 =
                    frame.address == environment.block.historyContract ? 0 : environment.block.numberOffset
                r.push(environment.block.number &+ offset)
            case .prevrandao: r.push(UInt256(environment.block.prevRandao))
            case .gaslimit: r.push(environment.block.gasLimit)
            case .chainid: r.push(environment.block.chainID)
            case .selfbalance:
                overlay.logBalance(of: frame.account)
                r.push(overlay.accounts[frame.account].current?.balance ?? 0)
            case .basefee: r.push(environment.block.baseFeePerGas)
            case .blobhash:
                let hashes = environment.blobHashes
                r.top = r.top < UInt256(UInt64(hashes.count)) ? UInt256(hashes[Int(r.top.limb0)]) : 0
            case .blobbasefee: r.push(environment.block.blobBaseFee)
            case .slotnum: r.push(environment.block.slotNumber)

            // Memory, storage, flow
            case .mload:
                if !reach(r.top, 32, &r, frame) { return .halted(.outOfGas) }
                r.loadWord()
            case .mstore:
                if !reach(r.top, 32, &r, frame) { return .halted(.outOfGas) }
                r.storeWord()
            case .mstore8:
                let offset = r.pop()
                if !r.holds(offset, 1), !reach(offset, 1, &r, frame) { return .halted(.outOfGas) }
                r.storeByte(UInt8(truncatingIfNeeded: r.pop().limb0), at: Int(truncatingIfNeeded: offset.limb0))
            case .sload:
                let cell = overlay.number(of: r.top, in: frame.account)
                if !overlay.cells[cell].isLoaded { return lack(.cell(cell), rule, r) }
                if !overlay.cells[cell].isWarm, environment.block.fork >= .berlin {
                    r.gas &-= DynamicGas.coldSlot &- DynamicGas.warmAccess
                    if r.gas < 0 || overlay.hasExhaustedReads { return .halted(.outOfGas) }
                    overlay.warm(cell: cell)
                }
                overlay.access(cell: cell)
                r.top = overlay.cells[cell].current
            case .sstore:
                if r.gas <= DynamicGas.storeSentry, environment.block.fork >= .istanbul { return .halted(.outOfGas) }
                if frame.isStatic { return .halted(.staticViolation) }
                let cell = overlay.number(of: r.top, in: frame.account)
                if !overlay.cells[cell].isLoaded { return lack(.cell(cell), rule, r) }
                if environment.block.fork >= .amsterdam {
                    r.gas = store(r.word(1), in: cell, gas: r.gas, &overlay)
                    if r.gas < 0 { return .halted(.outOfGas) }
                } else {
                    r.gas &-= overlay.storeCost(cell, r.word(1), environment.block.fork)
                    if r.gas < 0 || overlay.hasExhaustedReads { return .halted(.outOfGas) }
                    overlay.store(r.word(1), in: cell, environment.block.fork)
                }
                r.drop(2)
            case .pc: r.push(UInt64(r.position))
            case .msize: r.push(UInt64(r.memoryCount))
            case .gas: r.push(UInt64(r.gas))
            case .tload: r.top = overlay.transient(r.top, in: frame.account)
            case .tstore:
                if frame.isStatic { return .halted(.staticViolation) }
                let slot = r.pop()
                overlay.setTransient(slot, in: frame.account, to: r.pop())
            case .mcopy:
                if !move(&r, frame) { return .halted(.outOfGas) }
            case .dupn, .swapn, .exchange:
                if let halt = r.runDeepStack(Instruction(opcode)) { return .halted(halt) }

            case .log0, .log1, .log2, .log3, .log4:
                if frame.isStatic { return .halted(.staticViolation) }
                let topicCount = Int(opcode) &- 0xa0
                let (offset, count) = (r.pop(), r.pop())
                guard let range = reach(offset, count, &r, frame, perWord: 0) else { return .halted(.outOfGas) }
                r.gas &-= DynamicGas.logByte &* Int64(range.count)
                if r.gas < 0 { return .halted(.outOfGas) }
                unsafe overlay.logs.append(
                    frame.address, topicCount: topicCount,
                    (
                        r.topic(0, of: topicCount), r.topic(1, of: topicCount), r.topic(2, of: topicCount),
                        r.topic(3, of: topicCount)
                    ), data: r.memory(range.start, range.count))
                r.drop(topicCount)

            // Calls
            case .create, .create2:
                if frame.isStatic { return .halted(.staticViolation) }
                let (value, offset, count) = (r.pop(), r.pop(), r.pop())
                let fork = environment.block.fork
                if fork.limitsInitCode, count > UInt256(UInt64(environment.block.initCodeBytesMax)) {
                    return .halted(.initCodeTooLarge)
                }
                // EIP-3860; the hash is CREATE2's.
                let isSalted = opcode == Instruction.create2.rawValue
                let perWord = fork.initCodeWordGas &+ (isSalted ? DynamicGas.hashedWord : 0)
                guard let range = reach(offset, count, &r, frame, perWord: perWord) else { return .halted(.outOfGas) }
                let salt = isSalted ? r.pop() : nil
                r.save(to: &frames[level])
                return .pending(.create(Creation(value: value, salt: salt, start: range.start, count: range.count)))
            case .call, .callcode, .delegatecall, .staticcall:
                r.save(to: &frames[level])
                return .pending(.call(opcode))
            case .return, .revert:
                let offset = r.pop()
                guard let range = reach(offset, r.pop(), &r, frame, perWord: 0) else { return .halted(.outOfGas) }
                r.save(to: &frames[level])
                return opcode == Instruction.return.rawValue
                    ? .returned(start: range.start, count: range.count)
                    : .reverted(start: range.start, count: range.count)
            case .selfdestruct:
                if frame.isStatic { return .halted(.staticViolation) }
                r.save(to: &frames[level])
                return .pending(.selfDestruct)
            default:
                // The inner loop's: no stack satisfies the entry of an undefined opcode. With gas and stack as they should
                // be, only a jump can fail.
                r.stepBack(rule)
                if !r.stepInnerLoop() { return .halted(.invalidJump) }
            }
        }
    }
}
