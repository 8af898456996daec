import EthRPC
import FaultProofs
import NodeAPI
import Primitives

/// A node that serves a chain and takes no part in any network: nothing is built on it, nobody is connected.
protocol OnlookingService: NodeService {}

extension OnlookingService {
    func nextBlock(unlessAt known: UInt64?, candidatesMax: Int) async -> NextBlockReport { .none }
    func peers() async -> [PeerReport] { [] }
    func syncing() async -> SyncReport? { nil }
    func sealers(at height: Height) async -> Sealers? { nil }
    func rounds(at height: Height) async -> HeightSummary? { nil }
    func faults(from start: Int, limit: Int) async -> [(position: Int, record: FaultRecord)] { [] }
    func fault(_ id: Hash32) async -> FaultRecord? { nil }
    func explanation(of id: Hash32) async -> FaultExplanation? { nil }
}
