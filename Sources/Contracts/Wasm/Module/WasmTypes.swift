/// The type of a value, by its byte in a module.
public enum WasmType: UInt8, Sendable {
    case i32 = 0x7f, i64 = 0x7e, f32 = 0x7d, f64 = 0x7c
}

/// What a function or a block takes and leaves.
public struct WasmSignature: Hashable, Sendable {
    public let parameters: [WasmType]
    public let results: [WasmType]

    public init(_ parameters: [WasmType] = [], _ results: [WasmType] = []) {
        (self.parameters, self.results) = (parameters, results)
    }

    /// Where a frame keeps the way back: behind the parameters, and behind the results that take their place.
    var linkSlot: Int { max(parameters.count, results.count) }
}

/// Pages of a memory, or entries of a table: at the start, and at most.
public struct WasmSize: Hashable, Sendable {
    public let least: Int
    public let most: Int?

    public init(least: Int, most: Int?) { (self.least, self.most) = (least, most) }

    func satisfies(_ wanted: WasmSize) -> Bool { least >= wanted.least && most ?? .max <= wanted.most ?? .max }
}

/// What a module may import. All of it becomes a part of the program: nothing is outside of a running machine.
public struct WasmHost: Sendable {
    public enum Offer: Sendable {
        case function(WasmSignature, Service)
        /// One that does not change.
        case global(WasmType, bits: UInt64)
        case memory(WasmSize)
        case table(WasmSize)
    }

    public enum Service: Sendable {
        case nothing, inputSize, inputRead, finish
    }

    let module: String
    let offers: [(name: String, offer: Offer)]

    public init(module: String, offers: [(name: String, offer: Offer)]) {
        (self.module, self.offers) = (module, offers)
    }

    /// What programs have that are judged on chain (tasks.md).
    public static let court = WasmHost(
        module: "court",
        offers: [
            ("input_size", .function(WasmSignature([], [.i32]), .inputSize)),
            ("input_read", .function(WasmSignature([.i32, .i32, .i32]), .inputRead)),
            ("finish", .function(WasmSignature([.i32, .i32]), .finish)),
        ])
}
