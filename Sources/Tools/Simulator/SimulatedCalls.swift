import Chain
import ChainAccess
import EVM
import Primitives
import Synchronization
import Validation

/// Runs the calls of simulated clients. Agents repeat their calls many times per block, so the results are cached.
final class SimulatedCalls: Sendable {
    /// When the cache has this many results, it is emptied.
    private static let resultsMax = 4_096

    /// Why a call failed, in the words of a node.
    struct Failure: Error {
        let message: String
    }

    /// The state after a block.
    struct State {
        let spec: ChainSpec
        let block: Block
        let ledger: MemoryLedger
        /// Whether calls see the number and time of the next block, as with `pending`.
        let isInNextBlock: Bool
    }

    private struct Key: Hashable {
        let block: Hash32
        let isInNextBlock: Bool
        let call: ContractCall
    }

    private let results = Mutex<[Key: Result<Bytes, Failure>]>([:])

    func output(of call: ContractCall, on state: State) -> Result<Bytes, Failure> {
        let key = Key(block: state.block.hash, isInNextBlock: state.isInNextBlock, call: call)
        if let known = results.withLock({ $0[key] }) { return known }
        let result = state.run(call, from: .zero, gas: state.spec.rules.transactionGasMax).map(\.output)
        results.withLock { results in
            if results.count >= Self.resultsMax { results = [:] }
            results[key] = result
        }
        return result
    }
}

extension SimulatedCalls.State {
    /// A gas limit that suffices. It doubles where a node bisects, which takes far fewer runs.
    func estimate(_ call: ContractCall, from sender: Address) -> Result<Gas, SimulatedCalls.Failure> {
        let gasMax = spec.rules.transactionGasMax
        // Covers the intrinsic gas and the floor for call data (EIP-7623).
        let overhead = 60_000 + 40 * Gas(call.data.count)
        return run(call, from: sender, gas: gasMax).map { success in
            var gas = success.gasUsed * 5 / 4 + 10_000
            while gas < gasMax, case .failure = run(call, from: sender, gas: gas) { gas *= 2 }
            return min(gasMax, gas + overhead)
        }
    }

    fileprivate func run(
        _ call: ContractCall, from sender: Address, gas: Gas
    ) -> Result<(output: Bytes, gasUsed: Gas), SimulatedCalls.Failure> {
        let (chain, header, ahead) = (spec.inForce(after: block.extension), block.header, UInt64(isInNextBlock ? 1 : 0))
        let environment = BlockEnvironment(
            under: chain.rules, number: header.number + ahead, timestamp: header.timestamp + ahead,
            beneficiary: header.beneficiary, gasLimit: header.gasLimit, baseFeePerGas: chain.baseFee(after: header),
            prevRandao: header.prevRandao,
            excessBlobGas: isInNextBlock
                ? chain.rules.excessBlobGas(after: header, runLength: block.extension.runLength) : header.excessBlobGas)
        let machine = Machine()
        let outcome = readingWholeLedger { () throws(StateGap) in
            var journal = Journal(BlockState(before: header.number + 1, parentHash: block.hash, on: ledger))
            if isInNextBlock {
                // Every block begins by storing its parent's hash (EIP-2935).
                try journal.setStorage(
                    SystemAddress.history, Predeploys.historySlot(of: header.number), to: UInt256(block.hash))
            }
            let nonce = try ledger.account(sender)?.nonce ?? 0
            let target: CallMessage.Target = call.to.map { .call($0) } ?? .create(nonce: nonce)
            return try journal.run(
                CallMessage(caller: sender, target: target, value: call.value, input: call.data, gas: gas),
                in: Environment(block: environment, origin: sender, natives: chain.natives), on: machine)
        }
        guard !outcome.succeeded else { return .success((machine.output, gas - outcome.gasLeft)) }
        let reason = RevertReason(machine.output).map { ": \($0)" } ?? ""
        return .failure(SimulatedCalls.Failure(message: "execution reverted" + reason))
    }
}
