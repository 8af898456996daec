import EthRPC
import JSON
import RPCServer

extension RPCMethod {
    /// The same, with answers as Klaytn words them.
    func speaking(_ dialect: KlaytnDialect) -> RPCMethod {
        let spoken: Body =
            switch body {
            case .reading(let run):
                .reading { arguments, writer throws(RPCError) in
                    writer.dialect = dialect
                    defer { writer.dialect = nil }
                    try run(arguments, &writer)
                }
            case .asking(let run):
                .asking { arguments, writer throws(RPCError) in
                    writer.dialect = dialect
                    defer { writer.dialect = nil }
                    try await run(arguments, &writer)
                }
            // None of these tells of a block or a transaction.
            case .immediate, .subscribing, .together: body
            }
        guard let words = Self.reworded[result] else { return RPCMethod(description, spoken) }
        return RPCMethod(identity, summary, parameters, result: words, spoken)
    }

    /// Results that do not have Ethereum's schema then.
    private static let reworded: [String: String] = [
        "block or null": "object or null", "transaction or null": "object or null", "receipt or null": "object or null",
        "receipt": "object", "array of receipts or null": "array of objects or null",
        "array of transactions": "array of objects",
    ]
}
