import Chain
import ClientProfiles
import EthereumChain
import Fixtures
import Foundation
import Primitives
import Testing

@testable import Commands

/// What people have as the files of a chain and its genesis.
@Suite(.enabled(if: Fixtures.arePresent))
struct ImportFileTests {
    private let folder: TemporaryFolder
    private let genesis: EthereumGenesis
    /// The genesis, then 54 blocks.
    private let blocks: [EthereumBlock]

    init() throws {
        folder = try TemporaryFolder()
        let fixtures = try #require(Fixtures.folder).appending(path: "rpc/all-forks-2026-07")
        genesis = try EthereumGenesis(file: fixtures.appending(path: "genesis.json").path)
        blocks =
            [genesis.block] + (try ChainFile(fixtures.appending(path: "chain.rlp").path, under: genesis.rules)).blocks
    }

    private func path(_ content: Data) throws -> String {
        let file = try folder.file(UUID().uuidString)
        try content.write(to: file)
        return file.path
    }

    private func encoded(_ range: Range<Int>) -> Data { Data(blocks[range].flatMap(\.rlp)) }

    /// The number of blocks behind the genesis that these files give.
    private func height(_ files: Data...) throws -> Int {
        try ChainFile.chain(from: genesis.block, files.map { try ChainFile(try path($0), under: genesis.rules) }).count
            - 1
    }

    /// By the program that people have.
    private func gzipped(_ content: Data) throws -> Data {
        let file = try path(content)
        let gzip = Process()
        gzip.executableURL = URL(filePath: "/usr/bin/env")
        gzip.arguments = ["gzip", file]
        try gzip.run()
        gzip.waitUntilExit()
        return try Data(contentsOf: URL(filePath: file + ".gz"))
    }

    // MARK: Chains

    @Test func `a chain may begin with its genesis, as geth exports it`() throws {
        #expect(try height(encoded(0..<55)) == 54)
        #expect(try height(encoded(1..<55)) == 54)
    }

    @Test func `several files make one chain in any order, also where they overlap`() throws {
        #expect(try height(encoded(30..<55), try gzipped(encoded(0..<20)), encoded(10..<32)) == 54)
    }

    @Test func `what was appended to a packed file counts`() throws {
        #expect(try height(try gzipped(encoded(0..<20)) + gzipped(encoded(20..<55))) == 54)
    }

    @Test func `blocks may be hex in a text`() throws {
        let lines = blocks[1...].map(\.rlp.hex)
        let texts = [
            lines.joined(separator: "\n"), lines.joined(separator: "\r\n") + "\r\n", lines.joined(),
            lines.joined().replacing("0x", with: "").uppercased(), "\(lines)",
        ]
        for text in texts { #expect(try height(Data(text.utf8)) == 54) }
        for encoding in [String.Encoding.utf16, .utf16LittleEndian, .utf16BigEndian] {
            #expect(try height(#require(texts[0].data(using: encoding))) == 54)
        }
    }

    @Test func `a file that is no chain is refused with the place`() throws {
        func problem(_ files: Data...) throws -> String {
            do {
                _ = try ChainFile.chain(
                    from: genesis.block, files.map { try ChainFile(try path($0), under: genesis.rules) })
                return "none"
            } catch let problem as ImportProblem {
                return "\(problem)"
            }
        }
        let second = blocks[1].encodedBytes
        #expect(
            try problem(encoded(1..<3).dropLast()).contains("invalid block at byte \(second): the file is truncated"))
        #expect(try problem(encoded(5..<9)).contains("expected block 1, found block 5"))
        #expect(try problem(encoded(1..<5), encoded(7..<9)).contains("expected block 5, found block 7"))
        #expect(try problem(Data("0xf9zz".utf8)).contains("at byte 4"))
        #expect(try problem(Data("0xf90".utf8)).contains("expected an even number of hex digits"))
        var other = blocks[0].header
        other.extraData = [1]
        let strange = EthereumBlock(header: other, transactions: [], withdrawals: nil)
        #expect(try problem(Data(strange.rlp)).contains("begins with the genesis \(strange.hash)"))
    }

    // MARK: Geneses

    private func genesisText(_ change: (inout [String: Any]) throws -> Void = { _ in }) throws -> Data {
        var document = try Fixtures.object("rpc/all-forks-2026-07/genesis.json")
        try change(&document)
        return try JSONSerialization.data(withJSONObject: document)
    }

    private func hash(_ text: Data) throws -> Hash32 { try EthereumGenesis(file: try path(text)).block.hash }

    /// Changes the names of an object's members and of those below.
    private func renamed(_ value: Any, _ name: (String) -> String) -> Any {
        guard let object = value as? [String: Any] else { return value }
        return Dictionary(uniqueKeysWithValues: object.map { (name($0.key), renamed($0.value, name)) })
    }

    @Test func `a genesis has names in any letter case, and is saved in any Unicode`() throws {
        for change in [{ $0.lowercased() }, { $0.uppercased() }] as [(String) -> String] {
            let text = try genesisText { $0 = try #require(renamed($0, change) as? [String: Any]) }
            let read = try EthereumGenesis(file: try path(text))
            #expect(read.block.hash == genesis.block.hash)
            #expect(read.rules == genesis.rules)
        }
        let text = String(decoding: try genesisText(), as: UTF8.self)
        for encoding in [String.Encoding.utf16, .utf16LittleEndian, .utf16BigEndian] {
            #expect(try hash(#require(text.data(using: encoding))) == genesis.block.hash)
        }
        #expect(try hash(Data([0xef, 0xbb, 0xbf]) + text.utf8) == genesis.block.hash)
    }

    @Test func `a genesis may have no extra data`() throws {
        for empty in ["", "0x"] {
            let read = try EthereumGenesis(file: try path(try genesisText { $0["extraData"] = empty }))
            #expect(read.block.header.extraData.isEmpty)
        }
    }

    @Test(arguments: [
        "\"0x3635c9adc5dea00000\"", "\"0X3635C9ADC5DEA00000\"", "\"1000000000000000000000\"", "1000000000000000000000",
        "1e21", "1.0E+21", "\"1e21\"",
    ])
    func `an amount is a number or a text`(written: String) throws {
        let text = """
            {"config": {"chainId": "1337"}, "alloc": {"f39fd6e51aad88f6f4ce6ab8827279cfffb92266": {
              "balance": \(written), "code": "6001", "storage": {"1": "22", "0x02": "0x"}}}}
            """
        let account = try #require(try EthereumGenesis(file: try path(Data(text.utf8))).accounts.first)
        #expect(account.balance.description == "1000000000000000000000")
        #expect(account.code == [0x60, 0x01])
        #expect(account.storage.map(\.value) == [0x22, 0])
    }

    @Test(arguments: ["1.5", "-1", "1e-1", "1e99", "\"ten\"", "true", "\"0x1\(String(repeating: "0", count: 64))\""])
    func `what is no amount is refused by its place`(written: String) throws {
        let address = "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266"
        let text = "{\"config\": {\"chainId\": 1}, \"alloc\": {\"\(address)\": {\"balance\": \(written)}}}"
        let problem = try #require(throws: ImportProblem.self) { try EthereumGenesis(file: try path(Data(text.utf8))) }
        #expect("\(problem)".contains("alloc.\(address).balance"))
    }
}
