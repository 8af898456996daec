import Chain
import Configuration
import EVM
import EthereumChain
import JSON
import Primitives
import ToolProfiles

// What a fork takes from the pinned block besides the fields of its own headers.
extension PinnedBlock {
    private static let zkSyncChains: Set<UInt64> = [324, 300]

    /// Why the contracts of this chain cannot run. Nil if they can.
    static func bytecodeProblem(of chainID: UInt64) -> String? {
        zkSyncChains.contains(chainID)
            ? "chain \(chainID) is zkSync Era, and the EVM cannot execute native EraVM bytecode: use anvil-zksync" : nil
    }

    func environment(as tool: ToolProfile) -> InheritedEnvironment {
        var environment: InheritedEnvironment = .init()
        environment.blobBaseFee = nextBlobs.map { $0.schedule.baseFee(excess: $0.excess) } ?? 1
        if tool.keepsArbitrumNumbers {
            // The L1 height rises only in some blocks, and a replayed block must see its own.
            let height: Height = pin.number + (replayed == nil ? 0 : 1)
            environment.numberOffset = (replayed ?? fields)["l1BlockNumber"]?.word?.asUInt64.map { $0 &- height }
            environment.warmsArbitrumSystem = environment.numberOffset != nil
        }
        return environment
    }

    /// Nil if the origin has no blob market.
    var nextBlobs: OriginBlobs? {
        let guessed: Hardfork = fields["requestsHash"]?.word == nil ? .cancun : .prague
        let rules: Hardfork = hardfork ?? guessed
        guard let excess = fields["excessBlobGas"]?.word?.asUInt64 else { return nil }
        let scheduled: BlobSchedule? = nextPhase.flatMap { $0.fork >= Fork.cancun ? $0.blobs : nil }
        let blobs: BlobRules = .init(
            schedule: development.blobSchedule ?? scheduled ?? BlobSchedule(max(rules, .cancun)), under: rules)
        let used: Gas = fields["blobGasUsed"]?.word?.asUInt64 ?? 0
        // Rollups keep the excess at zero, and may count something else in blobGasUsed.
        guard excess > 0 || (used.isMultiple(of: GasSchedule.blob) && used <= blobs.gasMax) else { return nil }
        return OriginBlobs(
            hardfork: rules, schedule: blobs.schedule,
            excess: blobs.excess(after: excess, used: used, baseFee: fields["baseFeePerGas"]?.word ?? 0))
    }
}
