import Chain
import Configuration
import Fixtures
import Foundation
import JSON
import Primitives
import Testing

@testable import Launcher

struct `A file of settings` {
    private static let text = """
        {
            // Four of them, für alle.
            "council": 4, /* and
            two */ "rpcHostNames": ["ä", "b",],
            "alloc": { "0x0000000000000000000000000000000000000009": 10000000000000000000000 },
        }
        """

    private static func read(_ data: Data) throws -> TestnetManifest {
        let folder = try TemporaryFolder()
        let file = "\(folder.path)/m.json"
        try data.write(to: URL(filePath: file))
        return try TestnetManifest(file: file)
    }

    @Test(arguments: [
        String.Encoding.utf8, .utf16, .utf16LittleEndian, .utf16BigEndian,
    ])
    func `reads the same however an editor has saved it`(encoding: String.Encoding) throws {
        let plain = try Self.read(Data(Self.text.utf8))
        #expect(plain.council == 4 && plain.rpcHostNames == ["ä", "b"])
        #expect(plain.alloc.first?.balance.description == "10000000000000000000000")
        for text in [Self.text, Self.text.replacing("\n", with: "\r\n"), "\u{feff}" + Self.text, Self.text + "\n\n"] {
            #expect(try Self.read(#require(text.data(using: encoding))) == plain)
        }
    }

    @Test(arguments: [
        ("{\n  \"council\": 4\n  \"rangers\": 2\n}", 3, 3, "expected a comma or }, found \""),
        ("{\r\n  \"council\": 4,\r\n  rangers: 2\r\n}", 3, 3, "expected a key in double quotes, or }, found rangers"),
        ("{\"council\": 4,\n \"rangers\": 2,\n \"council\": 7}", 3, 2, "duplicate key \"council\""),
        ("{\"ä\": 1, \"council\" 4}", 1, 20, "expected a colon after the key \"council\", found 4"),
        ("{\"council\": four}", 1, 13, "expected a value: \"text\", a number, true, false, null, { or [, found four"),
        ("{\"council\": 4", 1, 14, "expected a comma or }, found the end of the file"),
        ("{\"council\": \"4\n}", 1, 15, "expected a closing double quote, found the end of the line"),
        ("{\"council\": 04}", 1, 13, "expected a number without leading zeros"),
        ("{\"council\": 4}}", 1, 15, "expected the end of the file, found }"),
        ("/* {\"council\": 4}", 1, 1, "unterminated comment"),
        ("{“council”: 4}", 1, 2, "expected a key in double quotes, or }, found “"),
        (#"{"mnemonic": "C:\words"}"#, 1, 17, "write a backslash as \\\\"),
        ("", 1, 1, "found the end of the file"),
    ])
    func `that cannot be read is named with line, column and what was expected`(
        text: String, line: Int, column: Int, reason: String
    ) throws {
        let error = try #require(throws: ConfigurationError.self) { try Self.read(Data(text.utf8)) }
        #expect(error.description.contains("m.json: line \(line), column \(column): "), "\(error)")
        #expect(error.description.contains(reason), "\(error)")
    }

    @Test
    func `of a Windows code page is read up to the first letter that counts, and the error says how to save it`() throws
    {
        let comment = try #require("// für alle\n{\"council\": 5}".data(using: .windowsCP1252))
        #expect(try Self.read(comment).council == 5)
        let value = try #require("{\"council\": 5,\n \"rpcHostNames\": [\"für\"]}".data(using: .windowsCP1252))
        let error = try #require(throws: ConfigurationError.self) { try Self.read(value) }
        #expect(
            error.description.contains("m.json: line 2, column 21: expected UTF-8, found the byte 0xfc"), "\(error)")
    }

    @Test
    func `means the same with white space around its words, and in any letter case`() throws {
        let text =
            #"{"blockTime": " 2S", "logLevel": "INFO ", "rpcHostNames": [" a "], "#
            + #""chainId": " 7", "accountBalance": "\t0X10 "}"#
        let plain =
            #"{"blockTime": "2s", "logLevel": "info", "rpcHostNames": ["a"], "#
            + #""chainId": 7, "accountBalance": 16}"#
        let folder = try TemporaryFolder()
        let networks = try [text, plain].enumerated().map { number, text in
            try Provision(Self.read(Data(text.utf8)), in: NetworkFolder("\(folder.path)/\(number)"))
                .write(timestampMilliseconds: 0)
        }
        #expect(networks[0].accounts == networks[1].accounts && networks[0].blockTime == networks[1].blockTime)
        let configurations = try (0..<2).map { try NodeConfiguration(file: "\(folder.path)/\($0)/cn1/config.json") }
        #expect(configurations[0].rpcHostNames == ["a"] && configurations[0].logLevel == configurations[1].logLevel)
        #expect(networks.map(\.chainID) == [7, 7])
    }

    private static let values: [(String, JSONValue)] = [
        (#""\u00e9\ud83d\ude00\n\/""#, .string("é😀\n/")), ("-0", 0), ("6e7", 60_000_000),
        ("1.5", .number("1.5")),
        ("-9223372036854775808", .integer(Int64.min)), ("[]", []), ("[null,true,false]", [.null, true, false]),
    ]

    @Test(arguments: values)
    func `holds the values of JSON`(text: String, value: JSONValue) throws {
        let folder = try TemporaryFolder()
        let file = try folder.write(text, to: "value.json")
        #expect(try JSONValue(file: file) == value)
        #expect(try JSONValue(parsing: Bytes(text.utf8), file: file).json() == value.json())
    }

    @Test(arguments: [
        ("{\n  \"rangers\": 1,\n  \"council\": \"four\"}", "line 3, column 3: council: expected an integer"),
        ("{\"limits\": {\n \"poolSlots\": 4}}", "line 2, column 2: unknown key limits.poolSlots: expected one of"),
        ("{\"rpcHostNames\": [\"a\",\n 7]}", "line 2, column 2: rpcHostNames[1]: expected a string, found 7"),
    ])
    func `with a wrong value tells where that stands`(text: String, words: String) throws {
        let error = try #require(throws: ConfigurationError.self) { try Self.read(Data(text.utf8)) }
        #expect(error.description.contains("m.json: \(words)"), "\(error)")
    }

    @Test
    func `nested too deeply is refused`() throws {
        let folder = try TemporaryFolder()
        let file = try folder.write(String(repeating: "[", count: 100_000), to: "deep.json")
        #expect(throws: ConfigurationError.self) { try JSONValue(file: file) }
    }
}
