internal import Chain
internal import ChainClient
internal import Configuration
internal import Primitives
internal import SystemContracts

/// Who has what at stake on a network with an economy, what it has earned, and what was lost.
public struct EconomySurvey: Sendable {
    struct Member: Sendable {
        let name: String
        let account: Address
        /// In peb, as all amounts here.
        let staking, unstaking, balance: UInt256
    }

    /// An account that has lost what it had at stake, and who has found out why.
    struct Penalty: Sendable {
        let height: Height
        let guilty: [Address]
        let rule: String
        let lost: UInt256
        let finder: Address
        let toFinder: UInt256
    }

    let epoch: UInt64
    let lastBlock: Height
    let members: [Member]
    let penalties: [Penalty]
    private let network: LocalNetwork

    /// Blocks in which penalties are looked for.
    private static let blocksMax: Height = 10_000

    /// What is to be said below the table of nodes; nothing where the chain has no economy, or no node runs.
    public static func lines(of network: LocalNetwork) async -> [String] {
        guard (try? network.genesis().rules.economy) != nil else { return [] }
        let running = network.record.nodes.filter { network.isRunning($0) }
        for node in running { if let survey = await EconomySurvey(network, asking: node) { return survey.lines } }
        return running.isEmpty ? [] : ["Validator stakes are unknown: no node responded in time."]
    }

    private init?(_ network: LocalNetwork, asking node: NodeRecord) async {
        let client = network.client(node, timeout: .seconds(15))
        defer { client.close() }
        let ask = LoadAccounts(network: network, client: client)
        guard let answers = try? await ask.results([RPCRequest("economy_status"), RPCRequest("eth_blockNumber")]),
            let epoch = answers[0]["epoch"]?.number.asUInt64, let last = answers[0]["lastBlock"]?.number.asUInt64,
            let penalties = try? await ChainLogs(ask).penalties(
                from: (answers[1].number.asUInt64 ?? 0).subtracting(Self.blocksMax))
        else { return nil }
        (self.network, self.epoch, lastBlock, self.penalties) = (network, epoch, last, penalties)
        members = (answers[0]["members"]?.items ?? []).compactMap { member in
            guard let node = member["node"]?.address, let account = member["account"]?.address else { return nil }
            func amount(_ key: String) -> UInt256 { member[key]?.number ?? 0 }
            return Member(
                name: network.record.name(of: node.hex), account: account, staking: amount("staking"),
                unstaking: amount("unstaking"), balance: amount("balance"))
        }
    }

    /// A table for people, and below it who was punished.
    private var lines: [String] {
        var table = Table("VALIDATOR", "STAKED", "UNBONDING", "BALANCE")
        for member in members {
            table.add(
                member.name, member.staking.formattedKLAY, member.unstaking.formattedKLAY, member.balance.formattedKLAY)
        }
        let told = penalties.suffix(Self.penaltiesShown).map { penalty in
            let names = penalty.guilty.map { network.record.name(of: $0.hex) }.joined(separator: ", ")
            let finder = network.record.nodes.first { $0.rewardAddress == penalty.finder }?.name ?? penalty.finder.short
            return
                "\(names): slashed by \(penalty.lost.formattedKLAY) for block \(penalty.height) (\(penalty.rule)); "
                + "the reporter \(finder) received \(penalty.toFinder.formattedKLAY)."
        }
        return table.lines + told + ["Epoch \(epoch) ends at block \(lastBlock), when contribution rewards are paid."]
    }

    private static let penaltiesShown = 5
}

/// Logs of the economy's contracts, as a node tells them.
struct ChainLogs {
    private let ask: LoadAccounts

    init(_ ask: LoadAccounts) { self.ask = ask }

    /// In their order, with the block that each is in.
    func events(from first: Height) async throws(TestnetError) -> [(height: Height, event: EconomyEvent)] {
        let filter: JSONTree = [
            "address": [.string(SystemAddress.rangers.hex), .string(SystemAddress.staking.hex)],
            "fromBlock": .string(UInt256(first).quantity), "toBlock": "latest",
        ]
        let logs = try await ask.results([RPCRequest("eth_getLogs", filter)])[0].items ?? []
        return logs.compactMap { log in
            let topics = (log["topics"]?.items ?? []).compactMap { $0.text.flatMap { try? Hash32(hex: $0) } }
            guard let contract = log["address"]?.address, let data = log["data"]?.text.flatMap({ try? Bytes(hex: $0) }),
                let event = EconomyEvent(from: contract, topics: topics, data: data)
            else { return nil }
            return (log["blockNumber"]?.number.asUInt64 ?? 0, event)
        }
    }

    func penalties(from first: Height) async throws(TestnetError) -> [EconomySurvey.Penalty] {
        try await events(from: first).compactMap { entry in
            guard case .convicted(let finder, let rule, let height, let guilty, let lost, let toFinder) = entry.event
            else { return nil }
            return EconomySurvey.Penalty(
                height: height, guilty: guilty, rule: rule, lost: lost, finder: finder, toFinder: toFinder)
        }
    }
}

extension Height {
    fileprivate func subtracting(_ other: Height) -> Height { self > other ? self - other : 0 }
}
