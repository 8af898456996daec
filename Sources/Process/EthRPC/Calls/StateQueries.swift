package import Calls
package import Chain
import EthereumChain
package import Primitives
package import RPCServer
import Validation

extension RPCContext {
    /// What a contract of the chain answers after the block at `height`.
    package func ask(_ contract: Address, _ question: Bytes, at height: Height) throws(RPCError) -> Bytes {
        let run = try run(CallRequest(to: contract, data: question), at: height)
        return try answering(limits) { () throws(CallError) in try run.answer(gas: limits.callGasMax) }
    }

    /// The block on the state before it.
    package func replay(_ block: LoadedBlock) throws(RPCError) -> BlockReplay {
        let height: Height = block.header.number
        if case .own(let spec) = self.profile.rules, height > 0, height <= spec.genesis.start.lastBlock?.number ?? 0 {
            // A state file has the state before a block only if it was saved with it.
            do { _ = try chain.hasStorage(.zero, at: height - 1) } catch {
                guard case .notRetained = error else { throw error.inRPCTerms }
                throw .server("historical state needed to replay block \(height) is not available")
            }
        }
        let (senders, profile) = (try block.senders(), try profile(at: block.header.number))
        return try tracing { () throws(CallError) in
            try BlockReplay(
                block.block, senders: senders, on: chain, under: profile, within: .after(limits.traceReadTimeout))
        }
    }

    /// What the block at `height` makes, and for whom. Genesis makes nothing.
    package func rewardTerms(at height: Height, under rules: ChainRules) throws(RPCError) -> RewardTerms {
        let head = chain.headHeight
        var terms = try reading { () throws(ChainReadError) in
            // The head knows what was decided for earlier heights too.
            try RewardTerms(rules, at: height) { (slot) throws(ChainReadError) in
                try chain.storage(SystemAddress.council, slot, at: head)
            }
        }
        if height <= firstHeight { terms.blockReward = 0 }
        return terms
    }
}
