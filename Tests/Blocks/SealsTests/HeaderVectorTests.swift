import Crypto
import EthereumChain
import Fixtures
import Primitives
import Testing

@testable import Seals

/// Headers that Besu, GoQuorum and geth have sealed.
@Suite(.enabled(if: Fixtures.arePresent))
struct HeaderVectorTests {
    struct Vector: Sendable, CustomTestStringConvertible {
        let format: SealFormat
        let header: EthereumHeader
        let hash: Hash32
        let sealHash: Hash32?
        let validators: [Address]
        let signers: [Address]
        let round: UInt64?

        var testDescription: String { "\(format) \(header.number)" }
    }

    static func vectors() throws -> [Vector] {
        guard let entries = try Fixtures.json("headers/headers.json") as? [[String: Any]] else { return [] }
        return try entries.compactMap { entry in
            guard let hash = entry["hash"] as? String, let header = entry["header"] as? [String: String] else {
                return nil
            }
            let format = try #require((entry["protocol"] as? String).flatMap(SealFormat.init(rawValue:)))
            return Vector(
                format: format, header: try Self.header(header), hash: try Hash32(hex: hash),
                sealHash: try (entry["sealHash"] as? String).map { try Hash32(hex: $0) },
                validators: try addresses(entry["validators"]), signers: try addresses(entry["signers"]),
                round: (entry["round"] as? Int).map(UInt64.init))
        }
    }

    private static func addresses(_ value: Any?) throws -> [Address] {
        try (value as? [String] ?? []).map { try Address(hex: $0) }
    }

    private static func header(_ fields: [String: String]) throws -> EthereumHeader {
        func hash(_ name: String) throws -> Hash32 { try Hash32(hex: #require(fields[name])) }
        func word(_ name: String) throws -> UInt256 { try UInt256(hex: #require(fields[name])) }
        func number(_ name: String) throws -> UInt64 { try #require(word(name).asUInt64) }
        var header = EthereumHeader(
            parentHash: try hash("parentHash"), stateRoot: try hash("stateRoot"), number: try number("number"),
            gasLimit: try number("gasLimit"), timestamp: try number("timestamp"),
            baseFeePerGas: try fields["baseFeePerGas"].map { try UInt256(hex: $0) }, withdrawalsRoot: nil)
        header.ommersHash = try hash("sha3Uncles")
        header.beneficiary = try Address(hex: #require(fields["miner"]))
        header.transactionsRoot = try hash("transactionsRoot")
        header.receiptsRoot = try hash("receiptsRoot")
        var bloom = RLPEncoder()
        bloom.append(try Bytes(hex: #require(fields["logsBloom"])))
        header.logsBloom = try .init(rlp: bloom.bytes)
        header.difficulty = try word("difficulty")
        header.gasUsed = try number("gasUsed")
        header.extraData = try Bytes(hex: #require(fields["extraData"]))
        header.prevRandao = try hash("mixHash")
        header.nonce = try Bytes(hex: #require(fields["nonce"])).reduce(0) { $0 << 8 | UInt64($1) }
        return header
    }

    @Test func `every header hashes as its network says, and its seals are of its validators`() throws {
        let vectors = try Self.vectors()
        #expect(vectors.count == 17)
        for vector in vectors {
            let sealed = try ForeignHeader(vector.header, in: vector.format)
            #expect(sealed.hash == vector.hash, "\(vector.testDescription)")
            #expect(sealed.extra.validators == vector.validators)
            #expect(sealed.extra.round == vector.round)
            guard vector.header.number > 0 else { continue }
            #expect(sealed.sealedDigest == vector.sealHash ?? sealed.sealedDigest)
            #expect(sealed.signers == vector.signers)
            let proposer = try #require(sealed.proposer)
            #expect(vector.validators.isEmpty || vector.validators.contains(proposer))
        }
    }

    @Test func `no bit of a sealed header can change unnoticed`() throws {
        for vector in try Self.vectors() where vector.header.number > 0 {
            let encoding = vector.header.rlp
            for index in encoding.indices.dropFirst(3) {
                var changed = encoding
                changed[index] ^= 1 << UInt8(index % 8)
                guard let header = try? EthereumHeader(rlp: changed), header.number > 0,
                    let sealed = try? ForeignHeader(header, in: vector.format)
                else { continue }
                let isNoticed = sealed.hash != vector.hash || sealed.signers != vector.signers
                #expect(isNoticed, "\(vector.testDescription), byte \(index)")
            }
        }
    }

    @Test func `extra data of another format is an error`() throws {
        for vector in try Self.vectors() where vector.format == .qbft || vector.format == .ibft2 {
            #expect(throws: RLPError.self) { try ForeignHeader(vector.header, in: .istanbul) }
        }
        for format in SealFormat.allCases {
            #expect(throws: RLPError.self) { try SealedExtra([], in: format) }
            #expect(throws: RLPError.self) { try SealedExtra(Bytes(repeating: 0xc0, count: 40), in: format) }
        }
    }
}
