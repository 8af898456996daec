import EVM
import EthRPC
import JSON
import Primitives
import RPCServer

/// An answer that is written while the machine runs, from where nothing can be thrown.
final class AnswerInTheMaking {
    private var writer = JSONWriter()
    /// Why the answer ended before its time.
    private(set) var failure: RPCError?

    /// Lends `other`'s writer to `body`.
    static func lend<Result>(
        _ other: inout JSONWriter, to body: (AnswerInTheMaking) throws(RPCError) -> Result
    ) throws(RPCError) -> Result {
        let answer = AnswerInTheMaking()
        swap(&answer.writer, &other)
        defer { swap(&answer.writer, &other) }
        let result = try body(answer)
        if let failure = answer.failure { throw failure }
        return result
    }

    /// Writes an opcode, of which nothing is kept but its JSON.
    ///
    /// - Returns: Whether there is room for another one.
    func write(_ entry: StructLogger.Entry) -> Bool {
        guard failure == nil else { return false }
        writer.structLogEntry(entry)
        do {
            try writer.checkSize()
        } catch {
            failure = error
        }
        return failure == nil
    }
}

extension JSONWriter {
    fileprivate mutating func structLogEntry(_ entry: StructLogger.Entry) {
        beginObject()
        name("pc")
        number(entry.position)
        name("op")
        string(entry.shownMnemonic)
        name("gas")
        number(Int(clamping: entry.gas))
        name("gasCost")
        number(Int(clamping: entry.gasCost))
        name("depth")
        number(entry.depth + 1)
        if let error = entry.error {
            name("error")
            string(error.gethMessage(entry.haltPoint))
        }
        if let stack = entry.stack {
            name("stack")
            beginArray()
            for word in stack { quantity(word) }
            endArray()
        }
        if let memory = entry.memory, !memory.isEmpty {
            name("memory")
            beginArray()
            for start in stride(from: 0, to: memory.count, by: 32) { hex(Bytes(memory[start..<start + 32])) }
            endArray()
        }
        if let storage = entry.storage, !storage.isEmpty {
            name("storage")
            beginObject()
            for slot in storage {
                name(hex: slot.slot.hash)
                hex(slot.word.hash)
            }
            endObject()
        }
        if let returnData = entry.returnData, !returnData.isEmpty {
            name("returnData")
            hex(returnData)
        }
        if entry.refund > 0 {
            name("refund")
            number(Int(entry.refund))
        }
        endObject()
    }
}

extension StructLogger.Entry {
    /// geth keeps the name that 0x44 had before the merge.
    fileprivate var shownMnemonic: String { opcode == 0x44 ? "DIFFICULTY" : mnemonic }
}
