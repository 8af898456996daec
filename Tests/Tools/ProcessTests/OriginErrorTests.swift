import Primitives
import Testing
import ToolProfiles

@testable import ChainClient
@testable import ForkService

struct `An error of a fork's origin` {
    @Test func `has a cause if it is one of geth's`() {
        let funds = "failed with 9 gas: insufficient funds for gas * price + value: address 0x12 have 3 want 40"
        #expect(
            ErrorCause(origin: RPCRefusal(code: -32_000, message: funds)) == .insufficientFunds(balance: 3, cost: 40))
        #expect(ErrorCause(origin: RPCRefusal(code: -32_000, message: "out of gas")) == .outOfGas)
        #expect(ErrorCause(origin: RPCRefusal(code: 3, message: "execution reverted: out of gas")) == nil)
    }
}
