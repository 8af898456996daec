import Calls
import EVM
import EthRPC
import JSON
import Primitives
import RPCServer
import ToolProfiles

/// What a caller of debug_trace* wants watched, and for how long (geth's TraceConfig).
struct TraceOptions {
    /// Who watches.
    enum Watcher {
        /// Writes down every opcode.
        case opcodes(StructLogger.Options)
        case calls(CallTracer.Options)
        case flatCalls(FlatCallOptions)
        case prestate(PrestateOptions)
        case selectors
        case conduct(ERC7562Tracer.Options)
        /// These two serve the trace_ methods, and have no name in debug_trace*.
        case vm, opcodeGas
        case nobody
        /// Several of the named ones, each once: muxTracer.
        case together([Named])

        /// Those that watch.
        var all: [Watcher] {
            if case .together(let tracers) = self { tracers.map(\.watcher) } else { [self] }
        }
    }

    struct Named {
        let name: String
        let watcher: Watcher
    }

    /// What flatCallTracer shows.
    struct FlatCallOptions {
        /// Errors in Parity's words instead of geth's.
        var convertsErrors = false
        /// Also calls of precompiled contracts.
        var showsPrecompiles = false
    }

    /// What prestateTracer shows.
    struct PrestateOptions {
        /// Only what has changed, before and after.
        var difference = false
        var hidesCode = false
        var hidesStorage = false
        /// Also accounts that were not there.
        var showsEmpty = false
    }

    let watcher: Watcher
    /// For one transaction.
    let timeout: Duration
    /// What debug_traceCall supposes; the others have no use for it.
    let stateOverrides: StateOverrides
    let blockOverrides: BlockOverrides
    /// The transaction of the block before which debug_traceCall runs. Nil for the end of the block.
    let transactionIndex: Int?
    /// The tool whose format the opcodes have.
    let tool: ToolProfile

    /// - Throws: -32602 for what is no option, -32000 for a tracer that there is not.
    init(_ arguments: Arguments, _ index: Int, _ context: RPCContext) throws(RPCError) {
        let (given, limits) = (try arguments.readOptional(index, Given.init) ?? Given(), context.limits)
        guard var watcher = given.watcher else {
            throw .server(
                "tracer \(given.tracer.prefix(RPCError.echoedTextMax)) is not supported: use callTracer, "
                    + "flatCallTracer, prestateTracer, 4byteTracer, erc7562Tracer, noopTracer or a muxTracer of "
                    + "these, or omit tracer for the struct logger")
        }
        tool = context.tool(arguments)
        if tool.hasBareTraces, case .opcodes(var wanted) = watcher {
            wanted.memory = arguments[index]?["disableMemory"]?.bool != true
            watcher = .opcodes(wanted)
        }
        self.watcher = watcher
        (stateOverrides, blockOverrides) = (given.stateOverrides, given.blockOverrides)
        transactionIndex = given.transactionIndex
        guard !given.timeout.isEmpty else {
            timeout = limits.traceTimeout
            return
        }
        guard let named = Duration(goText: given.timeout) else {
            throw .server("time: invalid duration \"\(given.timeout.prefix(RPCError.echoedTextMax))\"")
        }
        timeout = min(named, limits.traceTimeoutMax)
    }
}

/// The object that a caller gives.
private struct Given {
    var tracer = ""
    var timeout = ""
    /// Nil for a tracer that there is not.
    var watcher: TraceOptions.Watcher? = .opcodes(StructLogger.Options())
    var stateOverrides = StateOverrides.none
    var blockOverrides = BlockOverrides.none
    var transactionIndex: Int?

    init() {}

