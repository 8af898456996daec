import ABI
import ContractCases
import Primitives
import Testing

@testable import CallDecoding

struct ConsoleCallTests {
    private static func message(_ types: String, _ values: ABIValue...) -> String {
        ConsoleCall.message(of: encodedCall("log(\(types))", values))
    }

    @Test func `the address and a selector are those of console.sol`() throws {
        #expect(ConsoleCall.address.hex == "0x000000000000000000636f6e736f6c652e6c6f67")
        #expect(ConsoleCall.message(of: try Bytes(hex: "0xf82c50f1") + UInt256(7).bigEndianBytes) == "7")
        // log(uint), from before Hardhat corrected its selectors.
        #expect(ConsoleCall.message(of: try Bytes(hex: "0xf5b1bba9") + UInt256(7).bigEndianBytes) == "7")
    }

    @Test func `no two overloads share a selector`() {
        let signatures = Set(ConsoleCall.overloads.map { "log(\($0.joined(separator: ",")))" })
        #expect(Set(signatures.map(abiSelector(of:))).count == signatures.count)
    }

    @Test func `values are printed by their types`() throws {
        let address = try Address(hex: "0xf39fd6e51aad88f6f4ce6ab8827279cfffb92266")
        #expect(Self.message("") == "")
        #expect(Self.message("int256", .int(.max)) == "-1")
        #expect(Self.message("bytes3", .fixedBytes([1, 2, 3])) == "0x010203")
        #expect(Self.message("bytes", .bytes([0xff])) == "0xff")
        #expect(Self.message("string", .string("5%% %s")) == "5%% %s")
        #expect(
            Self.message("bool,address,string,uint", .bool(true), .address(address), .string("%d"), .uint(1))
                == "true 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266 %d 1")
    }

    @Test(arguments: [
        ("a %s b", "a -1500 b"), ("%d%d", "-1500%d"), ("%i", "-1500"), ("%o", "-1500"), ("%e", "-1.5e3"),
        ("%2e", "-15"), ("%5e", "-0.015"), ("%0e", "-1500"), ("%%s", "%s -1500"), ("%", "% -1500"),
        ("%q %5d", "%q %5d -1500"), ("%999e", "%999e -1500"), ("", "-1500"),
    ])
    func `a leading string is a format`(format: String, expected: String) {
        #expect(Self.message("string,int256", .string(format), .int(UInt256(1_500).negated)) == expected)
    }

    @Test func `specifiers apply to other types as in Foundry`() {
        let types = "string,uint256,string,bool"
        #expect(Self.message(types, .string("%x %d %d"), .uint(255), .string("a"), .bool(true)) == "0xff NaN 1")
        #expect(Self.message(types, .string("%e %o"), .uint(0), .string("a"), .bool(true)) == "0e0 'a' true")
    }

    @Test func `Vyper's print names its types in a string`() {
        let payload = ABIValue.encode([.string("%s"), .tuple([.uint(1), .uint(2)]), .array([.bool(true)])])
        #expect(
            Self.message("string,bytes", .string("(string,uint8[2],bool[])"), .bytes(payload)) == "%s [1, 2] [true]")
    }

    @Test(arguments: [
        "(uint8[0])", "(())", "(uint8[9223372036854775807])", "(uint8[1000000][1000000])", "(uint7)", "(uint8", "uint8",
        "(uint8)[1]", "(uint8[-1])", String(repeating: "(", count: 1_000),
        "(bool" + String(repeating: "[]", count: 99) + ")",
    ])
    func `a malformed list of types is printed as it is`(schema: String) {
        #expect(Self.message("string,bytes", .string(schema), .bytes([1])) == schema + " 0x01")
    }

    @Test func `a message stays one line of text`() {
        let text = "a\n\u{1B}[2J\u{9B}\u{202E}é"
        #expect(Self.message("string", .string(text)) == #"a\n\u{1B}[2J\u{009B}\u{202E}é"#)
        #expect(Self.message("string", .bytes([0x61, 0xff])) == "a\u{FFFD}")
    }

    @Test func `long and invalid calls give a short message`() {
        let cut = Self.message("string", .string(String(repeating: "火", count: 2_000)))
        #expect(cut == String(repeating: "火", count: ConsoleCall.messageBytesMax / 3) + "…")
        #expect(Self.message("bytes", .bytes(Bytes(repeating: 0, count: ConsoleCall.inputBytesMax))).count < 100)
        #expect(ConsoleCall.message(of: [1, 2]).contains("0x0102"))
        #expect(Self.message("uint256").contains("0xf82c50f1"))
    }
}
