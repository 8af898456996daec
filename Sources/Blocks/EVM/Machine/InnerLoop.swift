import Primitives

// The opcodes that most code consists of, and that need nothing but the registers.
//
// They have a function of their own, small and without calls, so that nothing of theirs is spilled to memory, whatever
// becomes of the code for the other opcodes. It decides no halt: where gas, stack, memory or a destination is not as it
// should be, it leaves the opcode to the outer loop.
extension Registers {
    /// Runs as far as it can, by the rules since Shanghai.
    ///
    /// Gas is looked at by jumps only, and may be negative afterwards. Nobody sees what a call does to its own stack and
    /// memory between running out of gas and being halted for it.
    @inline(never)
    mutating func runInnerLoop() {
        var r = self
        while r.step(alone: false, hasShifts: true, hasPush0: true) {}
        follow(r)
    }

    /// The same before Shanghai, which added PUSH0. Constantinople added SHL and SHR.
    @inline(never)
    mutating func runEarlyInnerLoop(hasShifts: Bool) {
        var r: Registers = self
        while r.step(alone: false, hasShifts: hasShifts, hasPush0: false) {}
        follow(r)
    }

    /// Runs one opcode that the fork has, for tracers; false where it cannot.
    @inline(never)
    mutating func stepInnerLoop() -> Bool { step(alone: true, hasShifts: true, hasPush0: true) }

    @inline(__always)
    private mutating func step(alone: Bool, hasShifts: Bool, hasPush0: Bool) -> Bool {
        let opcode = unsafe next.pointee
        return switch Instruction(opcode) {
        case .add: combine(gas: 3) { $0 &+ $1 }
        case .mul: combine(gas: 5) { $0 &* $1 }
        case .sub: combine(gas: 3) { $0 &- $1 }
        case .lt: compare { $0 < $1 }
        case .gt: compare { $1 < $0 }
        case .slt: compare { $0.signedLess($1) }
        case .sgt: compare { $1.signedLess($0) }
        case .eq: compare { ($0 ^ $1).isZero }
        case .iszero: run(gas: 3, pops: 1, pushes: 1) { $0.top = UInt256($0.top.isZero ? 1 : 0) }
        case .and: combine(gas: 3) { $0 & $1 }
        case .or: combine(gas: 3) { $0 | $1 }
        case .xor: combine(gas: 3) { $0 ^ $1 }
        case .not: run(gas: 3, pops: 1, pushes: 1) { $0.top = ~$0.top }
        case .shl: hasShifts && combine(gas: 3) { $1 << $0.asShift }
        case .shr: hasShifts && combine(gas: 3) { $1 >> $0.asShift }
        case .pop: run(gas: 2, pops: 1, pushes: 0) { $0.drop(1) }
        case .mload: has(1) && holds(top, 32) && run(gas: 3, pops: 1, pushes: 1) { $0.loadWord() }
        case .mstore: has(2) && holds(top, 32) && run(gas: 3, pops: 2, pushes: 0) { $0.storeWord() }
        case .jump: has(1) && jump(to: top, gas: 8, pops: 1, alone: alone)
        case .jumpi:
            has(2)
                && (word(1).isZero
                    ? run(gas: 10, pops: 2, pushes: 0) { $0.drop(2) } : jump(to: top, gas: 10, pops: 2, alone: alone))
        case .jumpdest: run(gas: 1, pops: 0, pushes: 0) { _ in }
        case .push0: hasPush0 && run(gas: 2, pops: 0, pushes: 1) { $0.push(UInt64(0)) }
        case .push1: pushing { $0.pushOperand(upToEight: 1) }
        case .push2: (!alone && jumpToOperand()) || pushing { $0.pushOperand(upToEight: 2) }
        case .push3, .push4, .push5, .push6, .push7, .push8: pushing { $0.pushOperand(upToEight: Int(opcode) &- 0x5f) }
        case .push9, .push10, .push11, .push12, .push13, .push14, .push15, .push16, .push17, .push18, .push19,
            .push20, .push21, .push22, .push23, .push24, .push25, .push26, .push27, .push28, .push29, .push30,
            .push31:
            pushing { $0.pushOperand(Int(opcode) &- 0x5f) }
        case .push32: pushing { $0.pushOperand(32) }
        case .dup1: duplicate(1)
        case .dup2: duplicate(2)
        case .dup3: duplicate(3)
        case .dup4, .dup5, .dup6, .dup7, .dup8, .dup9, .dup10, .dup11, .dup12, .dup13, .dup14, .dup15, .dup16:
            duplicate(Int(opcode) &- 0x7f)
        case .swap1: swap(1)
        case .swap2: swap(2)
        case .swap3, .swap4, .swap5, .swap6, .swap7, .swap8, .swap9, .swap10, .swap11, .swap12, .swap13, .swap14,
            .swap15, .swap16:
            swap(Int(opcode) &- 0x8f)
        default: false
        }
    }

