import ChainAccess
import Primitives

@testable import NodeAPI

extension RPCBlock<Hash32> {
    static func at(_ height: Height) -> Self {
        var block: Self = .init()
        block.summary.height = height
        return block
    }
}

extension HeightSummary {
    init(height: Height, round: UInt64, proposer: Address, verdict: String) {
        self.init(height: height, isSealed: false, rounds: [])
        rounds = [RoundReport(round: round, proposer: proposer, verdict: verdict)]
    }
}
