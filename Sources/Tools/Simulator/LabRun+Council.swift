import ABI
import Chain
import ChainAccess
import Crypto
import FaultCatalog
import Governance
import Lab
import Misconduct
import Primitives

// The genesis of a scenario that has settings or changes its council, and the votes of that council.
extension LabRun {
    private static let voteGas: Gas = 4_000_000
    /// A vote can be lost with the node that has taken it.
    private static let voteInterval: Duration = .seconds(1)
    /// The number of the first account that votes for a validator.
    private static let firstVoter: Int = 300

    static func voter(of machine: Int) -> AccountKey { SimulatedNetwork.rangerAccount(firstVoter + machine) }

    /// A chain with the launcher's rules. Nil if the plain chain of the simulator serves, which runs faster.
    ///
    /// - Parameter names: By machine, the names of the validators.
    static func origin(of scenario: Scenario, names: [String], hasOverrides: Bool = false) throws(LabRefusal)
        -> SimulatedNetwork.Origin?
    {
        let needsBlobs: Bool = scenario.steps.contains { step in
            guard case .inject(let fault, _, _) = step.disruption else { return false }
            return FaultKind(rawValue: fault)?.needsBlobs == true
        }
        guard
            needsBlobs || hasOverrides || scenario.hasCensorship || scenario.settings?.concernsChain == true
                || scenario.steps.contains(where: { $0.disruption.motion != nil })
        else {
            return nil
        }
        let settings: NetworkSettings = scenario.settings ?? .init(manifest: [])
        var rules: ChainRules = SimulatedNetwork.treeRules(
            chainID: SimulatedNetwork.chainID, root: nil,
            features: [.klaytnTransactions] + (hasOverrides ? [.cheatCodes] : []))
        // As on processes, rangers then get copies of pending transactions.
        rules.isForDevelopment = hasOverrides || scenario.hasCensorship
        rules.committeeSizeMax = settings.committeeSizeMax ?? rules.committeeSizeMax
        rules.blockReward = settings.blockReward ?? rules.blockReward
        rules.rewardSplit = settings.rewardSplit ?? rules.rewardSplit
        rules.codeBytesMax = settings.codeBytesMax ?? rules.codeBytesMax
        if let entry = settings.hardfork?.entry { rules.features.append(entry) }
        if rules.hardfork < .london { rules.hasFixedBaseFee = true }
        // Other scenarios keep their genesis, and with it their runs.
        if needsBlobs, rules.hardfork >= .cancun {
            rules.features.append(BlobRules(schedule: BlobSchedule(rules.hardfork)).entry)
        }
        let members: [CouncilMember] = names.indices.filter { !scenario.newcomers.contains(names[$0]) }.map {
            CouncilMember(publicKey: SimulatedNetwork.nodeKey($0), rewardAddress: voter(of: $0).address)
        }
        let accounts: [GenesisAccount] =
            TreeAccounts.funded
            + names.indices.map { GenesisAccount(address: voter(of: $0).address, balance: TreeAccounts.balance) }
            + [GenesisAccount(address: SimulatedNetwork.counter, nonce: 1, code: SimulatedNetwork.counterCode)]
        do {
            let genesis: Genesis = try .init(
                rules: rules, council: Council(members), timestampMilliseconds: World.epoch - 1_000,
                gasLimit: settings.gasLimit ?? 60_000_000, baseFeePerGas: rules.hardfork < .london ? 0 : 1_000_000_000,
                accounts: accounts)
            return SimulatedNetwork.Origin(genesis, hasElectedCouncil: true)
        } catch {
            throw .genesis("\(error)")
        }
    }

    /// Runs the network until the council has passed the motion.
    ///
    /// - Returns: Why it has not, or nil.
    mutating func vote(for motion: CouncilMotion) -> String? {
        let decision: CouncilDecision =
            switch motion {
            case .addNew(let name), .add(let name):
                .add(SimulatedNetwork.nodeKey(index(of: name)), rewardAddress: Self.voter(of: index(of: name)).address)
            case .remove(let name): .remove(world.machines[index(of: name)].address)
            case .set(let parameter, let values): .set(parameter, values, from: 0)
            }
        if let obstacle = motion.obstacle(inCouncilOf: members.compactMap(seen.name)) { return obstacle }
        let call: ContractCall = .init(to: SystemAddress.council, data: decision.vote(agrees: true))
        while !hasPassed(decision) {
            guard seen.now <= scenario.patience, world.oracle.violation == nil else {
                return "it did not finish within the scenario's timeout"
            }
            let voters: [Address] = members
            for machine in indices where voters.contains(world.machines[machine].address) {
                world.send(call, gas: min(Self.voteGas, world.genesis.gasLimit), from: Self.voter(of: machine))
            }
            let (end, height): (Duration, Height) = (time + Self.voteInterval, world.sight().height)
            while time < end, world.sight().height == height || !hasPassed(decision) {
                advance()
                observe()
            }
        }
        return nil
    }

    private var members: [Address] { world.sight().read(CouncilABI.nodes, (), of: SystemAddress.council) ?? [] }

    private func hasPassed(_ decision: CouncilDecision) -> Bool {
        switch decision {
        case .add(let key, _): members.contains(key.address)
        case .remove(let node): !members.contains(node)
        case .partner(let change):
            world.sight().read(CouncilABI.partners, (), of: SystemAddress.council).map(change.isInForce) ?? false
        case .set(let parameter, let values, _):
            world.sight().read(CouncilABI.parameter, (parameter.name, .max), of: SystemAddress.council) == values
        }
    }
}
