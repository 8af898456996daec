import Chain
import EVM
import EthereumChain
public import Primitives

/// Blocks of unsigned calls on the state of a block, each complete with header and roots, as if they
/// had been sealed. They leave nothing behind.
public struct BlockSimulation {
    private let request: SimulationRequest
    private let profile: ChainProfile
    private let limits: SimulationLimits
    private let base: EthereumHeader
    private let state: CallState
    private let baseHash: Hash32

    /// - Parameters:
    ///   - height: Of the block that the first of them comes after.
    ///   - time: For all blocks together.
    public init(
        _ request: SimulationRequest, at height: Height, on chain: any StateHistory, under profile: ChainProfile,
        within time: TimeLimit, _ limits: SimulationLimits
    ) throws(CallError) {
        (self.request, self.profile, self.limits) = (request, profile, limits)
        base = try chain.existingHeader(at: height)
        let hash: Hash32?
        do {
            hash = try chain.hash(ofBlockAt: height)
        } catch {
            throw .chain(error)
        }
        guard let hash else { throw .noBlock(height) }
        baseHash = hash
        state = CallState(chain, at: height, within: time)
    }

    public func run() throws(CallError) -> [SimulatedBlock] {
        var blocks: [SimulatedBlock] = []
        var gasLeft = limits.gasMax
        var natives = profile.natives
        var (parent, parentHash) = (base, baseHash)
        let schedule: [ScheduledBlock] = try request.schedule(after: base.number, base.timestamp, limits)
        // Arbitrum's blocks have a difficulty under every hardfork.
        if profile.fork(of: base) >= .paris, profile.l1BlockNumber(of: base) == nil,
            let invalid = schedule.first(where: { request.block($0).overrides.difficulty != nil })
        {
            throw .simulation(.difficultyAfterMerge(invalid.number))
        }
        for block in schedule.map(request.block) {
            var header = EthereumHeader(after: parent, block, under: profile, request.conventions)
            header.parentHash = parentHash
            complete(&header, after: parent)
            var run = SimulatedBlockRun(
                header, block, request, on: state, under: profile, natives: natives, gasLeft: gasLeft,
                gasMax: limits.gasMax)
            let simulated = try run.run()
            (gasLeft, natives) = (run.gasLeft, run.natives)
            (parent, parentHash) = (simulated.header, simulated.hash)
            state.suppose(parentHash, ofBlockAt: parent.number)
            blocks.append(simulated)
        }
        return blocks
    }

    /// The fees, which depend on the block before.
    private func complete(_ header: inout EthereumHeader, after parent: EthereumHeader) {
        let isPriced: Bool = profile.fork(of: header) >= .london
        if profile.fork(of: header) >= .cancun {
            header.excessBlobGas = profile.excessBlobGas(after: parent, at: header.timestamp)
        }
        // Who names no price pays none, so without validation there is none to pay.
        if isPriced, header.baseFeePerGas == nil {
            header.baseFeePerGas = request.isValidated ? baseFee(after: parent) : 0
        }
    }

    private func baseFee(after parent: EthereumHeader) -> UInt256 {
        if parent.number == base.number { return request.firstBaseFee ?? profile.baseFee(after: parent) }
        // In anvil, an overridden fee follows EIP-1559 even on a chain whose own fee stays at zero.
        let floats: Bool = request.conventions == .anvil && !parent.baseFee.isZero
        return floats ? EthereumChain.baseFee(after: parent) : profile.baseFee(after: parent)
    }
}
