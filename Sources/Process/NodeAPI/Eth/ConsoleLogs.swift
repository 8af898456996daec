package import JSON
package import Primitives

/// The message of one console.log. The optional properties are nil for an eth_call.
package struct ConsoleLine: JSONDocument {
    package var contract: Address
    package var message: String
    package var height: Height?
    package var block: Hash32?
    package var transaction: Hash32?
    package var index: Int?

    package init(contract: Address, message: String) { (self.contract, self.message) = (contract, message) }

    package static let format: JSONFormat<Self> = .object("ConsoleLine", blank: Self(contract: .zero, message: "")) {
        fields in
        fields.required("address", \.contract, .address)
        fields.required("message", \.message, .string)
        fields.nullable("blockNumber", \.height, .quantity)
        fields.nullable("blockHash", \.block, .hash)
        fields.nullable("transactionHash", \.transaction, .hash)
        fields.nullable("index", \.index, .quantity, "The position among the lines of its block.")
    }
}

package struct ConsoleLogs: JSONDocument {
    package var lines: [ConsoleLine]
    package var next: Int
    package var missed: Int

    package init(lines: [ConsoleLine], next: Int, missed: Int) {
        (self.lines, self.next, self.missed) = (lines, next, missed)
    }

    package static let format: JSONFormat<Self> = .object("ConsoleLogs", blank: Self(lines: [], next: 0, missed: 0)) {
        fields in
        fields.required("lines", \.lines, .array(ConsoleLine.format))
        fields.required("next", \.next, .integer, "The argument that returns only newer lines.")
        fields.required("missed", \.missed, .integer, "How many of the requested lines the node no longer has.")
    }
}
