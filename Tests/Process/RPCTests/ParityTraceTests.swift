import Chain
import Crypto
import EVM
import JSON
import Primitives
import Testing

/// The trace_ methods. The shapes are those of reth and anvil (revm-inspectors, alloy's `parity` types).
@Suite(.timeLimit(.minutes(5))) struct ParityTraceTests {
    private static let (store, caller) = (FlatTraceTests.store, FlatTraceTests.caller)

    private static func run(_ body: (TestServer, [String]) async throws -> Void) async throws {
        try await TestServer.run { world in
            try await body(world, FlatTraceTests.grow(world).map { "\"\($0.hash)\"" })
        }
    }

    @Test func `a transaction's calls have Parity's fields`() async throws {
        try await Self.run { world, hashes in
            let trace = try await world.result("trace_transaction", "[\(hashes[1])]")
            let outline = [
                "[] call 6", "[0] call 0", "[1] delegatecall 0", "[2] call 0: Reverted",
                "[3] callcode 0: Bad instruction", "[4] call 1", "[4,0] suicide 0", "[5] create 0",
            ]
            #expect(try FlatTraceTests.outline(trace) == outline)
            let entries = try #require(trace.array)
            // 21,000 and 16 for each of four bytes are the intrinsic gas.
            #expect(try entries[0].member("action").integer("gas") == 400_000 - 21_064)
            #expect(entries[0]["blockNumber"]?.int64 == 2)
            #expect(entries[0]["transactionPosition"]?.int64 == 1)
            #expect(entries[3]["result"]?["output"]?.string == "0x")
            #expect(entries[4]["result"]?.isNull == true)
            #expect(entries[6]["result"]?.isNull == true)
            #expect(entries[7]["action"]?["creationMethod"]?.string == "create")
            #expect(try await world.result("trace_get", #"[\#(hashes[1]),["0x4",0]]"#) == entries[6])
            #expect(try await world.result("trace_get", "[\(hashes[1]),[]]") == entries[0])
            #expect(try await world.result("trace_get", "[\(hashes[1]),[6]]").isNull)
            #expect(try await world.result("trace_transaction", "[\"\(Hash32.zero)\"]").isNull)
        }
    }

    @Test func `a block has the calls of its transactions, and a filter selects from them`() async throws {
        try await Self.run { world, hashes in
            var all: [JSONValue] = []
            for hash in hashes { all += try #require(try await world.result("trace_transaction", "[\(hash)]").array) }
            #expect(try await world.result("trace_block", #"["0x2"]"#).array == all)
            #expect(try await world.result("trace_block", #"["earliest"]"#).array == [])
            #expect(try await world.result("trace_block", "[3]").isNull)
            let both = #""fromAddress":["\#(FlatTraceTests.ender)"],"toAddress":["\#(Self.store)"]"#
            let filters: [(String, [Int])] = [
                ("", Array(all.indices)), (#""after":2,"count":2"#, [2, 3]), (#""toBlock":1"#, []),
                (#""toAddress":["\#(Self.caller)"]"#, [1, 7]), (both, []), (both + #","mode":"union""#, [2, 7]),
                (#""fromAddress":["\#(FlatTraceTests.ender)"],"mode":"union""#, [7]),
            ]
            for (fields, expected) in filters {
                let found = try await world.result("trace_filter", "[{\(fields)}]")
                #expect(found.array == expected.map { all[$0] }, "\(fields)")
            }
        }
    }

    @Test func `a replay has the requested parts`() async throws {
        try await Self.run { world, hashes in
            let results = try #require(
                try await world.result("trace_replayBlockTransactions", #"["0x2",["trace","stateDiff"]]"#).array)
            let result = try await world.result("trace_replayTransaction", #"[\#(hashes[1]),["stateDiff","trace"]]"#)
            #expect(results.count == 4 && results[1] == result)
            #expect(try result.data("output").count == 32)
            #expect(result["trace"]?.array?.count == 8)
            #expect(result["trace"]?.array?.first?["blockHash"] == nil)
            let slot: JSONValue = ["*": ["from": .string(Hash32.zero.hex), "to": .string(UInt256(7).hash.hex)]]
            let storage = JSONValue.object(JSONObject([.init(Hash32.zero.hex, slot)]))
            let changed: JSONValue = ["balance": "=", "code": "=", "nonce": "=", "storage": storage]
            #expect(result["stateDiff"]?[Self.store.hex] == changed)
            #expect(result["stateDiff"]?[FlatTraceTests.reverter.hex] == nil)
            let new: JSONValue = ["balance": ["+": "0x3"], "code": ["+": "0x"], "nonce": ["+": "0x0"], "storage": [:]]
            #expect(results[0]["stateDiff"]?[World.stranger.hex] == new)

            let call = try await world.result("trace_call", #"[{"to":"\#(Self.store)"},["stateDiff"],"0x1"]"#)
            #expect(call["stateDiff"]?[Self.store.hex] == changed)
            #expect(call["trace"]?.array == [])
            let plain = try await world.result("trace_call", #"[{"to":"\#(Self.store)"},["trace"]]"#)
            #expect(plain["stateDiff"]?.isNull == true)
            #expect(plain["vmTrace"]?.isNull == true)
        }
    }

    @Test func `bad requests are errors`() async throws {
        try await Self.run { world, hashes in
            let requests: [(String, String, Int64)] = [
                ("trace_callMany", "[[[{}]]]", -32602), ("trace_blockOpcodeGas", "[3]", -32000),
                ("trace_replayTransaction", #"[\#(hashes[0]),["traces"]]"#, -32602),
                ("trace_replayTransaction", #"["\#(Hash32.zero)",["trace"]]"#, -32000),
                ("trace_get", "[\(hashes[0]),[-1]]", -32602), ("trace_block", #"["pending"]"#, -32000),
                ("trace_filter", #"[{"fromBlock":2,"toBlock":1}]"#, -32602), ("trace_filter", #"[{"to":[]}]"#, -32602),
                ("trace_filter", #"[{"toBlock":3}]"#, -32000), ("trace_filter", #"[{"mode":"or"}]"#, -32602),
            ]
            for (method, parameters, code) in requests {
                let error = try await world.error(method, parameters)
                #expect(error.code == code, "\(method)\(parameters)")
            }
        }
    }
}
