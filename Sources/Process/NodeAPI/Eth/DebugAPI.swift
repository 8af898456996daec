package import JSON
package import Primitives

/// The methods of `debug_` that are our own, or that our own clients call.
package enum DebugAPI {
    private static let trace: String = "trace in the format of the selected tracer"

    package static let rawReceipts: MethodDeclaration<BlockReference, [Bytes]?> = .init(
        DebugMethod.debug_getRawReceipts, "Returns the receipts of a block, encoded as in the receipts trie.",
        .required("block", .blockOrHash), result: "array of bytes or null", .nullable(.array(.data)))

    package static let traceTransaction: MethodDeclaration<(Hash32, JSONValue?), JSONValue> = .init(
        DebugMethod.debug_traceTransaction, "Re-executes a sealed transaction and returns its trace.",
        .required("hash", .hashArgument), .optional("options", .any.documented(as: .traceOptions)), result: trace,
        .any.documented(as: Parameter.Kind(trace)))

    package static let balances: MethodDeclaration<BlockReference?, [Address: UInt256]> = .init(
        DebugMethod.debug_getBalances, "Returns every account that has KLAY after a block, with its balance in peb.",
        .optional("block", .blockOrHash), result: "object: quantities by address", .dictionary(.address, .quantity))

    package static let decodeConsoleLog: MethodDeclaration<Bytes, String> = .init(
        DebugMethod.debug_decodeConsoleLog, "Returns the message of a console.log call, given its input from a trace.",
        .required("input", .dataArgument), result: "text", .string)

    package static let consoleLogs: MethodDeclaration<Int?, ConsoleLogs> = .init(
        DebugMethod.debug_getConsoleLogs,
        "Returns this node's latest console.log lines. Pass the previous result's next to get only newer ones.",
        .optional("since", .countArgument), result: "object: lines, next, missed", ConsoleLogs.format)

}
