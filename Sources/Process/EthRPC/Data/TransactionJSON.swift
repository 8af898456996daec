package import Calls
package import Chain
package import Crypto
package import EthereumChain
import JSON
package import Primitives
import Validation

/// The block that a transaction stands in, as its JSON tells it.
package struct Inclusion: Sendable {
    let blockHash: Hash32
    let height: Height
    let timestamp: UInt64
    let baseFee: UInt256
    /// What a blob gas costs there (EIP-4844).
    let blobBaseFee: UInt256
    private(set) var waivesTips: Bool = false

    package init(_ block: LoadedBlock) { self = block.inclusion }

    init(_ header: EthereumHeader, hash: Hash32, under profile: ChainProfile) {
        self.init(header, hash: hash, blobBaseFee: profile.blobBaseFee(of: header))
        waivesTips = profile.policy(of: header).waivesTips
    }

    package init(_ header: EthereumHeader, hash: Hash32, blobBaseFee: UInt256) {
        (blockHash, self.blobBaseFee) = (hash, blobBaseFee)
        height = header.number
        timestamp = header.timestamp
        baseFee = header.baseFee
    }
}

extension JSONWriter {
    /// A transaction as Ethereum shows it, or Klaytn; one that waits in the pool has no inclusion and no index.
    ///
    /// - Parameter dataBytesMax: What lies behind so many bytes of its data is left out.
    package mutating func transaction(
        _ transaction: Transaction, sender: Address, in inclusion: Inclusion?, at index: Int?, dataBytesMax: Int = .max
    ) {
        beginObject()
        members(of: transaction, sender: sender, in: inclusion, at: index, dataBytesMax: dataBytesMax)
        endObject()
    }

    /// One that nobody signed: v, r and s are zero.
    package mutating func transaction(
        _ transaction: UnsignedTransaction, sender: Address, in inclusion: Inclusion?, at index: Int?
    ) {
        beginObject()
        place(of: transaction.content, sender: sender, in: inclusion, at: index)
        members(of: transaction.content, hash: transaction.hash, nil)
        endObject()
    }

    package mutating func members(
        of transaction: Transaction, sender: Address, in inclusion: Inclusion?, at index: Int?,
        dataBytesMax: Int = .max,
        showsHash: Bool = true
    ) {
        place(of: transaction.content, sender: sender, in: inclusion, at: index)
        if klaytn != nil, let fields = transaction.klaytn?.fields { return members(of: fields, showsHash: showsHash) }
        var content = transaction.content
        content.kind = content.kind.forEthereum
        if content.data.count > dataBytesMax { content.data = Bytes(content.data.prefix(dataBytesMax)) }
        members(of: content, hash: showsHash ? transaction.hash : nil, transaction.signature)
        if klaytn != nil { klaytnMembers(ofEthereum: transaction) }
    }

    /// What a transaction does not say by itself.
    mutating func place(
        of content: Transaction.Content, sender: Address, in inclusion: Inclusion?, at index: Int?
    ) {
        // Kaia gives a pending transaction zeros in place of nulls.
        let isKaia: Bool = klaytn != nil
        name("blockHash")
        if let inclusion { hex(inclusion.blockHash) } else if isKaia { hex(Hash32.zero) } else { null() }
        name("blockNumber")
        if let inclusion { quantity(inclusion.height) } else if isKaia { quantity(0) } else { null() }
        if !isKaia {
            name("blockTimestamp")
            if let inclusion { quantity(inclusion.timestamp) } else { null() }
        }
        name("from")
        hex(sender)
        name("transactionIndex")
        if let index { quantity(index) } else if isKaia { quantity(0) } else { null() }
        if !content.kind.hasGasPrice {
            name("gasPrice")
            quantity(inclusion.map { content.gasPrice(baseFee: $0.baseFee) } ?? content.maxFeePerGas)
        }
    }

