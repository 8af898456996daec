import EVM
import JSON
import Primitives
import RPCServer

extension JSONWriter {
    /// A frame and its callees in the format of Parity's `vmTrace`. They nest at most 1,024 deep.
    mutating func vmTrace(_ frames: [VMTracer.TracedFrame], under fork: Fork, at index: Int = 0) throws(RPCError) {
        beginObject()
        name("code")
        hex(frames[index].code)
        name("ops")
        beginArray()
        for operation in frames[index].operations {
            beginObject()
            fields(of: operation, under: fork)
            name("sub")
            if let callee = operation.callee { try vmTrace(frames, under: fork, at: callee) } else { null() }
            endObject()
            try checkSize()
        }
        endArray()
        endObject()
    }

    private mutating func fields(of operation: VMTracer.TracedOperation, under fork: Fork) {
        name("pc")
        number(operation.position)
        name("op")
        string(Opcode.traceName(operation.opcode, at: fork))
        name("cost")
        number(operation.cost)
        name("ex")
        guard let gasLeft = operation.gasLeft else { return null() }
        beginObject()
        // Parity calls the remaining gas "used".
        name("used")
        number(gasLeft)
        name("push")
        array(operation.pushed) { $0.quantity($1) }
        name("mem")
        value(operation.memory.map { ["off": .integer($0.offset), "data": .string($0.data.hex)] } ?? .null)
        name("store")
        value(operation.stored.map { ["key": .string($0.slot.quantity), "val": .string($0.word.quantity)] } ?? .null)
        endObject()
    }
}
