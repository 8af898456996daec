import Chain
import Crypto
package import EthRPC
import JSON
import NodeAPI
import Primitives
package import RPCServer
import ToolProfiles

/// txpool_*: what waits for a block, in geth's form.
package func txpoolMethods(_ context: RPCContext) -> [RPCMethod] {
    [
        .asking(EthAPI.poolStatus) { await context.node.poolCount() },
        RPCMethod(
            DebugMethod.txpool_content, "Returns all transactions in the pool, by sender and nonce.", result: "object",
            .asking { arguments, writer throws(RPCError) in
                if context.tool(arguments).tool == .kaia { writer.dialect = KlaytnDialect(context) }
                defer { writer.dialect = nil }
                try writer.poolContent(await context.node.poolContent(of: nil)) {
                    (writer: inout JSONWriter, transaction, sender) throws(RPCError) in
                    writer.transaction(transaction, sender: sender, in: nil, at: nil)
                }
            }),
        RPCMethod(
            EthAPI.poolContentFrom.description,
            .asking { arguments, writer throws(RPCError) in
                let address = try arguments.address(0)
                let found = await context.node.poolContent(of: address).first
                writer.beginObject()
                for (name, transactions) in [("pending" as StaticString, found?.pending), ("queued", found?.queued)] {
                    writer.name(name)
                    try writer.byNonce(transactions ?? []) { (writer: inout JSONWriter, transaction) in
                        writer.transaction(transaction, sender: address, in: nil, at: nil)
                    }
                }
                writer.endObject()
            }),
        RPCMethod(
            DebugMethod.txpool_inspect,
            "Returns a one-line summary of each transaction in the pool, by sender and nonce.",
            result: "object",
            .asking { _, writer throws(RPCError) in
                try writer.poolContent(await context.node.poolContent(of: nil)) {
                    (writer: inout JSONWriter, transaction, _) throws(RPCError) in
                    writer.string(transaction.poolSummary)
                }
            }),
    ]
}

extension JSONWriter {
    /// `{"pending": {sender: {nonce: …}}, "queued": …}`
    fileprivate mutating func poolContent(
        _ senders: [PoolSenderReport],
        _ each: (inout JSONWriter, Transaction, Address) throws(RPCError) -> Void
    ) throws(RPCError) {
        beginObject()
        name("pending")
        try bySender(senders, \.pending, each)
        name("queued")
        try bySender(senders, \.queued, each)
        endObject()
    }

    private mutating func bySender(
        _ senders: [PoolSenderReport], _ list: (PoolSenderReport) -> [Transaction],
        _ each: (inout JSONWriter, Transaction, Address) throws(RPCError) -> Void
    ) throws(RPCError) {
        beginObject()
        for report in senders {
            let transactions = list(report)
            guard !transactions.isEmpty else { continue }
            name(text: report.sender.checksummed)
            try byNonce(transactions) { (writer: inout JSONWriter, transaction) throws(RPCError) in
                try each(&writer, transaction, report.sender)
            }
        }
        endObject()
    }

    /// `{nonce: …}`, the nonces in decimal.
    fileprivate mutating func byNonce(
        _ transactions: [Transaction], _ each: (inout JSONWriter, Transaction) throws(RPCError) -> Void
    ) throws(RPCError) {
        beginObject()
        for transaction in transactions {
            name(text: String(transaction.nonce))
            try each(&self, transaction)
            try checkSize()
        }
        endObject()
    }
}

extension Transaction {
    /// What txpool_inspect says of it, as geth words it.
    fileprivate var poolSummary: String {
        let target = to.map(\.checksummed) ?? "contract creation"
        return "\(target): \(value) wei + \(gasLimit) gas × \(maxFeePerGas) wei"
    }
}
