import Configuration
import NodeAPI
import Primitives
import Ranger

extension [NodeStatus] {
    /// A node that is further behind has only old observations.
    private static let witnessLagMax: Height = 8

    /// The rangers' account of each validator. Without a ranger, it has what more than a third of the council reports.
    var conduct: [ValidatorConduct] {
        let top: Height = compactMap { $0.stopped?.lastGoodHeight }.min() ?? compactMap(\.height).max() ?? 0
        let era: UInt64 = compactMap { $0.watch?.clock.rolledBackAt }.max() ?? 0
        let witnesses: [NodeStatus] = filter { $0.conduct != nil && $0.watch?.clock.rolledBackAt ?? 0 == era }
            .sorted { $0.height ?? 0 > $1.height ?? 0 }
        guard let leader = witnesses.first, let council = leader.conduct else { return [] }
        let needed: Int = leader.node.role == .ranger ? 1 : (council.count - 1) / 3 + 1
        // Colluders that build on an invalid block take the halted validators for silent.
        let hasHalted: Bool = contains { $0.stopped != nil }
        let current: [NodeStatus] = witnesses.filter {
            hasHalted ? $0.stopped != nil : ($0.height ?? 0) + Self.witnessLagMax >= top
        }
        return council.map { account in
            func reports(of nodes: [NodeStatus]) -> [ValidatorConduct] {
                nodes.compactMap { $0.conduct?.first { $0.score.validator == account.score.validator } }
            }
            let all: [ConductObservation] = reports(of: current).flatMap(\.score.observed)
            var merged: ValidatorConduct = account
            merged.proven = reports(of: witnesses).compactMap(\.proven).first
            merged.score.observed = all.enumerated().filter { index, one in
                let alike: [Int] = all.indices.filter { all[$0].kind == one.kind && all[$0].account == one.account }
                return alike.count >= needed && alike[0] == index
            }.map(\.element)
            return merged
        }
    }
}
