package import ChainAccess
package import JSON
package import Primitives

/// The methods of `eth_`, `net_` and `txpool_` that our own clients call.
///
/// The types describe what those clients send and read. A node accepts more and returns more, so most of its rows take
/// only the description from here, and keep their own argument readers and streaming writers.
package enum EthAPI {
    package typealias Call = (call: ContractCall, sender: Address?)
    package typealias CallParameters = (Call, BlockReference?, JSONValue?, JSONValue?)
    package typealias LogRange = (query: LogQuery, heights: ClosedRange<Height>)

    package static let chainID: MethodDeclaration<Void, UInt64> = .init(
        EthMethod.eth_chainId, "Returns the chain id used to sign transactions (EIP-695).", result: "quantity",
        .quantity)

    package static let blockNumber: MethodDeclaration<Void, Height> = .init(
        EthMethod.eth_blockNumber, "Returns the number of the latest sealed block.", result: "quantity", .quantity)

    package static let peerCount: MethodDeclaration<Void, UInt64> = .init(
        EthMethod.net_peerCount, "Returns the number of connected peers.", result: "quantity", .quantity)

    package static let blockByNumber: MethodDeclaration<(BlockReference, Bool?), RPCBlock<Hash32>?> = .init(
        EthMethod.eth_getBlockByNumber, "Returns a block by number.", .required("block", .block),
        .optional("hydrated", .flagArgument), result: "block or null", .nullable(RPCBlock.format(.hash)))

    package static let blockByHash: MethodDeclaration<(Hash32, Bool?), RPCBlock<Hash32>?> = .init(
        EthMethod.eth_getBlockByHash, "Returns a block by hash.", .required("hash", .hashArgument),
        .optional("hydrated", .flagArgument), result: "block or null", blockByNumber.result)

    package static let blockReceipts: MethodDeclaration<BlockReference, [BlockReceipt]?> = .init(
        EthMethod.eth_getBlockReceipts, "Returns the receipts of all transactions in a block.",
        .required("block", .blockOrHash), result: "array of receipts or null", .nullable(.array(BlockReceipt.format)))

    package static let transaction: MethodDeclaration<Hash32, RPCTransaction?> = .init(
        EthMethod.eth_getTransactionByHash, "Returns a sealed or pending transaction by hash.",
        .required("hash", .hashArgument), result: "transaction or null", .nullable(RPCTransaction.format))

    package static let receipt: MethodDeclaration<Hash32, ChainReceipt?> = .init(
        EthMethod.eth_getTransactionReceipt, "Returns the receipt of a sealed transaction.",
        .required("hash", .hashArgument),
        result: "receipt or null", .nullable(ChainReceipt.format))

    package static let sendRawTransaction: MethodDeclaration<Bytes, Hash32> = .init(
        AccountMethod.eth_sendRawTransaction, "Submits a signed transaction to the transaction pool.",
        .required("transaction", .dataArgument), result: "transaction hash", .hash)

    package static let sendRawTransactionSync: MethodDeclaration<(Bytes, Duration?), ChainReceipt> = .init(
        AccountMethod.eth_sendRawTransactionSync,
        "Submits a signed transaction and waits for its receipt. The timeout is in milliseconds.",
        .required("transaction", .dataArgument), .optional("timeout", .receiptTimeout), result: "receipt",
        ChainReceipt.format)

    package static let balance: MethodDeclaration<(Address, BlockReference?), UInt256> = .init(
        EthMethod.eth_getBalance, "Returns the balance of an account, in peb.", .required("address", .addressArgument),
        .optional("block", .blockOrHash), result: "quantity", .quantity)

    package static let nonce: MethodDeclaration<(Address, BlockReference?), UInt64> = .init(
        EthMethod.eth_getTransactionCount,
        "Returns the nonce of an account. With the pending tag, transactions in the pool are included.",
        .required("address", .addressArgument), .optional("block", .blockOrHash), result: "quantity", .quantity)

    package static let code: MethodDeclaration<(Address, BlockReference?), Bytes> = .init(
        EthMethod.eth_getCode, "Returns the code of an account.", .required("address", .addressArgument),
        .optional("block", .blockOrHash), result: "bytes", .data)

    package static let storage: MethodDeclaration<(Address, UInt256, BlockReference?), Hash32> = .init(
        EthMethod.eth_getStorageAt, "Returns the value of a storage slot of an account.",
        .required("address", .addressArgument), .required("key", .quantity.documented(as: .storageKey)),
        .optional("block", .blockOrHash), result: "32 bytes", .hash)

    package static let proof: MethodDeclaration<(Address, [Hash32], BlockReference?), RPCProof> = .init(
        EthMethod.eth_getProof,
        "Returns the Merkle proof of an account and its storage slots against the state root (EIP-1186).",
        .required("address", .addressArgument), .required("keys", .array(.hash).documented(as: .storageKeys)),
        .optional("block", .blockOrHash), result: "proof", RPCProof.format)

    package static let call: MethodDeclaration<CallParameters, Bytes> = .init(
        EthMethod.eth_call, "Executes a call on the state of a block, without sending a transaction.",
        .required("transaction", .call), .optional("block", .blockOrHash),
        .optional("stateOverrides", .any.documented(as: .stateOverrides)),
        .optional("blockOverrides", .any.documented(as: .blockOverrides)), result: "bytes", .data)

    package static let estimateGas: MethodDeclaration<CallParameters, Gas> = .init(
        EthMethod.eth_estimateGas, "Returns the lowest gas limit at which a transaction succeeds.",
        .required("transaction", .call), .optional("block", .blockOrHash),
        .optional("stateOverrides", .any.documented(as: .stateOverrides)),
        .optional("blockOverrides", .any.documented(as: .blockOverrides)), result: "quantity", .quantity)

    package static let logs: MethodDeclaration<LogRange, [ChainLog]> = .init(
        EthMethod.eth_getLogs, "Returns the logs in a block or block range that match a filter.",
        .required("filter", .logFilter), result: "array of logs", .array(ChainLog.format))

    package static let gasPrice: MethodDeclaration<Void, UInt256> = .init(
        EthMethod.eth_gasPrice,
        "Returns the suggested priority fee plus the base fee of the latest or the next block, whichever is "
            + "higher.", result: "quantity", .quantity)

    /// Clients read the base fees, which end with that of the next block.
    package static let feeHistory: MethodDeclaration<(UInt64, BlockReference, [Double]?), [UInt256]> = .init(
        EthMethod.eth_feeHistory, "Returns the base fees, gas used ratios and priority fees of past blocks (EIP-1559).",
        .required("blockCount", .quantityArgument), .required("newestBlock", .block),
        .optional("percentiles", .array(.fraction).documented(as: .percentiles)), result: "object",
        .field("baseFeePerGas", .array(.quantity)))

    package static let poolStatus: MethodDeclaration<Void, PoolCount> = .init(
        DebugMethod.txpool_status,
        "Returns the number of transactions in the pool: pending (executable now) and queued (behind a nonce "
            + "gap).", result: "object", PoolCount.format)

    /// Clients read the queued transactions, by their nonces in decimal.
    package static let poolContentFrom: MethodDeclaration<Address, [String: RPCTransaction]> = .init(
        DebugMethod.txpool_contentFrom, "Returns one sender's transactions in the pool, by nonce.",
        .required("address", .addressArgument), result: "object",
        .field("queued", .dictionary(.string, RPCTransaction.format)))
}

// Views of a block. The result is nil if the node does not have the block.
extension EthAPI {
    private static let fullBlockFormat: JSONFormat<RPCBlock<RPCTransaction>> = RPCBlock.format(RPCTransaction.format)

    package static func block(_ block: BlockReference) -> RPCRequest<RPCBlock<Hash32>?> {
        if case .hash(let hash) = block { blockByHash(hash, false) } else { blockByNumber(block, false) }
    }

    package static func fullBlock(_ block: BlockID) -> RPCRequest<RPCBlock<RPCTransaction>?> {
        blockByNumber(block.reference, true).reading(.nullable(fullBlockFormat))
    }

    package static func blockSummary(_ reference: BlockReference) -> RPCRequest<BlockSummary?> {
        block(reference).reading(.nullable(BlockSummary.format))
    }

    package static func blockHash(at height: Height) -> RPCRequest<Hash32?> {
        block(.height(height)).reading(.nullable(.field("hash", .hash)))
    }
}
