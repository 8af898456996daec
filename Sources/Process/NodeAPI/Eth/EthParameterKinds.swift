package import JSON

extension Parameter.Kind {
    package static let storageKey = Self("up to 32 bytes in hex", schema: JSONSchema.named("StorageKey"))
    package static let storageKeys = Self(
        "array of storage keys, each up to 32 bytes in hex",
        schema: JSONSchema.array(of: JSONSchema.named("StorageKey")))
    package static let payloadAttributes = Self(
        "object: timestamp, prevRandao, suggestedFeeRecipient, withdrawals, parentBeaconBlockRoot")
    package static let transactions = Self("array of signed transactions in hex")
    package static let typedData = Self("EIP-712 typed data, as an object or a JSON string")
    package static let storageRequests = Self("object that maps addresses to arrays of storage keys")
    package static let block = Self(
        "number, latest, safe, finalized, pending or earliest", schema: JSONSchema.named("BlockNumberOrTag"))
    package static let blockOrHash = Self(
        "number, tag, block hash, or EIP-1898 object", schema: JSONSchema.named("BlockNumberOrTagOrHash"))
    package static let looseBlock = Self(
        "number (hex or decimal), tag, block hash, or EIP-1898 object",
        schema: ["anyOf": [JSONSchema.named("BlockNumberOrTagOrHash"), ["type": "integer", "minimum": .integer(0)]]])
    package static let call = Self("transaction object", schema: JSONSchema.named("TransactionObject"))
    package static let logFilter = Self(
        "filter object: fromBlock and toBlock or blockHash, address, topics", schema: JSONSchema.named("LogFilter"))
    package static let traceOptions = Self(
        "object: tracer, tracerConfig, timeout, struct logger options; for calls also stateOverrides, "
            + "blockOverrides, txIndex")
    package static let stateOverrides = Self(
        "object keyed by address: nonce, balance, code, state or stateDiff, movePrecompileToAddress",
        schema: JSONSchema.named("Overrides"))
    package static let blockOverrides = Self(
        "object: number, time, gasLimit, feeRecipient, prevRandao, baseFeePerGas, blobBaseFee, difficulty",
        schema: JSONSchema.named("Overrides"))
    package static let simulation = Self("object: blockStateCalls, traceTransfers, validation, returnFullTransactions")
    package static let percentiles = Self(
        "array of numbers from 0 to 100, ascending", schema: JSONSchema.array(of: ["type": "number"]))
    package static let miningOptions = Self("Unix time in seconds (hex or decimal), or object: timestamp, blocks")
    package static let subscription = Self("newHeads, logs, transactionReceipts, newPendingTransactions or syncing")
    package static let subscriptionOptions = Self(
        "for logs: address and topics; for newPendingTransactions: true for full transactions; "
            + "for transactionReceipts: transactionHashes")
}
