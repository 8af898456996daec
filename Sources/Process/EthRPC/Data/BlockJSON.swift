import Chain
package import EthereumChain
package import JSON
import NodeAPI
package import Primitives
package import RPCServer
import Validation

extension JSONWriter {
    /// A block as Ethereum shows it, with no member of our own: clients check for the known ones.
    ///
    /// - Parameters:
    ///   - hydrated: Whole transactions instead of their hashes.
    ///   - asReceipts: Their receipts instead of either.
    ///   - further: Writes members behind Ethereum's, for methods that Ethereum does not have.
    ///   - details: Writes further fields of the transaction with an index.
    package mutating func block(
        _ loaded: LoadedBlock, hydrated: Bool, asReceipts: Bool = false, further: (inout JSONWriter) -> Void = { _ in },
        details: (inout JSONWriter, Int) -> Void = { _, _ in }
    ) throws(RPCError) {
        beginObject()
        header(loaded.header, hash: loaded.hash)
        l1BlockNumber(loaded.l1BlockNumber)
        name("size")
        quantity(loaded.block.encodedBytes)
        name("transactions")
        if asReceipts { try receipts(of: loaded) } else { try transactions(of: loaded, hydrated: hydrated, details) }
        if let klaytn { klaytnMembers(of: loaded.header, milliseconds: try klaytn.milliseconds(of: loaded)) }
        name("uncles")
        beginArray()
        for ommer in loaded.block.ommers { hex(ommer.hash) }
        endArray()
        if let withdrawals = loaded.block.withdrawals, loaded.header.showsWithdrawals { self.withdrawals(withdrawals) }
        if let end = try loaded.runEnd() {
            name("runEnd")
            quantity(end)
        }
        if case let overrides = try loaded.overrides(), !overrides.isEmpty {
            name("overrides")
            array(overrides) { writer, entry in writer.value(OverrideSummary(entry.change).json) }
        }
        further(&self)
        endObject()
    }

    /// The field that Arbitrum's blocks have.
    package mutating func l1BlockNumber(_ height: Height?) {
        guard let height else { return }
        name("l1BlockNumber")
        quantity(height)
    }

    private mutating func transactions(
        of loaded: LoadedBlock, hydrated: Bool, _ details: (inout JSONWriter, Int) -> Void
    ) throws(RPCError) {
        let transactions = loaded.block.transactions
        beginArray()
        if hydrated {
            let inclusion = Inclusion(loaded)
            let senders = try loaded.senders()
            for (index, transaction) in transactions.enumerated() {
                beginObject()
                members(of: transaction, sender: senders[index], in: inclusion, at: index)
                details(&self, index)
                endObject()
                try checkSize()
            }
        } else {
            for transaction in transactions { hex(transaction.hash) }
        }
        endArray()
    }

    /// The pending block: nobody has sealed it, so it has no hash, nonce and miner, and its transactions no place.
    mutating func pendingBlock(_ pending: LoadedBlock, hydrated: Bool) throws(RPCError) {
        beginObject()
        header(pending.header, hash: nil)
        l1BlockNumber(pending.l1BlockNumber)
        if klaytn != nil { klaytnMembers(of: pending.header, milliseconds: 0) }
        name("size")
        quantity(pending.block.encodedBytes)
        name("transactions")
        beginArray()
        let senders = try hydrated ? pending.senders() : []
        for (index, transaction) in pending.block.transactions.enumerated() {
            if hydrated {
                self.transaction(transaction, sender: senders[index], in: nil, at: nil)
                try checkSize()
            } else {
                hex(transaction.hash)
            }
        }
        endArray()
        name("uncles")
        beginArray()
        endArray()
        if pending.header.showsWithdrawals { withdrawals([]) }
        endObject()
    }

    package mutating func withdrawals(_ withdrawals: [Withdrawal]) {
        name("withdrawals")
        beginArray()
        for withdrawal in withdrawals { self.withdrawal(withdrawal) }
        endArray()
    }

    private mutating func withdrawal(_ withdrawal: Withdrawal) {
        beginObject()
        name("index")
        quantity(withdrawal.index)
        name("validatorIndex")
        quantity(withdrawal.validatorIndex)
        name("address")
        hex(withdrawal.address)
        name("amount")
        quantity(withdrawal.amount)
        endObject()
    }

