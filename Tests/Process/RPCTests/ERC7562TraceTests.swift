import JSON
import Primitives
import Testing

/// erc7562Tracer, by which bundlers of account abstraction judge operations.
@Suite(.timeLimit(.minutes(5))) struct ERC7562TraceTests {
    private static let account = "0x" + String(repeating: "a1", count: 20)
    private static let spinner = "0x" + String(repeating: "b2", count: 20)
    /// Does everything that the rules speak of.
    private static let code: String = {
        let push = "73" + spinner.dropFirst(2)
        let parts: [String] = [
            "60055450",  // reads slot 5
            "600160065560065450",  // writes slot 6 and reads it
            "600260015d60015c50",  // the same in transient storage
            "60075f5260205f2050",  // hashes a 7
            push + "3b1550",  // is there code?
            push + "3f50",  // which?
            "5a504250",  // asks for gas and time
            "5f5f5f5f" + push + "5afa50",  // calls with all gas
            "00",
        ]
        return parts.joined()
    }()
    /// Runs until its gas is used.
    private static let endless = "5b5f56"

    private static func trace(_ world: TestServer, _ details: String = "{}") async throws -> JSONValue {
        let call = #"{"to":"\#(account)","gas":"0x30000"}"#
        let slot = word(5)
        let overrides = #"""
            {"\#(account)":{"code":"0x\#(code)","state":{"\#(slot)":"\#(word(9))"}},
            "\#(spinner)":{"code":"0x\#(endless)"}}
            """#
        let options = #"{"tracer":"erc7562Tracer","tracerConfig":\#(details),"stateOverrides":\#(overrides)}"#
        return try await world.result("debug_traceCall", "[\(call),\"latest\",\(options)]")
    }

    private static func word(_ number: UInt64) -> String { UInt256(number).hash.hex }

    @Test func `each call says what it read, wrote, hashed and looked at`() async throws {
        try await TestServer.run { world in
            let trace = try await Self.trace(world)
            let slots = try trace.member("accessedSlots")
            // What it wrote before it read is its own.
            #expect(slots["reads"] == [Self.word(5): [.string(Self.word(9))]])
            #expect(slots["writes"] == [Self.word(6): 1])
            #expect(slots["transientReads"] == [Self.word(1): 1])
            #expect(slots["transientWrites"] == [Self.word(1): 1])
            #expect(trace["keccak"] == [.string(Self.word(7))])
            // Whether there is code may be asked.
            #expect(trace["extCodeAccessInfo"] == [.string(Self.spinner)])
            #expect(trace["contractSize"] == [Self.spinner: ["contractSize": 3, "opcode": 0x3b]])
            // GAS counts once: the other one goes right into a call.
            let opcodes = try #require(trace["usedOpcodes"])
            #expect(
                opcodes.names == [
                    "0x0", "0x20", "0x3b", "0x3f", "0x42", "0x52", "0x54", "0x55", "0x5a", "0x5c", "0x5d", "0xfa",
                ])
            #expect(opcodes["0x5a"] == 1 && opcodes["0x54"] == 2)
            #expect(trace["outOfGas"] == false)
            let inner = try #require(trace["calls"]?.array?.first)
            #expect(inner["outOfGas"] == true)
            #expect(inner["type"] == "STATICCALL" && inner["keccak"] == nil)
            #expect(inner["usedOpcodes"]?.names == ["0x56", "0x5b"])
        }
    }

    @Test func `callers choose which opcodes do not matter`() async throws {
        try await TestServer.run { world in
            let trace = try await Self.trace(world, #"{"ignoredOpcodes":["0x54","0x5b","0x56"]}"#)
            let opcodes = try #require(trace["usedOpcodes"])
            #expect(opcodes["0x54"] == nil)
            #expect(opcodes["0x50"] == 9)
            #expect(trace["calls"]?.array?.first?["usedOpcodes"]?.names == ["0x5f"])
        }
    }
}
