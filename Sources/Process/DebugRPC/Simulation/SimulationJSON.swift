import Calls
import Chain
import EVM
import EthRPC
import EthereumChain
import JSON
import Primitives
import RPCServer

extension JSONWriter {
    /// A simulated block: as a sealed one is shown, and what came of its calls.
    mutating func simulatedBlock(
        _ block: SimulatedBlock, hydrated: Bool, under profile: ChainProfile, as conventions: SimulationConventions
    )
        throws(RPCError)
    {
        beginObject()
        header(block.header, hash: block.hash)
        l1BlockNumber(profile.l1BlockNumber(of: block.header))
        name("size")
        quantity(block.encodedBytes)
        let inclusion = Inclusion(block.header, hash: block.hash, blobBaseFee: block.blobBaseFee)
        name("transactions")
        beginArray()
        for (index, call) in block.calls.enumerated() {
            if hydrated {
                transaction(call.transaction, sender: call.sender, in: inclusion, at: index)
                try checkSize()
            } else {
                hex(call.transaction.hash)
            }
        }
        endArray()
        name("uncles")
        beginArray()
        endArray()
        if let withdrawals = block.withdrawals { self.withdrawals(withdrawals) }
        name("calls")
        beginArray()
        var logsBefore: Int = 0
        for (index, call) in block.calls.enumerated() {
            simulatedCall(call, in: inclusion, at: index, logsBefore: logsBefore, as: conventions)
            logsBefore += call.logs.count
            try checkSize()
        }
        endArray()
        endObject()
    }

    private mutating func simulatedCall(
        _ call: SimulatedCall, in inclusion: Inclusion, at index: Int, logsBefore: Int,
        as conventions: SimulationConventions
    ) {
        beginObject()
        name("returnData")
        hex(call.output)
        name("logs")
        beginArray()
        for (offset, record) in call.logs.enumerated() {
            log(Log(record), of: call.transaction.hash, in: inclusion, at: index, logIndex: logsBefore + offset)
        }
        endArray()
        name("gasUsed")
        quantity(call.gasUsed)
        name("maxUsedGas")
        quantity(call.peakGasUsed)
        name("status")
        quantity(call.failure == nil ? 1 : 0)
        if let failure = call.failure.map({ RPCError.simulated($0, as: conventions) }) {
            name("error")
            beginObject()
            name("code")
            number(failure.code)
            name("message")
            string(failure.message)
            if let data = failure.data {
                name("data")
                value(data)
            }
            endObject()
        }
        endObject()
    }
}
