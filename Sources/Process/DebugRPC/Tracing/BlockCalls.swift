package import Calls
import Chain
package import EVM
package import EthRPC
import EthereumChain
import Primitives
package import RPCServer
import StateFiles

// The calls of sealed transactions. A state file has recorded them, and usually lacks the state to execute them again.
extension RPCContext {
    package typealias MessageCalls = (message: TracedMessage, outermost: CallTracer.Call)

    private func recordedCalls(at index: Int, of block: LoadedBlock) throws(RPCError) -> MessageCalls? {
        guard
            let call = try reading({ () throws(ChainReadError) in
                try chain.recordedCalls(of: block.block.transactions[index].hash, at: block.header.number)
            })
        else { return nil }
        return (
            TracedMessage(recordedAt: index, of: block.block, from: try block.senders()[index], under: profile), call
        )
    }

    package func messageCalls(of found: SealedTransaction) throws(RPCError) -> MessageCalls {
        if let recorded = try recordedCalls(at: found.index, of: found.block()) { return recorded }
        var replay: BlockReplay = try replay(before: found)
        let message: TracedMessage = replay.message(found.index)
        return (message, try replay.stage.calls(of: message, limits))
    }

    /// - Parameter visit: Gets each transaction with its index, and returns whether it wants the next.
    func visitCalls(in block: LoadedBlock, _ visit: (Int, MessageCalls) throws(RPCError) -> Bool) throws(RPCError) {
        var rest: Range<Int> = block.block.transactions.indices
        while let index = rest.first, let recorded = try recordedCalls(at: index, of: block) {
            guard try visit(index, recorded) else { return }
            rest.removeFirst()
        }
        guard let first = rest.first else { return }
        var replay: BlockReplay = try replay(before: SealedTransaction(block: block, index: first), toEnd: true)
        for index in rest {
            let message: TracedMessage = replay.message(index)
            guard try visit(index, (message, replay.stage.calls(of: message, limits))) else { return }
        }
    }
}
