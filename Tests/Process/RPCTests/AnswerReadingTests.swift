import Calls
import Chain
import Crypto
import EthereumChain
import Fixtures
import Foundation
import NIOCore
import Primitives
import Testing

@testable import EthJSON
@testable import EthRPC
@testable import JSON
@testable import RPCServer

/// Blocks, transactions and receipts that another node tells, put together again.
@Suite(.timeLimit(.minutes(5))) struct AnswerReadingTests {
    /// The block as our own node tells it.
    private static func json(_ block: EthereumBlock) throws -> JSONValue {
        var writer = JSONWriter()
        let senders = [Address](repeating: World.stranger, count: block.transactions.count)
        try writer.block(
            LoadedBlock(block, chain: TestChain(), profile: ChainProfile(ReplayedChain.rules), senders: senders),
            hydrated: true)
        return try JSONParser.parse(Bytes(writer.finish().readableBytesView))
    }

    /// The blocks of the chains that conversations were recorded on.
    private static func recordedBlocks(_ source: RecordedChain.Source) throws -> [EthereumBlock] {
        var decoder = RLPDecoder(Bytes(try Fixtures.data("rpc/\(source.folder)/chain.rlp")))
        var blocks: [EthereumBlock] = []
        while !decoder.isAtEnd { blocks.append(try EthereumBlock(from: &decoder)) }
        return blocks
    }

    /// The blocks of other people's tests, also those to refuse, as far as they are blocks at all.
    private static func testBlocks() throws -> [EthereumBlock] {
        let folder = try #require(Fixtures.folder).appending(path: "blockchain")
        let files = try #require(FileManager.default.enumerator(at: folder, includingPropertiesForKeys: nil))
        var blocks: [EthereumBlock] = []
        for case let file as URL in files where file.lastPathComponent.hasSuffix(".json.gz") {
            let content = try Fixtures.unpacked(Data(contentsOf: file))
            for test in try #require(try JSONParser.parse(content).object).members {
                for block in try #require(test.value["blocks"]?.array) {
                    var decoder = RLPDecoder(try block.data("rlp"))
                    if let block = try? EthereumBlock(from: &decoder) { blocks.append(block) }
                }
            }
        }
        return blocks
    }

    @Test(.enabled(if: Fixtures.arePresent))
    func `every block comes back from its JSON byte for byte`() throws {
        let blocks = try RecordedChain.Source.all.flatMap(Self.recordedBlocks) + Self.testBlocks()
        #expect(blocks.count > 350)
        // One of the blocks to refuse has no list for the root that it names: nodes that leave an empty one out mean it.
        for block in blocks where block.withdrawals != nil || block.header.withdrawalsRoot == nil {
            let read = try EthereumBlock(json: Self.json(block), ommers: block.ommers)
            #expect(read.rlp == block.rlp && read.hash == block.hash, "block \(block.hash)")
            #expect(read.encodedBytes == block.rlp.count)
        }
    }

    @Test(.enabled(if: Fixtures.arePresent))
    func `headers of other clients are read with all that they say`() throws {
        var protocols: Set<String> = []
        for entry in try #require(JSONParser.parse(Bytes(Fixtures.data("headers/headers.json"))).array) {
            // Some hold nothing but the extra data of a genesis.
            guard let hash = entry["hash"]?.string else { continue }
            let told = try entry.member("header")
            let header = try EthereumHeader(json: told)
            var writer = JSONWriter()
            writer.headerObject(header, hash: try Hash32(hex: hash))
            let written = try JSONParser.parse(Bytes(writer.finish().readableBytesView))
            for name in told.names { #expect(written[name] == told[name], "\(name) of \(hash)") }
            // A whole block keeps the hash that its network gives it.
            let members =
                try #require(told.object).members + [
                    JSONObject.Member("hash", .string(hash)), JSONObject.Member("transactions", .array([])),
                ]
            #expect(try EthereumBlock(json: .object(JSONObject(members))).hash.hex == hash)
            protocols.insert(try entry.text("protocol"))
        }
        #expect(protocols == ["qbft", "ibft2", "istanbul", "clique"])
    }

    @Test(.enabled(if: Fixtures.arePresent), arguments: RecordedChain.Source.all)
    func `recorded receipts lead to the root that their block names`(source: RecordedChain.Source) throws {
        let blocks = try Self.recordedBlocks(source)
        var checked = 0
        for conversation in try Conversation.all(in: source, of: "eth_getBlockReceipts") {
            let answer = try #require(conversation.exchanges.first?.answer["result"])
            guard let first = answer.array?.first else { continue }
            let receipts = try Receipt.all(json: answer)
            let hash = try first.hash("blockHash")
            let block = try #require(blocks.first { $0.hash == hash })
            #expect(Receipt.root(of: receipts) == block.header.receiptsRoot)
            checked += 1
        }
        #expect(checked > 0)
    }

    // MARK: One thing changed

    /// What a block tells beside what it is made of: a change there changes no block.
    private static let besideTheBlock: Set<String> = [
        "size", "blockHash", "blockNumber", "blockTimestamp", "transactionIndex", "from",
    ]

    /// `value` with one text in it changed, in every way there is, and where.
    private static func changes(_ value: JSONValue, at path: String = "") -> [(path: String, value: JSONValue)] {
        switch value {
        case .string(let text):
            let digit = text.utf8.last.flatMap(hexValue) ?? 0
            let changed = text == "0x" ? "0x01" : text.dropLast() + String(digit ^ 1, radix: 16)
            return [(path, .string(String(changed)))]
        case .array(let elements):
            return elements.indices.flatMap { index in
                changes(elements[index], at: "\(path)[\(index)]").map { change in
                    var elements = elements
                    elements[index] = change.value
                    return (change.path, JSONValue.array(elements))
                }
            }
        case .object(let object):
            let members = object.members
            return members.indices.flatMap { index in
                let name = members[index].name
                return changes(members[index].value, at: path.isEmpty ? name : "\(path).\(name)").map { change in
                    var members = members
                    members[index] = JSONObject.Member(name, change.value)
                    return (change.path, JSONValue.object(JSONObject(members)))
                }
            }
        case .null, .bool, .number: return []
        }
    }

    /// One block for each kind of transaction.
    private static func blocksOfAllKinds() throws -> [EthereumBlock] {
        let blocks = try recordedBlocks(RecordedChain.Source.all[1])
        return try Transaction.Kind.ethereum.map { kind in
            try #require(blocks.last { $0.transactions.contains { $0.kind == kind } && $0.transactions.count < 9 })
        }
    }

    @Test(.enabled(if: Fixtures.arePresent))
    func `whatever is changed in a block makes it an error or another block`() throws {
        for block in try Self.blocksOfAllKinds() {
            for change in Self.changes(try Self.json(block)) {
                let name = change.path.split(separator: ".").last.map(String.init) ?? ""
                guard !Self.besideTheBlock.contains(name) else { continue }
                let transaction = change.path.split(separator: ".").first.flatMap { change.value.element($0) }
                // The price of typed ones is what came of their fees; in legacy ones `v` names the chain.
                if name == "gasPrice", transaction?["maxFeePerGas"] != nil { continue }
                if name == "chainId", transaction?["type"] == .string("0x0") { continue }
                do throws(JSONMismatch) {
                    let read = try EthereumBlock(json: change.value)
                    #expect(read.rlp != block.rlp || read.hash != block.hash, "\(change.path)")
                } catch {
                    #expect(!error.path.isEmpty, "\(change.path): \(error)")
                }
            }
        }
    }

    @Test(.enabled(if: Fixtures.arePresent))
    func `what is missing is named`() throws {
        let block = try #require(try Self.blocksOfAllKinds().first)
        let json = try Self.json(block)
        let needed = [
            "hash", "parentHash", "sha3Uncles", "miner", "stateRoot", "transactionsRoot", "receiptsRoot", "logsBloom",
            "difficulty", "number", "gasLimit", "gasUsed", "timestamp", "extraData", "transactions",
        ]
        for name in needed {
            for value in [JSONValue.null, .number("5"), .string("0xzz")] {
                do throws(JSONMismatch) {
                    _ = try EthereumBlock(json: json.with(name, value))
                    Issue.record("\(name) was \(value)")
                } catch {
                    #expect(error.path == name)
                }
            }
        }
        #expect(throws: JSONMismatch(expected: "an object", found: .null)) { try EthereumBlock(json: .null) }
        let hashes = json.with("transactions", .array([.string(block.hash.hex)]))
        #expect(throws: JSONMismatch(expected: "an object", found: .string(block.hash.hex), at: "transactions[0]")) {
            try EthereumBlock(json: hashes)
        }
    }

    // MARK: Habits of other nodes

    private static func json(_ transaction: Transaction) throws -> JSONValue {
        var writer = JSONWriter()
        writer.transaction(transaction, sender: World.stranger, in: nil, at: nil)
        return try JSONParser.parse(Bytes(writer.finish().readableBytesView))
    }

    private static func transactions() throws -> [Transaction] {
        let key = try World.account(0)
        let wish = Authorization.signed(chainID: 0, address: World.contract, nonce: 300, by: key)
        let entries = [AccessListEntry(address: World.contract, storageKeys: [.zero, keccak256(Bytes())])]
        let blob = Transaction.Content(
            kind: .blob, chainID: 5, nonce: 1, maxFeePerGas: 7, to: World.contract, maxFeePerBlobGas: 3,
            blobVersionedHashes: [keccak256([1])])
        return [
            World.transfer(from: key, nonce: 0, kind: .legacy, data: [1, 2, 3]),
            World.transfer(from: key, nonce: 1, kind: .legacy, chainID: nil),
            World.transfer(from: key, nonce: 2, kind: .accessList, accessList: entries),
            World.transfer(from: key, nonce: 3), World.transfer(from: key, nonce: 4, to: nil, data: [0]),
            Transaction.signed(blob, by: key),
            World.transfer(from: key, nonce: 5, kind: .setCode, authorizations: [wish]),
        ]
    }

    @Test func `a transaction is the same in the ways of all nodes`() throws {
        for transaction in try Self.transactions() {
            let json = try Self.json(transaction)
            let parity: JSONValue = .string(transaction.signature.yParity ? "0x1" : "0x0")
            var ways: [String: JSONValue] = [
                "as we write it": json,
                "without a type": json.with("type", nil),
                "with data for input": json.with("input", nil).with("data", json["input"]),
                "with leading zeros": json.with("gas", .string("0x000" + transaction.gasLimit.quantity.dropFirst(2)))
                    .with("r", .string(transaction.signature.r.hash.hex)),
                "in capitals": json.with(
                    "r", .string("0x" + transaction.signature.r.quantity.dropFirst(2).uppercased())
                )
                .with("hash", .string("0X" + transaction.hash.hex.dropFirst(2).uppercased())),
                "with members nobody knows": json.with("isPrivate", .bool(false)).with("creates", .null),
            ]
            if transaction.to == nil { ways["without a recipient"] = json.with("to", nil) }
            if transaction.accessList.isEmpty { ways["with null for a list"] = json.with("accessList", .null) }
            if transaction.kind == .legacy {
                ways["without a chain"] = json.with("chainId", nil)
                ways["with the parity for v"] = json.with("v", parity)
            } else {
                ways["without yParity"] = json.with("yParity", nil)
                ways["without v"] = json.with("v", nil)
                ways["with an old v"] = json.with("v", .string(transaction.signature.yParity ? "0x1c" : "0x1b"))
            }
            for (way, json) in ways {
                do throws(JSONMismatch) {
                    #expect(try Transaction(json: json).envelope == transaction.envelope, "\(transaction.kind) \(way)")
                } catch {
                    Issue.record("\(transaction.kind) \(way): \(error)")
                }
            }
        }
    }

    /// GoQuorum signs them without a chain and then writes 37 or 38 for 27 or 28.
    @Test func `private transactions of GoQuorum keep their encoding`() throws {
        for nonce in 0..<8 as Range<UInt64> {
            let signed = World.transfer(from: try World.account(0), nonce: nonce, kind: .legacy, chainID: nil)
            let v: UInt64 = signed.signature.yParity ? 38 : 37
            var list = RLPEncoder()
            list.list { list in
                list.append(nonce)
                list.append(signed.maxFeePerGas)
                list.append(signed.gasLimit)
                list.append(signed.to)
                list.append(signed.value)
                list.append(signed.data)
                list.append(v)
                list.append(signed.signature.r)
                list.append(signed.signature.s)
            }
            let json = try Self.json(signed).with("v", .string(v.quantity))
                .with("hash", .string(keccak256(list.bytes).hex)).with("type", nil)
            #expect(try Transaction(json: json).envelope == list.bytes)
            #expect(try Transaction(json: json.with("chainId", .string("0x539"))).envelope == list.bytes)
        }
    }

    @Test func `a transaction that cannot be is refused, not encoded`() throws {
        let blob = try Self.json(try #require(try Self.transactions().first { $0.kind == .blob }))
        let refused: [(JSONValue, String)] = [
            (blob.with("to", nil), ""), (blob.with("chainId", nil), "chainId"),
            (blob.with("chainId", .string("0xffffffffffffffff")), ""), (blob.with("type", .string("0x7e")), "type"),
            (blob.with("yParity", .string("0x2")), "yParity"),
            (blob.with("nonce", .string("0x1ffffffffffffffff")), "nonce"),
            (blob.with("hash", .string(Hash32.zero.hex)), "hash"),
            (blob.with("input", .string("0x" + String(repeating: "00", count: Transaction.envelopeBytesMax))), ""),
        ]
        for (json, field) in refused {
            do throws(JSONMismatch) {
                _ = try Transaction(json: json)
                Issue.record("taken, though its \(field) is wrong")
            } catch {
                #expect(error.path == field && error.description.contains("expected "))
            }
        }
    }

    @Test func `a fault tells a stranger's text without what a terminal would obey`() {
        let fault = JSONMismatch(
            expected: "x", found: .string("\u{1b}[2J" + String(repeating: "a", count: 999)), at: "miner")
        #expect(!fault.description.contains("\u{1b}") && fault.description.utf8.count < 200)
    }

    @Test func `hex is read as it is elsewhere, digit by digit`() {
        for place in 2..<66 {
            for byte in UInt8.min...UInt8.max {
                var text = Bytes(("0x" + String(repeating: "5aF0", count: 16)).utf8)
                text[place] = byte
                let string = String(decoding: text, as: UTF8.self)
                #expect(Hash32(hexText: string) == (try? Hash32(hex: string)))
                #expect(UInt256(hexText: string) == (try? UInt256(hex: string)))
                if place < 42 {
                    let short = String(decoding: text[..<42], as: UTF8.self)
                    #expect(Address(hexText: short) == (try? Address(hex: short)))
                    #expect(Bytes(hexText: short) == (try? Bytes(hex: short)))
                }
            }
        }
        #expect(UInt64(hexText: "0xffffffffffffffff") == .max && UInt64(hexText: "0x10000000000000000") == nil)
        #expect(UInt64(hexText: "0x") == 0 && UInt64(hexText: "12") == nil && UInt64(hexText: "0") == nil)
        #expect(UInt256(hexText: "0x0" + String(repeating: "f", count: 64)) == .max)
        #expect(UInt256(hexText: "0x1" + String(repeating: "0", count: 64)) == nil)
    }
}

extension JSONValue {
    /// The same object with another value for that member, or without it.
    fileprivate func with(_ name: String, _ value: JSONValue?) -> JSONValue {
        let others = object?.members.filter { $0.name != name } ?? []
        return .object(JSONObject(others + (value.map { [JSONObject.Member(name, $0)] } ?? [])))
    }

    /// The element that a part of a path such as `transactions[3]` means.
    fileprivate func element(_ part: Substring) -> JSONValue? {
        let words = part.split(whereSeparator: { "[]".contains($0) })
        guard words.count == 2, let index = Int(words[1]) else { return nil }
        return self[String(words[0])]?.array?[index]
    }
}
