import EthRPC
import JSON
import Testing

@Suite struct LogFilterMemoryTests {
    @Test func `a filter keeps only the fields that it has read`() throws {
        let topic: JSONValue = .string("0x" + String(repeating: "11", count: 32))
        let filter = try LogFilter(["fromBlock": "0x1", "other": "unread", "topics": [[.null, "unread"], topic]])
        let expected: JSONValue = ["fromBlock": "0x1", "topics": [.null, topic]]
        #expect(filter.json == expected)
    }
}
