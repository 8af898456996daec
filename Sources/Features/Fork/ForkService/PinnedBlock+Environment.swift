import Chain
import EVM
import EthereumChain
import JSON
import Primitives
import ToolProfiles

// What a fork takes from the pinned block besides the fields of its own headers.
extension PinnedBlock {
    /// The Unix times of the two blob-parameter forks (EIP-7892) on mainnet, Sepolia, Holesky and Hoodi.
    private static let blobForks: [UInt64: [UInt64]] = [
        1: [1_765_290_071, 1_767_747_671], 11_155_111: [1_761_017_184, 1_761_607_008],
        17_000: [1_759_800_000, 1_760_389_824], 560_048: [1_762_365_720, 1_762_955_544],
    ]
    private static let zkSyncChains: Set<UInt64> = [324, 300]

    /// Why the contracts of this chain cannot run. Nil if they can.
    static func bytecodeProblem(of chainID: UInt64) -> String? {
        zkSyncChains.contains(chainID)
            ? "chain \(chainID) is zkSync Era, and the EVM cannot execute native EraVM bytecode: use anvil-zksync" : nil
    }

    func environment(as tool: ToolProfile) -> InheritedEnvironment {
        var environment: InheritedEnvironment = .init()
        environment.blobBaseFee = nextBlobBaseFee
        if tool.keepsArbitrumNumbers {
            environment.numberOffset = fields["l1BlockNumber"]?.word?.asUInt64.map { $0 &- pin.number }
        }
        return environment
    }

    private var nextBlobBaseFee: UInt256 {
        // Rollups keep the excess at zero, and may count something else in blobGasUsed.
        guard let excess = fields["excessBlobGas"]?.word?.asUInt64, excess > 0 else { return 1 }
        let rules: Hardfork = hardfork ?? (fields["requestsHash"]?.word == nil ? .cancun : .prague)
        let schedules: [BlobSchedule] = [rules >= .prague ? .prague : .cancun, .firstBlobFork, .secondBlobFork]
        let blobs: BlobSchedule = schedules[Self.blobForks[chainID]?.count { $0 <= timestamp } ?? 0]
        let header: EthereumHeader = .init(
            parentHash: .zero, stateRoot: .zero, number: pin.number, gasLimit: 0, timestamp: timestamp,
            baseFeePerGas: fields["baseFeePerGas"]?.word, blobGasUsed: fields["blobGasUsed"]?.word?.asUInt64,
            excessBlobGas: excess)
        let phase: EthereumRules.Phase = .init(activation: 0, fork: rules >= .osaka ? .osaka : .cancun, blobs: blobs)
        return blobBaseFee(excessBlobGas: excessBlobGas(after: header, under: phase), under: blobs)
    }
}
