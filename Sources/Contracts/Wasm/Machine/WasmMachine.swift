public import Primitives

/// A program that runs, with all of its state: what solvers and challengers have. The judge has a `WasmReplay`.
public final class WasmMachine {
    /// Nil while it runs.
    public private(set) var ending: RunEnding?
    /// So far, with the one that has ended it.
    public private(set) var steps: UInt64 = 0
    private let program: WasmProgram
    private let frameSlots: Int
    private let space: FlatSpace
    private var registers: WasmRegisters

    /// More leaves than a transaction can carry, unless they are zeros. The judge takes no more: beyond its
    /// processor's cache a load is slower than a step pays for.
    public static let witnessLeavesMax: Int = 1 << 12

    /// - Precondition: `input` has at most `WasmLimits.inputBytes`.
    public init(_ program: WasmProgram, input: Bytes = []) {
        precondition(input.count <= WasmLimits.inputBytes, "the input fits its region")
        (self.program, frameSlots) = (program, program.frameSlots)
        (space, registers) = (FlatSpace(input: input), WasmRegisters(inputBytes: input.count))
    }

    /// The state before the first step, which is the same for all programs.
    public static func start(on input: Bytes) -> Hash32 {
        WasmRegisters(inputBytes: input.count).root(over: SpaceHash.root(of: input))
    }

    /// Takes `count` steps, or fewer where it ends.
    public func run(_ count: UInt64) {
        guard ending == nil else { return }
        let stretch = program.run(count, from: registers, in: space.view)
        (registers, ending) = (stretch.registers, stretch.ending)
        steps += stretch.used
    }

    /// The hash of the state. It takes as long as much has changed since the last one.
    public func root() -> Hash32 {
        ending?.root ?? registers.root(over: space.root(frame: registers.frame, slots: frameSlots))
    }

    /// What it takes to replay the next `count` steps; nil where they touch more than `witnessLeavesMax` leaves. The machine
    /// stays where it is.
    public func witness(ofNext count: UInt64) -> Bytes? {
        if let ending { return ending.witness }
        _ = root()
        // The steps run as they will before the judge, so what they ask for is what it will need.
        let touched = SparseSpace(capacity: Int(min(count, UInt64(Self.witnessLeavesMax / 16))) * 16, from: space)
        _ = program.run(count, from: registers, in: touched.view)
        guard !touched.hasGap else { return nil }
        var bytes = registers.bytes
        PrunedTree.write(space, opening: touched.leaves.sorted()[...], to: &bytes)
        return bytes
    }

    // MARK: Libraries

    /// Makes an export of the library that this program is of the next thing to run, on the memory that earlier ones left.
    ///
    /// - Parameter arguments: The bits of each, with zeros above them.
    public func begin(_ function: WasmLibrary.Function, _ arguments: [UInt64]) {
        precondition(arguments.count == function.signature.parameters.count, "there is an argument for each parameter")
        for (slot, bits) in arguments.enumerated() { space.view.store(bits, at: SpaceLayout.address(ofSlot: slot)) }
        space.view.store(program.code.count - 2, at: SpaceLayout.address(ofSlot: function.signature.linkSlot))
        space.view.willUse(frame: 0)
        (registers.pc, registers.frame, ending) = (function.entry, 0, nil)
    }

    /// Their bits, once it has ended without a trap.
    public func results(of function: WasmLibrary.Function) -> [UInt64] {
        function.signature.results.indices.map { space.view[word: SpaceLayout.address(ofSlot: $0)] }
    }

    func global(_ index: Int) -> UInt64 { space.view[word: SpaceLayout.address(ofGlobal: index)] }
}
