import Foundation
import JSON
import Primitives
import Testing

private struct Order: JSONDocument, Equatable {
    var amount: UInt256 = 0
    var payee: Address?
    var note: String?
    var retries = 3
    var heights: [UInt64] = []

    static let format: JSONFormat<Self> = .object("Order", blank: Self()) { fields in
        fields.rejectsUnknownKeys = true
        fields.required("amount", \.amount, .decimal)
        fields.nullable("payee", \.payee, .address)
        fields.optional("note", \.note, .string)
        fields.defaulted("retries", \.retries, .integer)
        fields.sparse("heights", \.heights, .array(.quantity, max: 2))
        fields.derived("isFree", .bool) { $0.amount.isZero }
    }
}

struct `A declared document` {
    @Test func `is written and read by one table`() throws {
        #expect(Order().json == ["amount": "0", "payee": .null, "retries": 3, "isFree": true])
        #expect(try Order(json: ["amount": "0"]) == Order())
        let full = Order(amount: 7, payee: .zero, note: "rent", retries: 0, heights: [16])
        #expect(full.json["heights"] == ["0x10"])
        #expect(try Order(json: full.json) == full)
    }

    @Test func `has a schema that requires the fields that are always written`() {
        #expect(Order.format.schema["required"] == ["amount", "payee", "retries", "isFree"])
        #expect(Order.format.schema["properties"]?["heights"]?["items"] == JSONSchema.quantity)
    }

    private static let mistakes: [(JSONValue, String)] = [
        ([:], "[0].amount"), (["amount": .null], "[0].amount"), (["amount": "-1"], "[0].amount"), ("1", "[0]"),
        (["amount": "1", "heights": ["0x1", "0x"]], "[0].heights[1]"), (["amount": "1", "nots": ""], "[0].nots"),
        (["amount": "1", "heights": [1, 2, 3]], "[0].heights"), (["amount": "1", "retries": true], "[0].retries"),
    ]

    @Test(arguments: mistakes)
    func `names the path of a missing or malformed value`(order: JSONValue, path: String) {
        let orders: JSONFormat<[Order]> = .array(Order.format)
        let mismatch = #expect(throws: JSONMismatch.self) { try orders.read([order]) }
        #expect(mismatch?.path == path)
    }
}

struct `A declared method` {
    private let method = MethodDeclaration<(UInt64, Bool?), Order>(
        MethodIdentity("shop_order", MethodTraits(.read)), "Returns an order.", .required("id", .quantityArgument),
        .optional("full", .flagArgument),
        result: "object", Order.format)

    @Test func `gives the server the parameters of the client`() throws {
        #expect(method(16, nil).raw == RawRequest("shop_order", "0x10"))
        #expect(try method.readParameters(method(16, nil).raw.parameters) == (16, nil))
        #expect(try method.readParameters(method(1, true).raw.parameters) == (1, true))
    }

    @Test func `names the argument or the field at fault`() {
        let argument = #expect(throws: InvalidArgument.self) { try method.readParameters(["0x1", 1]) }
        let field = #expect(throws: JSONMismatch.self) { try method(1, nil).value(of: [:]) }
        #expect(argument?.index == 1 && field?.path == "shop_order.amount")
    }
}

struct `The text of a document` {
    /// Releases wrote their files with Foundation's encoder.
    @Test(arguments: [false, true])
    func `is the one that stored files have`(pretty: Bool) throws {
        let texts = (0..<128).map { String(Unicode.Scalar(UInt8($0))) } + ["é\u{2028}😀"]
        let document = ["b": ["z": texts, "a10": [], "a9": ["x"], "Z": [], "_": []], "a": [:], "B\n": [:]]
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes, pretty ? .prettyPrinted : []]
        let released = try Bytes(encoder.encode(document)) + (pretty ? [10] : [])
        #expect(try JSONParser.parse(Bytes(JSONEncoder().encode(document))).json(pretty: pretty) == released)
    }

    @Test func `spells each number in one way, and rounds no amount`() throws {
        let numbers = try JSONParser.parse(Bytes("[1.0,1e3,0.50,-0,10000000000000000000001]".utf8))
        #expect(numbers.json() == Bytes(#"[1,1000,0.5,0,"10000000000000000000001"]"#.utf8))
    }
}
