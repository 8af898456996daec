package import Chain
import EthereumChain
package import JSON
package import Primitives
package import RPCServer

extension JSONWriter {
    /// All receipts of a block.
    package mutating func receipts(of block: LoadedBlock) throws(RPCError) {
        let receipts = try block.receipts()
        var gasBefore: Gas = 0
        var logsBefore = 0
        beginArray()
        for (index, receipt) in receipts.enumerated() {
            try self.receipt(
                PlacedReceipt(receipt, gasBefore: gasBefore, logsBefore: logsBefore),
                of: SealedTransaction(block: block, index: index))
            try checkSize()
            gasBefore = receipt.cumulativeGasUsed
            logsBefore += receipt.logs.count
        }
        endArray()
    }

    /// The receipt of one transaction.
    ///
    /// - Parameters:
    ///   - showingLogs: Else null stands for them and their bloom.
    ///   - further: Writes members behind Ethereum's, for methods that Ethereum does not have.
    package mutating func receipt(
        of sealed: SealedTransaction, showingLogs: Bool = true, further: (inout JSONWriter) -> Void = { _ in }
    ) throws(RPCError) {
        try receipt(sealed.receipt(), of: sealed, showingLogs: showingLogs, further: further)
    }

    private mutating func receipt(
        _ placed: PlacedReceipt, of sealed: SealedTransaction, showingLogs: Bool = true,
        further: (inout JSONWriter) -> Void = { _ in }
    ) throws(RPCError) {
        let (transaction, index) = (sealed.transaction, sealed.index)
        let (receipt, sender, inclusion) = (placed.receipt, try sealed.sender(), sealed.inclusion)
        beginObject()
        if let klaytn {
            // Klaytn's receipts repeat their transactions.
            members(of: transaction, sender: sender, in: inclusion, at: index, showsHash: false)
            if !receipt.succeeded {
                name("txError")
                quantity(try klaytn.errorCode(of: sealed, gasUsed: placed.gasUsed))
            }
        } else {
            subject(of: sealed, sender: sender, in: inclusion)
        }
        if transaction.kind == .blob {
            name("blobGasPrice")
            quantity(inclusion.blobBaseFee)
            name("blobGasUsed")
            quantity(UInt64(transaction.blobVersionedHashes.count) * GasSchedule.blob)
        }
        name("contractAddress")
        if transaction.to == nil {
            hex(createAddress(sender: sender, nonce: transaction.nonce))
        } else {
            null()
        }
        if klaytn == nil { quantities([("cumulativeGasUsed", UInt256(receipt.cumulativeGasUsed))]) }
        name("effectiveGasPrice")
        quantity(
            inclusion.waivesTips
                ? inclusion.baseFee
                : transaction.effectiveGasPrice(baseFee: inclusion.baseFee) ?? transaction.maxFeePerGas)
        name("gasUsed")
        quantity(placed.gasUsed)
        name("logs")
        if showingLogs {
            array(receipt.logs.enumerated()) { writer, log in
                writer.log(
                    log.element, of: transaction.hash, in: inclusion, at: index,
                    logIndex: placed.logsBefore + log.offset)
            }
        } else {
            null()
        }
        name("logsBloom")
        if showingLogs { hex(receipt.bloom.bytes) } else { null() }
        if let stateRoot = receipt.stateRoot {
            name("root")
            hex(stateRoot)
        } else {
            name("status")
            quantity(receipt.succeeded ? 1 : 0)
        }
        name("transactionHash")
        hex(transaction.hash)
        further(&self)
        endObject()
    }

    /// What Ethereum's receipts repeat of their transactions.
    private mutating func subject(of sealed: SealedTransaction, sender: Address, in inclusion: Inclusion) {
        name("blockHash")
        hex(inclusion.blockHash)
        name("blockNumber")
        quantity(inclusion.height)
        name("transactionIndex")
        quantity(sealed.index)
        name("type")
        quantity(UInt64(sealed.transaction.kind.forEthereum.rawValue))
        name("from")
        hex(sender)
        name("to")
        if let to = sealed.transaction.to { hex(to) } else { null() }
    }

    /// A log of the transaction at `index` of a block; `logIndex` counts through the block.
    package mutating func log(
        _ log: Log, of transaction: Hash32, in inclusion: Inclusion, at index: Int, logIndex: Int,
        isRemoved: Bool = false
    ) {
        beginObject()
        name("address")
        hex(log.address)
        name("topics")
        beginArray()
        for topic in log.topics { hex(topic) }
        endArray()
        name("data")
        hex(log.data)
        name("blockNumber")
        quantity(inclusion.height)
        name("transactionHash")
        hex(transaction)
        name("transactionIndex")
        quantity(index)
        name("blockHash")
        hex(inclusion.blockHash)
        name("blockTimestamp")
        quantity(inclusion.timestamp)
        name("logIndex")
        quantity(logIndex)
        name("removed")
        bool(isRemoved)
        endObject()
    }
}
