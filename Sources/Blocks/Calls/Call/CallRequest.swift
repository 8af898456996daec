public import Chain
public import Primitives

/// What would be sent, unsigned, as far as the caller says.
public struct CallRequest: Sendable {
    /// Who sends it; the zero address where nobody is named.
    public let from: Address
    /// The gas limit, where one is named.
    public let gas: Gas?
    public let nonce: UInt64?
    public let gasPrice: UInt256?
    public private(set) var maxFeePerGas: UInt256?
    public private(set) var maxPriorityFeePerGas: UInt256?
    /// Whom contracts are told to pay for it, on chains with Klaytn's transactions.
    public var feePayer: Address?
    /// Whether an access list is named, be it an empty one.
    private let hasAccessList: Bool
    /// All of it, with zero where nothing is named.
    public private(set) var content: Transaction.Content

    /// - Parameters:
    ///   - gasPrice: Stands for both fees per gas; whoever names it names neither of them.
    ///   - accessList: Nil where none is named; an empty one makes another kind of transaction.
    public init(
        from: Address = .zero, to: Address? = nil, value: UInt256 = .zero, data: Bytes = [], gas: Gas? = nil,
        nonce: UInt64? = nil, chainID: UInt64? = nil, gasPrice: UInt256? = nil, maxFeePerGas: UInt256? = nil,
        maxPriorityFeePerGas: UInt256? = nil, accessList: [AccessListEntry]? = nil,
        maxFeePerBlobGas: UInt256 = .zero, blobVersionedHashes: [Hash32] = [], authorizations: [Authorization] = []
    ) {
        (self.from, self.gas, self.nonce, self.gasPrice) = (from, gas, nonce, gasPrice)
        (self.maxFeePerGas, self.maxPriorityFeePerGas) = (maxFeePerGas, maxPriorityFeePerGas)
        hasAccessList = accessList != nil
        content = Transaction.Content(
            kind: authorizations.isEmpty ? blobVersionedHashes.isEmpty ? .dynamicFee : .blob : .setCode,
            chainID: chainID, nonce: nonce ?? 0, maxPriorityFeePerGas: gasPrice ?? maxPriorityFeePerGas ?? .zero,
            maxFeePerGas: gasPrice ?? maxFeePerGas ?? .zero, gasLimit: gas ?? 0, to: to, value: value, data: data,
            accessList: accessList ?? [], maxFeePerBlobGas: maxFeePerBlobGas,
            blobVersionedHashes: blobVersionedHashes, authorizations: authorizations)
    }

    /// The content for the chain with `chainID`, as far as it can be run there at all.
    ///
    /// - Parameter takingBlobs: Whether the block takes transactions with blobs.
    public func content(on chainID: UInt64, takingBlobs: Bool) throws(CallError) -> Transaction.Content {
        if let asked = content.chainID, asked != chainID {
            throw .wrongChain(expected: chainID, found: asked)
        }
        guard content.authorizations.isEmpty || content.to != nil else {
            throw .noCreation(.setCode)
        }
        for (index, hash) in content.blobVersionedHashes.enumerated() where hash[0] != 1 {
            throw .blobVersion(index: index)
        }
        if content.kind == .blob {
            guard takingBlobs else { throw .kindNotTaken(.blob) }
            guard content.to != nil else { throw .noCreation(.blob) }
        }
        var content = content
        content.chainID = chainID
        return content
    }

    /// The same where it offers so much per gas; its price, where it names one.
    public func offering(cap: UInt256, tip: UInt256) -> CallRequest {
        var offering = self
        (offering.content.maxFeePerGas, offering.content.maxPriorityFeePerGas) = (cap, tip)
        if gasPrice == nil { (offering.maxFeePerGas, offering.maxPriorityFeePerGas) = (cap, tip) }
        return offering
    }

    /// If the request names a tip above zero and no fee cap, the cap becomes the tip plus `count` times `baseFee`.
    func derivingFeeCap(from baseFee: UInt256, times count: UInt64 = 1) -> CallRequest {
        guard maxFeePerGas == nil, let tip = maxPriorityFeePerGas, !tip.isZero else { return self }
        let reserve = baseFee.multipliedReportingOverflow(by: UInt256(count))
        let cap = reserve.partialValue.addingReportingOverflow(tip)
        return offering(cap: reserve.overflow || cap.overflow ? .max : cap.partialValue, tip: tip)
    }

    /// The kind of transaction that such an object becomes, where `unpriced` is that of one which names no price.
    public func kind(unpriced: Transaction.Kind) -> Transaction.Kind {
        if content.kind != .dynamicFee { return content.kind }
        if gasPrice != nil { return hasAccessList ? .accessList : .legacy }
        return maxFeePerGas != nil || maxPriorityFeePerGas != nil ? .dynamicFee : unpriced
    }
}
