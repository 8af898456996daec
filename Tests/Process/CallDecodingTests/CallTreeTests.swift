import ABI
import CallDecoding
import ContractCases
import Crypto
import JSON
import Primitives
import Testing

struct CallTreeTests {
    private static let shop = Address(Bytes(repeating: 0x11, count: 20))
    private static let native = Address(Bytes(repeating: 0x22, count: 20))
    private static let abi = """
        [{"type": "constructor", "inputs": []},
         {"type": "function", "name": "buy", "outputs": [{"name": "", "type": "string"}], "inputs": [
           {"name": "items", "type": "tuple[]", "components": [{"name": "a", "type": "int8"}, {"type": "bool"}]}]},
         {"type": "event", "name": "Sold", "inputs": [
           {"name": "note", "type": "string", "indexed": true}, {"name": "count", "type": "uint8"}]},
         {"type": "error", "name": "Closed", "inputs": [{"name": "until\\n", "type": "uint64"}]}]
        """

    private static func document(_ text: String) throws -> ABIDocument? {
        try ABIDocument(JSONParser.parse(Bytes(text.utf8)))
    }

    private static func call(
        _ input: Bytes, to: Address = shop, type: String = "CALL", output: Bytes = [], error: String? = nil,
        calls: [JSONValue] = [], logs: [JSONValue] = []
    ) -> JSONValue {
        [
            "type": .string(type), "from": .string(shop.hex), "to": .string(to.hex), "gasUsed": "0x9",
            "input": .string(input.hex), "output": .string(output.hex), "error": error.map { .string($0) } ?? .null,
            "calls": .array(calls), "logs": .array(logs),
        ]
    }

    private static func log(
        _ signature: String, _ topics: [UInt256], _ data: [ABIValue], of address: Address = shop, position: Int = 0
    ) -> JSONValue {
        let topics = [keccak256(Bytes(signature.utf8))] + topics.map(\.hash)
        return [
            "address": .string(address.hex), "topics": .array(topics.map { .string($0.hex) }),
            "data": .string(ABIValue.encode(data).hex), "position": .string(UInt64(position).quantity),
        ]
    }

    private static func tree(_ trace: JSONValue, receiptLogs: [JSONValue] = [], abi: String = abi) throws -> CallTree {
        var catalog = ABICatalog()
        catalog.add(try #require(try document(abi)))
        catalog.add(try #require(try document("[]")), of: ("Native", native))
        return try CallTree(trace: trace, receiptLogs: receiptLogs, catalog: catalog)
    }

    private static func lines(_ tree: CallTree) -> [String] {
        var lines: [String] = []
        tree.writeLines { lines.append($0.replacing(shop.hex, with: "shop").replacing(Address.zero.hex, with: "zero")) }
        return lines
    }

    private static let purchase = call(
        encodedCall("buy((int8,bool)[])", [.array([.tuple([.int(.max), .bool(true)])])]),
        output: ABIValue.encode([.string("\"ok\"\n")]),
        calls: [
            call(encodedCall("log(uint256)", [.uint(7)]), to: ConsoleCall.address, type: "STATICCALL"),
            call([1, 2, 3, 4, 5], type: "DELEGATECALL", output: [6]),
        ],
        logs: [
            log("Sold(string,uint8)", [.max], [.uint(2)], position: 1),
            log("Transfer(address,address,uint256)", [0, 0], [.uint(3)], position: 2),
            log("Transfer(address,address,uint256)", [0, 0, 4], [], position: 2),
        ])

    @Test(arguments: [abi, #"{"abi": \#(abi)}"#, #"{"contractTypes": {"Shop": {"abi": \#(abi)}}}"#])
    func `calls, events and console lines are decoded in the order of execution`(abi: String) throws {
        let expected = [
            "[9] shop::buy(items: [(-1, true)])",
            "  ├─ console.log: 7",
            "  ├─ emit Sold(note: \(UInt256.max.hash), count: 2)",
            "  ├─ [9] shop::0x01020304(0x05) [delegatecall]",
            "  │    └─ ← [Return] 0x06",
            "  ├─ emit Transfer(from: zero, to: zero, value: 3)",
            "  ├─ emit Transfer(from: zero, to: zero, tokenId: 4)",
            #"  └─ ← [Return] "\"ok\"\n""#,
        ]
        #expect(Self.lines(try Self.tree(Self.purchase, abi: abi)) == expected)
    }

    @Test func `the JSON has the same steps`() throws {
        let call = try #require(JSONObject(try Self.tree(Self.purchase).jsonFields)["call"])
        let items: JSONValue = [["name": "items", "type": "(int8,bool)[]", "value": [["-1", true]]]]
        #expect(call["function"]?["arguments"] == items)
        #expect(call["returns"]?.array?.first?["value"] == .string("\"ok\"\n"))
        let steps = try #require(call["steps"]?.array)
        #expect(steps.map { $0["type"]?.string } == ["CONSOLE", "EVENT", "DELEGATECALL", "EVENT", "EVENT"])
        #expect(steps[2]["function"] == .null)
    }

    @Test(arguments: [
        (encodedCall("Error(string)", [.string("no\u{1B}")]), #"Error("no\u{1B}")"#),
        (encodedCall("Panic(uint256)", [.uint(0x12)]), "Panic(0x12): division or modulo by zero"),
        (encodedCall("Closed(uint64)", [.uint(5)]), #"Closed(until\n: 5)"#),
        (encodedCall("Closed(uint64)", []), encodedCall("Closed(uint64)", []).hex),
    ])
    func `revert data is decoded if it matches an error`(output: Bytes, expected: String) throws {
        let tree = try Self.tree(Self.call([], output: output, error: "execution reverted"))
        #expect(Self.lines(tree).last == "  └─ ← [Revert] " + expected)
    }

    @Test func `an event of the receipt is listed apart only if the trace lacks it`() throws {
        let event: JSONValue = Self.log("Sold(string,uint8)", [1], [.uint(2)], of: Self.native)
        let trace: JSONValue = Self.call([], calls: [Self.call([], to: Self.native, logs: [event])])
        for count in 1...2 {
            let tree: CallTree = try Self.tree(trace, receiptLogs: Array(repeating: event, count: count))
            let json: JSONObject = JSONObject(tree.jsonFields)
            #expect(json["call"]?["steps"]?.array?.map { $0["steps"]?.array?.count } == [1])
            #expect(json["otherEvents"]?.array?.count == count - 1)
        }
    }

    @Test func `other documents have no ABI, and malformed ones are errors`() throws {
        #expect(try Self.document(#"{"buildInfo": "a.json"}"#) == nil)
        for text in ["[1]", #"[{"type": "event"}]"#, #"[{"name": "f", "inputs": [{}]}]"#] {
            #expect(throws: CallDecodingError.self) { try Self.document(text) }
        }
        #expect(throws: CallDecodingError.self) { try Self.tree(["type": "CALL"]) }
    }
}
