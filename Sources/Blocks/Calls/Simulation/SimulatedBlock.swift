import Chain
public import EVM
public import EthereumChain
public import Primitives
import Trie
import Validation

/// What came of one call of a simulated block.
public struct SimulatedCall: Sendable {
    public let sender: Address
    public let transaction: UnsignedTransaction
    /// What it returned; nothing where it failed.
    public let output: Bytes
    /// With transfers of value where those were asked for.
    public let logs: [LogRecord]
    public let gasUsed: Gas
    /// The same before anything was given back.
    public let peakGasUsed: Gas
    /// Why it failed, if it did.
    public let failure: CallFailure?
}

/// A block that was simulated.
public struct SimulatedBlock: Sendable {
    public let header: EthereumHeader
    public let hash: Hash32
    public let calls: [SimulatedCall]
    /// Nil before Shanghai.
    public let withdrawals: [Withdrawal]?
    public let blobBaseFee: UInt256

    init(header: EthereumHeader, calls: [SimulatedCall], withdrawals: [Withdrawal]?, blobBaseFee: UInt256) {
        (self.header, self.calls, self.withdrawals, self.blobBaseFee) = (header, calls, withdrawals, blobBaseFee)
        hash = header.hash
    }

    /// The length of its encoding, in bytes.
    public var encodedBytes: Int {
        var encoder = RLPEncoder()
        encoder.list { list in
            list.append(header)
            list.list { transactions in
                for call in calls { call.transaction.encode(into: &transactions) }
            }
            list.list { _ in }
            if let withdrawals { list.append(list: withdrawals) }
        }
        return encoder.bytes.count
    }
}

extension EthereumHeader {
    /// The header of the simulated block that comes after `previous`, as far as it is known before the block runs: it
    /// has the gas limit and the beneficiary of the one before.
    init(
        after previous: EthereumHeader, _ request: SimulationRequest.BlockRequest, under profile: ChainProfile,
        _ conventions: SimulationConventions
    ) {
        let time = request.overrides.time ?? previous.timestamp
        self.init(
            parentHash: .zero, stateRoot: .zero, number: previous.number, gasLimit: previous.gasLimit,
            timestamp: time, baseFeePerGas: nil)
        beneficiary = previous.beneficiary
        difficulty = previous.difficulty
        // The last block of a state file or of a fork's origin may have one.
        if case .own(let chain) = profile.rules, chain.rules.hardfork >= .paris { difficulty = 0 }
        self = request.overrides.applied(to: self)
        slotNumber = profile.slotNumber(of: self, after: previous)
        if case .own(let chain) = profile.rules, conventions == .geth, !chain.rules.hasExactHeaders { return }
        let fork: Fork = profile.fork(of: self)
        if fork < .prague { requestsHash = nil }
        if fork < .cancun { (blobGasUsed, excessBlobGas, parentBeaconBlockRoot) = (nil, nil, nil) }
        if fork < .shanghai { withdrawalsRoot = nil }
    }
}
