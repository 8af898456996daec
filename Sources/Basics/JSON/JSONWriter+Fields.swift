package import Primitives

extension JSONWriter {
    /// Members of an object.
    package mutating func quantities(_ members: [(name: String, value: UInt256)]) {
        for (name, value) in members {
            self.name(text: name)
            quantity(value)
        }
    }

    package mutating func addresses(_ addresses: [Address]) {
        beginArray()
        for address in addresses { hex(address) }
        endArray()
    }
}
