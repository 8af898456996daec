import Chain
import EVM
public import EthereumChain
public import Primitives

/// What a caller wants supposed about the block that a call runs in. What is nil stays as it is.
public struct BlockOverrides: Sendable {
    public var number: Height?
    public let difficulty: UInt256?
    /// Seconds since 1970.
    public var time: UInt64?
    public let gasLimit: Gas?
    public let feeRecipient: Address?
    public let prevRandao: Hash32?
    public let baseFeePerGas: UInt256?
    public let blobBaseFee: UInt256?
    /// For simulated blocks only, like the next one.
    public let beaconRoot: Hash32?
    public let withdrawals: [Withdrawal]?
    /// What BLOCKHASH returns for these heights.
    public var blockHashes: [Height: Hash32] = [:]

    public static let none = BlockOverrides()

    public init(
        number: Height? = nil, difficulty: UInt256? = nil, time: UInt64? = nil, gasLimit: Gas? = nil,
        feeRecipient: Address? = nil, prevRandao: Hash32? = nil, baseFeePerGas: UInt256? = nil,
        blobBaseFee: UInt256? = nil, beaconRoot: Hash32? = nil, withdrawals: [Withdrawal]? = nil
    ) {
        (self.number, self.difficulty, self.time, self.gasLimit) = (number, difficulty, time, gasLimit)
        (self.feeRecipient, self.prevRandao, self.baseFeePerGas) = (feeRecipient, prevRandao, baseFeePerGas)
        (self.blobBaseFee, self.beaconRoot, self.withdrawals) = (blobBaseFee, beaconRoot, withdrawals)
    }

    /// `header` with what is supposed; a blob base fee is no part of it.
    func applied(to header: EthereumHeader) -> EthereumHeader {
        var header = header
        if let number { header.number = number }
        if let difficulty { header.difficulty = difficulty }
        if let time { header.timestamp = time }
        if let gasLimit { header.gasLimit = gasLimit }
        if let feeRecipient { header.beneficiary = feeRecipient }
        if let prevRandao { header.prevRandao = prevRandao }
        if let baseFeePerGas { header.baseFeePerGas = baseFeePerGas }
        if let beaconRoot { header.parentBeaconBlockRoot = beaconRoot }
        return header
    }
}
