import Primitives

// DUPN, SWAPN and EXCHANGE (EIP-8024), which name their words in the byte behind the opcode.
//
// That byte is never JUMPDEST or a PUSH, so these opcodes do not change where code may jump.
extension Registers {
    /// Runs `instruction`, whose gas has been paid and whose operand is the next byte. Returns why it cannot.
    @inline(never)
    mutating func runDeepStack(_ instruction: Instruction) -> Halt? {
        let operand: UInt8 = unsafe next.pointee
        unsafe next += 1
        if instruction == .exchange { return exchange(operand) }
        if (0x5b...0x7f).contains(operand) { return .undefinedOpcode }
        // 17 to 235: what DUP16 and SWAP16 cannot reach.
        let number: Int = Int(operand &+ 145)
        guard has(instruction == .dupn ? number : number + 1) else { return .stackUnderflow }
        guard instruction == .dupn else {
            swapTop(with: number)
            return nil
        }
        guard hasRoom else { return .stackOverflow }
        push(word(number - 1))
        return nil
    }

    private func exchange(_ operand: UInt8) -> Halt? {
        if (0x52...0x7f).contains(operand) { return .undefinedOpcode }
        // The two halves of the byte cover all pairs of depths whose sum is at most 30.
        let high: Int = Int((operand ^ 0x8f) >> 4)
        let low: Int = Int((operand ^ 0x8f) & 0x0f)
        let upper: Int = min(high, low) + 1
        let lower: Int = high < low ? low + 1 : 29 - high
        guard has(lower + 1) else { return .stackUnderflow }
        swapTop(with: upper)
        swapTop(with: lower)
        swapTop(with: upper)
        return nil
    }
}
