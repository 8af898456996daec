import ChainAccess
import Primitives

@testable import NodeAPI

extension RPCBlock<Hash32> {
    static func at(_ height: Height, time: UInt64 = 0) -> Self {
        var block: Self = .init()
        (block.summary.height, block.summary.timestamp) = (height, time)
        return block
    }
}

extension HeightSummary {
    init(height: Height, round: UInt64, proposer: Address, verdict: String) {
        self.init(height: height, isSealed: false, rounds: [])
        rounds = [RoundReport(round: round, proposer: proposer, verdict: verdict)]
    }
}
