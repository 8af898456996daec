/// Validates functions (WebAssembly Core, appendix "Validation Algorithm") and lowers them in the same pass.
///
/// A frame is the parameters, the way back, the locals, and a slot for each height of the stack: an operand's home.
/// Locals and constants are not copied there until they must be, so most instructions of the stack cost no step.
struct Lowering {
    struct Operand {
        enum Place: Equatable {
            case slot(Int)
            case constant(UInt64)
        }

        /// Nil in code that is never reached, where any will do.
        var type: WasmType?
        var place: Place
        var home: Int
    }

    /// A block, a loop, an `if`, or the function itself.
    struct Scope {
        let signature: WasmSignature
        let height: Int
        /// Where a loop starts.
        var head: Int?
        /// The jump of an `if` that has not seen its `else`.
        var otherwise: Int?
        /// Jumps to its end.
        var exits: [Int] = []
        var isDead: Bool = false

        /// What a branch to it takes along.
        var carried: [WasmType] { head == nil ? signature.results : signature.parameters }
    }

    let module: WasmModule
    var writer = CodeWriter()
    var reader = ModuleReader([])
    var scopes: [Scope] = []
    private(set) var stack: [Operand] = []
    private var signature = WasmSignature()
    private var locals: [WasmType] = []
    private var effort: Int = 0
    private let effortMax: Int

    /// All operands below so many are at home, so no instruction looks through a whole stack.
    private static let awayMax: Int = 8

    init(_ module: WasmModule, effort: Int) { (self.module, effortMax) = (module, effort) }

    // MARK: Functions

    mutating func lower(function: Int) throws(WasmError) {
        signature = module.signature(of: function)
        if function < module.services.count {
            lower(module.services[function])
        } else {
            reader = module.bodies[function - module.services.count]
            try lowerBody()
        }
        writer.emit(WasmInstruction(.leave, b: signature.linkSlot))
    }

    private mutating func lower(_ service: WasmHost.Service) {
        switch service {
        case .nothing: break
        case .inputSize: writer.emit(WasmInstruction(.inputSize))
        case .inputRead: writer.transfer(to: .memory, from: .input, at: 0)
        case .finish: writer.emit(WasmInstruction(.finish, a: 0, b: 1))
        }
    }

    private mutating func lowerBody() throws(WasmError) {
        try readLocals()
        stack.removeAll(keepingCapacity: true)
        scopes.append(Scope(signature: WasmSignature([], signature.results), height: 0))
        while !scopes.isEmpty {
            try lowerInstruction()
            try writer.checkSize()
            try checkFrame(slots: home(stack.count))
            try WasmError.limit(effort, to: effortMax, "operands to check, at its size")
        }
        try reader.finish()
        for (slot, result) in stack.enumerated() { copy(result, to: slot) }
    }

    private mutating func readLocals() throws(WasmError) {
        locals.removeAll(keepingCapacity: true)
        for _ in try 0..<reader.number() {
            let count = try reader.number()
            try checkFrame(slots: home(count))
            locals += repeatElement(try reader.type(), count: count)
        }
        for slot in stride(from: signature.linkSlot + 1, to: home(0), by: WasmOperation.clearedMax) {
            writer.emit(WasmInstruction(.clear, a: slot, k: home(0) - slot))
        }
    }

    private func checkFrame(slots: Int) throws(WasmError) {
        try WasmError.limit(slots, to: WasmLimits.frameSlots, "locals and operands in a function")
    }

    mutating func local() throws(WasmError) -> (type: WasmType, slot: Int) {
        let count = signature.parameters.count
        let index = try reader.index(below: count + locals.count, of: "local")
        return index < count
            ? (signature.parameters[index], index) : (locals[index - count], signature.linkSlot + 1 + index - count)
    }

    // MARK: The stack

    func home(_ height: Int) -> Int { signature.linkSlot + 1 + locals.count + height }

    /// The home of the next operand.
    var top: Int { home(stack.count) }

    mutating func spend(_ amount: Int) { effort += amount }

    mutating func push(_ type: WasmType?, at place: Operand.Place? = nil) {
        spend(1)
        stack.append(Operand(type: type, place: place ?? .slot(top), home: top))
        if stack.count > Self.awayMax { settle(stack.count - 1 - Self.awayMax) }
    }

    mutating func push(all types: [WasmType]) { for type in types { push(type) } }

    /// Emits an instruction whose slot a is `top`.
    mutating func push(_ type: WasmType?, madeBy instruction: WasmInstruction) {
        writer.emit(value: instruction)
        push(type)
    }

    mutating func pop(_ wanted: WasmType?) throws(WasmError) -> Operand {
        spend(1)
        guard stack.count > scopes[scopes.count - 1].height else {
            guard scopes[scopes.count - 1].isDead else { throw reader.invalid("an operand is missing") }
            return Operand(type: wanted, place: .slot(top), home: top)
        }
        var operand = stack.removeLast()
        if let wanted, let found = operand.type, wanted != found {
            throw reader.invalid("expected \(wanted), found \(found)")
        }
        operand.type = wanted ?? operand.type
        return operand
    }

    mutating func pop(all types: [WasmType]) throws(WasmError) -> [Operand] {
        var operands: [Operand] = []
        for type in types.reversed() { operands.append(try pop(type)) }
        operands.reverse()
        return operands
    }

    /// Takes operands off, and leaves their values in the slots from `top` on.
    mutating func lineUp(_ types: [WasmType]) throws(WasmError) {
        for type in types.reversed() {
            let operand = try pop(type)
            copy(operand, to: operand.home)
        }
    }

    mutating func popSlot(_ type: WasmType) throws(WasmError) -> Int { slot(of: try pop(type)) }

    mutating func slot(of operand: Operand) -> Int {
        if case .slot(let slot) = operand.place { return slot }
        copy(operand, to: operand.home)
        return operand.home
    }

    mutating func copy(_ operand: Operand, to target: Int) {
        switch operand.place {
        case .slot(target): break
        case .slot(let source): writer.emit(WasmInstruction(.copy, a: target, b: source))
        case .constant(let bits): writer.emit(WasmInstruction(a: target, bits: bits))
        }
    }

    /// Brings operands home: all, or those that a write to the local in `slot` would change.
    mutating func settleAll(reading slot: Int? = nil) {
        for height in max(0, stack.count - Self.awayMax)..<stack.count
        where slot.map({ stack[height].place == .slot($0) }) ?? true {
            settle(height)
        }
    }

    private mutating func settle(_ height: Int) {
        copy(stack[height], to: home(height))
        stack[height].place = .slot(home(height))
    }

    /// Nothing is reached from here to the end of the scope.
    mutating func die() {
        stack.removeLast(stack.count - scopes[scopes.count - 1].height)
        scopes[scopes.count - 1].isDead = true
    }
}