    @inline(__always)
    private mutating func run(gas price: Int64, pops: Int, pushes: Int, _ body: (inout Registers) -> Void) -> Bool {
        guard _fastPath(pops == 0 || has(pops)), _fastPath(pushes <= pops || hasRoom) else { return false }
        gas &-= price
        unsafe next += 1
        body(&self)
        return true
    }

    @inline(__always)
    private mutating func combine(gas: Int64, _ body: (UInt256, UInt256) -> UInt256) -> Bool {
        run(gas: gas, pops: 2, pushes: 1) { r in
            let left = r.pop()
            r.top = body(left, r.top)
        }
    }

    @inline(__always)
    private mutating func compare(_ body: (UInt256, UInt256) -> Bool) -> Bool {
        combine(gas: 3) { UInt256(body($0, $1) ? 1 : 0) }
    }

    @inline(__always)
    private mutating func pushing(_ body: (inout Registers) -> Void) -> Bool { run(gas: 3, pops: 0, pushes: 1, body) }

    @inline(__always)
    private mutating func duplicate(_ number: Int) -> Bool { has(number) && pushing { $0.push($0.word(number &- 1)) } }

    @inline(__always)
    private mutating func swap(_ depth: Int) -> Bool {
        run(gas: 3, pops: depth &+ 1, pushes: 0) { $0.swapTop(with: depth) }
    }

    /// Takes the JUMPDEST along, unless this step is to stand alone.
    @inline(__always)
    private mutating func jump(to target: UInt256, gas price: Int64, pops: Int, alone: Bool) -> Bool {
        guard _fastPath(gas >= price), _fastPath(isDestination(target)) else { return false }
        gas &-= price &+ (alone ? 0 : 1)
        unsafe next = code + Int(truncatingIfNeeded: target.limb0) + (alone ? 0 : 1)
        drop(pops)
        return true
    }

    /// PUSH2 with a JUMP or JUMPI behind it, as compilers write nearly every jump.
    @inline(__always)
    private mutating func jumpToOperand() -> Bool {
        guard hasRoom else { return false }
        let (target, follower) = unsafe (UInt256(UInt64(next[1]) &<< 8 | UInt64(next[2])), next[3])
        if follower == Instruction.jump.rawValue { return jump(to: target, gas: 3 + 8, pops: 0, alone: false) }
        guard follower == Instruction.jumpi.rawValue, has(1) else { return false }
        guard top.isZero else { return jump(to: target, gas: 3 + 10, pops: 1, alone: false) }
        unsafe next += 3
        return run(gas: 3 + 10, pops: 1, pushes: 0) { $0.drop(1) }
    }
}

extension UInt256 {
    /// Bits to shift by, 0 to 256: more change nothing more.
    @inline(__always)
    var asShift: Int { limb1 | limb2 | limb3 | limb0 &>> 8 == 0 ? Int(limb0 & 255) : 256 }
}
