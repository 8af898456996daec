public import Chain
public import Primitives

extension SampleChain {
    /// A transfer that names `count` blobs. No sidecar matches them.
    public func transfer(from: Int, namingBlobs count: Int, feeCap: UInt256 = 1_000) throws -> SentTransaction {
        var content: Transaction.Content = try content(from: from, to: .zero, kind: .blob)
        content.blobVersionedHashes = Array(repeating: (UInt256(1) << 248).hash, count: count)
        content.maxFeePerBlobGas = feeCap
        return candidate(content, from: from)
    }
}
