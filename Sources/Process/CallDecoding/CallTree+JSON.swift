import EVM
package import JSON
import Primitives

extension CallTree {
    /// The fields `call` and `otherEvents` of `firetower trace --json`. What cannot be decoded is null.
    package var jsonFields: [JSONObject.Member] {
        [.init("call", json(of: root)), .init("otherEvents", .array(otherEvents.map { json(of: $0) }))]
    }

    private func json(of call: Call) -> JSONValue {
        if let message = consoleMessage(of: call) {
            return ["type": "CONSOLE", "from": .string(call.from.hex), "message": .string(message)]
        }
        var steps: [JSONValue] = []
        for step in call.steps {
            switch step {
            case .call(let inner): steps.append(json(of: inner))
            case .event(let log): steps.append(json(of: log))
            }
        }
        return json(of: call, steps: steps)
    }

    /// Apart from the recursion, so that its stack frames stay small.
    private func json(of call: Call, steps: [JSONValue]) -> JSONValue {
        let function = function(of: call)
        let contract = call.to.flatMap { catalog.name(of: $0) }
        return [
            "type": .string(call.type), "from": .string(call.from.hex), "to": Self.text(call.to?.hex),
            "contract": Self.text(contract), "value": .string(call.value.description),
            "gasUsed": .number(String(call.gasUsed)), "input": .string(call.input.hex),
            "output": .string(call.output.hex), "function": function?.json ?? .null,
            "returns": returnValues(of: call, function)?.json ?? .null, "error": Self.text(call.error),
            "revert": revertError(of: call)?.json ?? .null, "steps": .array(steps),
        ]
    }

    private func json(of log: LogRecord) -> JSONValue {
        [
            "type": "EVENT", "address": .string(log.address.hex), "topics": .array(log.topics.map { .string($0.hex) }),
            "data": .string(log.data.hex), "event": catalog.decode(log)?.json ?? .null,
        ]
    }

    private static func text(_ text: String?) -> JSONValue { text.map { .string($0) } ?? .null }
}
