import EVM
import JSON
import Primitives

/// Adds to each call of a tree what it did itself, as geth's erc7562Tracer shows it.
struct ConductReport {
    private let tracer: ERC7562Tracer
    /// The code that contracts had before the transaction, in bytes.
    private let codeSizes: [Address: Int]
    /// The place of the next call: they come each before those within it.
    private var place = 0

    init(_ tracer: ERC7562Tracer, codeSizes: [Address: Int]) {
        (self.tracer, self.codeSizes) = (tracer, codeSizes)
    }

    mutating func write(_ call: CallTracer.Call, to writer: inout JSONWriter) {
        let isOutermost = place == 0
        let conduct = tracer.conduct[place]
        place += 1
        writer.name("accessedSlots")
        writer.slots(of: conduct)
        writer.name("extCodeAccessInfo")
        writer.beginArray()
        for address in conduct.codeReads { writer.hex(address) }
        writer.endArray()
        writer.name("usedOpcodes")
        writer.beginObject()
        for (opcode, times) in conduct.opcodes.sorted(by: { $0.key < $1.key }) {
            writer.name(text: "0x" + String(opcode, radix: 16))
            writer.number(times)
        }
        writer.endObject()
        writer.name("contractSize")
        writer.beginObject()
        for (address, contract) in conduct.contracts.sorted(by: { $0.key < $1.key }) {
            writer.name(hex: address)
            writer.beginObject()
            writer.name("contractSize")
            writer.number(contract.sizeGiven ?? codeSizes[address] ?? 0)
            writer.name("opcode")
            writer.number(Int(contract.opcode))
            writer.endObject()
        }
        writer.endObject()
        writer.name("outOfGas")
        // geth looks only at calls within the outermost one.
        writer.bool(!isOutermost && call.status.isOutOfGas)
        if isOutermost { preimages(to: &writer) }
    }

    private func preimages(to writer: inout JSONWriter) {
        guard !tracer.preimages.isEmpty else { return }
        writer.name("keccak")
        writer.beginArray()
        for preimage in tracer.preimages.sorted(by: { $0.lexicographicallyPrecedes($1) }) { writer.hex(preimage) }
        writer.endArray()
    }
}

extension JSONWriter {
    fileprivate mutating func slots(of conduct: ERC7562Tracer.Conduct) {
        beginObject()
        name("reads")
        beginObject()
        for (slot, found) in conduct.reads.sorted(by: { $0.key < $1.key }) {
            name(hex: slot.hash)
            beginArray()
            hex(found.hash)
            endArray()
        }
        endObject()
        name("writes")
        counts(conduct.writes)
        name("transientReads")
        counts(conduct.transientReads)
        name("transientWrites")
        counts(conduct.transientWrites)
        endObject()
    }

    private mutating func counts(_ slots: [UInt256: Int]) {
        beginObject()
        for (slot, times) in slots.sorted(by: { $0.key < $1.key }) {
            name(hex: slot.hash)
            number(times)
        }
        endObject()
    }
}

extension Outcome.Status {
    fileprivate var isOutOfGas: Bool { if case .halted(.outOfGas) = self { true } else { false } }
}
