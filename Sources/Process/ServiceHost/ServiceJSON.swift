package import JSON
package import Primitives

// The values in the APIs of services.
extension JSONTree {
    package static func peb(_ amount: UInt256) -> JSONTree { .string(amount.description) }
    package static func address(_ address: Address) -> JSONTree { .string(address.hex) }

    package static func refusal(_ code: String, _ message: String) -> JSONTree {
        ["error": ["code": .string(code), "message": .string(message)]]
    }

    /// An item of a status's `findings`, which become part of the network's health.
    package static func finding(_ code: String, _ message: String, _ advice: String) -> JSONTree {
        ["code": .string(code), "message": .string(message), "advice": .string(advice)]
    }

    /// Without its sign.
    package func amount(_ field: String) -> UInt256 {
        self[field]?.text.flatMap { try? UInt256(decimal: String($0.drop { $0 == "-" })) } ?? 0
    }

    package func strings(_ field: String) -> [String] { self[field]?.items?.compactMap(\.text) ?? [] }
}

extension ServiceKind {
    /// The health findings for `CallScheduler.problems`.
    package func findings(blockedBy problems: [String], account: Address) -> [JSONTree] {
        problems.map {
            .finding(
                "\(name).blocked", "the node cannot send its transactions: \($0)",
                "If it lacks KLAY, run `firetower fund \(account) AMOUNT`.")
        }
    }
}
