import EVM
import EthRPC
import JSON
import Primitives
import RPCServer
import ToolProfiles

/// An answer that is written while the machine runs, from where nothing can be thrown.
final class AnswerInTheMaking {
    private var writer = JSONWriter()
    /// Why the answer ended before its time.
    private(set) var failure: RPCError?
    /// By depth: the storage at the latest SLOAD or SSTORE of the calls under way.
    private var storage: [JSONValue] = []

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
    func write(_ entry: StructLogger.Entry, _ wanted: StructLogger.Options, as tool: ToolProfile) -> Bool {
        guard failure == nil else { return false }
        writer.beginObject()
        writer.position(of: entry)
        if tool.hasBareTraces { writeBareState(of: entry, wanted) } else { writer.state(of: entry, as: tool) }
        writer.endObject()
        do {
            try writer.checkSize()
        } catch {
            failure = error
        }
        return failure == nil
    }

    private func writeBareState(of entry: StructLogger.Entry, _ wanted: StructLogger.Options) {
        if let error = entry.error {
            writer.name("error")
            writer.value(["message": .string(error.gethMessage(entry.haltPoint))])
        }
        if wanted.stack {
            writer.name("stack")
            writer.array(entry.stack ?? []) { $0.string($1.hash.hex.bare) }
        }
        if wanted.memory, case let memory = entry.memory ?? [] {
            writer.name("memory")
            writer.array(stride(from: 0, to: memory.count, by: 32)) { $0.string(Bytes(memory[$1..<$1 + 32]).hex.bare) }
        }
        guard wanted.storage else { return }
        storage.removeLast(max(0, storage.count - entry.depth - 1))
        while storage.count <= entry.depth { storage.append([:]) }
        if let slots = entry.storage, !slots.isEmpty {
            storage[entry.depth] = .object(
                JSONObject(slots.map { JSONObject.Member($0.slot.hash.hex.bare, .string($0.word.hash.hex.bare)) }))
        }
        writer.name("storage")
        writer.value(storage[entry.depth])
    }
}

extension String {
    /// Hex without its 0x.
    var bare: String { String(dropFirst(2)) }
}

extension JSONWriter {
    fileprivate mutating func position(of entry: StructLogger.Entry) {
        name("pc")
        number(entry.position)
        name("op")
        string(Opcode.traceName(entry.opcode, at: entry.fork))
        name("gas")
        number(Int(clamping: entry.gas))
        name("gasCost")
        number(Int(clamping: entry.gasCost))
        if entry.stateGasCost != 0 {
            name("stateGasCost")
            number(Int(entry.stateGasCost))
        }
        if let reservoir = entry.reservoir {
            name("stateGasReservoir")
            number(Int(clamping: reservoir))
        }
        name("depth")
        number(entry.depth + 1)
    }

    fileprivate mutating func state(of entry: StructLogger.Entry, as tool: ToolProfile) {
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
        if let memory = entry.memory, !memory.isEmpty || tool.tracesEmptyMemory {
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
    }
}

extension Opcode {
    /// geth keeps the name that 0x44 had before the merge.
    static func traceName(_ opcode: UInt8, at fork: Fork) -> String {
        opcode == 0x44 ? "DIFFICULTY" : mnemonic(opcode, at: fork) ?? undefined(opcode)
    }
}
