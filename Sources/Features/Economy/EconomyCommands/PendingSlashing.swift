import Chain
import ChainAccess
import ChainClient
import Crypto
import EconomyContracts
import Incidents
import JSON
import Launcher
import NodeAPI
import Primitives

/// Slashing that is proven but not yet on chain, such as directly after `recover`. A validator that joined the council
/// before the claim would be removed by it.
struct PendingSlashing {
    private typealias Fault = (height: Height, guilty: [NodeRecord])

    let node: NodeRecord
    let network: any NetworkView
    let chain: ChainClient
    let economy: EconomyRules

    /// A ranger that did not find the fault itself waits four claim delays, and then needs one more.
    private var blocksMax: Height { 6 * economy.claimDelay }

    /// Waits until the rangers have claimed every fault of the node.
    ///
    /// - Parameter key: Of the account that owns the node's stake.
    /// - Returns: The height of a fault that nobody has claimed, because no ranger runs or its claim fails.
    func settle(sendingFrom key: AccountKey) async throws(TestnetError) -> Height? {
        let ranger = network.reachable(network.record.rangers).first
        let faults = try await faults(knownTo: ranger)
        for attempt in 0..<(ranger == nil ? 0 : blocksMax) {
            guard try await unclaimed(among: faults) != nil else { return nil }
            if attempt == 0 { try await network.fundForStaking(key.address, with: 0, for: node, on: chain) }
            // This waits for one block, and causes one on a chain that produces no empty blocks. A cheat code would not
            // do, because its block has no room for the claim.
            _ = try await onChain { () throws(ChainError) in
                try await chain.send(ContractCall(to: key.address, data: []), from: key)
            }
        }
        return try await unclaimed(among: faults)
    }

    /// The node's faults that can be slashed. Another node answers if `ranger` does not.
    private func faults(knownTo ranger: NodeRecord?) async throws(TestnetError) -> [Fault] {
        let client = network.chainClient(preferring: ranger)
        let reports: [FaultReport] = try await onChain { () throws(ChainError) in
            try await RangerAPI.allFaults { page throws(ChainError) in try await client.request(page) }
        }
        return reports.compactMap { fault in
            guard fault.guilty.contains(node.address), !fault.isDrill, !fault.isUndone else { return nil }
            return (fault.height, network.record.nodes.filter { fault.guilty.contains($0.address) })
        }
    }

    /// Without the `safeSlashing` amendment, a claim removes all guilty validators as long as one of them has a stake.
    private func unclaimed(among faults: [Fault]) async throws(TestnetError) -> Height? {
        for fault in faults {
            for validator in fault.guilty {
                guard let owner = validator.rewardAddress else { continue }
                let stake = try await onChain { () throws(ChainError) in
                    try await chain.read(
                        StakingABI.seizable, (validator.address, owner, fault.height), of: SystemAddress.staking)
                }
                if !stake.isZero { return fault.height }
            }
        }
        return nil
    }
}
