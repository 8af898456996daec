/// A kind of fault that the gateway injects.
package enum GatewayFault: String, CaseIterable, Sendable {
    case lag
    case nullReceipt = "null-receipt"
    case missingLogs = "missing-logs"
    case latency
    case rateLimit = "rate-limit"
    case badGateway = "bad-gateway"
    case timeout
    case truncate
    case logRange = "log-range"
    case logCount = "log-count"
    case batchLimit = "batch-limit"
    case reorderBatch = "reorder-batch"
    case lostTransaction = "lost-transaction"
    case timeoutAfterSend = "timeout-after-send"
    case socketDrop = "ws-drop"
    case socketSilence = "ws-silence"
    case socketSkip = "ws-skip"
    case socketRepeat = "ws-repeat"
    case reorg
    case finalityLag = "finality-lag"
    case feeSpike = "fee-spike"
    case lateBlobs = "late-blobs"
    case missingBlobs = "missing-blobs"

    /// What a fault's rate refers to.
    package enum Occasion { case request, notification, block, always }

    package var occasion: Occasion {
        switch self {
        case .socketDrop, .socketSilence, .socketSkip, .socketRepeat: .notification
        case .reorg, .feeSpike: .block
        case .finalityLag: .always
        default: .request
        }
    }

    /// Whether it delays or fails a whole request, with all calls of a batch.
    package var affectsWholeRequest: Bool {
        [.latency, .rateLimit, .badGateway, .timeout, .truncate, .timeoutAfterSend].contains(self)
    }

    /// Its own settings with their defaults, as a profile has them.
    package var defaults: String {
        switch self {
        case .lag: "blocks=3"
        case .latency: "delay=200ms jitter=0"
        case .rateLimit: "delay=1s"
        case .timeout, .timeoutAfterSend, .socketSilence: "delay=60s"
        case .logRange: "limit=500 like=alchemy"
        case .logCount: "limit=10000"
        case .batchLimit: "limit=10"
        case .reorg: "depth=3 transactions=random"
        case .finalityLag: "blocks=8"
        case .feeSpike: "factor=100 delay=5s"
        case .lateBlobs: "delay=12s"
        default: ""
        }
    }

    package var summary: String {
        switch self {
        case .lag: "Answers as a node that is `blocks` behind"
        case .nullReceipt: "Returns null for a receipt that it has returned before"
        case .missingLogs: "Leaves the newest block out of logs and block receipts"
        case .latency: "Waits for `delay`, and up to `jitter` more"
        case .rateLimit: "HTTP 429, with `delay` as `Retry-After`"
        case .badGateway: "HTTP 502"
        case .timeout: "Does not pass the request on, and returns HTTP 504 after `delay`"
        case .truncate: "Runs the request, and closes the connection after half of the response"
        case .logRange: "Refuses logs of more than `limit` blocks, `like` alchemy (HTTP 400) or quicknode (HTTP 413)"
        case .logCount: "Refuses to return more than `limit` logs, like Infura (-32005)"
        case .batchLimit: "Refuses a batch of more than `limit` calls (-32600)"
        case .reorderBatch: "Returns the responses of a batch in another order"
        case .lostTransaction: "Returns a transaction's hash, and gives it to no node"
        case .timeoutAfterSend: "Passes a transaction on, and returns HTTP 504 after `delay`"
        case .socketDrop: "Closes a WebSocket without a close frame, in place of a notification"
        case .socketSilence: "Sends nothing on a WebSocket for `delay`, not even pongs"
        case .socketSkip: "Leaves out a notification"
        case .socketRepeat: "Sends a notification twice"
        case .reorg: "Replaces up to `depth` blocks. `transactions` is keep, reorder, delay, drop or random"
        case .finalityLag: "`finalized` is `blocks` behind `latest`, and `safe` half as many"
        case .feeSpike: "Multiplies the base fee by `factor`, and restores it after `delay`"
        case .lateBlobs: "Reports blobs as unavailable until `delay` after they were first requested"
        case .missingBlobs: "Reports blobs as unavailable"
        }
    }
}

/// What `rate` and `at` count for a fault that affects a whole request.
package enum FaultUnit: String, CaseIterable, Sendable {
    case call, request
}

/// What a reorganization does with the transactions of the discarded blocks.
package enum ReorgHandling: String, CaseIterable, Sendable {
    case keep, reorder, delay, drop
    /// One of the others.
    case random
}

/// The provider whose error `log-range` returns.
package enum HostedProvider: String, CaseIterable, Sendable {
    case alchemy, quicknode
}