    /// What a transaction says by itself.
    ///
    /// - Parameter signature: Nil where nobody signed.
    package mutating func members(of content: Transaction.Content, hash: Hash32?, _ signature: AccountSignature?) {
        let isKaia: Bool = klaytn != nil
        name("gas")
        quantity(content.gasLimit)
        fees(content)
        if let hash {
            name("hash")
            hex(hash)
        }
        name("input")
        hex(content.data)
        name("nonce")
        quantity(content.nonce)
        name("to")
        if let to = content.to { hex(to) } else { null() }
        name("value")
        quantity(content.value)
        name("type")
        if isKaia { string(content.kind.kaiaName) } else { quantity(UInt64(content.kind.rawValue)) }
        if content.kind != .legacy { accessList(content.accessList) }
        if let chainID = content.chainID, content.kind != .legacy || (signature != nil && !isKaia) {
            name("chainId")
            quantity(chainID)
        }
        if content.kind == .blob {
            name("blobVersionedHashes")
            beginArray()
            for hash in content.blobVersionedHashes { hex(hash) }
            endArray()
        }
        if content.kind == .setCode { authorizations(content.authorizations) }
        if !isKaia { self.signature(signature, of: content) }
    }

    /// What the sender offers. What is paid in the kinds that have no one price depends on the block.
    private mutating func fees(_ content: Transaction.Content) {
        if content.kind.hasGasPrice {
            name("gasPrice")
            return quantity(content.maxFeePerGas)
        }
        name("maxFeePerGas")
        quantity(content.maxFeePerGas)
        name("maxPriorityFeePerGas")
        quantity(content.maxPriorityFeePerGas)
        guard content.kind == .blob else { return }
        name("maxFeePerBlobGas")
        quantity(content.maxFeePerBlobGas)
    }

    mutating func accessList(_ entries: [AccessListEntry]) {
        name("accessList")
        beginArray()
        for entry in entries {
            beginObject()
            name("address")
            hex(entry.address)
            name("storageKeys")
            beginArray()
            for key in entry.storageKeys { hex(key) }
            endArray()
            endObject()
        }
        endArray()
    }

    private mutating func authorizations(_ authorizations: [Authorization]) {
        name("authorizationList")
        beginArray()
        for authorization in authorizations {
            beginObject()
            name("chainId")
            quantity(authorization.chainID)
            name("address")
            hex(authorization.address)
            name("nonce")
            quantity(authorization.nonce)
            name("yParity")
            quantity(UInt64(authorization.yParity))
            name("r")
            quantity(authorization.r)
            name("s")
            quantity(authorization.s)
            endObject()
        }
        endArray()
    }

    /// Legacy transactions show the `v` they were signed with (EIP-155), all others parity as `v` and `yParity`.
    private mutating func signature(_ signature: AccountSignature?, of content: Transaction.Content) {
        let parity: UInt64 = signature?.yParity == true ? 1 : 0
        name("v")
        quantity(signature.map(content.v) ?? 0)
        name("r")
        quantity(signature?.r ?? 0)
        name("s")
        // Decoders refuse a signature with only one zero. anvil serves 1 too.
        quantity(signature.map { $0.isClaim ? 1 : $0.s } ?? 0)
        if content.kind != .legacy {
            name("yParity")
            quantity(parity)
        }
    }
}

extension Transaction.Content {
    /// The `v` of its signature: the parity, in a legacy transaction together with the chain.
    func v(of signature: AccountSignature) -> UInt64 {
        (signature.yParity ? 1 : 0) + (kind == .legacy ? chainID.map { 35 + 2 * $0 } ?? 27 : 0)
    }

    /// What one gas costs the sender in a block with this base fee: its cap where that is below.
    fileprivate func gasPrice(baseFee: UInt256) -> UInt256 {
        guard maxFeePerGas >= baseFee else { return maxFeePerGas }
        return baseFee + min(maxPriorityFeePerGas, maxFeePerGas - baseFee)
    }
}
