package import JSON
package import Primitives

/// A part of a state dump.
package struct DumpPart: JSONDocument {
    package var text: Bytes
    package var next: DumpCursor?

    package init(text: Bytes, next: DumpCursor?) { (self.text, self.next) = (text, next) }

    package static let format: JSONFormat<Self> = .object("DumpPart", blank: Self(text: [], next: nil)) { fields in
        fields.required("text", \.text, .data, "A part of the dump's JSON, compressed with gzip.")
        fields.nullable("next", \.next, DumpCursor.format)
    }
}

/// Where the next part of a dump begins.
package struct DumpCursor: JSONDocument {
    package var height: Height
    /// Names the node and what can change the state at that height: rollbacks and pending overrides.
    package var version: String
    package var address: Address = .zero
    /// The last slot of the account that an earlier part has. Nil if none has the account.
    package var slot: UInt256?
    /// Counts the lists after the accounts from 1.
    package var list: UInt64 = 0
    /// The list's next item of a loaded file, and its next block of the chain itself.
    package var item: UInt64 = 0
    package var block: Height = 0
    package var needsComma: Bool = false

    package init(height: Height, version: String) { (self.height, self.version) = (height, version) }

    package static let format: JSONFormat<Self> = .object("DumpCursor", blank: Self(height: 0, version: "")) { fields in
        fields.required("height", \.height, .quantityArgument)
        fields.required("version", \.version, .string)
        fields.required("address", \.address, .addressArgument)
        fields.nullable("slot", \.slot, .quantityArgument)
        fields.defaulted("list", \.list, .quantityArgument)
        fields.defaulted("item", \.item, .quantityArgument)
        fields.defaulted("block", \.block, .quantityArgument)
        fields.defaulted("needsComma", \.needsComma, .bool)
    }
}
