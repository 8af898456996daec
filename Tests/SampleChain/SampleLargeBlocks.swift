public import Chain
import Crypto
import Primitives

/// Contents that put the proof against a whole block beyond one transaction.
public enum LargeLoad: CaseIterable, Sendable {
    /// One transaction that uses 2^24 gas.
    case oneCostlyTransaction
    /// Transfers to new accounts, up to the block's gas limit.
    case transfers
    /// Two megabytes of call data.
    case twoMegabytes
}

extension SampleChain {
    /// Transactions of account 2. The chain must have `SampleContract.burner`.
    public func candidates(_ load: LargeLoad) throws -> [SentTransaction] {
        var content = try content(from: 2, to: SampleContract.burner.address)
        let count: Int
        switch load {
        case .oneCostlyTransaction: (count, content.gasLimit) = (1, 1 << 24)
        case .transfers: count = Int(head.header.gasLimit / content.gasLimit)
        case .twoMegabytes:
            (count, content.gasLimit, content.data) = (24, 1_000_000, Bytes(repeating: 0, count: 87_400))
        }
        return (0..<count).map { _ in
            defer { content.nonce += 1 }
            if load != .oneCostlyTransaction { content.to = Address(lastBytesOf: keccak256(content.nonce.rlp)) }
            return candidate(content, from: 2)
        }
    }
}
