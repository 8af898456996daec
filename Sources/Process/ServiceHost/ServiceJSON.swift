package import JSON
package import Primitives

// The values in the APIs of services.
extension JSONValue {
    package static func peb(_ amount: UInt256) -> JSONValue { .string(amount.description) }
    package static func address(_ address: Address) -> JSONValue { .string(address.hex) }

    package static func refusal(_ code: String, _ message: String) -> JSONValue {
        ["error": ["code": .string(code), "message": .string(message)]]
    }

    /// An item of a status's `findings`, which become part of the network's health.
    package static func finding(_ code: String, _ message: String, _ advice: String) -> JSONValue {
        ["code": .string(code), "message": .string(message), "advice": .string(advice)]
    }

    /// Without its sign.
    package func amount(_ field: String) -> UInt256 {
        self[field]?.string.flatMap { try? UInt256(decimal: String($0.drop { $0 == "-" })) } ?? 0
    }

    package func strings(_ field: String) -> [String] { self[field]?.array?.compactMap(\.string) ?? [] }
}

extension ServiceKind {
    /// The health findings for `CallScheduler.problems`.
    package func findings(blockedBy problems: [String], account: Address) -> [JSONValue] {
        problems.map {
            .finding(
                "\(name).blocked", "the node cannot send its transactions: \($0)",
                "If it lacks KLAY, run `firetower fund \(account) AMOUNT`.")
        }
    }
}
