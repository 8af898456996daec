import ChainAccess
import ChainClient
import JSON
import Node
import Primitives
import Testing

struct ResponseTests {
    @Test(
        arguments: [
            (.alreadyKnown, .alreadyKnown), (.nonceTooLow(expected: 2, found: 1), .nonceTooLow),
            (.replacementUnderpriced, .nonceTaken), (.insufficientFunds(balance: 1, need: 2), .insufficientFunds),
            (.overdraft(balance: 1, waiting: 1, cost: 1), .insufficientFunds), (.underpriced, .poolFull),
            (.futureReplacesPending, .poolFull), (.senderFull(limit: 1), .poolFull), (.delegatedInFlight, .poolFull),
            (.syncing, .syncing), (.stopped("try again after recover"), .stopped),
            (.tipTooLow(least: 2, found: 1), .other),
            (.unprotected, .other),
        ] as [(PoolRefusal, NodeRejection.Kind)])
    func `the pool's rejections are classified`(refusal: PoolRefusal, kind: NodeRejection.Kind) {
        #expect(NodeRejection.Kind(code: -32000, message: refusal.description) == kind)
    }

    @Test func `a revert reason cannot pass for another error`() {
        #expect(NodeRejection.Kind(code: 3, message: "execution reverted: nonce too low") == .reverted)
        #expect(NodeRejection.Kind(code: -32000, message: "execution reverted: already known") == .reverted)
    }

    @Test(arguments: [.null, "", "0x", "0xzz", "latest", -1, true, [], ["a": 1]] as [JSONValue])
    func `a malformed number is an error, not zero`(json: JSONValue) {
        #expect(throws: ChainError.self) { try json.uint64() }
        #expect(throws: ChainError.self) { try json.uint256() }
    }

    @Test func `null is no value`() {
        #expect([JSONValue.null, 0].compactMap(\.nonNull) == [0])
    }

    @Test func `a number is read in its own width`() throws {
        let wide: JSONValue = "0x10000000000000000"
        #expect(try wide.uint256() == UInt256(UInt64.max) + 1)
        #expect(throws: ChainError.self) { try wide.uint64() }
        #expect(try JSONValue.string("0x2a").uint64() == 42)
    }
}
