import ABI
import Chain
import Primitives
import Testing

@testable import EconomyContracts

struct `An event of the economy` {
    @Test func `counts only if one of the economy's contracts emitted it`() {
        let ranger = Address(lastBytesOf: UInt256(7).hash)
        let (topics, bond) = ([Rangers.bondReturned.topic, UInt256(7).hash], UInt256(5).hash.bytes)
        #expect(EconomyEvent(from: SystemAddress.rangers, topics: topics, data: bond) == .paidOut(to: ranger, 5))
        #expect(EconomyEvent(from: ranger, topics: topics, data: bond) == nil)
    }
}
