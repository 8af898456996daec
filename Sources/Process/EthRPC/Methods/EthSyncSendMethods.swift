import Chain
import JSON
import NodeAPI
import Primitives
package import RPCServer
import Synchronization
import ToolProfiles
import Waiting

/// eth_sendRawTransactionSync (EIP-7966): for those who would poll for the receipt anyway.
package func ethSyncSendMethods(_ context: RPCContext) -> [RPCMethod] {
    let room = Room(places: context.limits.synchronousSendsMax)
    return [
        RPCMethod(
            EthAPI.sendRawTransactionSync.description,
            .asking { arguments, writer throws(RPCError) in
                let limit = context.limits.synchronousSendTimeout
                let timeout =
                    try arguments.readOptional(1, JSONFormat.receiptTimeout.read).map { min($0, limit) } ?? limit
                guard room.enter() else { throw .server("too many calls are waiting for receipts; try again") }
                defer { room.leave() }
                guard let sent = await context.submit([arguments]).first else {
                    throw .internalError("the transaction pool did not respond")
                }
                try await context.awaitReceipt(of: sent.get(), for: timeout, &writer)
            }),
        RPCMethod(
            AccountMethod.eth_sendTransactionSync, "Sends like eth_sendTransaction, and waits for the receipt.",
            [.required("transaction", .call)], result: "receipt",
            .asking { arguments, writer throws(RPCError) in
                guard room.enter() else { throw .server("too many calls are waiting for receipts; try again") }
                defer { room.leave() }
                let hash: Hash32 = try await context.sendTransaction(arguments)
                try await context.awaitReceipt(of: hash, for: context.limits.synchronousSendTimeout, &writer)
            }),
    ]
}

/// How many may do something at once.
private final class Room: Sendable {
    private let places: Int
    private let taken = Mutex(0)

    init(places: Int) {
        self.places = places
    }

    func enter() -> Bool {
        taken.withLock { taken in
            guard taken < places else { return false }
            taken += 1
            return true
        }
    }

    func leave() { taken.withLock { $0 -= 1 } }
}

extension RPCContext {

    fileprivate func awaitReceipt(
        of hash: Hash32, for timeout: Duration, _ writer: inout JSONWriter
    ) async throws(RPCError) {
        if try await events.heads.wait(
            atMost: timeout, until: { () throws(RPCError) in try receipt(of: hash, to: &writer) })
        {
            return
        }
        guard !Task.isCancelled else { throw .timeout }
        throw RPCError(
            code: 4,
            message: "The transaction was added to the transaction pool but wasn't processed within \(timeout.goText).",
            data: .string(hash.hex), cause: ErrorCause.receiptTimeout)
    }
}
