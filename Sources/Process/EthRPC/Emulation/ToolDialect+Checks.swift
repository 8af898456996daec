import JSON
import NodeAPI
import RPCServer
import ToolProfiles

extension ToolDialect {
    func check(_ arguments: [JSONValue], for parameters: [Parameter]) throws(RPCError) {
        guard tool.hasStrictParameters else { return }
        for (argument, parameter) in zip(arguments, parameters) {
            switch parameter.kind {
            case .call: try refuseConflicts(in: argument)
            case .simulation:
                for block in argument["blockStateCalls"]?.array ?? [] {
                    for call in block["calls"]?.array ?? [] { try refuseConflicts(in: call) }
                }
            case .bundles:
                for bundle in argument.array ?? [] {
                    for call in bundle["transactions"]?.array ?? [] { try refuseConflicts(in: call) }
                }
            default: break
            }
        }
    }

    private func refuseConflicts(in call: JSONValue) throws(RPCError) {
        func has(_ name: String) -> Bool { call[name]?.isNull == false }
        func digits(_ name: String) -> Substring? { call[name]?.string?.lowercased().trimmingPrefix("0x") }
        if tool.tool == .anvil, let data = digits("data"), let input = digits("input"), data != input {
            throw .invalidParameters(
                "both \"data\" and \"input\" are set and not equal. Please use \"input\" to pass transaction call data")
        }
        if has("gasPrice"), has("maxFeePerGas") || has("maxPriorityFeePerGas") {
            throw .invalidParameters("both gasPrice and (maxFeePerGas or maxPriorityFeePerGas) specified")
        }
    }
}
