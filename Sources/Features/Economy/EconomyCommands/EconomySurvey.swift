import Chain
import ChainAccess
import ChainClient
import EconomyContracts
import EconomyService
import JSON
import Launcher
import Primitives

/// Who has what at stake on a network with an economy, what it has earned, and what was lost.
struct EconomySurvey: Sendable {
    /// An account that has lost what it had at stake, and who has found out why.
    struct Penalty: Sendable {
        let height: Height
        let guilty: [Address]
        let rule: String
        let lost: UInt256
        let finder: Address
        let toFinder: UInt256
    }

    let status: EconomyStatus
    let penalties: [Penalty]
    private let network: any NetworkView

    /// Blocks in which penalties are looked for.
    private static let blocksMax: Height = 10_000
    private static let timeout = Duration.seconds(15)

    /// What is to be said below the table of nodes; nothing where the chain has no economy, or no node runs.
    static func lines(of network: any NetworkView) async -> [String] {
        guard (try? network.rules().economy) != nil else { return [] }
        guard !network.reachableNodes.isEmpty else { return [] }
        do throws(ChainError) {
            return try await EconomySurvey(network, on: network.chainClient(timeout: timeout)).lines
        } catch {
            return ["Validator stakes are unknown: \(error.isUnavailable ? "no node responded in time" : "\(error)")."]
        }
    }

    private init(_ network: any NetworkView, on chain: ChainClient) async throws(ChainError) {
        (self.network, status) = (network, try await chain.request(EconomyAPI.status()))
        let head: Height = try await chain.height()
        penalties = Self.penalties(in: try await chain.economyEvents(from: head - min(head, Self.blocksMax)))
    }

    /// A conviction names all signers of a block, also those that an earlier proof has slashed, such as its proposer.
    /// The contract takes nothing from them again, so they are not listed again.
    static func penalties(in events: [(height: Height, event: EconomyEvent)]) -> [Penalty] {
        var slashedAt: [Address: Height] = [:]
        return events.compactMap { entry in
            guard case .convicted(let finder, let rule, let height, let guilty, let lost, let toFinder) = entry.event
            else { return nil }
            let slashed = guilty.filter { node in slashedAt[node].map { $0 < height } ?? true }
            for node in slashed { slashedAt[node] = entry.height }
            return Penalty(
                height: height, guilty: slashed.isEmpty ? guilty : slashed, rule: rule, lost: lost, finder: finder,
                toFinder: toFinder)
        }
    }

    /// A table for people, and below it who was punished.
    private var lines: [String] {
        var table = Table("VALIDATOR", "STAKED", "UNBONDING", "BALANCE")
        for member in status.members {
            table.add(
                network.record.name(of: member.node.hex), member.staking.formattedKLAY, member.unstaking.formattedKLAY,
                member.balance.formattedKLAY)
        }
        let told = penalties.suffix(Self.penaltiesShown).map { penalty in
            let names = penalty.guilty.map { network.record.name(of: $0.hex) }.joined(separator: ", ")
            let finder = network.record.nodes.first { $0.rewardAddress == penalty.finder }?.name ?? penalty.finder.short
            return
                "\(names): slashed by \(penalty.lost.formattedKLAY) for block \(penalty.height) (\(penalty.rule)); "
                + "the reporter \(finder) received \(penalty.toFinder.formattedKLAY)."
        }
        return table.lines + told + [
            "Epoch \(status.epoch) ends at block \(status.lastBlock), when contribution rewards are paid."
        ]
    }

    private static let penaltiesShown = 5
}
