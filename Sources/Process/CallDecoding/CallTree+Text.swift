import Crypto
import EVM
import Primitives

extension CallTree {
    /// Hands over the tree line by line, in the style of `cast run`.
    package func writeLines(_ write: (String) -> Void) {
        writeLines(of: root, after: "", indent: "  ", write)
        for log in otherEvents { write((log.isCoinTransfer ? "" : "\(label(log.address)): ") + text(of: log)) }
    }

    private func writeLines(of call: Call, after prefix: String, indent: String, _ write: (String) -> Void) {
        if let message = consoleMessage(of: call) { return write("\(prefix)console.log: \(message)") }
        if call.type == "SELFDESTRUCT" {
            return write("\(prefix)selfdestruct, sending \(call.value) to \(label(call.to))")
        }
        let function = function(of: call)
        write("\(prefix)[\(call.gasUsed)] \(heading(of: call, function))")
        for step in call.steps {
            switch step {
            case .call(let inner): writeLines(of: inner, after: indent + "├─ ", indent: indent + "│    ", write)
            case .event(let log): write("\(indent)├─ \(text(of: log))")
            }
        }
        write("\(indent)└─ ← \(ending(of: call, function))")
    }

    private func label(_ address: Address?) -> String {
        guard let address else { return "(no address)" }
        return catalog.name(of: address)?.escapingControls() ?? address.checksummed
    }

    private func heading(of call: Call, _ function: DecodedEntry?) -> String {
        let value = call.value.isZero || call.type == "DELEGATECALL" ? "" : "{value: \(call.value)}"
        let type = ["CALL", "CREATE"].contains(call.type) ? "" : " [\(call.type.lowercased().escapingControls())]"
        if call.isCreation { return "→ new\(value) \(label(call.to))\(type)" }
        let name = function?.name ?? (call.input.isEmpty ? "receive" : call.input.prefix(4).hex)
        let arguments = function?.arguments.text ?? (call.input.count > 4 ? call.input.dropFirst(4).hex : "")
        return "\(label(call.to))::\(name)\(value)(\(arguments))\(type)"
    }

    private func ending(of call: Call, _ function: DecodedEntry?) -> String {
        let raw = call.output.isEmpty ? "" : " \(call.output.hex)"
        guard let error = call.error else {
            if call.isCreation { return "[Return] \(call.output.count.counted("byte")) of code" }
            if let values = returnValues(of: call, function) { return "[Return] \(values.text)" }
            return call.output.isEmpty ? "[Stop]" : "[Return]\(raw)"
        }
        guard error == "execution reverted" else { return "[Halt] \(error.escapingControls())" }
        if let reason = RevertReason(call.output), case .panic(let code) = reason {
            return "[Revert] Panic(\(code.quantity)): \(reason)"
        }
        return revertError(of: call).map { "[Revert] \($0.text)" } ?? "[Revert]\(raw)"
    }

    private func text(of log: LogRecord) -> String {
        if let event = catalog.decode(log) { return "\(log.isCoinTransfer ? "system log" : "emit") \(event.text)" }
        return "emit topics: [\(log.topics.map(\.hex).joined(separator: ", "))], data: \(log.data.hex)"
    }
}
