import Chain
import Crypto
import EVM
import EthRPC
import EthereumChain
import JSON
import Primitives
import RPCCases
import RPCServer
import SampleChain
import Testing
import Validation

/// ots_*, over blocks that were executed.
@Suite(.timeLimit(.minutes(5))) struct OtterscanTests {
    // MARK: A chain with something of everything

    private static func contract(_ name: UInt8, _ code: Bytes) -> GenesisAccount {
        GenesisAccount(address: Address(Bytes(repeating: name, count: 20)), nonce: 1, code: code)
    }

    /// CALL with the value that came, to the address that the data names.
    private static let passOn: Bytes = [0x5f, 0x5f, 0x5f, 0x5f, 0x34, 0x5f, 0x35, 0x5a, 0xf1]
    private static let payer = contract(0xa1, passOn + [0x00])
    /// The same, then REVERT.
    private static let regretful = contract(0xa2, passOn + [0x5f, 0x5f, 0xfd])
    private static let markup = "<img src=x onerror=alert(1)>\u{0}\"'"
    /// Reverts with Error(markup): CODECOPY, REVERT.
    private static let rude = contract(
        0xa3, [0x60, UInt8(reason.count), 0x60, 10, 0x5f, 0x39, 0x60, UInt8(reason.count), 0x5f, 0xfd] + reason)
    private static let reason: Bytes = {
        let text = Bytes(markup.utf8)
        return [0x08, 0xc3, 0x79, 0xa0] + UInt256(32).bigEndianBytes + UInt256(UInt64(text.count)).bigEndianBytes + text
            + Bytes(repeating: 0, count: 32 - text.count % 32)
    }()
    /// Initcode that creates a contract which is gone at once and gives back 3 peb, then one that stays, then itself.
    private static let nest: Bytes =
        [0x61] + SampleContract.vanishing + [0x5f, 0x52, 0x60, 2, 0x60, 30, 0x60, 3, 0xf0, 0x50]
        + [0x63, 0x60, 1, 0x5f, 0xf3, 0x5f, 0x52, 0x60, 4, 0x60, 28, 0x5f, 0xf0, 0x50, 0x60, 1, 0x5f, 0xf3]

    private static let heir = Address(Bytes(repeating: 0xb1, count: 20))
    private static let quiet = Address(Bytes(repeating: 0xb2, count: 20))

    /// Creations; calls; nothing; transfers without value, and an authorization; nothing.
    private static func explorer() throws -> Explorer {
        let sample = try SampleChain.withContracts(extraAccounts: [payer, regretful, rude])
        return try Explorer(sample, blocks: 5) { chain, index in
            switch index {
            case 0: return [try chain.creation(nest, from: 0, value: 5), try chain.creation(nest, from: 1, value: 5)]
            case 1:
                return [
                    try chain.call(payer.address, [UInt256(heir)], from: 0, value: 7),
                    try chain.call(payer.address, [UInt256(regretful.address)], from: 1, value: 8),
                    try chain.call(rude.address, from: 2), try chain.call(.burner, from: 3),
                ]
            case 3:
                var content = try chain.content(from: 4, to: quiet, value: 0, kind: .setCode)
                (content.gasLimit, content.authorizations) = (
                    200_000, [chain.authorization(of: 9, to: payer.address, nonce: 0)]
                )
                return [chain.candidate(content, from: 4), try chain.transfer(from: 9, to: quiet, value: 0, nonce: 1)]
            default: return []
            }
        }
    }

    private static func hash(_ explorer: Explorer, _ height: Height, _ index: Int) throws -> JSONValue {
        .string(try #require(try explorer.chain.block(at: height)).transactions[index].hash.hex)
    }

    // MARK: The whole

    @Test(arguments: [1, 2, 5, 1_000])
    func `an account's pages put together are all that concerns it, both ways`(pageSize: Int) async throws {
        #expect(try await Self.explorer().differences(pageSize: pageSize) == [])
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `the same holds of random blocks`(seed: UInt64) async throws {
        #expect(try await Explorer.random(seed: seed).differences(pageSize: 3) == [])
    }

    @Test func `who was only paid by a contract has that transaction in its history`() async throws {
        let page = try await Self.explorer().answer("ots_searchTransactionsBefore", .string(Self.heir.hex), 0, 25)
        let result = try page.member("result")
        #expect(try result.member("txs").array?.map { try $0.integer("blockNumber") } == [2])
        #expect(result["firstPage"] == true && result["lastPage"] == true)
        // Otterscan reads the time of a transaction there.
        #expect(try result.member("receipts").array?.first?.integer("timestamp") ?? 0 > 1_600_000_000)
    }

    @Test func `an account without history has one empty page, first and last`() async throws {
        let nobody = JSONValue.string(World.stranger.hex)
        let nothing: JSONValue = ["txs": [], "receipts": [], "firstPage": true, "lastPage": true]
        for direction in ["Before", "After"] {
            let page = try await Self.explorer().answer("ots_searchTransactions\(direction)", nobody, 0, 25)
            #expect(page["result"] == nothing)
        }
    }

    @Test func `a block's beneficiary is not involved in the transactions that pay it their fee`() async throws {
        let explorer = try Self.explorer()
        let beneficiary = try #require(try explorer.chain.block(at: 2)).header.beneficiary
        let page = try await explorer.answer("ots_searchTransactionsBefore", .string(beneficiary.hex), 0, 25)
        #expect(page["result"]?["txs"] == [])
    }

    // MARK: Transactions

    @Test func `creations within a creation are told with their depth, and what they moved`() async throws {
        let explorer = try Self.explorer()
        let hash = try Self.hash(explorer, 1, 0)
        let trace = try #require(try await explorer.answer("ots_traceTransaction", hash)["result"]?.array)
        let wanted = [("CREATE", 0, "0x5"), ("CREATE", 1, "0x3"), ("SELFDESTRUCT", 2, "0x3"), ("CREATE", 1, "0x0")]
        #expect(trace.map { $0["type"] } == wanted.map { .string($0.0) })
        #expect(trace.map { $0["depth"] } == wanted.map { .integer($0.1) })
        #expect(trace.map { $0["value"] } == wanted.map { .string($0.2) })
        let (outer, gone, kept) = (try trace[0].text("to"), try trace[1].text("to"), try trace[3].text("to"))
        let operations: JSONValue = [
            ["type": 2, "from": .string(outer), "to": .string(gone), "value": "0x3"],
            ["type": 1, "from": .string(gone), "to": .string(outer), "value": "0x3"],
            ["type": 2, "from": .string(outer), "to": .string(kept), "value": "0x0"],
        ]
        #expect(try await explorer.answer("ots_getInternalOperations", hash)["result"] == operations)
        for (contract, creator) in [(outer, try trace[0].text("from")), (kept, outer)] {
            let origin = try await explorer.answer("ots_getContractCreator", .string(contract))["result"]
            #expect(origin == ["hash": hash, "creator": .string(creator)])
        }
        // What is gone, stood there from the beginning or never was has nobody who created it.
        for address in [gone, Self.payer.address.hex, World.stranger.hex] {
            #expect(try await explorer.answer("ots_getContractCreator", .string(address))["result"] == .null)
        }
    }

    @Test func `money that a revert gave back was not moved`() async throws {
        let explorer = try Self.explorer()
        let (paid, returned) = (try Self.hash(explorer, 2, 0), try Self.hash(explorer, 2, 1))
        let moved: JSONValue = [
            ["type": 0, "from": .string(Self.payer.address.hex), "to": .string(Self.heir.hex), "value": "0x7"]
        ]
        #expect(try await explorer.answer("ots_getInternalOperations", paid)["result"] == moved)
        #expect(try await explorer.answer("ots_getInternalOperations", returned)["result"] == [])
        #expect(try await explorer.answer("ots_traceTransaction", returned)["result"]?.array?.count == 3)
    }

    @Test func `what a transaction reverted with comes as bytes, whatever it says`() async throws {
        let explorer = try Self.explorer()
        let errors: [JSONValue] = ["0x", "0x", .string(Self.reason.hex), "0x"]
        for (index, error) in errors.enumerated() {
            let found = try await explorer.answer("ots_getTransactionError", Self.hash(explorer, 2, index))
            #expect(found["result"] == error)
        }
    }

    @Test func `a nonce that an authorization took has no transaction, and the next one has`() async throws {
        let explorer = try Self.explorer()
        let block = try #require(try explorer.chain.block(at: 4))
        let sender = JSONValue.string(try explorer.chain.senders(of: block)[1].hex)
        for (nonce, hash) in [(0, .null), (1, try Self.hash(explorer, 4, 1)), (2, .null)] as [(Int, JSONValue)] {
            let found = try await explorer.answer("ots_getTransactionBySenderAndNonce", sender, .integer(nonce))
            #expect(found["result"] == hash, "nonce \(nonce)")
        }
        #expect(try await explorer.answer("ots_hasCode", sender, "latest")["result"] == true)
        #expect(try await explorer.answer("ots_hasCode", sender, 3)["result"] == false)
        #expect(try await explorer.answer("ots_getContractCreator", sender)["result"] == .null)
    }

    // MARK: Blocks

    @Test func `a block is told without bloom and transactions, by number or hash`() async throws {
        let explorer = try Self.explorer()
        for height in 0...5 as ClosedRange<Height> {
            let number = JSONValue.integer(Int(height))
            let details = try await explorer.answer("ots_getBlockDetails", number).member("result")
            let block = try details.member("block")
            let whole = try await explorer.answer("eth_getBlockByNumber", .string(height.quantity), false).member(
                "result")
            let receipts = try await explorer.answer("eth_getBlockReceipts", .string(height.quantity)).member("result")
            for name in whole.names.subtracting(["logsBloom", "transactions", "withdrawals"]) {
                #expect(block[name] == whole[name], "\(name)")
            }
            #expect(block["logsBloom"] == .null && block["transactions"] == nil)
            #expect(block["transactionCount"]?.int64 == whole["transactions"]?.array.map { Int64($0.count) })
            let fees = try receipts.array?.reduce(UInt256.zero) {
                try $0 + $1.quantity("gasUsed") * $1.quantity("effectiveGasPrice")
            }
            #expect(try details.quantity("totalFees") == fees)
            #expect(try (details.member("issuance").quantity("issuance") > 0) == (height > 0))
            #expect(try await explorer.answer("ots_getBlockDetailsByHash", block.member("hash"))["result"] == details)
            #expect(try await explorer.answer("erigon_getHeaderByNumber", number)["result"]?["hash"] == block["hash"])
        }
    }

    @Test(arguments: [1, 3, 4, 1_000])
    func `pages of a block begin at its end, and put together are the block`(size: Int) async throws {
        let explorer = try Self.explorer()
        let whole = try await explorer.answer("eth_getBlockByNumber", "0x2", true).member("result")
        let wanted = try #require(whole["transactions"]?.array?.map { $0["hash"] })
        var found: [JSONValue?] = []
        for page in 0...wanted.count {
            let answer = try await explorer.answer("ots_getBlockTransactions", 2, .integer(page), .integer(size))
            let transactions = try #require(try answer.member("result").member("fullblock")["transactions"]?.array)
            let receipts = try #require(try answer.member("result").member("receipts").array)
            #expect(transactions.count == max(0, min(size, wanted.count - page * size)))
            #expect(receipts.map { $0["transactionHash"] } == transactions.map { $0["hash"] })
            #expect(receipts.allSatisfy { $0["logs"] == .null && $0["logsBloom"] == .null })
            #expect(try transactions.allSatisfy { try $0.data("input").count <= 4 })
            found = transactions.map { $0["hash"] } + found
        }
        #expect(found == wanted)
    }

    // MARK: What is not there, and bad input

    static let refusals: [(method: String, parameters: [JSONValue], message: String)] = [
        ("ots_traceTransaction", [unknown], "transaction not found"),
        ("ots_getInternalOperations", [unknown], "transaction not found"),
        ("ots_getTransactionError", [unknown], "transaction not found"),
        ("ots_hasCode", [account, 99], "header not found"),
        ("ots_getTransactionError", [7], "invalid argument 0: expected a hex string, found a number"),
        ("ots_getBlockDetails", [-1], "invalid argument 0: expected a non-negative integer"),
        ("ots_getBlockDetails", [true], "invalid argument 0: expected a block, found a boolean"),
        ("ots_getBlockDetailsByHash", ["0x1"], "invalid argument 0: hex string of odd length"),
        ("ots_getBlockTransactions", [1, 0], "missing value for required argument 2"),
        ("ots_getBlockTransactions", [1, 0, 0], "invalid argument 2: \(size), found 0"),
        ("ots_getBlockTransactions", [1, -1, 5], "invalid argument 1: expected a non-negative integer"),
        ("ots_searchTransactionsBefore", [account, 0, 0], "invalid argument 2: \(size), found 0"),
        ("ots_searchTransactionsAfter", [account, 0, 1_001], "invalid argument 2: \(size), found 1,001"),
        ("ots_searchTransactionsAfter", [account, "latest", 5], "invalid argument 1: hex string without 0x prefix"),
        ("ots_searchTransactionsAfter", ["bob", 0, 5], "invalid argument 0: hex string without 0x prefix"),
        (
            "ots_getTransactionBySenderAndNonce", [account, 1.5],
            "invalid argument 1: expected a non-negative integer"
        ),
    ]
    private static let unknown = JSONValue.string(Hash32.zero.hex)
    private static let account = JSONValue.string(quiet.hex)
    private static let size = "invalid page size: expected 1 to 1,000 transactions (pageTransactionsMax)"

    @Test func `bad input is refused with what is wrong with it`() async throws {
        let explorer = try Self.explorer()
        for (method, parameters, message) in Self.refusals {
            let answer = try await explorer.answer(method, parameters)
            #expect(answer["error"]?["message"] == .string(message), "\(method)\(parameters)")
        }
    }

    @Test func `what lies beyond the ends of the chain is nothing, not an error`() async throws {
        let explorer = try Self.explorer()
        let far = JSONValue.number("9223372036854775807")
        #expect(try await explorer.answer("ots_getBlockDetails", far)["result"] == .null)
        #expect(try await explorer.answer("ots_getBlockDetailsByHash", Self.unknown)["result"] == .null)
        #expect(try await explorer.answer("ots_getBlockTransactions", 99, 0, 25)["result"] == .null)
        #expect(try await explorer.answer("ots_getTransactionBySenderAndNonce", Self.account, far)["result"] == .null)
        let empty = try await explorer.answer("ots_getBlockTransactions", 2, far, 25)["result"]
        #expect(empty?["receipts"] == [])
        // Nothing is older than block 1, and nothing newer than the head.
        for (direction, height) in [("Before", 1), ("After", far)] as [(String, JSONValue)] {
            let page = try await explorer.answer("ots_searchTransactions\(direction)", Self.account, height, 25)[
                "result"]
            #expect(page?["txs"] == [] && page?[direction == "Before" ? "lastPage" : "firstPage"] == true)
        }
        let all = try await explorer.answer("ots_searchTransactionsBefore", Self.account, far, 25)["result"]
        #expect(all?["txs"]?.array?.count == 2 && all?["firstPage"] == true)
    }

    @Test func `Otterscan finds its level`() async throws {
        let explorer = try Self.explorer()
        #expect(try await explorer.answer("ots_getApiLevel")["result"] == 8)
        #expect(try await explorer.answer("erigon_getHeaderByNumber", "latest")["result"]?["number"] == "0x5")
    }
}

extension JSONValue: ExpressibleByFloatLiteral {
    init(floatLiteral value: Double) { self = .number("\(value)") }
}