    init(_ value: JSONValue) throws(JSONMismatch) {
        let options = try Self.object(value)
        tracer = try options.optional("tracer", .textArgument) ?? ""
        timeout = try options.optional("timeout", .textArgument) ?? ""
        stateOverrides = try options.optional("stateOverrides", with: StateOverrides.init) ?? .none
        blockOverrides = try options.optional("blockOverrides", with: BlockOverrides.init) ?? .none
        transactionIndex = try options.optional("txIndex", .countArgument)
        let details = try options.optional("tracerConfig", with: Self.object)
        switch tracer {
        case "": watcher = .opcodes(try Self.structLogger(options))
        case "muxTracer": watcher = try together(details)
        default: watcher = try Self.named(tracer, details)
        }
    }

    /// One of the tracers that stand alone and in muxTracer; nil for a name that none has.
    private static func named(
        _ name: String, _ details: JSONReader?
    ) throws(JSONMismatch) -> TraceOptions.Watcher? {
        switch name {
        // The second is Klaytn's name.
        case "callTracer", "fastCallTracer":
            .calls(
                CallTracer.Options(
                    logs: try flag(details, "withLog"),
                    onlyOutermost: try flag(details, "onlyTopCall") ? true : flag(details, "onlyTopLevelCall")))
        case "flatCallTracer":
            .flatCalls(
                TraceOptions.FlatCallOptions(
                    convertsErrors: try flag(details, "convertParityErrors"),
                    showsPrecompiles: try flag(details, "includePrecompiles")))
        case "prestateTracer":
            .prestate(
                TraceOptions.PrestateOptions(
                    difference: try flag(details, "diffMode"), hidesCode: try flag(details, "disableCode"),
                    hidesStorage: try flag(details, "disableStorage"), showsEmpty: try flag(details, "includeEmpty")))
        case "4byteTracer": .selectors
        case "erc7562Tracer":
            .conduct(
                ERC7562Tracer.Options(
                    ignored: try details?.items("ignoredOpcodes", opcode).map(Set.init)
                        ?? ERC7562Tracer.Options.harmless,
                    logs: try flag(details, "withLog")))
        case "noopTracer": .nobody
        default: nil
        }
    }

    /// What muxTracer brings together: by name the configuration of each. Of two with one name the later counts.
    private mutating func together(_ tracers: JSONReader?) throws(JSONMismatch) -> TraceOptions.Watcher? {
        var named: [TraceOptions.Named] = []
        for name in Set(tracers?.fields.members.map(\.name) ?? []).sorted() {
            let details = try tracers?.optional(name, with: Self.object)
            guard let watcher = try Self.named(name, details) else {
                tracer = name
                return nil
            }
            named.append(TraceOptions.Named(name: name, watcher: watcher))
        }
        return .together(named)
    }

    private static func structLogger(_ options: JSONReader) throws(JSONMismatch) -> StructLogger.Options {
        let limit = try options.optional("limit") { value throws(JSONMismatch) in
            guard let limit = value.int64, limit >= 0 else {
                throw JSONMismatch("expected an integer, found \(value.kind)")
            }
            return Int(limit)
        }
        return StructLogger.Options(
            stack: try !flag(options, "disableStack"), memory: try flag(options, "enableMemory"),
            storage: try !flag(options, "disableStorage"), returnData: try flag(options, "enableReturnData"),
            entriesWanted: limit ?? 0)
    }

    // MARK: Members

    private static func opcode(_ value: JSONValue) throws(JSONMismatch) -> UInt8 {
        guard let opcode = UInt8(exactly: try quantityArgument(value)) else {
            throw JSONMismatch("expected opcodes from 0x0 to 0xff")
        }
        return opcode
    }

    /// Its error names the kind of the value, as those of the other arguments do.
    private static func object(_ value: JSONValue) throws(JSONMismatch) -> JSONReader {
        guard value.object != nil else { throw JSONMismatch("expected an object, found \(value.kind)") }
        return try JSONReader(value)
    }

    private static func flag(_ object: JSONReader?, _ name: String) throws(JSONMismatch) -> Bool {
        try object?.optional(name, .flagArgument) ?? false
    }
}
