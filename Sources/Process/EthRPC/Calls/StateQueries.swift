package import Calls
package import Chain
import EVM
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
        try replay(block, running: block.block.transactions.count)
    }

    /// The same for a caller that runs only the first `count` transactions.
    package func replay(_ block: LoadedBlock, running count: Int) throws(RPCError) -> BlockReplay {
        let height: Height = block.header.number
        if case .own(let spec) = self.profile.rules, height > 0, height <= spec.genesis.start.lastBlock?.number ?? 0 {
            // A state file has the state before a block only if it was saved with it.
            do { _ = try chain.hasStorage(.zero, at: height - 1) } catch {
                guard case .notRetained = error else { throw error.inRPCTerms }
                throw .server("historical state needed to replay block \(height) is not available")
            }
            try checkReplay(of: block, count: count)
        }
        return try uncheckedReplay(block)
    }

    /// A loaded block may have run under other rules than this chain's. Its trace would then show what never happened.
    private func checkReplay(of block: LoadedBlock, count: Int) throws(RPCError) {
        var replay: BlockReplay = try uncheckedReplay(block)
        let statuses: [Outcome.Status] = try tracing { () throws(CallError) in try replay.run(first: count) }
        for (index, (status, receipt)) in try zip(statuses, block.receipts()).enumerated()
        where (status == .success) != receipt.succeeded {
            let hash: Hash32 = block.block.transactions[index].hash
            throw .server("replay of transaction \(hash) does not match its receipt")
        }
    }

    private func uncheckedReplay(_ block: LoadedBlock) throws(RPCError) -> BlockReplay {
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