    /// The pending block of a node without a pool: known by its parent, without hash, proposer and seal. Its state root
    /// is that of the state it begins with.
    mutating func pendingBlock(after head: LoadedBlock, baseFee: UInt256) {
        let next = EthereumHeader(pendingAfter: head, baseFee: baseFee)
        beginObject()
        header(next, hash: nil)
        if klaytn != nil { klaytnMembers(of: next, milliseconds: 0) }
        name("size")
        quantity(next.rlp.count)
        for list in ["transactions", "uncles"] as [StaticString] {
            name(list)
            beginArray()
            endArray()
        }
        if next.showsWithdrawals { withdrawals([]) }
        endObject()
    }

    /// A header alone, as eth_subscribe tells it too; nil for the hash of a pending one.
    package mutating func headerObject(_ header: EthereumHeader, hash: Hash32?) {
        beginObject()
        self.header(header, hash: hash)
        endObject()
    }

    /// The header of a sealed block, or null. In Klaytn's methods it has Klaytn's fields too.
    package mutating func headerOrNull(_ block: LoadedBlock?) throws(RPCError) {
        guard let block else { return null() }
        beginObject()
        header(block.header, hash: block.hash)
        if let klaytn { klaytnMembers(of: block.header, milliseconds: try klaytn.milliseconds(of: block)) }
        endObject()
    }

    /// The members of a header. A pending one has no hash, nonce and miner yet.
    ///
    /// - Parameter showingBloom: Else null stands for it.
    package mutating func header(_ header: EthereumHeader, hash: Hash32?, showingBloom: Bool = true) {
        let header: EthereumHeader = header.shown
        name("number")
        quantity(header.number)
        name("hash")
        if let hash { hex(hash) } else { null() }
        name("parentHash")
        hex(header.parentHash)
        name("nonce")
        if hash != nil { hexWord(header.nonce) } else { null() }
        name("mixHash")
        hex(header.prevRandao)
        name("sha3Uncles")
        hex(header.ommersHash)
        name("logsBloom")
        if showingBloom { hex(header.logsBloom.bytes) } else { null() }
        name("transactionsRoot")
        hex(header.transactionsRoot)
        name("stateRoot")
        hex(header.stateRoot)
        name("receiptsRoot")
        hex(header.receiptsRoot)
        name("miner")
        if hash != nil { hex(header.beneficiary) } else { null() }
        name("difficulty")
        quantity(header.difficulty)
        name("extraData")
        hex(header.extraData)
        name("gasLimit")
        quantity(header.gasLimit)
        name("gasUsed")
        quantity(header.gasUsed)
        name("timestamp")
        quantity(header.timestamp)
        forkMembers(of: header)
    }

    /// What forks have added: a header without a field has no such member.
    private mutating func forkMembers(of header: EthereumHeader) {
        if let baseFee = header.baseFeePerGas {
            name("baseFeePerGas")
            quantity(baseFee)
        }
        if let withdrawalsRoot = header.withdrawalsRoot {
            name("withdrawalsRoot")
            hex(withdrawalsRoot)
        }
        if let blobGasUsed = header.blobGasUsed {
            name("blobGasUsed")
            quantity(blobGasUsed)
        }
        if let excessBlobGas = header.excessBlobGas {
            name("excessBlobGas")
            quantity(excessBlobGas)
        }
        if let beaconRoot = header.parentBeaconBlockRoot {
            name("parentBeaconBlockRoot")
            hex(beaconRoot)
        }
        if let requestsHash = header.requestsHash {
            name("requestsHash")
            hex(requestsHash)
        }
        if let accessListHash = header.blockAccessListHash {
            name("blockAccessListHash")
            hex(accessListHash)
        }
        if let slotNumber = header.slotNumber {
            name("slotNumber")
            quantity(slotNumber)
        }
    }
}

extension EthereumHeader {
    /// What is known of the next block where nobody makes a pending one: that of a chain which has ended.
    init(pendingAfter head: LoadedBlock, baseFee: UInt256) {
        self = head.header
        parentHash = head.hash
        number += 1
        if baseFeePerGas != nil || !baseFee.isZero { baseFeePerGas = baseFee }
        gasUsed = 0
        prevRandao = Validation.prevRandao(parentHash: head.hash, number: number)
        transactionsRoot = Header.emptyTrieRoot
        receiptsRoot = Header.emptyTrieRoot
        logsBloom = .empty
        extraData = Bytes(repeating: 0, count: 32)
    }
}
