import ChainAccess
import ChainClient
import JSON
import Primitives
import Testing

struct ResponseTests {
    @Test func `a revert reason cannot pass for another error`() {
        #expect(NodeRejection.Kind(code: 3, message: "execution reverted: nonce too low") == .reverted)
        #expect(NodeRejection.Kind(code: -32000, message: "execution reverted: already known") == .reverted)
    }

    @Test(arguments: [.null, "", "0x", "0xzz", "latest", -1, true, [], ["a": 1]] as [JSONValue])
    func `a malformed number is an error, not zero`(json: JSONValue) {
        #expect(throws: JSONMismatch.self) { try JSONFormat<UInt64>.quantity.read(json) }
        #expect(throws: JSONMismatch.self) { try JSONFormat<UInt256>.quantity.read(json) }
    }

    @Test func `a number is read in its own width`() throws {
        let wide: JSONValue = "0x10000000000000000"
        #expect(try JSONFormat<UInt256>.quantity.read(wide) == UInt256(UInt64.max) + 1)
        #expect(throws: JSONMismatch.self) { try JSONFormat<UInt64>.quantity.read(wide) }
        #expect(try JSONFormat<UInt64>.quantity.read(JSONValue.string("0x2a")) == 42)
    }
}
