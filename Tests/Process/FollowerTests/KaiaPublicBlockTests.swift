import Chain
import EthereumChain
import Fixtures
import Foundation
import JSON
import Primitives
import Testing

@testable import Follower

/// Single blocks of Kaia's main network, of Kairos and of two private networks. Most come without their parent.
@Suite(.enabled(if: Fixtures.include("../cases/kaia-origin/data/real")))
struct KaiaPublicBlockTests {
    private static let folder = "../cases/kaia-origin/data/real"

    private func samples() throws -> [(name: String, json: JSONValue, header: KaiaHeader)] {
        let path = try #require(Fixtures.folder).appending(path: Self.folder).path(percentEncoded: false)
        return try FileManager.default.contentsOfDirectory(atPath: path).map { name in
            let json = try JSONParser.parse(Bytes(try Fixtures.data("\(Self.folder)/\(name)")))
            if let block = json["block"] {
                return (name, json, try KaiaHeader(json: block, at: #require(Height(name.filter(\.isNumber)))))
            }
            var block = try encoded(json)
            return (name, json, try KaiaHeader(from: &block))
        }
    }

    private func encoded(_ sample: JSONValue) throws -> RLPDecoder {
        var decoder = RLPDecoder(try Bytes(hex: #require(sample["rlp"]?.string)))
        return try decoder.list()
    }

    private func addresses(_ json: JSONValue?) throws -> [Address] {
        try (json?.array ?? []).map { try Address(hex: $0.string ?? "") }
    }

    @Test func `each header has its hash, a quorum and no unknown field`() throws {
        let samples = try samples()
        #expect(samples.count >= 24)
        for (name, json, header) in samples where header.number > 0 {
            let size = try #require(json["committeeSize"])
            let parameters = KaiaParameters { $0 == .committeeSize ? (size.isNull ? .integer(22) : size) : nil }
            let genesis = KaiaGenesis(
                chainID: 1, parameters: parameters, schedule: KaiaSchedule(chainID: 1), extraData: nil, timestamp: 0)
            let parent = samples.first { $0.header.hash == header.parentHash }?.header
            let council = try header.listed + addresses(json["block"]?["committee"])
            let watch = KaiaWatch(genesis, after: parent ?? header, council: council, parameters: parameters)
            #expect(watch.sealFlaw(of: header) == nil, "\(name)")
            #expect(parent == nil || watch.ruleFlaw(of: header) == nil, "\(name)")
            #expect(json["block"].flatMap(KaiaHeader.unknownField) == nil, "\(name)")
        }
    }

    @Test func `transactions and receipts give the roots, the gas and the Bloom filter`() throws {
        var (types, receiptCount) = (Set<JSONValue?>(), 0)
        for (name, json, header) in try samples() {
            guard let items = json["block"]?["transactions"]?.array, items.first?.object != nil else { continue }
            // Some answers merge each transaction with its receipt.
            let transactions = items.map { $0.setting(["hash": $0["hash"] ?? $0["transactionHash"] ?? .null]) }
            var content = try KaiaBlock.content(of: ["transactions": .array(transactions)], header)
            types.formUnion(items.map { $0["typeInt"] })
            if let receipts = json["receipts"]?.array ?? (items[0]["status"] == nil ? nil : items) {
                content = try KaiaBlock.adding(receipts, of: transactions, to: content, header)
                #expect(
                    content.gasUsed == header.value(.gasUsed) && content.bloom.bytes == header[.logsBloom], "\(name)")
                receiptCount += receipts.count
            }
            #expect(content.rootKinds.contains { $0.rawValue == json["deriveSha"]?.unsigned }, "\(name)")
        }
        #expect(types.count >= 24 && receiptCount >= 68)
    }

    @Test func `encoded blocks have the root of their transactions`() throws {
        for (name, json, header) in try samples() where json["rlp"] != nil {
            var block = try encoded(json)
            try block.skip()
            var (body, transactions) = (try block.list(), [Bytes]())
            while !body.isAtEnd {
                var type = Bytes()
                while try !body.nextIsList { type += try body.rawItem() }
                transactions.append(try type + body.rawItem())
            }
            let kind = try #require(json["deriveSha"]?.unsigned.flatMap(KaiaRootKind.init))
            #expect(kind.root(of: transactions).bytes == header[.transactionsRoot], "\(name)")
        }
    }

    @Test func `votes with an address as text give the recorded council`() throws {
        for (name, json, header) in try samples() where json["council_before"] != nil {
            // The addition is a repeated one, so its target is taken out first.
            var council = KaiaCouncil(
                try addresses(json["council_before"]).filter { $0.bytes != Bytes(header[.voteData].suffix(20)) })
            council.countVote(in: header, under: KaiaParameters { _ in nil })
            #expect(council.members == Set(try addresses(json["council_after"])), "\(name)")
        }
    }
}
